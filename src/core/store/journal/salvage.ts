import { PoolError } from '../../../base/errors.ts';
import { describeEvent } from '../describe.ts';
import type { DomainEvent, Reducers } from '../reducers.ts';
import { Replay } from '../replay.ts';
import { type JournalRecord, missingRecords, SEAL_LENGTH } from './codec/format.ts';
import { type FolderContents, journalName, type Numbered } from './folder.ts';
import { lastStopOf } from './last-stop.ts';
import { readableIn, remainsOf, type Unreadable } from './readable.ts';
import { scanJournal } from './scan.ts';
import { readSnapshot } from './snapshot.ts';

/** Receives the records that a salvage keeps, one commit at a time. */
export type Keep = (records: readonly JournalRecord[]) => Promise<void>;

/** How many events one line of the report describes. */
const MAX_DESCRIBED = 20;

/**
 * Rebuilds the state from the readable files of a damaged folder, and reports what is missing. It starts from the newest readable snapshot.
 * Older records are needed only for the history:
 *
 *     snapshot-120   journal-120 → snapshot-4711 (damaged)   journal-4711      nothing is lost: starts at 120
 */
export class Salvage {
  /** Report lines for the changes that are missing from the recovered state. */
  readonly lost: string[] = [];
  /** What is known of the events of those changes. */
  readonly lostEvents: DomainEvent[] = [];
  /** Report lines about damage that lost no change, and about lost changes that could be reconstructed. */
  readonly notes: string[] = [];
  replay: Replay;
  /** The number of the last record that is known to have existed. */
  seq = 0;
  /** The number of the last record in the snapshot. */
  #base = 0;
  /** The damage since the last intact record. */
  #unreadable: (Unreadable & { readonly file: string })[] = [];
  /** The records of the current commit, and whether some of them may be missing. */
  #commit: JournalRecord[] = [];
  #isBroken = false;
  /** True once records have been found missing, which may explain why a later event contradicts the state. */
  #hasGap = false;
  readonly #keep: Keep;

  constructor(registry: Reducers, keep: Keep) {
    this.replay = new Replay(registry.empty());
    this.#keep = keep;
  }

  async read({ snapshots, journals }: FolderContents): Promise<void> {
    if (!(await this.#readSnapshot(snapshots)) && journals[0]?.seq !== 0) {
      this.lost.push('no snapshot is readable, and the first journal is missing');
      return;
    }
    this.seq = Math.min(this.#base, journals[0]?.seq ?? Infinity);
    const last = journals.at(-1);
    const noted = last ? (await lastStopOf(last)).seq : 0;
    for (const journal of journals) {
      const end = journal === last ? await endOf(journal, noted) : Infinity;
      this.#continueAfter(journal.seq);
      if (end === 0) this.#unreadable.push({ file: journal.name, offset: 0, text: '' });
      for await (const part of readableIn(journal.path, end)) {
        if ('seq' in part) await this.#add(part);
        else this.#unreadable.push({ ...part, file: journal.name });
      }
    }
    if (noted > this.seq) this.#continueAfter(noted);

    const newest = snapshots.at(-1)?.seq ?? 0;
    const isLastMissing = newest >= this.seq && newest > (last?.seq ?? -1);
    if (isLastMissing) this.#continueAfter(newest);
    const missing = `any records after ${this.seq}`;
    if (isLastMissing) this.lost.push(`${journalName(newest)} is missing, with ${missing}`);
    else if (mayHideRecord(this.#unreadable)) this.#loseUnreadable(`${missing} are missing`);
    this.#isBroken = true;
    await this.#endCommit();
  }

  async #readSnapshot(snapshots: readonly Numbered[]): Promise<boolean> {
    for (const { path, seq } of snapshots.toReversed()) {
      const replay = new Replay(this.replay.reducers.empty());
      try {
        if ((await readSnapshot(path, replay)).seq !== seq) continue;
      } catch (error) {
        if (error instanceof PoolError && error.code === 'data_corrupt') continue;
        throw error;
      }
      this.replay = replay;
      this.#base = seq;
      return true;
    }
    return false;
  }

  /** Reports the missing records up to `seq`, and advances past them. Damage between two consecutive records is not a loss. */
  #continueAfter(seq: number): void {
    const covered = Math.min(seq, this.#base);
    if (covered > this.seq) {
      const what = missingRecords(this.seq + 1, covered, ' of the history');
      this.notes.push(`${this.#withDamage(what)}; a snapshot has the result, so no change is lost`);
      this.seq = covered;
    }
    if (seq > this.seq) {
      this.#loseUnreadable(missingRecords(this.seq + 1, seq));
      this.seq = seq;
      this.#isBroken = this.#hasGap = true;
    }
    this.#unreadable = [];
  }

  #loseUnreadable(what: string): void {
    this.lost.push(this.#withDamage(what));
    for (const event of this.#remains) this.lostEvents.push(event);
  }

  get #remains(): DomainEvent[] {
    return this.#unreadable.flatMap((part) => remainsOf(part) ?? []);
  }

  #withDamage(what: string): string {
    const [first] = this.#unreadable;
    if (!first) return what;
    const remains = this.#remains;
    const guess = remains.length === 0 ? '' : `; the damaged text suggests ${describeAll(remains)}`;
    return `${first.file} at byte ${first.offset}: ${what}${guess}`;
  }

  async #add(record: JournalRecord): Promise<void> {
    const { seq, event, more } = record;
    if (seq <= this.seq) {
      this.lost.push(`record ${seq} occurs again, and the second one is left out: ${describeEvent(event)}`);
      return;
    }
    this.#continueAfter(seq - 1);
    this.seq = seq;
    this.#commit.push(record);
    if (!more) await this.#endCommit();
  }

  async #endCommit(): Promise<void> {
    const records = this.#isBroken ? this.#usablePartOf(this.#commit) : this.#commit;
    this.#commit = [];
    this.#isBroken = false;
    await this.#keep(records.filter((record) => record.seq <= this.#base || this.#apply(record)));
  }

  #usablePartOf(records: readonly JournalRecord[]): JournalRecord[] {
    const current = records.filter(({ seq }) => seq > this.#base);
    const usable = this.replay.reducers.ofBrokenCommit(current.map(({ event }) => event));
    const unusable = current.filter((_, index) => !usable[index]);
    const first = unusable[0];
    const last = unusable.at(-1);
    if (first && last) {
      const which = first === last ? `record ${first.seq} is` : `records ${first.seq} to ${last.seq} are`;
      const events = describeAll(unusable.map(({ event }) => event));
      this.lost.push(`${which} left out, because the end of the commit is missing: ${events}`);
      for (const { event } of unusable) this.lostEvents.push(event);
    }
    const kept = current.flatMap((record, index) => (usable[index] ? [{ ...record, event: usable[index] }] : []));
    return [...records.filter(({ seq }) => seq <= this.#base), ...kept];
  }

  /** Applies a record, and returns whether it took effect. A record that contradicts the state wins if possible, because it is newer. */
  #apply({ seq, event }: JournalRecord): boolean {
    const { replay } = this;
    const violation = this.#hasGap ? replay.reducers.violation(event) : replay.admit(event, seq);
    if (violation === undefined) {
      if (this.#hasGap) replay.force(event);
      return true;
    }
    const events = replay.reducers.overrule(event);
    for (const each of events) replay.force(each);
    const implied = describeAll(events.slice(0, -1));
    if (events.length === 0) {
      this.lost.push(`record ${seq} is left out, because ${violation}: ${describeEvent(event)}`);
      this.lostEvents.push(event);
    } else if (this.#hasGap && implied) {
      this.notes.push(`record ${seq} shows what missing records did, which is restored: ${implied}`);
    } else {
      this.lost.push(`record ${seq} overrules earlier records, because ${violation}${implied && `: ${implied}`}`);
    }
    return events.length > 0;
  }
}

/**
 * Returns the end of the last journal, excluding an unfinished write. That write was never acknowledged, so it is not a loss.
 *
 * @param noted the last record at a clean stop, up to which every write was finished
 */
async function endOf({ path, seq: base }: Numbered, noted: number): Promise<number> {
  let damaged = -1;
  const { seq, end, length } = await scanJournal(path, base, {
    header: () => undefined,
    commit: () => undefined,
    damage: ({ offset }) => (damaged = offset),
  });
  return damaged < end && seq >= noted ? end : length;
}

/** Whether unreadable text could have been a record. A few blank lines from an editor could not; a damaged header always counts. */
function mayHideRecord(parts: readonly Unreadable[]): boolean {
  const text = parts.map((part) => part.text).join('\n');
  return parts[0]?.offset === 0 || text.length > SEAL_LENGTH || text.trim() !== '';
}

function describeAll(events: readonly DomainEvent[]): string {
  const more = events.length - MAX_DESCRIBED;
  return [...events.slice(0, MAX_DESCRIBED).map(describeEvent), ...(more > 0 ? [`and ${more} more`] : [])].join(', ');
}
