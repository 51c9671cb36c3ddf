// Copies the data of the stopped service between its journal and its etcd member. The copy goes through a backup, which has the history,
// but it is not a restore: nothing is lost, so the hosts need not register their VMs again.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  emptyReducers,
  withClusterSource,
  withClusterState,
  withLoneMember,
  withNewMember,
} from '../../../../server/wiring/offline.ts';
import type { Config } from '../../../../config/config.ts';
import type { MemberSettings } from '../../../../config/member-settings.ts';
import { packageVersion } from '../../../../base/process/version.ts';
import { backupCluster, backupFolder, type OfflineBackup, type Receive } from '../../../../server/migration/backup.ts';
import { type LoadedBackup, restoreCluster, restoreFolder } from '../../../../server/migration/restore.ts';
import { writeBackup } from '../../../backup/write.ts';
import { giveToService } from '../ownership.ts';

/** @param config the settings of the service as a node, whose member has no data yet */
export function copyToMember(config: Config, data: string): Promise<void> {
  const write = (backup: LoadedBackup) =>
    withNewMember(config, () => withClusterState(config, (cluster) => restoreCluster(backup, cluster)));
  return backupFolder(data, emptyReducers(), withHistory(), through(data, write));
}

/** @param keepIn the subfolder for a journal that an earlier attempt has left */
export function copyToJournal(config: Config, { file, binary }: MemberSettings, keepIn: string): Promise<void> {
  const write = (backup: LoadedBackup) => restoreFolder(backup, file.data_dir, Date.now(), keepIn);
  return withLoneMember(file.data_dir, binary, (url) => backUpMember(config, url, through(file.data_dir, write)));
}

/** Backs up the data of a member that runs alone at a URL, with its history. */
export function backUpMember(config: Config, url: string, receive: Receive): Promise<void> {
  return withClusterSource({ ...config, member: undefined, etcd: [url] }, (cluster) =>
    backupCluster(cluster, emptyReducers(), withHistory(), receive),
  );
}

function withHistory(): OfflineBackup {
  return { created: new Date().toISOString(), application: packageVersion(), withHistory: true };
}

/** Returns a receiver that saves a backup to a temporary file in the data folder, passes it to `write`, and then deletes the file. */
function through(data: string, write: (backup: LoadedBackup) => Promise<void>): Receive {
  const path = join(data, 'moving.backup.gz');
  return async (lines) => {
    try {
      await write(await writeBackup(path, lines));
    } finally {
      rmSync(path, { force: true });
      giveToService(data);
    }
  };
}
