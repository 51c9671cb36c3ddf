/*
 * Decides which addresses are one VM, and what its host is. A VM is not stored: it is an ID within one realm (realms.ts), with two exceptions.
 *
 * - Addresses in several realms are one VM if the same host or one declaration joins them. Two tenants never share a VM.
 * - Addresses in one realm may be several VMs if they name different hosts, because each host may count its VMs from 100. A UUID is never
 *   shared by accident, so it is always one VM.
 *
 * vm-host.ts keeps a VM's addresses on one host, and ../../allocations/vm-addresses.ts releases them together.
 */
import { isUuid } from '../../../base/uuid.ts';
import { declaredPosition } from '../../pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import { isOnHost, placedOn } from '../../pool/decide/host.ts';
import type { Attributes } from '../../pool/events/events.ts';
import type { CoreState } from '../state.ts';
import type { Realms } from './realms.ts';
import type { Scope } from './scope.ts';

/** The addresses of one VM. */
export type OneVm = readonly LocatedAllocation[];

/** The host of a VM, and the target of its migration. */
export type VmPlace = Pick<Attributes, 'host' | 'migrating_to'>;

/**
 * Returns the allocations with an ID, on any host. They may be several VMs. Networks that the scope cannot see are left out, so that they
 * stay secret.
 *
 * @param at leases that have expired by this time are left out
 */
export function addressesWithId(
  { pool, visibility }: Pick<CoreState, 'pool' | 'visibility'>,
  scope: Scope,
  vmId: string,
  at: number,
): LocatedAllocation[] {
  return pool.ofVm(vmId).filter(({ network, allocation }) => {
    return visibility.canSee(scope, network) && (allocation.attributes.expires_at ?? Infinity) > at;
  });
}

/** Divides the allocations with one ID into VMs. */
export function vmsAmong(realms: Realms, all: readonly LocatedAllocation[]): OneVm[] {
  if (all.length < 2) return all.length === 0 ? [] : [all];

  const parts = [...Map.groupBy(all, ({ network }) => realms.keyOf(network)).values()].flatMap(splitByHost);
  const tenantsOf = (vm: OneVm) => new Set(vm.flatMap(({ network }) => realms.tenantOf(network) ?? []));
  const isJoined = (a: OneVm, b: OneVm) =>
    realms.of([...a, ...b]).length > 1 && (haveSameHost(a, b) || haveSameDeclaration(a, b));

  return clustersOf(parts, isJoined).flatMap((cluster) => {
    if (tenantsOf(cluster.flat()).size < 2) return [cluster.flat()];
    // Nothing tells to which of several tenants an address without a tenant belongs.
    const byTenant = Map.groupBy(cluster, (part) => [...tenantsOf(part)].join());
    return [...byTenant.values()].flatMap((own) => clustersOf(own, isJoined).map((each) => each.flat()));
  });
}

/** Returns where a VM is, or undefined if it has no host. A floating address may have stayed behind, so it does not count. */
export function placeOfVm(vm: OneVm): VmPlace | undefined {
  const placed = vm.map(({ allocation }) => allocation.attributes).filter(placesVm);
  const { host, migrating_to } = placed.find((each) => each.migrating_to !== undefined) ?? placed[0] ?? {};
  if (host === undefined) return undefined;
  return migrating_to === undefined ? { host } : { host, migrating_to };
}

/** Whether a VM has an address on a host, or migrates to it. */
export function isVmOnHost(vm: OneVm, host: string): boolean {
  return vm.some(({ allocation }) => isOnHost(allocation.attributes, host));
}

/** Returns the addresses that name a VM's host. The floating ones count only if no fixed one does. */
export function hostedAddressesOf(vm: OneVm): OneVm {
  const fixed = vm.filter(({ allocation }) => placesVm(allocation.attributes));
  return fixed.length > 0 ? fixed : vm.filter(({ allocation }) => allocation.attributes.host !== undefined);
}

function placesVm({ host, floating }: Attributes): boolean {
  return host !== undefined && !floating;
}

/** Returns the hosts that have or receive a fixed address of a VM. */
export function hostsOfVm(vm: OneVm): Set<string> {
  return new Set(vm.flatMap(({ allocation: { attributes } }) => (placesVm(attributes) ? placedOn(attributes) : [])));
}

/** Divides the allocations of one realm. If there are several VMs, the addresses that none of their hosts has are one more. */
function splitByHost(all: readonly LocatedAllocation[]): OneVm[] {
  if (all.every(({ allocation }) => isUuid(allocation.vm_id))) return [all];

  const placed = all.filter(({ allocation }) => placesVm(allocation.attributes));
  const byPlace = Map.groupBy(placed, ({ allocation }) => placedOn(allocation.attributes).join(' '));
  const hostSets = clustersOf([...byPlace.values()], haveSameHost).map((cluster) => hostsOfVm(cluster.flat()));
  if (hostSets.length < 2) return [all];

  const indexOf = ({ allocation }: LocatedAllocation) =>
    hostSets.findIndex((hosts) => hosts.has(allocation.attributes.host ?? ''));
  return [...Map.groupBy(all, indexOf).values()];
}

function haveSameHost(a: OneVm, b: OneVm): boolean {
  const hosts = joiningHostsOf(a);
  return joiningHostsOf(b).some((host) => hosts.includes(host));
}

/** Floating addresses that name different hosts join nothing, because they would make one VM of the namesakes on those hosts. */
function joiningHostsOf(part: OneVm): string[] {
  const hosted = hostedAddressesOf(part).map(({ allocation }) => allocation.attributes);
  const isScattered = hosted.some(({ floating, host }) => floating && host !== hosted[0]?.host);
  return isScattered ? [] : hosted.flatMap(placedOn);
}

/** Every declaration numbers its NICs from 0, so two declarations have a position in common, and the parts of one do not. */
function haveSameDeclaration(a: OneVm, b: OneVm): boolean {
  if (hostsOfVm(a).size > 0 && hostsOfVm(b).size > 0) return false;

  const first = declaredPositionsOf(a);
  const second = declaredPositionsOf(b);
  if (first.length === 0 || second.length === 0) return false;
  return [...first, ...second].includes(0) && !first.some((position) => second.includes(position));
}

function declaredPositionsOf(vm: OneVm): number[] {
  return vm.flatMap(({ allocation }) => declaredPosition(allocation.attributes) ?? []);
}

/** Groups the items that are joined directly, or through others. */
function clustersOf<T>(items: readonly T[], isJoined: (a: T, b: T) => boolean): T[][] {
  let clusters: T[][] = [];
  for (const item of items) {
    const joined = clusters.filter((cluster) => cluster.some((other) => isJoined(other, item)));
    clusters = [...clusters.filter((cluster) => !joined.includes(cluster)), [...joined.flat(), item]];
  }
  return clusters;
}
