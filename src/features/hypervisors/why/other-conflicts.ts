// The conflicts that no agent has seen: those in the hosts' lists of VMs, and those that a provider or a lease file reports.
import { conflictRemedyOf } from '../../../api/wording/drift-words.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { Vm } from '../vms/vm.ts';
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
  readonly hostLists: { conflicts(scope: Scope, vmId: string): Promise<readonly ListedConflict[]> };
  readonly drifts: { providerConflicts(scope: Scope): Promise<readonly ProviderConflict[]> };
}

/** Finds the conflicts in which a VM is on either side. @param vrf leaves out the conflicts in other VRFs */
export async function otherConflictLinks(
  { hostLists, drifts }: ConflictSources,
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
    ...listed.map((each) => linkOf(each, each.remedy)),
    ...reported.map((each) => ({
      ...(each.isAccepted ? acceptedLink(textOf(each)) : linkOf(each, conflictRemedyOf(each.ip, 'device'))),
      ip: each.ip,
    })),
  ];
}
