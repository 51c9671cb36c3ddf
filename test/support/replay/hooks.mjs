// Rewrites one expression while the server's code is loaded, so that the product needs no entry point for tests: the journal that
// server/wiring/stores.ts creates is passed to `globalThis.newObservedJournal`.
import { promises as files } from 'node:fs';
import module from 'node:module';

const SOURCE = new URL('../../../src/server/wiring/stores.ts', import.meta.url).href;
const DIST = new URL('../../../dist/', import.meta.url).href;
/** In earlier versions, synchronous hooks are missing or do not work together with tsx. */
export const HAS_SYNC_HOOKS = process.versions.node.localeCompare('24.12', 'en', { numeric: true }) >= 0;

/** Installs the hook in a process that loads src/, by itself or through tsx. */
export function hookSources() {
  if (HAS_SYNC_HOOKS) module.registerHooks({ load: loadSync });
  else module.register(import.meta.url);
}

/** Installs the hook in a process that runs dist/main.js. */
export function hookDist() {
  if (HAS_SYNC_HOOKS) {
    module.registerHooks({ load: loadSync });
    return;
  }
  // `module.register` would double the CPU time of a start, so this wraps the function with which Node reads a module.
  const { readFile } = files;
  files.readFile = async (path, options) => {
    const source = await readFile(path, options);
    return rewritten(String(path), { source }).source;
  };
}

/** @type {import('node:module').LoadHook} */
export async function load(url, context, nextLoad) {
  return rewritten(url, await nextLoad(url, context));
}

/** @type {import('node:module').LoadHook} */
function loadSync(url, context, nextLoad) {
  return rewritten(url, nextLoad(url, context));
}

/** @param {string} url @param {import('node:module').LoadFnOutput} loaded */
function rewritten(url, loaded) {
  return createsJournal(url)
    ? { ...loaded, source: withObservedJournal(url, Buffer.from(loaded.source).toString()) }
    : loaded;
}

/** Rewrites the text of a module, for a bundler. @param {string} url @param {string} text */
export function withObservedJournal(url, text) {
  return createsJournal(url) ? text.replace('new Journal(', 'globalThis.newObservedJournal(Journal, ') : text;
}

/** @param {string} url */
function createsJournal(url) {
  return url === SOURCE || url.startsWith(DIST);
}
