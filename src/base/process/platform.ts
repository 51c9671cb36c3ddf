import { PoolError } from '../errors.ts';

/** Only Linux has /proc, flock(1), and the hypervisors. The server and its clients also run on macOS. */
export function isLinux(): boolean {
  return process.platform === 'linux';
}

/** @param what a command or a flag @throws PoolError `usage` on any other system */
export function requireLinux(what: string): void {
  if (!isLinux()) throw new PoolError('usage', `${what} needs Linux: run it on the hypervisor or the server`);
}
