// Decides whether a domain is a VM that a user has entered under another ID. core/pool/owner/link.ts describes how a link is stored.
import { PoolError } from '../../../base/errors.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { guestIdOf, isOfGuest } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { isUuid } from '../../../base/uuid.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { heldAt, heldOfVm } from '../holds/held-addresses.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { livingRivalOf } from '../vms/placement.ts';
import { isLinked, isSameAllocation } from '../vms/vm.ts';
import type { ReportedDomain } from './domain.ts';
import type { HostOptions } from './options.ts';

/** An allocation that has one of a domain's MACs or static addresses (see clones.ts), but does not belong to that domain yet. */
export interface MacMatch extends LocatedAllocation {
  readonly mac: string;
  /**
   * Whether an error message must omit the ID of the allocation's VM. With the ID and a MAC, a host's token could take over a running VM.
   */
  readonly isIdSecret: boolean;
}

/**
 * Finds the allocations of other VM IDs that have one of a domain's MACs. A domain whose ID is not a UUID has no matches. Floating
 * addresses never match, because their MAC belongs to a service.
 */
export function matchesOf(scope: Scope, { id, local, nics }: ReportedDomain): MacMatch[] {
  if (!isUuid(id)) return [];
  return nics
    .flatMap(({ mac, resolved }) =>
      resolved.flatMap((network) => network.byMac(mac).map((allocation) => ({ network, allocation, mac }))),
    )
    .filter(({ network, allocation, mac }) => {
      const { vm_id, size, attributes } = allocation;
      if (vm_id === '' || size > 1n || attributes.floating || !local.served.all.includes(network)) return false;
      if (isOfGuest(allocation, id)) return false;
      // In old data, another VM may share a MAC for which the domain already has its own address in this network. Skip that VM.
      const own = network.byMac(mac).filter((each) => isOfGuest(each, id) && !each.attributes.floating);
      return own.every((each) => isSameVm(each.vm_id, vm_id));
    })
    .map((match) => {
      const isGuestId = !isLinked(match) && (isUuid(match.allocation.vm_id) || hasStarted([match]));
      return { ...match, isIdSecret: scope.host !== undefined && isGuestId };
    });
}

/**
 * Returns the allocations that a link adds to a domain. The list is empty if there are no matches.
 *
 * @param own the allocations that the domain already has, and keeps
 *
 * @throws PoolError `mac_taken` if a MAC matches, but the VM must not be linked
 */
export function allocationsToLink(
  options: HostOptions,
  scope: Scope,
  domain: ReportedDomain,
  own: readonly LocatedAllocation[],
  matches: readonly MacMatch[] = matchesOf(scope, domain),
): LocatedAllocation[] {
  const { finder, realms } = options;
  const [match] = matches;
  if (!match) return [];

  const vmId = match.allocation.vm_id;
  const tenants = new Set(matches.flatMap(({ network }) => realms.tenantOf(network) ?? []));
  const isOtherVm = ({ allocation }: MacMatch) =>
    !isSameVm(allocation.vm_id, vmId) && !isOfGuest(allocation, guestIdOf(match.allocation));
  const second = tenants.size > 1 ? matches.at(-1) : matches.find(isOtherVm);
  if (second) throw linkRefusal(match, `but ${describe(second)}: correct the MACs, or enter both addresses for one VM`);

  const hasOtherId = own.length > 0 && !own.some(({ allocation }) => isSameVm(allocation.vm_id, vmId));
  // After a restore, an agent registers one address at a time, and may have begun with one that the pool lacked.
  const isRelinked = domain.isRestored && !matches.some(hasDomain);
  if (hasOtherId && !isRelinked && !domain.past?.wasLinked) {
    throw otherIdError(match, own[0]?.allocation.vm_id ?? domain.id);
  }

  const matched = realms.of(matches);
  const others = finder
    .onAnyHost(scope, { vmId })
    .filter(({ network, allocation }) => matched.includes(realms.keyOf(network)) && !isOfGuest(allocation, domain.id));
  // If the domain already has addresses, link only those whose MAC it reports. A NIC that was removed stays unlinked until it is added
  // again.
  const joining =
    own.length === 0 ? others : others.filter((each) => matches.some((one) => isSameAllocation(one, each)));

  if (!isPredecessorGone(options, domain, joining)) refuseOtherDomain(match, domain, own, joining);
  // Check the VM's host whenever the domain is linked in a realm for the first time, because the same ID in another VRF may be another VM.
  const isFirst = matched.some((realm) => !realms.of(own).includes(realm));
  if (isFirst && !domain.isRestored) refuseOtherHost(options, domain, matches, joining);
  refuseHeld(match, domain, joining);
  return joining;
}

/** A VM has a domain if it is linked, if an agent has started it, or if it is on a host under a UUID. Floating addresses do not count. */
export function hasDomain(located: LocatedAllocation): boolean {
  const { vm_id, attributes } = located.allocation;
  if (attributes.floating) return false;
  return isLinked(located) || hasStarted([located]) || (isUuid(vm_id) && attributes.host !== undefined);
}

/**
 * Refuses a link to a VM that belongs to another domain, or that was entered under another UUID.
 *
 * @param own the allocations that the domain has already
 */
function refuseOtherDomain(
  match: MacMatch,
  domain: ReportedDomain,
  own: readonly LocatedAllocation[],
  joining: readonly LocatedAllocation[],
): void {
  if (joining.some(own.length === 0 ? hasDomain : isLinked)) {
    throw linkRefusal(
      match,
      'which belongs to another guest: use another MAC, or delete that guest, or declare its host dead if that host runs an agent and is off',
    );
  }
  if (own.length === 0 && isUuid(match.allocation.vm_id) && !domain.force && !domain.isRestored) {
    throw linkRefusal(
      match,
      'which was entered under another UUID: use another MAC, or force the start if this guest is that VM',
    );
  }
}

/**
 * Whether a new domain may take the place of the VM's former domain. That is so if the former domain was lost with its host, or if the
 * request is forced and this host reports the former guest's state as `unknown`.
 */
function isPredecessorGone(
  { hosts }: HostOptions,
  { local, force, past }: ReportedDomain,
  joining: readonly LocatedAllocation[],
): boolean {
  // A migrating VM does not count as gone, because its guest may have reached the target before the source host died.
  if (joining.some(({ allocation }) => allocation.attributes.migrating_to !== undefined)) return false;
  const guests = joining
    .filter(({ allocation }) => allocation.attributes.host === local.name)
    .flatMap(
      ({ network, allocation }) =>
        hosts.guests.get(local.name)?.at({ vrf: network.vrf, ip: network.ipAt(allocation.offset) }) ?? [],
    );
  // Also check the guests that this host reports, because a start from the agent's cache is not in the history.
  if (guests.some(({ guest }) => guest !== 'unknown')) return false;
  if (guests.length > 0 && force) return true;
  const lastHosts = past?.hostsOfPredecessor ?? [];
  return lastHosts.length > 0 && lastHosts.every(({ name, isDeleted }) => isDeleted || hosts.isDead(name));
}

/** @throws PoolError `mac_taken` if the VM is entered for another host, or its MAC was last seen there */
export function refuseOtherHost(
  options: HostOptions,
  { local: { name }, force }: ReportedDomain,
  matches: readonly MacMatch[],
  all: readonly LocatedAllocation[],
): void {
  const { hosts, lastHostOf } = options;
  const host = livingRivalOf(options, all, name);
  for (const match of matches) {
    const hasVm = match.allocation.vm_id !== '';
    // If the VM is assigned to a host without an agent, `force` overrides that, because the host name may be a typo. If that host has an
    // agent, it must first stop serving the VM under the ID that the user entered.
    if (host !== undefined && (!force || (hasVm && hosts.all.has(host)))) {
      const id = match.isIdSecret ? 'VM' : match.allocation.vm_id;
      const move = command('vm move', id, '--to', name, '--force', ...vrfFlagOf(match.network.vrf));
      const remedy = hasVm ? `run ${move}` : 'force the start';
      throw linkRefusal(match, `not on ${name}: if it is this guest, ${remedy}`, { host });
    }
    const seen_on = force ? undefined : lastHostOf?.(match.network, match.mac);
    if (seen_on !== undefined && seen_on !== name && !hosts.isDead(seen_on)) {
      throw linkRefusal(match, `and was last seen on host ${seen_on}: stop the guest there, and force the start`, {
        seen_on,
      });
    }
  }
}

/**
 * Refuses a link while a hold names another guest, because a host may still be running that guest. The error's `awaited` field makes the
 * agent retry.
 */
function refuseHeld(match: MacMatch, { id }: ReportedDomain, all: readonly LocatedAllocation[]): void {
  const holds = all.flatMap(({ network, allocation }) => [
    heldAt(network, allocation.offset),
    ...heldOfVm(guestIdOf(allocation), network),
  ]);
  const awaited = holds.find((held) => held && !isSameVm(held.owner.vm_id, id))?.hosts;
  if (!awaited) return;
  const text = `which ${awaited.join(' and ')} may still be serving to another guest: wait for that agent, or declare its host dead if it is off`;
  throw linkRefusal(match, text, { awaited });
}

function otherIdError(match: MacMatch, ownId: string): PoolError {
  const { network, allocation } = match;
  const release = command('release', network.ipAt(allocation.offset), ...vrfFlagOf(network.vrf));
  const remedy = hasDomain(match) ? 'use another MAC' : `use another MAC, or remove the second entry with ${release}`;
  return linkRefusal(match, `but this guest has addresses under the VM ID ${ownId}: ${remedy}`);
}

export function linkRefusal(
  match: MacMatch,
  reason: string,
  more: { readonly host?: string; readonly seen_on?: string; readonly awaited?: readonly string[] } = {},
): PoolError {
  const { network, allocation, mac } = match;
  const { vm_id, offset, attributes } = allocation;
  const { host = attributes.host } = more;
  const details = {
    field: 'mac',
    mac,
    network: network.id,
    ip: network.ipAt(offset),
    ...(!match.isIdSecret && { vm_id }),
    host,
    link_refused: true,
    ...more,
  };
  return new PoolError('mac_taken', `${describe(match, host)}, ${reason}`, details);
}

function describe({ network, allocation, mac, isIdSecret }: MacMatch, host = allocation.attributes.host): string {
  const where = host === undefined ? '' : ` on host ${host}`;
  const name =
    isIdSecret || allocation.vm_id === '' ? (allocation.attributes.hostname ?? 'another VM') : allocation.vm_id;
  return `mac ${mac} is already used by ${name} (${network.ipAt(allocation.offset)})${where}`;
}
