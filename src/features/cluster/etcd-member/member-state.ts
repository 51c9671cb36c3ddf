import type { MemberState } from '../membership.ts';
import type { StatusResponse } from './member-calls.ts';

/** Converts etcd's status response to a `MemberState`. @param quota the size limit of the member's database, in bytes */
export function memberStateOf(status: StatusResponse, quota: number | undefined): MemberState {
  const { header, leader, version, raftTerm, raftIndex, raftAppliedIndex, dbSize, dbSizeInUse, errors } = status;
  // Take the alarms from the status errors, because etcd's call for listing alarms needs a leader, and there may be none.
  const alarms = errors.flatMap((error) => {
    // etcd 3.7 prints one or two spaces between the fields.
    const [, member, alarm] = /^memberID:(\d+) +alarm:(\w+)/.exec(error) ?? [];
    return alarm !== undefined && member === header.member_id ? [alarm] : [];
  });
  return {
    leader: leader === '0' ? undefined : hexMemberId(leader),
    version,
    term: Number(raftTerm),
    index: Number(raftIndex),
    applied: Number(raftAppliedIndex),
    bytes: Number(dbSize),
    bytesInUse: Number(dbSizeInUse),
    quota,
    alarms,
  };
}

/** Converts a 64-bit ID from the decimal form in etcd's messages to the hexadecimal form that etcdctl shows. */
export function hexMemberId(id: string): string {
  return /^\d+$/.test(id) ? BigInt(id).toString(16) : id;
}

export function decimalOf(hex: string): string {
  return BigInt(`0x${hex}`).toString();
}
