import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';

const CACHE = 'dist/.cache';
/** It names the version of Node.js that has filled the cache. A build deletes it. */
const STAMP = `${CACHE}/filled`;

/**
 * Gives dist/ the compile cache that the package and the image have, which takes a third off the start of a server. The cache that
 * ippool writes by itself lacks most functions, and a service with a user of its own cannot read it.
 */
export function fillCompileCache(): void {
  // Under sudo, the cache would be a folder that the owner of the clone cannot delete.
  if (statSync('dist', { throwIfNoEntry: false })?.uid !== process.geteuid?.()) return;
  if (existsSync(STAMP) && readFileSync(STAMP, 'utf8') === process.version) return;

  // Node.js would keep the entries that exist.
  rmSync(CACHE, { recursive: true, force: true, maxRetries: 3 });
  // A broken or hanging server is for the tests to report. They also work without the cache.
  const { status } = spawnSync(process.execPath, ['scripts/fill-cache.mjs', 'dist'], {
    stdio: 'ignore',
    timeout: 60_000,
    killSignal: 'SIGKILL',
  });
  if (status === 0) writeFileSync(STAMP, process.version);
}
