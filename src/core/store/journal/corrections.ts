import { describeEvent } from '../describe.ts';
import type { Reducers } from '../reducers.ts';
import { Replay } from '../replay.ts';
import { readLineBlocks } from './codec/lines.ts';
import type { CompactionOptions } from './compaction.ts';
import { listFolder, type Numbered } from './folder.ts';
import type { LoadProgress } from './load-progress.ts';
import type { JournalLog } from './log.ts';
import { recover, type Recovered } from './recover.ts';
import { isCorrected, readSnapshot } from './snapshot.ts';

// This file replays a data folder, and stores the corrections for contradictions that earlier releases wrote; see ../replay.ts.

/** How many contradictions, and how many corrections, a warning lists. */
const MAX_LISTED = 20;

/**
 * Every record that transfers an allocation to another owner contains this text. A contradiction in an earlier release could take an
 * address from a VM only through such a transfer, so older journals without this text need not be replayed.
 */
const CHANGE_OF_OWNER = '"from":{';

/** Reads a data folder as a start does. Changes nothing. @throws PoolError as {@link recover} */
export async function replayFolder(dir: string, replay: Replay, loading?: LoadProgress): Promise<Recovered> {
  return recover(dir, replay, loading, await startOfHidden(dir, replay.reducers));
}

/**
 * Returns the sequence number of an older generation from which to replay, or undefined to start from the newest snapshot as usual. An
 * earlier release may have stored contradictory events that took an address from a VM. Its snapshot shows only the result, but the previous
 * journal may still have the events. That generation is used if it is intact and its replay calls for a correction.
 */
async function startOfHidden(dir: string, registry: Reducers): Promise<number | undefined> {
  const { snapshots, journals } = await listFolder(dir);
  const newest = snapshots.at(-1);
  const from = snapshots.at(-2)?.seq ?? 0;
  if (!newest || (await isCorrected(newest.path))) return undefined;
  try {
    if (!(await hasChangeOfOwner(journals.filter(({ seq }) => seq >= from && seq < newest.seq)))) return undefined;
    await readSnapshot(newest.path, { requireKnown: () => undefined, admit: () => undefined }); // damage must not go unnoticed
    const trial = new Replay(registry.empty());
    await recover(dir, trial, undefined, from);
    const isHidden = trial.tolerated.some(({ seq = 0 }) => seq <= newest.seq);
    return isHidden && trial.correct().length > 0 ? from : undefined;
  } catch {
    return undefined; // a start does not depend on the older generation, and reports any other damage itself
  }
}

async function hasChangeOfOwner(journals: readonly Numbered[]): Promise<boolean> {
  for (const { path } of journals) {
    for await (const { bytes } of readLineBlocks(path)) if (bytes.includes(CHANGE_OF_OWNER)) return true;
  }
  return false;
}

/**
 * Appends the corrections of a replay as an ordinary commit, and warns. The warning repeats at each start until the next compaction.
 *
 * @throws PoolError as {@link JournalLog.append}
 */
export async function storeCorrections(
  replay: Replay,
  journal: JournalLog,
  { dir, log }: Pick<CompactionOptions, 'dir' | 'log'>,
): Promise<void> {
  const { tolerated } = replay;
  if (tolerated.length === 0) return;
  const events = replay.correct(journal.seq);
  if (events.length > 0) await journal.append([{ events }]);
  const contradictions = tolerated.slice(0, MAX_LISTED).map(({ seq = 0, violation }) => `record ${seq}: ${violation}`);
  log(
    'warn',
    { dir, count: tolerated.length, contradictions, corrections: events.slice(0, MAX_LISTED).map(describeEvent) },
    'an earlier release stored changes that contradict each other; keeping what clients were told last. ' +
      'Run ippool check to see whether two VMs were promised one address',
  );
}
