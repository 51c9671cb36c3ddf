import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { plural } from '../../../base/plural.ts';
import { POSITION_GAP } from '../position.ts';
import type { Reducers } from '../reducers.ts';
import { Replay } from '../replay.ts';
import { countsByKind } from './counts.ts';
import { AppendFile } from './file.ts';
import {
  type FolderContents,
  indexName,
  listFolder,
  noDataError,
  publish,
  REPAIR_PLAN,
  syncDataFolder,
} from './folder.ts';
import { HistoryWriter } from './history/rewrite.ts';
import { headerOf } from './history/verify.ts';
import { JournalLog } from './log.ts';
import { recover } from './recover.ts';
import { Salvage } from './salvage.ts';
import { writeSnapshot } from './snapshot.ts';
import { truncateTornTail } from './torn.ts';

/** The report of a repair, in lines. */
export interface Repaired {
  /** What was done; empty when there was nothing to do. */
  readonly done: readonly string[];
  /** The changes that could not be saved. */
  readonly lost: readonly string[];
  /** What else is known about the damage. */
  readonly notes: readonly string[];
}

/** The steps of a repair that remain once the new files are written. The plan stays in the folder as a record of the repair. */
interface Plan extends Repaired {
  /** The timestamp that is used in the names of the saved files. */
  readonly time: string;
  readonly replaced: readonly string[];
  readonly indexes: readonly string[];
}

/** The subfolder in which the new files are written. */
const STAGE = 'repair.new';

/**
 * Repairs a damaged data folder so that a server can start on it. Replaced files are kept as `*.damaged-<time>`.
 *
 * A torn tail is truncated, as a start does. A damaged snapshot is rebuilt when the generation before it is sound. Damage that loses
 * a change requires `acceptLoss`. Readable records are kept where possible, even after the damage, because the address of a lost allocation
 * could be allocated twice. The kept records also become the history.
 *
 * An interrupted repair is safe to repeat. Nothing changes until the new files and the plan are durable. From then on, a start
 * refuses the folder, and the next repair carries out the rest of the same plan.
 *
 * @param time RFC 3339
 * @throws PoolError `data_corrupt` when records would be lost and that is not accepted, or when nothing can be saved
 */
export async function repairFolder(
  dir: string,
  registry: Reducers,
  acceptLoss: boolean,
  time: string,
): Promise<Repaired> {
  const contents = await listFolder(dir);
  if (contents.isRepairing) return carryOut(dir);
  const sound = await readSound(dir, registry.empty());
  if (sound) {
    if (!sound.last) throw noDataError(dir);
    if (sound.last.length === sound.last.end) return { done: [], lost: [], notes: [] };
    const copy = await truncateTornTail(sound.last, time);
    return { done: [`truncated an unfinished write, saved as ${copy}`], lost: [], notes: [] };
  }
  const stage = join(dir, STAGE);
  await rm(stage, { recursive: true, force: true });
  await mkdir(stage, { mode: 0o700 });
  let plan: Plan;
  try {
    plan = await prepare(dir, contents, registry, acceptLoss, time);
  } catch (error) {
    await rm(stage, { recursive: true, force: true });
    throw error;
  }
  await syncDataFolder(dir);
  await writePlan(dir, plan);
  return carryOut(dir);
}

/** Reads the folder as a server does at startup. Returns undefined if a server would refuse it as damaged. */
async function readSound(dir: string, reducers: Reducers) {
  try {
    return await recover(dir, new Replay(reducers));
  } catch (error) {
    if (error instanceof PoolError && error.code === 'data_corrupt') return undefined;
    throw error;
  }
}

/** Writes the history and a new generation into the staging subfolder. */
async function prepare(
  dir: string,
  contents: FolderContents,
  registry: Reducers,
  acceptLoss: boolean,
  time: string,
): Promise<Plan> {
  const { journals, snapshots } = contents;
  const stage = join(dir, STAGE);
  const [oldest] = journals;
  const chain = Number.parseInt((oldest && (await headerOf(oldest))?.prev) ?? '', 16) || 0;
  const history = new HistoryWriter(stage, { seq: oldest?.seq ?? 0, chain }, time);
  const salvage = new Salvage(registry, (records) => history.add(records));

  try {
    await salvage.read(contents);
    refuseLoss(dir, salvage, acceptLoss);
    await writeGeneration(stage, salvage, await history.end(salvage.seq), time);
  } finally {
    await history.close();
  }

  const { lost, notes, replay } = salvage;
  const count = countsByKind(replay.reducers).get('allocations') ?? 0;
  const stamp = time.replaceAll(':', '-');
  const allocations = plural(count, 'allocation');
  return {
    done: [`wrote a new generation with ${allocations}; the old files are saved as *.damaged-${stamp}`],
    lost,
    notes,
    time: stamp,
    // Snapshots are moved away first and the newest journal last, so that the remaining files can never load as an older state.
    replaced: [...snapshots, ...journals].map(({ name }) => name),
    indexes: journals.map(({ seq }) => indexName(seq)),
  };
}

function refuseLoss(dir: string, { lost, replay }: Salvage, acceptLoss: boolean): void {
  if (lost.length > 0 && !acceptLoss) {
    const some = [...lost.slice(0, 10), ...(lost.length > 10 ? [`and ${lost.length - 10} more`] : [])];
    throw new PoolError(
      'data_corrupt',
      `${dir} cannot be repaired without loss (${some.join('; ')}). Nothing was changed. Copy the folder; to keep what can be read: ippool journal repair --accept-loss ${shellWord(dir)}`,
      { lost },
    );
  }
  if (replay.reducers.isEmpty()) {
    throw new PoolError('data_corrupt', `${dir} has no readable network: restore it from a backup`, { dir });
  }
}

/**
 * Writes the salvaged state as a new snapshot and journal. If changes were lost, the state is treated like a restored backup: networks wait
 * for their hosts, and the record numbers skip ahead, because clients may have seen the lost records.
 */
async function writeGeneration(
  stage: string,
  { replay, lost, lostEvents, seq }: Salvage,
  chain: number,
  time: string,
): Promise<void> {
  const { reducers } = replay;
  if (lost.length > 0) {
    for (const event of reducers.afterRestore(Date.parse(time), lostEvents)) reducers.apply(event);
  }

  const head = { seq: lost.length > 0 ? seq + POSITION_GAP : seq, chain };
  await writeSnapshot(stage, head, reducers.snapshot(), time);
  const log = await JournalLog.create(stage, head.seq, head.chain, time);
  try {
    const events = replay.correct();
    if (events.length > 0) await log.append([{ events }]);
  } finally {
    await log.close();
  }
}

async function writePlan(dir: string, plan: Plan): Promise<void> {
  const temporary = join(dir, `${REPAIR_PLAN}.tmp`);
  const file = await AppendFile.open(temporary, 0);
  try {
    await file.append(Buffer.from(`${JSON.stringify(plan, undefined, 2)}\n`));
  } finally {
    await file.close();
  }
  await publish(dir, temporary, REPAIR_PLAN);
}

/** Replaces the old files with the staged files. Every step is idempotent, so an interrupted repair can be repeated. */
async function carryOut(dir: string): Promise<Repaired> {
  const path = join(dir, REPAIR_PLAN);
  const stage = join(dir, STAGE);
  const { done, lost, notes, time, replaced, indexes } = JSON.parse(await readFile(path, 'utf8')) as Plan;

  for (const name of indexes) await rm(join(dir, basename(name)), { force: true });
  for (const name of replaced.map((each) => basename(each))) {
    // If the old file was already moved, a new file may now have its name and must stay.
    const saved = join(dir, basename(`${name}.damaged-${time}`));
    if (!existsSync(saved)) await rename(join(dir, name), saved);
  }
  await syncDataFolder(dir);

  if (existsSync(stage)) {
    for (const name of await readdir(stage)) await rename(join(stage, name), join(dir, name));
  }
  await syncDataFolder(dir);

  await rm(stage, { recursive: true, force: true });
  await publish(dir, path, basename(`repair-${time}.json`));
  return { done, lost, notes };
}
