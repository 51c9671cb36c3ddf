import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const OPTIONS = { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }, timeout: 20_000, maxBuffer: 64 * 2 ** 20 } as const;

/** Runs a program of iproute2, and returns its output. Setup and doctor pass their own, which has their PATH and their errors. */
export interface Iproute {
  run(program: 'ip' | 'bridge', ...args: readonly string[]): Promise<string>;
}

/** The programs in the system's folders. It throws an Error with the remedy if one fails. */
export const SYSTEM_IPROUTE: Iproute = {
  async run(program, ...args) {
    try {
      return (await promisify(execFile)(program, args, OPTIONS)).stdout;
    } catch (cause) {
      const reason = (cause as Error).message.trim();
      throw new Error(`Cannot run ${program} (${reason}): check that iproute2 is installed`, { cause });
    }
  },
};
