import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { SEED } from '../faults/random.ts';
import { hookSources } from '../support/replay/hooks.mjs';
import { replayOnClose } from '../support/replay/in-process.ts';
import { observeJournals } from '../support/replay/observe.mjs';
import { startTimer } from './times.ts';

/**
 * Runs test files in this process, one after another. Each file becomes a suite, so its top-level hooks surround its own
 * tests only. A module that several files import is loaded once, and must therefore register no hooks while it loads.
 *
 * @param log the file to which the time of each test file is appended
 */
export async function runBatch(files: readonly string[], log: string): Promise<void> {
  fc.configureGlobal({ seed: SEED });
  hookSources();
  observeJournals(replayOnClose);
  for (const file of files) {
    const stop = startTimer(file, log);
    await describe(file, async () => {
      await import(pathToFileURL(file).href);
    });
    stop();
  }
}
