import { readlink, realpath } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { PoolError } from '../../base/errors.ts';
import type { BackupCommit } from '../../core/store/backup/format.ts';
import { type BackupFacts, readBackup } from '../../core/store/backup/read.ts';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';
import { Replay } from '../../core/store/replay.ts';
import type { Past } from '../../core/store/history.ts';
import { createDataFolder } from '../../core/store/journal/create.ts';
import { makeFolder } from '../../core/store/journal/folder.ts';
import { load } from '../../core/store/journal/offline.ts';
import { type StateSummary, stateSummaryOf } from './checksum.ts';
import type { ClusterState } from './cluster-state.ts';
import { copy, verifyMigration } from './migrate.ts';
import { pastOf } from './past.ts';

export { checkedBackup } from '../../core/store/backup/read.ts';

/** A backup whose lines have all been verified, and the state loaded from it. */
export interface LoadedBackup extends BackupFacts {
  readonly file: string;
  readonly reducers: Reducers;
  readonly summary: StateSummary;
  /** The events that the restored history must end with. The state already shows their effects. */
  readonly later?: readonly DomainEvent[];
}

const REMEDY = 'Select a new folder, or use --replace, which moves the existing files to a subfolder';

/**
 * Reads a backup to its end before anything is restored.
 *
 * @param registry the event families that the backup may contain; their state is not used
 * @param name the file's name in error messages
 * @throws PoolError as {@link readBackup}; `data_corrupt` when its state contradicts itself
 */
export async function loadBackup(file: string, registry: Reducers, name = file): Promise<LoadedBackup> {
  const reducers = registry.empty();
  const replay = new Replay(reducers);
  const state = (events: readonly DomainEvent[]) => {
    for (const event of events) {
      const violation = replay.admit(event);
      if (violation !== undefined) throw new PoolError('data_corrupt', `${name} is inconsistent: ${violation}`);
    }
  };
  const facts = await readBackup(file, { head: (head) => reducers.requireKnown(head.families), state }, name);
  replay.correct();
  return { ...facts, file, reducers, summary: stateSummaryOf(reducers) };
}

/** Returns the time of the last change in a backup, in milliseconds since 1970. @throws PoolError as {@link readBackup} */
export async function latestChangeIn(file: string): Promise<number> {
  let latest = 0;
  const state = (events: readonly DomainEvent[]) => {
    for (const { at = 0 } of events) latest = Math.max(latest, at);
  };
  await readBackup(file, { state, history: (commits) => state(commits.flatMap(([, events]) => events)) });
  return latest;
}

/**
 * Applies the changes that make a backup's state safe to serve; see {@link Reducers.afterRestore}. Call it before a restore. The backup's
 * `summary` still describes the unchanged file.
 *
 * @param at milliseconds since 1970
 * @returns the events that were applied
 */
export function disarm({ reducers }: LoadedBackup, at: number): DomainEvent[] {
  const events = reducers.afterRestore(at);
  for (const event of events) reducers.apply(event);
  return events;
}

/**
 * Restores a backup into a new data folder, with its history.
 *
 * @param created milliseconds since 1970
 * @param keepIn see {@link createDataFolder}
 * @throws PoolError `data_mismatch` when the folder has data already; `data_locked` while a server uses it
 */
export async function restoreFolder(
  backup: LoadedBackup,
  dir: string,
  created: number,
  keepIn: string | undefined,
): Promise<void> {
  const { reducers } = backup;
  const past = pastIn(backup);
  // systemd makes the data folder a link, which remains when the folder itself is deleted.
  const target = await readlink(resolve(dir)).catch(() => undefined);
  if (target !== undefined) await makeFolder(resolve(await realpath(dirname(resolve(dir))), target));
  await createDataFolder(dir, reducers.snapshot(), new Date(created).toISOString(), { past, keepIn, remedy: REMEDY });
  verifyMigration(stateSummaryOf(reducers), await load(dir, reducers));
}

/** Restores a backup into a cluster without data, with its history. @throws PoolError `data_mismatch` when it has data */
export async function restoreCluster(backup: LoadedBackup, cluster: ClusterState): Promise<void> {
  await copy(backup.reducers, cluster, () => cluster.writeHistory(pastIn(backup)));
}

function pastIn({ file, head, counts, later = [] }: LoadedBackup): Past {
  return pastOf(head.position, counts.history + later.length, async (add) => {
    const history = async (commits: readonly BackupCommit[]) => {
      for (const [, events] of commits) await add(events);
    };
    await readBackup(file, { history });
    for (const event of later) await add([event]);
  });
}
