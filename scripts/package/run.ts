import { spawnSync, type SpawnSyncOptions } from 'node:child_process';

/** @returns the program's output @throws Error if the program is missing or fails */
export function run(program: string, args: readonly string[], options: SpawnSyncOptions = {}): string {
  const { error, status, signal, stdout, stderr } = spawnSync(program, args, { ...options, encoding: 'utf8' });
  if (error !== undefined) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw isMissing ? new Error(`${program} is not installed. Install it, and try again.`) : error;
  }
  if (status !== 0) throw new Error(`${program} ended with ${String(status ?? signal)}:\n${stderr.trim()}`);
  return stdout;
}
