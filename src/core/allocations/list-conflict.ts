import { command, vrfFlagOf } from '../engine/wording/remedy.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import { type ClaimedAddress, isRecorded, ownerAt } from './list-repair.ts';

/** An address that a host lists for one VM, and that the pool has allocated to another owner. */
export interface ListConflict {
  readonly vm_id: string;
  readonly ip: string;
  readonly vrf: string;
  /** The ID and the host of the VM that has the allocation, unless the caller may not see them. */
  readonly owner?: string;
  readonly owner_host?: string;
  readonly problem: string;
  readonly remedy: string;
}

/** Describes a claimed address as it is now. Returns undefined if the conflict has ended, or if the scope may not see its network. */
export function conflictOf(
  visibility: Visibility,
  scope: Scope,
  host: string,
  { address, network: id }: ClaimedAddress,
): ListConflict | undefined {
  const network = visibility.find(scope, id);
  if (!network || isRecorded(network, address)) return undefined;
  const allocation = ownerAt(network, address);
  if (!allocation) return undefined;
  const { ip, owner: listed } = address;
  const { vm_id: owner = '', attributes: { host: owner_host, hostname } = {} } =
    visibility.visible(scope, allocation) ?? {};
  const other = owner === '' ? (hostname ?? 'another owner') : `VM ${owner}`;
  const place = owner_host === undefined ? '' : ` on ${owner_host}`;
  const release = command('release', network.ipAt(allocation.offset), ...vrfFlagOf(network.vrf));
  return {
    vm_id: listed.vm_id,
    ip,
    vrf: network.vrf,
    ...(owner !== '' && { owner }),
    ...(owner_host !== undefined && { owner_host }),
    problem: `${host} lists VM ${listed.vm_id} with ${ip}, which is allocated to ${other}${place}`,
    remedy: `Stop ${listed.vm_id}, and start it with a new allocation. Or, if ${other} no longer exists, run ${release}`,
  };
}
