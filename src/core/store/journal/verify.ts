import { PoolError } from '../../../base/errors.ts';
import type { Reducers } from '../reducers.ts';
import { Replay, type Tolerated } from '../replay.ts';
import { countsByKind } from './counts.ts';
import { type FolderContents, interruptedRepairError, listFolder, noDataError, type Numbered } from './folder.ts';
import { verifyHistory } from './history/verify.ts';
import { cutShort, lastStopOf } from './last-stop.ts';
import { checkHeader } from './recover.ts';
import { type ScanEnd, scanJournal } from './scan.ts';
import { readSnapshot } from './snapshot.ts';

/** A rule that a data folder breaks, and where. */
export interface JournalProblem {
  readonly file: string;
  readonly offset: number;
  readonly rule: string;
  readonly what: string;
  /** False for a problem that does not prevent startup, such as the leftovers of a crash. */
  readonly damage: boolean;
}

export interface VerifiedFolder {
  readonly findings: readonly JournalProblem[];
  readonly files: number;
  readonly records: number;
  /** The number of entries of each kind in the final state; see {@link OfflineReducer.kindOf}. */
  readonly counts: ReadonlyMap<string, number>;
}

/**
 * Reads the snapshots, journals, and history segments of a data folder, and continues after damage. Changes nothing.
 *
 * Besides the rules of each file it checks that the files continue each other, that no event violates a rule of its family,
 * and that each snapshot is the state that the journal before it leads to.
 *
 * @throws PoolError `data_mismatch` when the folder has neither a journal nor a snapshot, or has data of a newer version; `data_corrupt`
 *   when a repair was interrupted
 */
export async function verifyFolder(dir: string, registry: Reducers): Promise<VerifiedFolder> {
  const contents = await listFolder(dir);
  const files = contents.journals.length + contents.snapshots.length;
  if (contents.isRepairing) throw interruptedRepairError(dir);
  if (files === 0) throw noDataError(dir);
  const verifier = new Verifier(registry);
  for (const name of contents.unfinished) {
    verifier.note(name, 0, 'unfinished', 'left by an unfinished compaction; the next start deletes it');
  }
  await verifier.read(contents);
  verifier.replay.correct();
  const history = await verifyHistory(contents, (file, offset, rule, what) => verifier.note(file, offset, rule, what));
  return {
    findings: asSeenByStart(verifier.findings, contents),
    files: files + contents.segments.length,
    records: verifier.records + history,
    counts: countsByKind(verifier.replay.reducers),
  };
}

class Verifier {
  readonly findings: JournalProblem[] = [];
  records = 0;
  replay: Replay;
  #seq: number | undefined;
  #chain: number | undefined;
  /**
   * True if damage was found since the last readable snapshot. The replayed state is then unreliable, so the next snapshot is not compared
   * with it.
   */
  #doubtful = false;

  constructor(registry: Reducers) {
    this.replay = new Replay(registry.empty());
  }

  note(file: string, offset: number, rule: string, what: string): void {
    this.findings.push({ file, offset, rule, what, damage: false });
  }

  async read({ snapshots, journals }: FolderContents): Promise<void> {
    const order = [...snapshots, ...journals].sort((a, b) => a.seq - b.seq || b.name.localeCompare(a.name));
    for (const file of order) {
      if (file.name.endsWith('.json')) await this.#snapshot(file);
      else await this.#journal(file, file === journals.at(-1));
    }
    const newest = snapshots.at(-1);
    if (newest && (journals.at(-1)?.seq ?? -1) < newest.seq) {
      this.#damage(
        newest.name,
        0,
        'generation',
        `journal-${newest.seq}.jsonl is missing, which continues from this snapshot`,
      );
    }
  }

  #damage(file: string, offset: number, rule: string, what: string): void {
    this.#doubtful = true;
    this.findings.push({ file, offset, rule, what, damage: true });
  }

  #noteTolerated(file: string, offset: number, tolerated: readonly Tolerated[]): void {
    for (const { seq, violation } of tolerated) {
      const what = `${seq === undefined ? '' : `record ${seq}: `}${violation} (an earlier release wrote this; a start accepts it)`;
      this.note(file, offset, 'contradiction', what);
    }
  }

  /** Runs `work` on one file. If it throws `data_corrupt`, records the error as a finding and returns false. */
  async #guard(file: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'data_corrupt') throw error;
      const { offset, rule, what } = error.details;
      this.#damage(file, Number(offset), String(rule), String(what));
      return false;
    }
  }

  async #snapshot({ path, name, seq }: Numbered): Promise<void> {
    const own = new Replay(this.replay.reducers.empty());
    const comparable = this.#seq === seq && !this.#doubtful;
    let head: { seq: number; chain: number } | undefined;
    const sound = await this.#guard(name, async () => {
      head = await readSnapshot(path, own);
    });
    if (!sound || !head) return;
    if (head.seq !== seq) this.#damage(name, 0, 'generation', `it holds the state after record ${head.seq}`);
    if (comparable) {
      if (this.#chain !== head.chain) this.#damage(name, 0, 'chain', 'it does not belong to the journal before it');
      if (!sameState(own.reducers, this.replay.reducers)) {
        this.#damage(name, 0, 'state', 'it is not the state that the journal before it leads to');
      }
    }
    this.#noteTolerated(name, 0, own.tolerated);
    // Continue from the snapshot's state, unless an intact replay of the journals has found contradictions. Keep that replay then, because
    // a snapshot from an earlier release may lack their corrections.
    if (!comparable || this.#doubtful || this.replay.tolerated.length === 0) this.replay = own;
    this.#seq = seq;
    this.#chain = head.chain;
    this.#doubtful = false;
  }

  async #journal(journal: Numbered, isLast: boolean): Promise<void> {
    const { path, name, seq } = journal;
    if (this.#seq === undefined && seq > 0) {
      this.#damage(
        name,
        0,
        'generation',
        `snapshot-${seq}.json is missing, the state from which this journal continues`,
      );
    } else if ((this.#seq ?? 0) !== seq) {
      this.#damage(
        name,
        0,
        'generation',
        `it continues from record ${seq}, but the previous file ends at ${this.#seq ?? 0}`,
      );
    }

    const expected = this.#seq === seq ? this.#chain : undefined;
    let end: ScanEnd | undefined;
    await this.#guard(name, async () => {
      end = await scanJournal(path, seq, {
        header: (header) => checkHeader(name, header, seq, expected),
        commit: (records, from) => {
          this.records += records.length;
          const known = this.replay.tolerated.length;
          const violations = records.map(({ event, seq }) => this.replay.admit(event, seq));
          this.#noteTolerated(name, from, this.replay.tolerated.slice(known));
          return violations.find((violation) => violation !== undefined);
        },
        damage: ({ offset, rule, what }) => this.#damage(name, offset, rule, what),
      });
    });
    if (!end) return;

    this.#seq = end.seq;
    this.#chain = end.crc;

    if (this.findings.some((finding) => finding.damage && finding.file === name)) return;

    const noted = isLast ? (await lastStopOf(journal)).seq : 0;
    if (end.seq < noted) {
      this.#damage(name, end.end, 'cut', cutShort(end.seq, noted));
      return;
    }

    if (end.length === end.end) return;
    const what = `the last ${end.length - end.end} bytes are an unfinished write`;
    if (isLast) this.note(name, end.end, 'torn', `${what}, which was never acknowledged; the next start truncates it`);
    else this.#damage(name, end.end, 'torn', `${what}, but another journal follows`);
  }
}

/** Downgrades damage in files older than an intact newest snapshot to a note, because a server does not need them to start. */
function asSeenByStart(findings: readonly JournalProblem[], { snapshots }: FolderContents): JournalProblem[] {
  const newest = snapshots.at(-1);
  if (!newest || findings.some(({ file, damage }) => damage && file === newest.name)) return [...findings];
  return findings.map((finding) => {
    const seq = Number(/\d+/.exec(finding.file)?.[0]);
    if (!finding.damage || seq >= newest.seq) return finding;
    return {
      ...finding,
      damage: false,
      what: `${finding.what} (in the older generation, which a start does not read)`,
    };
  });
}

/** Compares two states event by event, because the text of a large state does not fit into one string. */
function sameState(a: Reducers, b: Reducers): boolean {
  const right = linesOf(b);
  for (const left of linesOf(a)) {
    if (left !== right.next().value) return false;
  }
  return right.next().done === true;
}

/** Serializes a state as lines of JSON, leaving out whatever may differ between two replays of the same history. */
function* linesOf(reducers: Reducers): Generator<string> {
  for (const event of reducers.snapshot().events) {
    const part = reducers.afterReplay(event);
    if (part !== undefined) yield JSON.stringify(part);
  }
}
