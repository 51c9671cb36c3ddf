// Decides whether a domain is a VM that a user has entered under another ID. pool/link.ts describes how a link is stored.
import { PoolError } from '../../errors.ts';
import { hasStarted } from '../../pool/epoch.ts';
import { guestIdOf, isOfGuest } from '../../pool/link.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Network } from '../../pool/network.ts';
import { isSameVm } from '../../pool/normalize.ts';
import { foldVm, isUuid } from '../../pool/uuid.ts';
import type { History } from '../../store/history.ts';
import { heldAt, heldOfVm } from '../holds/held-addresses.ts';
import type { Scope } from '../core/scope.ts';
import { livingRivalOf } from '../vms/placement.ts';
import { isLinked, isSameAllocation } from '../vms/vm.ts';
import type { Domain } from './domain.ts';
import type { LocalVmsOptions } from './local-vm.ts';

export interface LinkingOptions extends LocalVmsOptions {
  readonly history: Pick<History, 'search'>;
  /** The host on which a MAC was last seen as a local guest, if that is known. */
  readonly lastHostOf?: ((network: Network, mac: string) => string | undefined) | undefined;
}

/** An address that has a MAC of a domain, and does not belong to that domain yet. */
export interface Match extends LocatedAllocation {
  readonly mac: string;
  /** Whether a refusal must omit the ID of its VM. The ID and a MAC together let the token of a host take over a running VM. */
  readonly isIdSecret: boolean;
}

/** Floating addresses never match, because their MAC belongs to a service. */
export function matchesOf(scope: Scope, { id, local, nics }: Domain): Match[] {
  if (!isUuid(id)) return [];
  return nics
    .flatMap(({ mac, resolved }) =>
      resolved.flatMap((network) => network.byMac(mac).map((allocation) => ({ network, allocation, mac }))),
    )
    .filter(({ network, allocation, mac }) => {
      const { vm_id, size, attributes } = allocation;
      if (vm_id === '' || size > 1n || attributes.floating || !local.served.all.includes(network)) return false;
      // Old data may have VMs that share a MAC.
      return !network.byMac(mac).some((each) => isOfGuest(each, id) && !each.attributes.floating);
    })
    .map((match) => {
      const isGuestId = !isLinked(match) && (isUuid(match.allocation.vm_id) || hasStarted([match]));
      return { ...match, isIdSecret: scope.host !== undefined && isGuestId };
    });
}

/**
 * The allocations that a domain gets by a link. There are none if none of its MACs matches.
 *
 * @param own the allocations that the domain has already
 * @throws PoolError `mac_taken` if a MAC matches, but the VM must not be linked
 */
export function allocationsToLink(
  options: LinkingOptions,
  scope: Scope,
  domain: Domain,
  own: readonly LocatedAllocation[],
): LocatedAllocation[] {
  const { finder, realms } = options;
  const matches = matchesOf(scope, domain);
  const [match] = matches;
  if (!match) return [];
  const vmId = match.allocation.vm_id;
  const tenants = new Set(matches.flatMap(({ network }) => realms.tenantOf(network) ?? []));
  const second =
    tenants.size > 1 ? matches.at(-1) : matches.find(({ allocation }) => !isSameVm(allocation.vm_id, vmId));
  if (second) throw refusal(match, `but ${describe(second)}: correct the MACs, or enter both addresses for one VM`);
  if (own.length > 0 && !own.some(({ allocation }) => isSameVm(allocation.vm_id, vmId)))
    throw otherIdError(match, domain, own[0]?.allocation.vm_id ?? domain.id);

  const matched = realms.of(matches);
  const others = finder
    .onAnyHost(scope, { vmId })
    .filter(({ network, allocation }) => matched.includes(realms.keyOf(network)) && !isOfGuest(allocation, domain.id));
  // The NICs that a linked domain has lost stay unlinked until they return.
  const joining =
    own.length === 0 ? others : others.filter((each) => matches.some((one) => isSameAllocation(one, each)));
  if (own.length === 0 || joining.some(isLinked)) refuseOtherDomain(match, joining);
  if (own.length === 0 && isUuid(vmId) && !domain.force && !domain.isRestored)
    throw refusal(
      match,
      'which was entered under another UUID: use another MAC, or force the start if this domain is that VM',
    );
  // In another VRF, the same ID may be another VM.
  const isFirst = matched.some((realm) => !realms.of(own).includes(realm));
  if (isFirst && !domain.isRestored) refuseOtherHost(options, domain, matches, joining);
  refuseHeld(match, domain, joining);
  return joining;
}

/**
 * `mac: auto` derives a MAC from an address, so the next VM with that address gets the MAC of a domain that may still exist. Only the
 * history knows that the domain belonged to another VM.
 *
 * @throws PoolError `mac_taken`
 */
export async function refuseFormerId({ history }: LinkingOptions, domain: Domain, match: Match): Promise<void> {
  const { network, allocation } = match;
  const where = { network: network.id, types: ['ip_released', 'ip_updated'] };
  for (const subject of [{ vm_id: domain.id }, { linked_uuid: foldVm(domain.id) }]) {
    for await (const { event } of history.search({ ...where, ...subject })) {
      const { vm_id = '' } = event;
      const guestId = event.linked_uuid ?? foldVm(vm_id);
      if (guestId === foldVm(domain.id) && !isSameVm(vm_id, allocation.vm_id)) throw otherIdError(match, domain, vm_id);
    }
  }
}

/** @throws PoolError `conflict` if a VM has got a MAC of the domain since {@link refuseFormerId} checked these matches */
export function refuseUnchecked(scope: Scope, domain: Domain, checked: readonly Match[]): void {
  const isChecked = (match: Match) =>
    checked.some((each) => isSameAllocation(each, match) && each.allocation.vm_id === match.allocation.vm_id);
  if (matchesOf(scope, domain).every(isChecked)) return;
  throw new PoolError('conflict', 'Another request has just assigned a MAC of this domain: try again', {
    field: 'mac',
  });
}

/** A VM has a domain if it is linked, if an agent has started it, or if it is on a host under a UUID. */
function refuseOtherDomain(match: Match, all: readonly LocatedAllocation[]): void {
  const hasDomain = all.some((each) => {
    const { vm_id, attributes } = each.allocation;
    if (attributes.floating) return false;
    return isLinked(each) || hasStarted([each]) || (isUuid(vm_id) && attributes.host !== undefined);
  });
  if (hasDomain) throw refusal(match, 'which belongs to another domain: use another MAC, or delete that domain');
}

function refuseOtherHost(
  { hosts, lastHostOf }: LinkingOptions,
  { local: { name }, force }: Domain,
  matches: readonly Match[],
  all: readonly LocatedAllocation[],
): void {
  const host = livingRivalOf(hosts, all, name);
  for (const match of matches) {
    if (host !== undefined)
      throw refusal(match, `not on ${name}: if it is this domain, import or declare it again with the host ${name}`, {
        host,
      });
    const seen_on = force ? undefined : lastHostOf?.(match.network, match.mac);
    if (seen_on !== undefined && seen_on !== name && !hosts.isDead(seen_on))
      throw refusal(match, `and was last seen on host ${seen_on}: stop the guest there, and force the start`, {
        seen_on,
      });
  }
}

/** A hold that names another guest means that some host may still be running that guest. An agent retries if it gets `awaited`. */
function refuseHeld(match: Match, { id }: Domain, all: readonly LocatedAllocation[]): void {
  const holds = all.flatMap(({ network, allocation }) => [
    heldAt(network, allocation.offset),
    ...heldOfVm(guestIdOf(allocation), network),
  ]);
  const awaited = holds.find((held) => held && !isSameVm(held.owner.vm_id, id))?.hosts;
  if (!awaited) return;
  const text = `which ${awaited.join(' and ')} may still be serving to another guest: wait for that agent, or declare its host dead if it is off`;
  throw refusal(match, text, { awaited });
}

function otherIdError(match: Match, { id }: Domain, formerId: string): PoolError {
  const remedy = `use another MAC, or delete that VM and declare its addresses under the ID ${id}`;
  return refusal(match, `but this domain has had the VM ID ${formerId}: ${remedy}`);
}

function refusal(
  match: Match,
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

function describe({ network, allocation, mac, isIdSecret }: Match, host = allocation.attributes.host): string {
  const where = host === undefined ? '' : ` on host ${host}`;
  const name = isIdSecret ? (allocation.attributes.hostname ?? 'another VM') : allocation.vm_id;
  return `mac ${mac} is already used by ${name} (${network.ipAt(allocation.offset)})${where}`;
}
