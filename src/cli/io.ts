import { environment } from '../config/environment.ts';
import type { Streams } from './output/output.ts';

/** Where a command prints, and the environment variables that it reads. */
export interface Io extends Streams {
  readonly env: NodeJS.ProcessEnv;
}

const EXIT_IO_ERROR = 74;

/** The streams and the environment of this process. The process ends when its standard output fails. */
export function processIo(): Io {
  // `ippool list | head` is not an error.
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => process.exit(code === 'EPIPE' ? 0 : EXIT_IO_ERROR));
  return { stdout: process.stdout, stderr: process.stderr, env: environment() };
}
