import type { NetworkAllocation } from '../../../client/client.ts';
import { isInRanges } from '../../../base/net/range.ts';
import type { Clue, EvidenceSource, ExistingVm } from './evidence.ts';
import { rankEvidence } from './ranking.ts';
import type { AdoptionSubnet } from './subnet.ts';

// Decides which address each NIC has. conflicts.ts decides whether it can keep that address.

/** What is known about one NIC in one network. */
export interface NicFinding {
  readonly vm: ExistingVm;
  readonly mac: string;
  readonly subnet: AdoptionSubnet;
  /** The NIC's address, or undefined if none was found. */
  readonly ip: string | undefined;
  /** Other addresses for which the evidence is just as good. */
  readonly alternatives: readonly string[];
  readonly sources: readonly (EvidenceSource | 'ippool')[];
  /** The weaker evidence for other addresses. */
  readonly overruled: readonly Clue[];
  /** Whether the address was matched only by the VM's name, and not by its MAC. */
  readonly isByName: boolean;
  /** The allocation with this MAC, or else one without a MAC that has the VM's name. Its address may differ from `ip`. */
  readonly recorded: NetworkAllocation | undefined;
  readonly conflict?: string | undefined;
}

export function findAddresses(vms: readonly ExistingVm[], subnet: AdoptionSubnet, all: readonly Clue[]): NicFinding[] {
  const { cidr, fixed } = subnet;
  const clues = all.filter(({ ip }) => isInRanges([cidr], ip) && subnet.allocationAt(ip)?.floating !== true);
  return vms.flatMap((vm) => {
    const namedRows = fixed.filter((each) => each.mac === null && isNamedAfter(vm, each.vm_id, each.hostname));
    const namedClues = clues.filter(({ mac, name }) => mac === undefined && isNamedAfter(vm, name));
    // Match by name only if the VM has one NIC, because a name does not tell which of several NICs has the address.
    const isOnlyNic = vm.macs.length === 1;

    return vm.macs.map((mac): NicFinding => {
      const ownClues = clues.filter((clue) => clue.mac === mac);
      const ownRows = fixed.filter((each) => each.mac === mac);
      const isByMac = ownClues.length + ownRows.length > 0;
      const used = isByMac || !isOnlyNic ? ownClues : namedClues;
      const isPlausible = (row: NetworkAllocation) => isOnlyNic || used.some((clue) => clue.ip === row.ip);
      const rows = ownRows.length > 0 ? ownRows : namedRows.filter(isPlausible);

      const { ip, others, sources, overruled } = rankEvidence(vm, used, rows);
      const row = rows.find((each) => each.ip === ip);
      return {
        vm,
        mac,
        subnet,
        ip,
        overruled,
        alternatives: others.filter((other) => !ownRows.some((each) => each.ip === other)),
        sources: row ? ['ippool', ...sources] : sources,
        isByName: ip !== undefined && !isByMac && row?.vm_id?.toLowerCase() !== vm.id,
        recorded: row ?? rows[0],
      };
    });
  });
}

/** Whether any of the names matches the VM's ID, name, or VMID, ignoring case and a domain suffix. */
export function isNamedAfter(
  { id, name, vmid }: ExistingVm,
  ...names: readonly (string | null | undefined)[]
): boolean {
  const own = name.toLowerCase();
  return names.some((text) => {
    const other = text?.toLowerCase();
    if (!other) return false;
    return [id, own, vmid].includes(other) || other.startsWith(`${own}.`) || own.startsWith(`${other}.`);
  });
}
