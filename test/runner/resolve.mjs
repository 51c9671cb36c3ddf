// A module hook that runs before those of tsx. For each import, tsx searches the disk for other extensions and for the package's type.
// That is wasted on the thousands of relative imports that name an ES module in full.
const ROOT = new URL('../..', import.meta.url).href;
const RELATIVE_MODULE = /^\.\.?\/.*\.(?:ts|mjs)$/;

/** @type {import('node:module').ResolveHook} */
export function resolve(specifier, context, nextResolve) {
  if (!RELATIVE_MODULE.test(specifier) || !context.parentURL?.startsWith(ROOT)) return nextResolve(specifier, context);
  return { url: new URL(specifier, context.parentURL).href, format: 'module', shortCircuit: true };
}
