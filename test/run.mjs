// @ts-check
// Runs every *.test.ts below test/, or the files named on the command line. Node 20 neither expands globs nor finds
// TypeScript tests by itself, and calls a run of no tests a success: here that is a failure.
import { readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { fileURLToPath } from 'node:url';

/** Begun first, longest first: what begins last keeps one core busy alone. `node --test` itself would sort by name. */
const LONGEST = [
  'test/cli/all.ts',
  'test/faults/cluster/all.ts',
  'test/faults/all.ts',
  'test/http/all.ts',
  'test/store/journal/all.ts',
  'test/config-files/all.ts',
  'test/docs/all.ts',
  'test/store/postgres/all.ts',
  'test/store/etcd/all.ts',
  'test/etcd-member/all.ts',
];
/** With a browser, several nodes, or real providers. They take minutes each: see `npm run test:e2e` and `test:providers`. */
const END_TO_END = ['test/web/all.ts', 'test/cli/databases/all.ts', 'test/provider/all.ts'];
/** Of a file: only one that hangs should reach it. The longest all.ts has taken over 15 minutes on a slow, busy machine. */
const TIMEOUT_MS = 1_800_000;

const root = fileURLToPath(new URL('..', import.meta.url));
process.chdir(root);
const named = process.argv.slice(2);
const files = named.length > 0 ? named : filesOfAll().sort((a, b) => place(a) - place(b));
if (files.length === 0) {
  process.stderr.write('no test files found\n');
  process.exit(1);
}
process.execArgv.push('--import', 'tsx'); // handed on to the process of each file
// One more than cores: many tests wait, for processes, timeouts, and disks.
const concurrency = availableParallelism() + 1;
run({ files, concurrency, timeout: TIMEOUT_MS })
  .on('test:fail', () => (process.exitCode = 1))
  .compose(new spec())
  .pipe(process.stdout);

/** @param {string} file @returns {number} */
function place(file) {
  const at = LONGEST.indexOf(file);
  return at < 0 ? LONGEST.length : at;
}

/**
 * Each all.ts stands for the tests below its folder that no deeper one has: it loads them into one process. That of test/ has
 * the rest.
 *
 * @returns {string[]}
 */
function filesOfAll() {
  const files = /** @type {string[]} */ (readdirSync('test', { recursive: true }));
  return files
    .filter((file) => basename(file) === 'all.ts')
    .map((file) => join('test', file))
    .filter((file) => !END_TO_END.includes(file))
    .sort();
}
