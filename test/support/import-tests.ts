import { readdirSync } from 'node:fs';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { SEED } from '../faults/random.ts';

const ALL = '/all.ts';

/**
 * Loads all tests below a folder into this process: most of the time of a small test file is its process's start. Folders below
 * it with an `all.ts` of their own are left out. IPPOOL_SEED is the seed of their property tests.
 */
export async function importTests(folder: URL): Promise<void> {
  fc.configureGlobal({ seed: SEED });
  const files = (readdirSync(fileURLToPath(folder), { recursive: true }) as string[]).sort();
  const others = files.filter((name) => name.endsWith(ALL)).map((name) => name.slice(0, 1 - ALL.length));
  let loaded: () => void;
  const loading = new Promise<void>((resolve) => (loaded = resolve));
  // As soon as no test is left that it knows of, Node runs the `after` hooks of all files: also while it loads the next one.
  void it('loads all test files', () => loading);
  try {
    for (const file of files.filter((name) => name.endsWith('.test.ts')))
      if (!others.some((other) => file.startsWith(other))) await import(new URL(file, folder).href);
  } finally {
    loaded!();
  }
}
