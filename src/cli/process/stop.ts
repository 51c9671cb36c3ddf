import { PoolError } from '../../base/errors.ts';
import { NonblockingOutput } from '../../base/process/nonblocking-output.ts';
import { EXIT_REFUSED } from '../exit.ts';

/** The signals that stop a process, with their numbers. */
export const SIGNALS = { SIGINT: 2, SIGQUIT: 3, SIGTERM: 15 } as const;
/** The deadline for a stop. A normal stop takes at most 8 s, or 10 s if the node runs its own etcd member. */
const STOP_MS = 15_000;
/** Time for the last lines of the log to be written. */
const LINGER_MS = 1_000;

/**
 * Keeps standard error from holding up a server or an agent, as a stopped terminal would. It replaces the stream's method, so that it also
 * covers the warnings of Node.js and of libraries.
 */
export function unblockStderr(): void {
  const output = new NonblockingOutput(process.stderr);
  process.stderr.write = (text) => {
    output.write(text);
    return true;
  };
}

/**
 * Makes the process exit on a stop signal, unless the command handles that signal itself. Process 1 of a container needs this, because it
 * ignores signals that have no handler.
 */
export function endAtUnhandledSignals(): void {
  for (const [signal, number] of Object.entries(SIGNALS)) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + number);
    });
  }
}

/**
 * Stops a server or an agent, and makes sure that the process exits, even if the stop hangs or other work is still running. No data is
 * lost: as in a crash, a change is stored either whole or not at all, and none is confirmed before it is stored.
 */
export async function stopProcess(stop: () => Promise<void>, printError: (error: unknown) => void): Promise<void> {
  const deadline = setTimeout(() => {
    const text = `Could not stop within ${STOP_MS / 1000} s, so the process ends now. No confirmed change is lost`;
    printError(new PoolError('internal', text));
    process.kill(process.pid, 'SIGKILL');
    process.exit(EXIT_REFUSED); // process 1 of a container cannot kill itself
  }, STOP_MS);
  try {
    await stop();
  } finally {
    deadline.unref();
    setInterval(() => {
      if (!isExitBlocked()) process.exit();
    }, LINGER_MS).unref();
  }
}

/**
 * Ends the process of a finished command once its output is written. gRPC cannot cancel a TLS handshake, and an etcd member that has
 * started without a quorum never completes one.
 */
export function endAfterOutput(): void {
  setInterval(() => {
    if (process.stdout.writableLength + process.stderr.writableLength === 0 && !isExitBlocked()) process.exit();
  }, LINGER_MS).unref();
}

/** `process.exit` waits for every file operation and name lookup that has begun, and no timer can interrupt it. */
function isExitBlocked(): boolean {
  return process.getActiveResourcesInfo().some((name) => /^(?:FSReq|CloseReq|GetAddrInfo)/.test(name));
}
