// Rewrites one expression while the server's code is loaded, so that the product needs no entry point for tests: the journal that
// server/wiring/stores.ts creates is passed to `globalThis.newObservedJournal`.
import module from 'node:module';

const SOURCE = new URL('../../../src/server/wiring/stores.ts', import.meta.url).href;
const DIST = new URL('../../../dist/', import.meta.url).href;

/** Installs the hook in a process that loads src/ or runs dist/main.js. */
export function hookJournal() {
  module.registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url !== SOURCE && !url.startsWith(DIST)) return loaded;

      const text = Buffer.from(loaded.source).toString();
      return { ...loaded, source: text.replace('new Journal(', 'globalThis.newObservedJournal(Journal, ') };
    },
  });
}
