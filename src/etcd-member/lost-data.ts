// A member whose folder is lost, or is an older copy, has forgotten its votes. It can only return as a new member.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { MemberSettings } from '../config/member-settings.ts';
import { PoolError } from '../errors.ts';
import { notedApiUrl } from './api-url.ts';
import { folderOf } from './arguments.ts';

export function lostDataError(settings: MemberSettings): PoolError {
  const { node_id, tls_auto } = settings.file;
  const rejoin = tls_auto
    ? `, and then ippool cluster invite ${node_id}. Run the printed line here: ippool setup server --join SECRET`
    : '. Then delete that folder, and follow the steps for a new node in docs/operate/etcd.md';
  const text =
    `The data in ${folderOf(settings)} is missing, or is an older copy. On another node, run ippool cluster remove-node ${node_id}${rejoin}. ` +
    'If too few nodes are left, see docs/guides/host-failure.md';
  return new PoolError('member_ended', text, { node_id });
}

/**
 * Refuses to start the first node of setup without data if it has served before. It knows no other member, so etcd would form a second,
 * empty cluster.
 */
export function requireMemberData(settings: MemberSettings): void {
  const { tls_auto, join: isJoined, data_dir } = settings.file;
  const hasServed = notedApiUrl(data_dir) !== undefined;
  if (tls_auto && !isJoined && hasServed && !existsSync(join(folderOf(settings), 'member')))
    throw lostDataError(settings);
}
