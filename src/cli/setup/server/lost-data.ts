import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { PoolError } from '../../../base/errors.ts';
import { followLink } from '../../../base/process/folder.ts';
import { clusterBackend } from '../../../config/cluster-backend.ts';
import type { Config } from '../../../config/config.ts';
import { isUnusedFolder } from '../../../server/wiring/unused-folder.ts';
import { BACKUP_FOLDER } from '../../backup/series.ts';
import { readRecord } from '../record.ts';
import type { SetupStep } from '../steps.ts';

/** While this file exists, setup is starting the service, and has decided that it may begin empty. */
const PERMIT = '/run/ippool.start-empty';

/**
 * Refuses an empty data folder for a service that setup has started before. It would give out addresses that are in use, and a server
 * would create a CA that no host trusts. A node's own member has a similar check in etcd-member/lost-data.ts.
 *
 * @throws PoolError `data_mismatch`
 */
export function requireServerData(config: Config): void {
  const { data: dir, memory } = config;
  if (memory || clusterBackend(config) || !isUnusedFolder(dir) || existsSync(PERMIT)) return;
  const { server, has_service } = readRecord();
  if (!server && !has_service) return;

  const restore = server
    ? `run: ippool setup server --restore ${BACKUP_FOLDER}`
    : 'and you have a backup, see "Restore under systemd" in docs/operate/backup.md';
  const begin = server
    ? 'run: ippool setup server --start-empty'
    : 'add --start-empty to ippool setup libvirt or ippool setup proxmox';
  const text =
    `${followLink(dir)} contains no ippool data, although the service has been set up. If its disk is not mounted, mount it, and start the service. ` +
    `If the data is lost, ${restore}. To begin anew, and give out addresses again that VMs may still use, ${begin}`;
  throw new PoolError('data_mismatch', text, { dir });
}

/** Lets the service begin with an empty folder during one step. */
export function allowingEmptyStart(step: SetupStep): SetupStep {
  const run = async () => {
    writeFileSync(PERMIT, '');
    try {
      await step.run?.();
    } finally {
      rmSync(PERMIT, { force: true });
    }
  };
  return { ...step, run };
}
