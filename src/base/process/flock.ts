import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';

/**
 * Locks an open file or folder: flock(2), exclusive.
 *
 * Node has no flock. A lock belongs to the open file description, which a child process inherits: flock(1) of util-linux or
 * busybox locks our descriptor and exits, and the lock stays until we close the descriptor or die, even by kill -9. So no
 * stale lock has to be cleaned up.
 *
 * @param waitMs how long to wait for another process
 * @returns false if another process still holds the lock after `waitMs`
 * @throws Error that names the remedy when flock(1) cannot run
 */
export function flock(fd: number, waitMs: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    // Not `flock -w`, which busybox lacks.
    const child = spawn('flock', waitMs > 0 ? ['-x', '3'] : ['-x', '-n', '3'], {
      stdio: ['ignore', 'ignore', 'ignore', fd],
      ...(waitMs > 0 ? { timeout: waitMs } : {}),
    });
    child.on('error', (cause) => reject(new Error(spawnProblem(cause), { cause })));
    child.on('exit', (code, signal) => {
      if (code === 0 || code === 1 || (waitMs > 0 && signal === 'SIGTERM')) resolve(code === 0);
      else reject(new Error(`flock exited with ${String(code)}`));
    });
  });
}

/** Why flock could not run, and the remedy. The error for a missing /dev/null is the same as for a missing program. */
function spawnProblem(cause: NodeJS.ErrnoException): string {
  if (!existsSync('/dev/null')) return '/dev/null does not exist. Mount /dev into this root file system';
  if (cause.code === 'ENOENT') return 'the flock command is missing. Install util-linux';
  return `cannot run flock (${cause.message}). Fix the cause`;
}
