// A member whose folder is lost, or is an older copy, has forgotten its votes. It can only return as a new member.
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isAlone } from '../../../config/cluster-backend.ts';
import type { MemberSettings } from '../../../config/member-settings.ts';
import { PoolError } from '../../../base/errors.ts';
import { followLink } from '../../../base/process/folder.ts';
import { notedApiUrl } from './api-url.ts';
import { folderOf } from './arguments.ts';

export function lostDataError(settings: MemberSettings): PoolError {
  const { node_id, tls_auto, data_dir } = settings.file;
  const rejoin = tls_auto
    ? `, and then ippool cluster invite ${node_id}. Run the printed line here: ippool setup server --join SECRET`
    : '. Then delete that folder, and follow the steps for a new node in docs/operate/etcd.md';
  const folder = join(followLink(data_dir), basename(folderOf(settings)));
  const text =
    `The data in ${folder} is missing, or is an older copy. If its disk is not mounted, mount it, and restart the service. ` +
    `Otherwise, run this on another node: ippool cluster remove-node ${node_id}${rejoin}. ` +
    'If too few nodes are left, see docs/guides/host-failure.md';
  return new PoolError('member_ended', text, { node_id });
}

/**
 * Refuses a node whose member has no data, unless this may be its first start. Otherwise the node would create a CA that no host trusts,
 * and a first node would found a second, empty cluster.
 *
 * @throws PoolError `member_ended`
 */
export function requireMemberData(settings: MemberSettings): void {
  if (!existsSync(join(folderOf(settings), 'member')) && hasHadData(settings)) throw lostDataError(settings);
}

function hasHadData(member: MemberSettings): boolean {
  const { file, tls, isBesideSetup } = member;
  const isOnlyMember = isAlone({ member });
  // Before a node starts, setup gives the first one its data, and any other one the CA. So this holds even if the whole folder is gone.
  if (isBesideSetup && (file.join ? tls && !existsSync(tls.ca) : isOnlyMember)) return true;
  return !file.join && (file.tls_auto === true || isOnlyMember) && notedApiUrl(file.data_dir) !== undefined;
}
