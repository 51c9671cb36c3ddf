// Reads the facts from the history that are needed to decide whether to link a domain to a VM. A decision is synchronous and cannot wait
// for a search, so the history is read beforehand.
import { PoolError } from '../../../base/errors.ts';
import { mayBeDerived } from '../../../base/net/mac.ts';
import { fixedMacAt } from '../../../core/pool/decide/fixed-macs.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { Attributes } from '../../../core/pool/events/events.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { foldVm, isUuid } from '../../../base/uuid.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isSameAllocation } from '../vms/vm.ts';
import type { DomainPast, ReportedDomain } from './domain.ts';
import { hasDomain, linkRefusal, type MacMatch, matchesOf } from './linking.ts';
import { addressesToClaim } from './unowned.ts';
import type { HostOptions } from './options.ts';

interface LinkHistory {
  /** The allocations that matched the domain's MACs when the history was read. */
  readonly checked: readonly MacMatch[];
  readonly past: DomainPast;
}

/** @throws PoolError `mac_taken` */
export async function readLinkHistory(
  options: HostOptions,
  scope: Scope,
  domain: ReportedDomain,
): Promise<LinkHistory> {
  const checked = candidatesOf(scope, domain);
  if (!domain.force && !domain.isRestored) for (const match of checked) await refuseReusedMac(options, domain, match);
  const wereLinked = await Promise.all(matchesOf(scope, domain).map((match) => wasLinked(options, domain, match)));
  const past = {
    hostsOfPredecessor: await hostsOfPredecessor(options, checked.filter(hasDomain)),
    wasLinked: wereLinked.length > 0 && wereLinked.every(Boolean),
    madeByHosts: await madeByHosts(options, scope, domain),
  };
  return { checked, past };
}

/** @throws PoolError `conflict` if a VM has got a MAC of the domain, or has started, since the history was read */
export function refuseUnchecked(scope: Scope, domain: ReportedDomain, checked: readonly MacMatch[]): void {
  const stateOf = ({ allocation }: MacMatch) =>
    [allocation.vm_id, guestIdOf(allocation), allocation.attributes.epoch].join();
  const isChecked = (match: MacMatch) =>
    checked.some((each) => isSameAllocation(each, match) && stateOf(each) === stateOf(match));
  if (candidatesOf(scope, domain).every(isChecked)) return;
  throw new PoolError('conflict', 'Another request has just assigned a MAC of this guest: try again', {
    field: 'mac',
  });
}

function candidatesOf(scope: Scope, domain: ReportedDomain): MacMatch[] {
  return [...matchesOf(scope, domain), ...addressesToClaim(domain)];
}

/**
 * Refuses a link if the MAC matches only because it was reused. A MAC that is derived from an address, or fixed to it, passes to the next
 * VM that gets the address, while the previous VM's domain may still exist with that MAC. A domain that had another MAC under its earlier
 * VM ID, such as a fresh clone, was given this one on purpose. So was any MAC that is neither derived nor fixed.
 */
async function refuseReusedMac({ history }: HostOptions, domain: ReportedDomain, match: MacMatch): Promise<void> {
  const { network, allocation, mac } = match;
  if (!mayBeDerived(mac) && fixedMacAt(network, allocation.offset) !== mac) return;
  const uuid = foldVm(domain.id);
  const where = { network: network.id, types: ['ip_released', 'ip_updated'] };
  let formerId: string | undefined;
  for (const subject of [{ linked_uuid: uuid }, { vm_id: uuid }]) {
    for await (const { event } of history.search({ ...where, ...subject })) {
      const { vm_id = '' } = event;
      if ((event.linked_uuid ?? foldVm(vm_id)) !== uuid) continue;
      if (isSameVm(vm_id, allocation.vm_id)) return;
      if ((event as Attributes).mac === mac) formerId ??= vm_id;
    }
  }
  if (formerId === undefined) return;
  throw linkRefusal(
    match,
    `but this guest has had the VM ID ${formerId}: use another MAC, or force the start if this guest is that VM`,
  );
}

async function wasLinked({ history }: HostOptions, { id }: ReportedDomain, match: MacMatch): Promise<boolean> {
  const { network, allocation } = match;
  if (hasDomain(match) || allocation.attributes.host !== undefined) return false;
  const where = { network: network.id, ip: network.ipAt(allocation.offset), since: allocation.allocated_at };
  for await (const { event } of history.search({ ...where, vm_id: allocation.vm_id })) {
    if (event.linked_uuid !== undefined) return event.linked_uuid === foldVm(id);
    if (event.type === 'ip_allocated') break;
  }
  return false;
}

/**
 * Finds the domain's allocations that were made with a host's token. The generic hook stores no epoch, so its VMs look like VMs
 * that a user entered. Such an allocation is recognized by the actor in its history, because a host's token has the name of its host.
 */
async function madeByHosts(
  { finder, history }: HostOptions,
  scope: Scope,
  { id }: ReportedDomain,
): Promise<LocatedAllocation[]> {
  if (scope.host === undefined || isUuid(id)) return [];
  const made = [];
  for (const located of finder.ofGuest(scope, id).filter((each) => !hasStarted([each]))) {
    const { network, allocation } = located;
    const where = { network: network.id, ip: network.ipAt(allocation.offset), since: allocation.allocated_at };
    for await (const { event } of history.search({ ...where, types: ['ip_allocated'] })) {
      const { host, linked_uuid } = event as Attributes;
      if (host !== undefined && host === event.actor && linked_uuid === undefined) made.push(located);
      break;
    }
  }
  return made;
}

async function hostsOfPredecessor(
  options: HostOptions,
  taken: readonly MacMatch[],
): Promise<DomainPast['hostsOfPredecessor']> {
  const lastHosts = await Promise.all(taken.map((match) => lastHostOfDomain(options, match)));
  const names = [...new Set(lastHosts)].filter((name) => name !== undefined);
  return Promise.all(names.map(async (name) => ({ name, isDeleted: await isDeletedHost(options, name) })));
}

/**
 * Whether a host was deleted, according to the history. Being absent from the host table is not enough: a host that never had an agent is
 * absent too, but its domains may exist.
 */
async function isDeletedHost({ history, hosts }: HostOptions, name: string): Promise<boolean> {
  if (hosts.all.has(name)) return false;
  for await (const { event } of history.search({ types: ['host_removed'] })) {
    if ('name' in event && event.name === name) return true;
  }
  return false;
}

/**
 * Returns the host on which a VM was placed by its last start, link, or migration. Later moves by a user are ignored, because they change
 * only ippool's record and not where the domain is.
 */
async function lastHostOfDomain(
  { history }: HostOptions,
  { network, allocation, mac }: MacMatch,
): Promise<string | undefined> {
  const { vm_id, attributes } = allocation;
  const types = ['ip_allocated', 'ip_updated', 'ip_adopted'];
  let { host } = attributes;
  for await (const { event } of history.search({ network: network.id, vm_id, types })) {
    const state = event as Attributes;
    if (state.mac !== mac) continue;
    const isSameRun = state.epoch === attributes.epoch && state.linked_uuid === attributes.linked_uuid;
    if (!isSameRun || state.migrating_to !== undefined) break;
    host = state.host ?? host;
  }
  return host;
}
