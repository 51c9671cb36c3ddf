// Finds the VM that a request means, when it names no network and several VMs may have its ID.
import { PoolError } from '../../base/errors.ts';
import type { Realms } from '../engine/scope/realms.ts';
import { isVmOnHost, type OneVm, placeOfVm, vmsAmong } from '../engine/scope/vm-identity.ts';
import { declaredPosition } from '../pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import type { Network } from '../pool/network/network.ts';

/** What a request says about its VM. */
interface VmClues {
  readonly vmId: string;
  readonly ip?: string | undefined;
  readonly host?: string | undefined;
  /** The network `default`. Its VM is meant if nothing else tells the VMs apart. */
  readonly home?: Network | undefined;
}

/**
 * Returns the addresses of one VM, its main address first. The VM need not have the address or the host of the request, if none has.
 *
 * @throws PoolError `ambiguous_vrf` if the request matches several VMs
 */
export function chooseVm(realms: Realms, all: readonly LocatedAllocation[], clues: VmClues): LocatedAllocation[] {
  const { vmId, ip, host, home } = clues;
  const vms = vmsAmong(realms, all.toSorted(byRank(home)));
  const addressed = ip === undefined ? vms : vms.filter((vm) => vm.some((located) => hasIp(located, ip)));
  const hosted = host === undefined ? addressed : onHost(addressed, host);
  const [vm = vms[0] ?? [], another] = narrowed(
    narrowed(hosted, ({ network }) => network === home),
    ({ network, allocation }) => network === home && allocation.nic === '',
  );

  if (another) throw severalVmsError(vmId, hosted.flat());
  return vm.toSorted(byRank(home));
}

export function hasIp({ network, allocation }: LocatedAllocation, ip: string): boolean {
  return network.offsetOf(ip) === allocation.offset;
}

/** If no VM is on the host, one that is on another host comes before those without a host, so that the release is refused. */
function onHost(vms: readonly OneVm[], host: string): readonly OneVm[] {
  const local = vms.filter((vm) => isVmOnHost(vm, host));
  const hasFixedThere = ({ allocation: { attributes } }: LocatedAllocation) =>
    !attributes.floating && isOnHost(attributes, host);
  if (local.length > 0) return narrowed(local, hasFixedThere);

  const elsewhere = vms.find((vm) => placeOfVm(vm));
  return elsewhere ? [elsewhere] : vms;
}

/** Returns the VMs that have a matching address, or all if none has. */
function narrowed(vms: readonly OneVm[], matches: (located: LocatedAllocation) => boolean): readonly OneVm[] {
  const matching = vms.filter((vm) => vm.some(matches));
  return matching.length > 0 ? matching : vms;
}

function byRank(home: Network | undefined): (a: LocatedAllocation, b: LocatedAllocation) => number {
  const ranksOf = ({ network, allocation: { nic, attributes, allocated_at } }: LocatedAllocation): number[] => [
    Number(attributes.floating ?? false),
    Number(network !== home),
    declaredPosition(attributes) ?? (nic === '' ? -1 : Number.MAX_SAFE_INTEGER),
    network.cidr.family,
    allocated_at,
  ];

  return (a, b) => {
    const others = ranksOf(b);
    return ranksOf(a).reduce((order, rank, index) => order || rank - (others[index] ?? 0), 0);
  };
}

/** The error names no tenant, because a token may see a network but not its tenant. */
function severalVmsError(vm_id: string, all: readonly LocatedAllocation[]): PoolError {
  const vrfs = [...new Set(all.map(({ network }) => network.vrf))];
  if (vrfs.length > 1) {
    const text = `${vm_id} may be a different VM in each of the VRFs ${vrfs.join(', ')}: set vrf (--vrf) to choose one`;
    return new PoolError('ambiguous_vrf', text, { field: 'vrf', vm_id, vrfs });
  }

  const networks = [...new Set(all.map(({ network }) => network.cidrText))];
  const text =
    `${vm_id} may be several VMs, because its addresses in ${networks.join(', ')} belong to different hosts or tenants: ` +
    'name one network (--network), or release with host';
  return new PoolError('ambiguous_vrf', text, { field: 'vm_id', vm_id, networks });
}
