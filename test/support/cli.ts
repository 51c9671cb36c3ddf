import { spawn } from 'node:child_process';
import { LIMIT_MS } from './limit.ts';
import { MAIN } from './server.ts';

export interface Finished {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the compiled binary until it exits. Its environment contains only PATH. */
export function runCli(
  args: readonly string[],
  {
    env = {},
    cwd,
    stdin = '',
    timeout = LIMIT_MS, // for a command that serves instead of exiting
  }: { env?: Readonly<Record<string, string>>; cwd?: string; stdin?: string; timeout?: number } = {},
): Promise<Finished> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [MAIN, ...args], {
      env: { PATH: process.env.PATH ?? '', ...env },
      stdio: 'pipe',
      timeout,
      ...(cwd === undefined ? {} : { cwd }),
    });
    child.stdin.on('error', () => undefined).end(stdin); // most commands do not read it
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, stdout, stderr }));
  });
}
