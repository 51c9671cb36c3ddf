import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundle } from '../support/bundle.ts';
import type { Order } from './batch.ts';
import type { Batch } from './plan.ts';
import { needsOnlyNode } from './tiers.ts';

const REPORTER = fileURLToPath(new URL('reporter.ts', import.meta.url));
const BATCH = fileURLToPath(new URL('batch.ts', import.meta.url));

/**
 * Prepares a test process in its temporary folder. Files that share a process load src/ once, through tsx. A file with a process of
 * its own is bundled, which saves it several seconds.
 *
 * @returns the arguments of `node`
 */
export async function argumentsFor(batch: Batch, folder: string): Promise<string[]> {
  const command = (flags: string[], reporter: string, program: string, order: Order) => {
    const path = join(folder, 'order.json');
    writeFileSync(path, JSON.stringify(order));
    return [...flags, `--test-reporter=${pathToFileURL(reporter).href}`, program, path];
  };
  const { file } = batch[0]!;
  const compiled = (name: string) => join(folder, 'bundle', `${name}.mjs`);
  if (!needsOnlyNode(file) && (await compiles(resolve(file), join(folder, 'bundle'))))
    return command(['--enable-source-maps'], compiled('reporter'), compiled('batch'), {
      batch,
      bundled: compiled('file'),
    });
  return command(['--import', 'tsx'], REPORTER, BATCH, { batch });
}

/** If the file does not compile, tsx loads it instead, and reports the error as a failure of that file. */
function compiles(file: string, folder: string): Promise<boolean> {
  return bundle({ reporter: REPORTER, batch: BATCH, file }, folder, { observesJournals: true }).then(
    () => true,
    () => false,
  );
}
