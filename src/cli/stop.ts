import { PoolError } from '../errors.ts';
import { EXIT_REFUSED } from './exit.ts';

/** A regular stop takes at most 8 s, or 10 s with an own etcd member. */
const STOP_MS = 15_000;
/** Time for the last lines of the log to be written. */
const LINGER_MS = 1_000;

/**
 * Stops a server or an agent, and makes sure that the process ends, even if the stop hangs or some work outlives it. That loses
 * nothing: as after a crash, a change is stored either whole or not at all, and none is confirmed before it is stored.
 */
export async function stopProcess(stop: () => Promise<void>, printError: (error: unknown) => void): Promise<void> {
  const deadline = setTimeout(() => {
    const text = `Could not stop within ${STOP_MS / 1000} s, so the process ends now. No confirmed change is lost`;
    printError(new PoolError('internal', text));
    process.exit(EXIT_REFUSED);
  }, STOP_MS);
  try {
    await stop();
  } finally {
    clearTimeout(deadline);
    setTimeout(() => process.exit(), LINGER_MS).unref();
  }
}
