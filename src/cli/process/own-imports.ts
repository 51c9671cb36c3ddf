import module from 'node:module';

interface Resolved {
  readonly url: string;
  readonly format?: string;
  readonly shortCircuit?: boolean;
}

type Resolve = (specifier: string, context: { parentURL?: string }, next: (specifier: string) => Resolved) => Resolved;

/** Node.js 20 lacks this function. */
interface Hooks {
  readonly registerHooks: (hooks: { resolve: Resolve }) => { deregister(): void };
}

const SIBLING = /^\.\/[\w-]+\.js$/;

/**
 * Resolves the imports between the files of dist/ without asking the file system. For each of those hundreds of imports, Node.js would look
 * for symbolic links and for a package.json, which takes a fifth of a server's start.
 *
 * @param folder the URL of dist/, with a slash at its end
 */
export function resolveOwnImports(folder: string): void {
  if (Number.parseInt(process.versions.node, 10) < 24) return;
  const hooks = (module as unknown as Hooks).registerHooks({
    resolve(specifier, { parentURL = '' }, next) {
      if (SIBLING.test(specifier) && parentURL.slice(0, parentURL.lastIndexOf('/') + 1) === folder) {
        return { url: folder + specifier.slice(2), format: 'module', shortCircuit: true };
      }
      // A hook changes how Node.js loads CommonJS, so remove it before a package such as a cloud's SDK is loaded.
      if (!specifier.startsWith('node:')) hooks.deregister();
      return next(specifier);
    },
  });
}
