/*
 * Terraform and Ansible first clone a Proxmox guest, and then give it the MAC or the address of a declared VM. The agent may serve the
 * clone in between. So a link on Proxmox can replace the addresses that the guest has, and can follow from a static address.
 */
import { isSameHostOrShortName } from '../../../base/net/host-name.ts';
import { instanceOf } from '../../../core/pool/allocation/declaration.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { fixedMacAt } from '../../../core/pool/decide/fixed-macs.ts';
import { isUuid } from '../../../base/uuid.ts';
import type { InventoryGuest } from '../host-state/inventory.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isFixedAddress } from '../vms/replacer.ts';
import { isLinked } from '../vms/vm.ts';
import type { ReportedDomain, ResolvedNic } from './domain.ts';
import { hasDomain, type MacMatch, matchesOf } from './linking.ts';
import type { HostOptions } from './options.ts';

interface LinkCandidates {
  /** The addresses of other VM IDs that the domain asks for, by their MAC or as static addresses. */
  readonly matches: readonly MacMatch[];
  /** The domain's allocations that a link releases: all of them, or none. */
  readonly superseded: readonly LocatedAllocation[];
}

/** @param own the allocations that the domain already has */
export function linkCandidatesOf(
  options: HostOptions,
  scope: Scope,
  domain: ReportedDomain,
  own: readonly LocatedAllocation[],
): LinkCandidates {
  const byMac = matchesOf(scope, domain);
  const asUsual = { matches: byMac, superseded: [] };
  const guest = options.hosts.inventories.get(domain.local.name)?.guestWith(domain.id);
  if (!guest || !isUuid(domain.id)) return asUsual;
  const byAddress = new Map(domain.nics.map((nic) => [nic.mac, staticMatchesOf(options, scope, domain, guest, nic)]));
  const matches = [...byMac, ...[...byAddress.values()].flat()];
  // A NIC that is still there keeps its address, unless that NIC asks for the address of a declared VM.
  const isGivenUp = ({ allocation: { attributes } }: LocatedAllocation) =>
    domain.listsAllNics && byAddress.get(attributes.mac ?? '')?.length !== 0;
  if (matches.length === 0 || !own.every((each) => isGivenUp(each) && mayRelease(options, domain, each))) {
    return asUsual;
  }
  return { matches, superseded: own };
}

/**
 * Finds the static addresses of a NIC that belong to a VM with the guest's name, if that VM has no guest and no other host. The address
 * alone proves nothing, because a clone inherits it.
 */
function staticMatchesOf(
  { finder, realms }: HostOptions,
  scope: Scope,
  { local }: ReportedDomain,
  guest: InventoryGuest,
  { mac, ips = [], resolved }: ResolvedNic,
): MacMatch[] {
  const configured = ips.filter((ip) =>
    guest.addresses?.some((each) => each.ip === ip && each.mac === mac && !each.dormant),
  );
  const found = configured.flatMap((ip) =>
    resolved.flatMap((network) => {
      const offset = local.served.all.includes(network) ? network.offsetOf(ip) : undefined;
      const allocation = offset === undefined ? undefined : network.byOffset(offset);
      return allocation ? { network, allocation, mac: allocation.attributes.mac ?? mac, isIdSecret: false } : [];
    }),
  );
  return found.filter((match) => {
    const { network, allocation } = match;
    const { vm_id, offset, attributes } = allocation;
    if (vm_id === '' || isUuid(vm_id) || !isFixedAddress(match) || (fixedMacAt(network, offset) ?? mac) !== mac) {
      return false;
    }
    if (![vm_id, attributes.hostname].some((name) => name !== undefined && isSameHostOrShortName(name, guest.name))) {
      return false;
    }
    return finder
      .onAnyHost(scope, { vmId: vm_id })
      .filter((each) => realms.keyOf(each.network) === realms.keyOf(network))
      .every((each) => !hasDomain(each) && (each.allocation.attributes.host ?? local.name) === local.name);
  });
}

/** Whether an agent of the guest's Proxmox cluster manages an address, and could release it by itself. */
function mayRelease({ hosts, finder }: HostOptions, { local }: ReportedDomain, located: LocatedAllocation): boolean {
  const { attributes } = located.allocation;
  const { host = '', migrating_to } = attributes;
  // A clone for another node is made beside its template, and then moved.
  const isInCluster = host === local.name || hosts.all.get(host)?.report.peers?.includes(local.name) === true;
  const isAgents = hasStarted([located]) && !isLinked(located) && instanceOf(attributes) === undefined;
  const isSettled = migrating_to === undefined && !finder.isBeingRenumbered(located);
  return isInCluster && isAgents && isSettled && isFixedAddress(located) && local.served.all.includes(located.network);
}
