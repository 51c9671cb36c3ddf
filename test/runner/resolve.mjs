// A module hook. For each import, tsx and Node search the disk for the package's type, and for other extensions or symbolic links.
// That is wasted on the thousands of relative imports that name an ES module in full.
const ROOT = new URL('../..', import.meta.url).href;
const RELATIVE_MODULE = /^\.\.?\/.*\.(?:ts|mjs)$/;

/**
 * @param {string} typescriptFormat the format in which the next hook loads a file of TypeScript
 * @returns {import('node:module').ResolveHook}
 */
export function resolverFor(typescriptFormat) {
  return (specifier, context, nextResolve) => {
    const { parentURL } = context;
    if (!RELATIVE_MODULE.test(specifier) || !parentURL?.startsWith(ROOT)) return nextResolve(specifier, context);

    const format = specifier.endsWith('.ts') ? typescriptFormat : 'module';
    return { url: new URL(specifier, parentURL).href, format, shortCircuit: true };
  };
}

/** For `module.register`, in front of tsx. */
export const resolve = resolverFor('module');
