import type { Note } from '../support/notes.ts';
import { isPropertyTest } from './kinds.ts';
import { isSecondAttempt, type Task } from './plan.ts';
import { failuresOf } from './summary.ts';
import type { Attempt } from './supervise.ts';

/** If more files fail in one run, timing is probably not the cause. */
const MAX_REPEATED_FILES = 5;

/** Decides which failed files of a run get a second attempt. No file gets a third. */
export class Retries {
  #repeated = 0;

  /** @returns undefined if the failure stands */
  after(failed: Attempt): Task | undefined {
    const { task, notes } = failed;
    const noted = (kind: Note['kind']) => notes.find((note) => note.kind === kind)?.text;
    if (isSecondAttempt(task) || noted('replay') !== undefined) return undefined;
    const crash = noted('crash');
    if (crash !== undefined) return { ...task, retriedAfter: crash };

    if (noted('address') !== undefined || !mayBeFlaky(failed) || this.#repeated >= MAX_REPEATED_FILES) return undefined;
    this.#repeated++;
    return { ...task, repeatedAfter: failuresOf(failed) };
  }
}

/** An integration test depends on the timing of other programs. In any other file, and in a property test, one failure is a finding. */
function mayBeFlaky({ task: { file }, skipped }: Attempt): boolean {
  return file.endsWith('.integration.test.ts') && skipped.length === 0 && !isPropertyTest(file);
}
