import { rename } from 'node:fs/promises';
import { PoolError } from '../../errors.ts';
import type { DomainEvent, Reducers } from '../reducers.ts';
import { countsOf } from './counts.ts';
import { journalName, listFolder, noDataError, type Numbered, syncFolder } from './folder.ts';
import { missingRecords } from './codec/format.ts';
import { Log } from './log.ts';
import { scanJournal } from './scan.ts';
import { readSnapshot, type SnapshotHead, writeSnapshot } from './snapshot.ts';
import { truncateTornTail } from './torn.ts';
import { recover } from './recover.ts';

export interface Repaired {
  /** What was done, in lines; empty when there was nothing to do. */
  readonly done: readonly string[];
  /** What could not be saved, in lines. */
  readonly lost: readonly string[];
}

/**
 * Makes a damaged data folder fit for a start. Replaced files are kept as `*.damaged-<time>`.
 *
 * A torn tail is truncated, as a start does. A damaged snapshot is rebuilt when the generation before it is sound.
 * Any other damage loses records and requires `acceptLoss`. Every readable record is kept, also after the damage, because
 * the address of a lost allocation could be allocated twice.
 *
 * @throws PoolError `data_corrupt` when records would be lost and that is not accepted, or when nothing can be saved
 */
export async function repairFolder(
  dir: string,
  registry: Reducers,
  acceptLoss: boolean,
  time: string,
): Promise<Repaired> {
  const suffix = `damaged-${time.replaceAll(':', '-')}`;
  const sound = await readSound(dir, registry.empty());
  if (sound) {
    if (!sound.last) throw noDataError(dir);
    if (sound.last.length === sound.last.end) return { done: [], lost: [] };
    const copy = await truncateTornTail(sound.last, time);
    return { done: [`truncated an unfinished write, saved as ${copy}`], lost: [] };
  }
  const salvage = new Salvage(registry);
  const { journals, snapshots } = await listFolder(dir);
  await salvage.read(snapshots, journals);
  if (salvage.lost.length > 0 && !acceptLoss) {
    throw new PoolError(
      'data_corrupt',
      `${dir} cannot be repaired without loss (${salvage.lost.join('; ')}). Nothing was changed. Copy the folder; to keep what can be read: ippool journal repair --accept-loss ${dir}`,
      { lost: salvage.lost },
    );
  }
  if (salvage.reducers.isEmpty()) {
    throw new PoolError('data_corrupt', `${dir} has no readable network: restore it from a backup`, { dir });
  }
  const newest = Math.max(salvage.seq, ...[...snapshots, ...journals].map(({ seq }) => seq));
  await writeGeneration(dir, salvage.reducers, { seq: newest + 1, chain: salvage.chain }, time);
  for (const { path } of [...snapshots, ...journals]) await rename(path, `${path}.${suffix}`);
  await syncFolder(dir);
  const kept = countsOf(salvage.reducers).get('allocations') ?? 0;
  return {
    done: [
      `wrote a new generation with ${kept} ${kept === 1 ? 'allocation' : 'allocations'}; the old files are saved as *.${suffix}`,
    ],
    lost: salvage.lost,
  };
}

/** What a start would read; undefined when it would refuse the folder. */
async function readSound(dir: string, reducers: Reducers) {
  try {
    return await recover(dir, reducers);
  } catch (error) {
    if (error instanceof PoolError && error.code === 'data_corrupt') return undefined;
    throw error;
  }
}

/** The state that the readable files lead to, and what is missing. */
class Salvage {
  reducers: Reducers;
  readonly lost: string[] = [];
  seq = 0;
  chain = 0;

  constructor(registry: Reducers) {
    this.reducers = registry.empty();
  }

  /**
   * Starts from the newest snapshot after which everything is sound, otherwise from the one that loses least:
   *
   *     snapshot-120   journal-120 → snapshot-4711 (damaged)   journal-4711      nothing is lost: starts at 120
   */
  async read(snapshots: readonly Numbered[], journals: readonly Numbered[]): Promise<void> {
    const starts: (Numbered | undefined)[] = [...snapshots].reverse();
    if (journals[0]?.seq === 0) starts.push(undefined);
    let best: Salvage | undefined;
    for (const start of starts) {
      const attempt = new Salvage(this.reducers);
      if (!(await attempt.#from(start, journals))) continue;
      if (!best || attempt.lost.length < best.lost.length) best = attempt;
      if (best.lost.length === 0) break;
    }
    if (!best) {
      this.lost.push('no snapshot is readable, and the first journal is missing');
      return;
    }
    this.reducers = best.reducers;
    this.seq = best.seq;
    this.chain = best.chain;
    this.lost.push(...best.lost);
  }

  async #from(start: Numbered | undefined, journals: readonly Numbered[]): Promise<boolean> {
    if (start) {
      try {
        const head = await readSnapshot(start.path, this.reducers);
        this.seq = head.seq;
        this.chain = head.chain;
      } catch (error) {
        if (error instanceof PoolError && error.code === 'data_corrupt') return false;
        throw error;
      }
    }
    for (const journal of journals) if (journal.seq >= (start?.seq ?? 0)) await this.#journal(journal);
    if (start && !journals.some(({ seq }) => seq === start.seq)) this.lost.push(`${journalName(start.seq)} is missing`);
    return true;
  }

  async #journal({ path, name, seq: base }: Numbered): Promise<void> {
    let headless: string | undefined;
    const end = await scanJournal(path, base, {
      header: () => undefined,
      commit: (records) => {
        for (const { seq, event } of records) {
          if (seq > this.seq + 1) this.lost.push(missingRecords(this.seq + 1, seq - 1));
          this.seq = Math.max(this.seq, seq);
          const violation = this.reducers.admit(event);
          if (violation !== undefined) this.#overrule(event, violation);
        }
        return undefined;
      },
      damage: ({ offset, rule, what }) => {
        const line = `${name} at byte ${offset}: ${what}`;
        if (rule === 'header') headless = line;
        else this.lost.push(line);
      },
    });
    // The content of a header is known without it, and missing records are counted above, unless no record is left to count
    // from.
    if (headless !== undefined && end.seq === base) this.lost.push(headless);
    this.chain = end.crc;
  }

  /** A violation means that an earlier record is lost: the later one is true. */
  #overrule(event: DomainEvent, violation: string): void {
    this.lost.push(violation);
    this.reducers.overrule(event);
  }
}

/** Numbered after all other files: a start sees either the old files, and refuses them, or the new generation. */
async function writeGeneration(dir: string, reducers: Reducers, head: SnapshotHead, time: string): Promise<void> {
  const log = await Log.create(dir, head.seq, head.chain, time);
  await log.close();
  await writeSnapshot(dir, head, reducers.snapshot(), time);
}
