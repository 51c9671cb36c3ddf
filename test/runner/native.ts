// Lets Node load the tests by itself, without tsx.
import { readFileSync } from 'node:fs';
import module from 'node:module';
import { TEXT_EXTENSIONS } from '../support/text-files.ts';

const ROOT = new URL('../..', import.meta.url).href;
const RELATIVE_MODULE = /^\.\.?\/.*\.(?:ts|mjs)$/;

// The runner has set this for the test process. The servers that it starts must choose their own cache, as they do for users.
delete process.env.NODE_COMPILE_CACHE;

module.registerHooks({
  // For each import, Node searches the disk for the package's type, and for symbolic links. That is wasted on the thousands of relative
  // imports that name an ES module in full.
  resolve(specifier, context, nextResolve) {
    const { parentURL } = context;
    if (!RELATIVE_MODULE.test(specifier) || !parentURL?.startsWith(ROOT)) return nextResolve(specifier, context);

    const format = specifier.endsWith('.ts') ? 'module-typescript' : 'module';
    return { url: new URL(specifier, parentURL).href, format, shortCircuit: true };
  },
  load(url, context, nextLoad) {
    if (!TEXT_EXTENSIONS.some((extension) => url.endsWith(extension))) return nextLoad(url, context);
    const source = `export default ${JSON.stringify(readFileSync(new URL(url), 'utf8'))};`;
    return { format: 'module', source, shortCircuit: true };
  },
});
