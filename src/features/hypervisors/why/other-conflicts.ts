// The conflicts that no agent has seen on its segment: those in the hosts' lists of VMs, those that a provider or a lease file reports, and
// the disputes after a loss.
import { conflictRemedyOf } from '../../../api/wording/drift-words.ts';
import { type Scope, seesHosts } from '../../../core/engine/scope/scope.ts';
import { describeObstacleTo } from '../../../core/engine/wording/obstacles.ts';
import { obstacleRemedyOf, type Obstacles } from '../../../core/pool/network/obstacles.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { addressesOfVm, type Vm } from '../vms/vm.ts';
import { acceptedLink } from './conflicts.ts';
import { ASK_OPERATOR, brokenLink, type LinkFinding } from './finding.ts';

interface AddressConflict {
  readonly vrf: string;
  readonly ip: string;
  /** The ID of the VM that has the allocation. */
  readonly owner?: string | undefined;
  readonly problem: string;
}

interface ListedConflict extends AddressConflict {
  /** The VM that a host lists with the address. */
  readonly vm_id: string;
  readonly remedy: string;
}

export interface ProviderConflict extends AddressConflict {
  /** The MAC of the other device. */
  readonly mac: string | undefined;
  readonly isAccepted: boolean;
}

export interface ConflictSources {
  readonly obstacles: Obstacles;
  readonly hostLists: { conflicts(scope: Scope, vmId: string): Promise<readonly ListedConflict[]> };
  readonly drifts: { providerConflicts(scope: Scope): Promise<readonly ProviderConflict[]> };
}

/** Finds the conflicts in which a VM is on either side. @param vrf leaves out the conflicts in other VRFs */
export async function otherConflictLinks(
  { hostLists, drifts, obstacles }: ConflictSources,
  scope: Scope,
  vm: Vm,
  vrf: string | undefined,
): Promise<LinkFinding[]> {
  const addresses = vm.nics.flatMap((nic) => nic.addresses);
  // The token of a host learns nothing about the VMs of other hosts.
  const isOfHost = scope.host !== undefined;
  if (isOfHost && addresses.length === 0) return [];

  const textOf = ({ problem }: AddressConflict) => (isOfHost ? 'The VM has an address conflict' : problem);
  const linkOf = (conflict: AddressConflict, remedy: string) =>
    brokenLink('conflict', textOf(conflict), isOfHost ? ASK_OPERATOR : remedy);

  const isListed = (conflict: ListedConflict) =>
    (vrf ?? conflict.vrf) === conflict.vrf && [conflict.vm_id, conflict.owner ?? ''].some((id) => isSameVm(id, vm.id));
  const listed = (await hostLists.conflicts(scope, vm.id)).filter(isListed);

  const isReported = (conflict: ProviderConflict) =>
    addresses.some(
      ({ network, allocation: { vm_id, attributes } }) =>
        network.vrf === conflict.vrf && (vm_id === conflict.owner || attributes.mac === conflict.mac),
    );
  const reported = (await drifts.providerConflicts(scope)).filter(isReported);

  return [
    ...disputesOfVm(obstacles, scope, vm).map(({ problem, remedy }) => brokenLink('conflict', problem, remedy)),
    ...listed.map((each) => linkOf(each, each.remedy)),
    ...reported.map((each) => ({
      ...(each.isAccepted ? acceptedLink(textOf(each)) : linkOf(each, conflictRemedyOf(each.ip, 'device'))),
      ip: each.ip,
    })),
  ];
}

/** Describes the addresses that a VM has on record, but that a start would not get. */
export function disputesOfVm(
  obstacles: Obstacles,
  scope: Scope,
  vm: Vm,
): { ip: string; problem: string; remedy: string }[] {
  return addressesOfVm(vm).flatMap((address) => {
    const obstacle = obstacles.againstRecord(address);
    if (!obstacle) return [];

    const ip = address.network.ipAt(obstacle.offset);
    const remedy = seesHosts(scope) ? obstacleRemedyOf(address.network, obstacle)?.join(': ') : undefined;
    return { ip, problem: `${ip} is ${describeObstacleTo(scope, obstacle)}`, remedy: remedy ?? ASK_OPERATOR };
  });
}
