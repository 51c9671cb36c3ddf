import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundle } from '../support/bundle.ts';
import { HAS_SYNC_HOOKS } from '../support/replay/hooks.mjs';
import type { Order } from './batch.ts';
import type { Batch } from './plan.ts';
import { needsOnlyNode } from './tiers.ts';

const REPORTER = fileURLToPath(new URL('reporter.ts', import.meta.url));
const BATCH = fileURLToPath(new URL('batch.ts', import.meta.url));
const NATIVE = new URL('native.ts', import.meta.url).href;

/** V8's defaults suit a small heap and idle cores. A shared process has neither, and its helper threads took a quarter of its CPU time. */
const SHARED_PROCESS_FLAGS = [
  '--min-semi-space-size=16',
  '--initial-old-space-size=512',
  '--no-parallel-scavenge',
  // A later file would have to compile the same functions again.
  '--no-flush-bytecode',
  // Most functions do not run long enough to repay their optimization. Later versions of V8 lack this flag.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=400000'] : []),
];

/** How to start `node`. */
export interface Launch {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Prepares a test process in its temporary folder. Files that share a process load src/ once, through tsx. A file with a process of
 * its own saves several seconds without tsx: Node 24 loads it directly, and for earlier versions it is bundled.
 *
 * @param shared the folder that all processes of the run share
 */
export async function launchOf(batch: Batch, folder: string, shared: string): Promise<Launch> {
  const command = (flags: string[], reporter: string, program: string, order: Order, env = {}) => {
    const path = join(folder, 'order.json');
    writeFileSync(path, JSON.stringify(order));
    return { args: [...flags, `--test-reporter=${pathToFileURL(reporter).href}`, program, path], env };
  };
  const { file } = batch[0]!;
  const compiled = (name: string) => join(folder, 'bundle', `${name}.mjs`);
  if (!needsOnlyNode(file) && HAS_SYNC_HOOKS && process.features.typescript) {
    return command(['--import', NATIVE], REPORTER, BATCH, { batch }, { NODE_COMPILE_CACHE: join(shared, 'compiled') });
  }
  if (!needsOnlyNode(file) && (await compiles(resolve(file), join(folder, 'bundle')))) {
    return command(['--enable-source-maps'], compiled('reporter'), compiled('batch'), {
      batch,
      bundled: compiled('file'),
    });
  }
  return command([...SHARED_PROCESS_FLAGS, '--import', 'tsx'], REPORTER, BATCH, { batch });
}

/** If the file does not compile, tsx loads it instead, and reports the error as a failure of that file. */
function compiles(file: string, folder: string): Promise<boolean> {
  return bundle({ reporter: REPORTER, batch: BATCH, file }, folder, { observesJournals: true }).then(
    () => true,
    () => false,
  );
}
