// Lets Node load the tests by itself, where it can strip types. With the compile cache, that costs half as much as bundling a file.
import { readFileSync } from 'node:fs';
import module from 'node:module';
import { TEXT_EXTENSIONS } from '../support/text-files.ts';
import { resolverFor } from './resolve.mjs';

// The runner has set this for the test process. The servers that it starts must choose their own cache, as they do for users.
delete process.env.NODE_COMPILE_CACHE;

module.registerHooks({
  resolve: resolverFor('module-typescript'),
  load(url, context, nextLoad) {
    if (!TEXT_EXTENSIONS.some((extension) => url.endsWith(extension))) return nextLoad(url, context);
    const source = `export default ${JSON.stringify(readFileSync(new URL(url), 'utf8'))};`;
    return { format: 'module', source, shortCircuit: true };
  },
});
