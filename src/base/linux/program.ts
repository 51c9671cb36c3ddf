import { execFile } from 'node:child_process';
import { ProviderError } from '../provider-error.ts';

export interface ProgramRun {
  readonly program: string;
  /** The arguments, which are passed unchanged and without a shell. */
  readonly args: readonly string[];
  /** The Debian package that has the program. */
  readonly package: string;
  /** The program inherits only `PATH`, `HOME`, and `SSH_AUTH_SOCK`, which are needed to find it and its SSH keys. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The working directory. The default is that of the current process. */
  readonly folder?: string | undefined;
  readonly signal: AbortSignal;
}

export interface ProgramResult {
  readonly isSuccess: boolean;
  readonly stdout: string;
  /** The error output, in English, because the program runs with `LC_ALL=C`. */
  readonly stderr: string;
}

const MAX_BYTES = 64 * 1024 * 1024;

/**
 * Runs a program until it exits. It has no timeout or retries; for those, call it within `ProviderContext.call`.
 *
 * @throws ProviderError `denied` if it is not installed, `transient` if it ends without an exit code; or the signal's reason if it is
 *   aborted
 */
export function runProgram({
  program,
  args,
  package: debian,
  environment,
  folder,
  signal,
}: ProgramRun): Promise<ProgramResult> {
  const { PATH = '/usr/sbin:/usr/bin:/sbin:/bin', HOME, SSH_AUTH_SOCK } = environment;
  const options = { env: { PATH, HOME, SSH_AUTH_SOCK, LC_ALL: 'C' }, cwd: folder, signal, maxBuffer: MAX_BYTES };
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (signal.aborted) {
        reject(signal.reason as Error);
      } else if (error === null || typeof error.code === 'number') {
        resolve({ isSuccess: error === null, stdout, stderr });
      } else if (error.code === 'ENOENT') {
        reject(new ProviderError('denied', `${program} is not installed: apt-get install ${debian}`));
      } else {
        reject(new ProviderError('transient', `${program} did not finish (${error.code ?? error.signal})`));
      }
    });
    // Close stdin, so that a program that prompts for a password does not wait for one.
    child.stdin?.end();
  });
}
