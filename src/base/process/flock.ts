import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { isLinux } from './platform.ts';

/** Does what flock(1) does, with its exit codes. The argument is the operation: 2 is LOCK_EX, and 6 adds LOCK_NB. */
const PERL_FLOCK = 'open(F, "<&=3") or exit 2; exit(flock(F, shift) ? 0 : $!{EWOULDBLOCK} ? 1 : 2)';

/**
 * Locks an open file or folder: flock(2), exclusive.
 *
 * Node has no flock. A lock belongs to the open file description, which a child process inherits: flock(1) of util-linux or
 * busybox locks our descriptor and exits, and the lock stays until we close the descriptor or die, even by kill -9. So no
 * stale lock has to be cleaned up. macOS has no flock(1), so its Perl takes the lock.
 *
 * @param waitMs how long to wait for another process
 * @returns false if another process still holds the lock after `waitMs`
 * @throws Error that names the remedy when flock(1) cannot run
 */
export function flock(fd: number, waitMs: number): Promise<boolean> {
  const [program, ...args] = lockCommand(waitMs);
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      stdio: ['ignore', 'ignore', 'ignore', fd],
      ...(waitMs > 0 ? { timeout: waitMs } : {}),
    });
    child.on('error', (cause) => reject(new Error(spawnProblem(program, cause), { cause })));
    child.on('exit', (code, signal) => {
      if (code === 0 || code === 1 || (waitMs > 0 && signal === 'SIGTERM')) resolve(code === 0);
      else reject(new Error(`${program} exited with ${String(code)}`));
    });
  });
}

function lockCommand(waitMs: number): [string, ...string[]] {
  if (!isLinux()) return ['perl', '-e', PERL_FLOCK, waitMs > 0 ? '2' : '6'];
  // Not `flock -w`, which busybox lacks.
  return waitMs > 0 ? ['flock', '-x', '3'] : ['flock', '-x', '-n', '3'];
}

/** Why the program could not run, and the remedy. The error for a missing /dev/null is the same as for a missing program. */
function spawnProblem(program: string, cause: NodeJS.ErrnoException): string {
  if (!existsSync('/dev/null')) return '/dev/null does not exist. Mount /dev into this root file system';
  if (cause.code === 'ENOENT') return `the ${program} command is missing. Install ${isLinux() ? 'util-linux' : 'it'}`;
  return `cannot run ${program} (${cause.message}). Fix the cause`;
}
