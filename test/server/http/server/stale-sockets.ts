import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';

/** Creates stale files: the sockets of a process that was killed. */
export function leaveStale(...paths: string[]): void {
  const script = `let left = process.argv.length - 1;
for (const path of process.argv.slice(1))
  require('node:net').createServer().listen(path, () => --left || process.kill(process.pid, 'SIGKILL'))`;
  spawnSync(process.execPath, ['-e', script, ...paths]);
  for (const path of paths) assert.equal(statSync(path).isSocket(), true);
}
