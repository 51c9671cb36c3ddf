// What a token that is limited to one host may report, and the advice when it meets a VM that is not on that host.
import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import { isOnHost, type VmHostReport } from '../../pool/decide/host.ts';
import type { IpAllocated } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';
import type { CoreState } from '../state.ts';
import { command, vrfFlagOf } from '../wording/remedy.ts';
import { Realms } from './realms.ts';
import type { Scope } from './scope.ts';
import { addressesWithId } from './vm-identity.ts';

type VmEvent = Pick<IpAllocated, 'network' | 'vrf' | 'vm_id' | 'at'>;

/**
 * Returns the host report of a request. A caller that is limited to a host may only allocate for that host, or hand a VM over to another.
 *
 * @throws PoolError `forbidden`
 */
export function permittedReport(host: string | undefined, report: VmHostReport | undefined): VmHostReport | undefined {
  if (host === undefined) return report;
  if (report === undefined) return { host };
  if (report.host === host || report.migrating) return report;

  // A host that changes its name loses access to the VMs that it has started, so the token's name comes first.
  const text =
    `This token is limited to the host ${host}, but the request names the host ${report.host}: use a token with that name. ` +
    `If both names mean this host, and it has no VMs yet, set IPPOOL_HYPERVISOR=${shellWord(host)} instead. ` +
    `To begin a live migration to the host ${report.host}, send "migrating": true`;
  throw new PoolError('forbidden', text, { field: 'host' });
}

/** Returns the existing allocations of an event's VM in the event's realm, on any host. */
export function vmAllocationsOf(state: CoreState, scope: Scope, event: VmEvent): LocatedAllocation[] {
  const { tenants } = state;
  const { network: id, vrf = DEFAULT_VRF, vm_id, at } = event;
  const tenant = tenants.nameOf({ id, vrf });
  return addressesWithId(state, scope, vm_id, at).filter(
    ({ network }) => network.vrf === vrf && tenants.nameOf(network) === tenant,
  );
}

/** Returns the networks of other VRFs or tenants in which the VM's ID is used too, as far as the scope can see them. */
export function namesakeNetworksOf(
  { pool, visibility, tenants }: CoreState,
  scope: Scope,
  { network, allocation }: LocatedAllocation,
): Network[] {
  const realms = new Realms(tenants);
  const networks = pool.ofVm(allocation.vm_id).map((each) => each.network);
  return networks.filter((other) => realms.keyOf(other) !== realms.keyOf(network) && visibility.canSee(scope, other));
}

/**
 * Returns the refusal of a host's request for a VM with an address that is not on that host. It does not name any other host.
 *
 * @param all the VM's allocations
 * @param namesakes see {@link namesakeNetworksOf}
 */
export function handOverError(
  host: string,
  refused: LocatedAllocation,
  all: readonly LocatedAllocation[],
  namesakes: readonly Network[] = [],
): PoolError {
  const text = `This VM has an address that this token cannot manage: ${handOverAdvice(host, refused, all, namesakes)}`;
  return new PoolError('host_mismatch', text, { field: 'vm_id' });
}

function handOverAdvice(
  host: string,
  { network, allocation }: LocatedAllocation,
  all: readonly LocatedAllocation[],
  namesakes: readonly Network[],
): string {
  const { nic } = allocation;
  // A linked VM has two IDs, and the caller may know only one of them.
  const id = allocation.attributes.linked_uuid === undefined ? allocation.vm_id : 'VM';
  const placed = all.map((each) => each.allocation.attributes).filter((attributes) => attributes.host !== undefined);
  const vrfFlag = namesakes.some(({ vrf }) => vrf !== network.vrf) ? ['--vrf', network.vrf] : vrfFlagOf(network.vrf);
  const move = command('vm move', id, '--to', host, ...vrfFlag);
  if (!placed.every((attributes) => isOnHost(attributes, host))) {
    const handOver = `IPPOOL_HYPERVISOR=${shellWord(host)} vm-hook.sh migrate-begin ${shellWord(id)}`;
    return (
      'if another host has a different VM with this ID, give this one another ID. ' +
      `If it is the same VM, its current host must hand it over: run ${handOver} there, with that host's token, ` +
      `and migrate-end here once the VM has left it. Or stop the VM there, and have an admin run ${move} --force`
    );
  }

  // `vm move` gives a floating address no host. And it can tell the VMs of two tenants apart only by their hosts.
  const isMoved = !allocation.attributes.floating || all.every((each) => each.allocation.attributes.floating);
  const canMove = isMoved && namesakes.every(({ vrf }) => vrf !== network.vrf);
  const nicFlag = nic === '' ? [] : ['--nic', nic];
  const assign = command('allocate', '--vm', id, ...nicFlag, '--network', network.id, '--host', host);
  return `that address has no host yet, so have an admin run ${canMove ? move : assign}`;
}
