import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Batch } from './plan.ts';
import { needsOnlyNode } from './tiers.ts';

const REPORTER = new URL('reporter.ts', import.meta.url).href;
const BATCH = fileURLToPath(new URL('batch.ts', import.meta.url));
const TSX = new URL('../support/tsx.ts', import.meta.url).href;
const NATIVE = new URL('native.ts', import.meta.url).href;

/** V8's defaults suit a small heap and idle cores. A shared process has neither, and its helper threads took a quarter of its CPU time. */
const SHARED_PROCESS_FLAGS = [
  '--min-semi-space-size=16',
  '--initial-old-space-size=512',
  '--no-parallel-scavenge',
  // A later file would have to compile the same functions again.
  '--no-flush-bytecode',
];

/** How to start `node`. */
export interface Launch {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Prepares a test process in its temporary folder. Files that share a process load src/ once, through tsx. A file with a process of
 * its own saves several seconds without tsx: Node loads it directly.
 *
 * @param shared the folder that all processes of the run share
 */
export function launchOf(batch: Batch, folder: string, shared: string): Launch {
  const path = join(folder, 'batch.json');
  writeFileSync(path, JSON.stringify(batch));

  const program = [`--test-reporter=${REPORTER}`, BATCH, path];
  if (needsOnlyNode(batch[0]!.file)) return { args: [...SHARED_PROCESS_FLAGS, '--import', TSX, ...program], env: {} };
  return { args: ['--import', NATIVE, ...program], env: { NODE_COMPILE_CACHE: join(shared, 'compiled') } };
}
