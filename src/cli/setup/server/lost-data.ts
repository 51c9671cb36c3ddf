import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { clusterBackend } from '../../../config/cluster-backend.ts';
import type { Config } from '../../../config/config.ts';
import { BACKUP_FOLDER } from '../../backup/series.ts';
import { readRecord } from '../record.ts';

const FIRST_JOURNAL = 'journal-0.jsonl';

/**
 * Refuses an empty data folder on a machine where `ippool setup server` has run. The service would create a CA that no host trusts, and give
 * out addresses that are in use. A node's own member has a similar check in etcd-member/lost-data.ts.
 *
 * @throws PoolError `data_mismatch`
 */
export function requireServerData(config: Config): void {
  const { data: dir, memory } = config;
  if (memory || clusterBackend(config) || !isEmpty(dir) || !readRecord().server) return;
  const text =
    `${dir} contains no ippool data, although this machine is set up as a server. If its disk is not mounted, mount it, and start the service. ` +
    `If the data is lost, run: ippool setup server --restore ${BACKUP_FOLDER}. ` +
    'To begin anew, and give out addresses again that VMs may still use, run: ippool setup server --start-empty';
  throw new PoolError('data_mismatch', text, { dir });
}

/** A journal with only its header counts as empty, because a start that failed for lack of a token leaves one behind. */
function isEmpty(dir: string): boolean {
  try {
    return readdirSync(dir)
      .filter((name) => /^(?:journal|snapshot)-/.test(name))
      .every((name) => name === FIRST_JOURNAL && !/\n./.test(readFileSync(join(dir, name), 'latin1')));
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'; // opening the journal reports any other error
  }
}
