import { appendFileSync } from 'node:fs';
import { now } from './evidence.ts';

/** Something that the runner must know about the current test file, even if its process is killed afterwards. */
export interface Note {
  /**
   * - `crash`: an outside program has crashed.
   * - `failure`: a test has failed.
   * - `replay`: a journal has failed the replay check.
   * - `address`: a failure may mean that an address was shared or lost.
   */
  readonly kind: 'crash' | 'failure' | 'replay' | 'address';
  readonly text: string;
  /** By {@link now}. */
  readonly at: number;
}

/** Sends a note to the runner, from any process of a test. Without the runner, it does nothing. */
export function note(kind: Note['kind'], text: string): void {
  const path = process.env.IPPOOL_TEST_NOTES;
  if (path !== undefined) appendFileSync(path, `${JSON.stringify({ kind, text, at: now() } satisfies Note)}\n`);
}
