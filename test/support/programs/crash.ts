import { note } from '../notes.ts';

/** The signals by which a program dies of its own fault. No test sends them. */
const CRASH_SIGNALS: readonly string[] = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL'];

/**
 * Tells the runner if an outside program has crashed. If the test file then fails, the runner tries it once more. Never call this
 * for a process of ippool, whose crash is a failure.
 *
 * @param signal what ended the program
 */
export function reportIfCrashed(program: string, signal: string | null): void {
  if (signal !== null && CRASH_SIGNALS.includes(signal)) note('crash', `${program} crashed with ${signal}`);
}
