import type { Note } from '../support/notes.ts';
import { isPropertyTest } from './kinds.ts';
import { isSecondAttempt, type Task } from './plan.ts';
import { failuresOf } from './summary.ts';
import type { Attempt } from './supervise.ts';
import { tierOf } from './tiers.ts';

/** If more files fail in one run, timing is probably not the cause. */
const MAX_REPEATED_FILES = 2;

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

/** Guests and browsers depend on timing that no test controls. In a fault test or a property test, one failure is a finding. */
function mayBeFlaky({ task: { file, kind }, skipped }: Attempt): boolean {
  const dependsOnTiming = kind === 'guest' || kind === 'browser';
  return dependsOnTiming && tierOf(file) === 'integration' && skipped.length === 0 && !isPropertyTest(file);
}
