import { clusterBackend } from '../../../config/cluster-backend.ts';
import { BACKUP_FOLDER } from '../../backup/series.ts';
import { openPortNote } from '../../doctor/firewall/advice.ts';
import type { Programs } from '../programs.ts';
import { PUBLIC_CA_PATH } from './endpoint.ts';
import { isNode } from './node/node.ts';
import type { Goal } from './plan.ts';

/** Returns the notes for a service that has just been opened to other hosts. */
export async function serverAdvice({ config, endpoint, hasCa }: Goal, programs: Programs): Promise<string[]> {
  const { autoTls, port } = config;
  const ca = hasCa ? `, the CA in ${PUBLIC_CA_PATH} (IPPOOL_CACERT)` : '';
  const sharing = clusterBackend(config) && !isNode() ? ' All nodes of the cluster need the same copy.' : '';
  return [
    await openPortNote(port, 'the other hosts', programs),
    `Local scripts need the URL ${endpoint.url} (IPPOOL_SERVER, or IPPOOL_URL in hooks)${ca}, and a token from ippool token create (IPPOOL_TOKEN). Root's ippool commands use the saved login.`,
    // The path ends in `/*`, because systemd makes the folder a symbolic link, and tar and cp would otherwise copy only the link.
    `Copy ${BACKUP_FOLDER}/* to another machine regularly.`,
    ...(autoTls ? [`Keep a private copy of the CA in ${autoTls.dir}, which backups do not contain.${sharing}`] : []),
  ];
}
