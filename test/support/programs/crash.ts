import { appendFileSync } from 'node:fs';

/** The signals by which a program dies of its own fault. No test sends them. */
const CRASH_SIGNALS: readonly string[] = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL'];

/**
 * Tells the runner if an outside program has crashed. If the test file then fails, the runner tries it once more. Never call this
 * for a process of ippool, whose crash is a failure.
 *
 * @param signal what ended the program
 */
export function reportIfCrashed(program: string, signal: string | null): void {
  const log = process.env.IPPOOL_TEST_CRASHES;
  if (log !== undefined && signal !== null && CRASH_SIGNALS.includes(signal))
    appendFileSync(log, `${program} crashed with ${signal}\n`);
}
