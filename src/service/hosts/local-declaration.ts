import { PoolError } from '../../errors.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import { isOnHost } from '../../pool/decide/host.ts';
import { addedRangeAdvice } from '../../pool/growth.ts';
import { guestIdOf, isOfGuest } from '../../pool/link.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import { isSameVm } from '../../pool/normalize.ts';
import { foldVm } from '../../pool/uuid.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { heldAt, isReservedByUser } from '../holds/held-addresses.ts';
import type { Scope } from '../core/scope.ts';
import { placedOn } from '../holds/serving-hosts.ts';
import type { Transactions } from '../core/transactions.ts';
import type { Declaration } from '../vms/declaration.ts';
import { placementOf } from '../vms/placement.ts';
import { epochOf, isLinked } from '../vms/vm.ts';
import { findResized, hasUniqueMacs, sharedMacsError } from './bindings.ts';
import { nextEpoch, staleRequestError } from './epoch.ts';
import { formerHostsOf } from './holds.ts';
import { allocationsToLink, type Domain, type LinkingOptions, refuseNamesake, refuseUserId } from './linking.ts';
import { belongsTo, type LocalVms } from './local-vm.ts';
import { type LocalNic, named, type ResolvedNic, withHeldName } from './nic-names.ts';

/** What an agent reports about a VM. */
export interface LocalRequest {
  readonly vmId: string;
  readonly hostname?: string | undefined;
  readonly nics: readonly LocalNic[];
  /**
   * `start` and `migrate` list all NICs of the host's networks, and `attach` some. `recover` lists addresses that the host serves
   * and the pool has lost. `link` lists the NICs of a stopped domain, and only links it.
   */
  readonly reason: 'start' | 'migrate' | 'attach' | 'recover' | 'link';
  readonly force: boolean;
  /** The epoch that the agent has seen last. Older agents and other programs send none. */
  readonly epoch: number | undefined;
}

export interface LocalDeclarationOptions extends LinkingOptions {
  readonly transactions: Transactions;
}

/** A request, and what the pool knows about its VM. */
interface Situation {
  readonly local: LocalVms;
  readonly request: LocalRequest;
  readonly nics: readonly ResolvedNic[];
  /** The allocations of the VM in the realms of these NICs, on any host. */
  readonly existing: readonly LocatedAllocation[];
  /** The other hosts that have some of them. */
  readonly holders: readonly string[];
  /** Whether all of these hosts were declared dead. */
  readonly isOrphan: boolean;
  /** The epoch of the VM; undefined while the store cannot keep epochs. */
  readonly stored: number | undefined;
}

/** What the reason of a request adds to its declaration. */
type Terms = Pick<Declaration, 'report' | 'source' | 'force' | 'epoch'>;

/** @throws PoolError `network_not_found` */
export function domainOf({ visibility }: LinkingOptions, scope: Scope, local: LocalVms, request: LocalRequest): Domain {
  const nics = request.nics.map((nic) => {
    const vrf = nic.vrf ?? DEFAULT_VRF;
    const current = (text: string) =>
      visibility.findNetwork(scope, text, vrf)
        ? text
        : (findResized(visibility, scope, { text, vrf }, local.served.all)?.cidrText ?? text);
    const networks = [...new Set(nic.networks.map(current))];
    return { ...nic, vrf, networks, resolved: networks.map((text) => visibility.resolveNetwork(scope, text, vrf)) };
  });
  const isRestored = request.reason === 'recover' && local.awaited === 'this_host';
  return { id: request.vmId, local, nics, force: request.force, isRestored };
}

/**
 * Turns the report of an agent into a declaration, on the current state.
 *
 * @throws PoolError `agents_pending`, `host_mismatch`, `stale_request`, `address_reserved`, `invalid_request`, `mac_taken`
 */
export function declarationFor(
  options: LocalDeclarationOptions,
  scope: Scope,
  domain: Domain,
  request: LocalRequest,
): Declaration {
  const { hosts, agents, finder, realms } = options;
  const { vmId, hostname, reason } = request;
  const { local, nics } = domain;
  const networks = nics.flatMap(({ resolved }) => resolved);
  const lax = networks.find((network) => !hasUniqueMacs(network));
  if (lax) throw sharedMacsError(lax);
  if (reason !== 'recover' && !request.force) refuseAwaited(hosts, local.name, nics);
  // The same ID in another tenant's networks is another VM, unless this host already serves those addresses as part of this one.
  const here = local.allocationsOf(vmId);
  const tenants = [...networks, ...here.map(({ network }) => network)].map((network) => realms.tenantOf(network));
  const isNear = ({ network }: LocatedAllocation) =>
    networks.some((each) => realms.keyOf(each) === realms.keyOf(network));
  const found = finder.onAnyHost(scope, { vmId }).filter(({ network }) => tenants.includes(realms.tenantOf(network)));
  refuseUserId(domain, found.filter(isNear));
  const own = found.filter(({ allocation }) => isOfGuest(allocation, vmId));
  const joining = allocationsToLink(options, scope, domain, own);
  const all = [...own, ...joining];
  const userId = (joining[0] ?? own.find(isLinked))?.allocation.vm_id;
  const subject = userId === undefined ? { vmId } : { vmId: userId, link: { uuid: foldVm(vmId), allocations: all } };
  const entered = userId === undefined ? [] : finder.onAnyHost(scope, { vmId: userId }).filter(isNear);
  refuseNamesake(options, own.length > 0 ? own : joining, entered);
  // A stopped domain may be a forgotten copy of a guest on another host, so it is linked only if a user has named this host.
  if (reason === 'link') return { ...(belongsHere(local, joining) ? subject : { vmId }), nics: [] };
  const existing = all.filter(isNear);
  const holders = existing.flatMap(({ allocation: { attributes } }) =>
    attributes.host === undefined || isOnHost(attributes, local.name) ? [] : [attributes.host],
  );
  const isOrphan = holders.length > 0 && holders.every((holder) => hosts.isDead(holder));
  const known = here.length > 0 ? (local.epochOf(vmId) ?? 0) : 0;
  const stored = agents.hasEpochs ? Math.max(epochOf(existing), known) : undefined;
  const situation = { local, request, nics, existing, holders, isOrphan, stored };
  if (scope.host !== undefined && own.length > 0) refuseStranger(hosts, situation);
  const terms = reason === 'recover' ? termsOfRecovery(hosts, situation) : termsOfStart(options, scope, situation);
  const wishing = nics.map((nic) => withHeldName(nic, vmId));
  return { ...subject, hostname, nics: named(wishing, all, reason === 'start', entered), ...terms };
}

function belongsHere({ name }: LocalVms, all: readonly LocatedAllocation[]): boolean {
  return all.some(({ allocation }) => allocation.attributes.host === name);
}

/** For a start, a migration, and a new NIC. */
function termsOfStart({ hosts, transactions }: LocalDeclarationOptions, scope: Scope, situation: Situation): Terms {
  const { local, request, existing, isOrphan, stored } = situation;
  const { vmId, reason, epoch: sent } = request;
  // A hypervisor may report the NICs of a start, or of an incoming migration, one by one.
  const isIncoming = existing.some(({ allocation }) => allocation.attributes.migrating_to === local.name);
  const isStart = reason === 'start' || (reason === 'attach' && !isIncoming);
  if (isStart && !request.force) refuseSecondStart(hosts, situation);
  const report = { host: local.name, migrating: reason === 'migrate' ? true : undefined };
  const source = reason === 'migrate' && !request.force ? sourceOfMigration(hosts, situation) : undefined;
  const terms = { report, source, force: request.force || isOrphan };
  if (stored === undefined) return terms;
  if (sent !== undefined && sent < stored) {
    // If the request would be refused in any epoch, that refusal is the more useful one.
    placementOf({ ...scope, host: undefined }, { vmId, nics: [], ...terms }, existing);
    throw staleRequestError(vmId, sent, stored);
  }
  return { ...terms, epoch: nextEpoch(stored, sent, transactions.now()) };
}

/** A recovery is not a start, so it keeps the epoch that the agent remembers. After a restore, the higher epoch gets the VM. */
function termsOfRecovery(hosts: HostTable, situation: Situation): Terms {
  const { local, request, nics, holders, isOrphan, stored } = situation;
  const { vmId, epoch: sent } = request;
  const lead = sent === undefined || stored === undefined ? 0 : sent - stored;
  const restoredAt = hosts.all.get(local.name)?.report.restored_at;
  const [holder] = holders;
  if (restoredAt === undefined) {
    if (lead < 0) throw staleRequestError(vmId, sent ?? 0, stored ?? 0);
    for (const nic of nics) refuseReserved(vmId, nic);
  } else if (lead < 0 && holder !== undefined) {
    const text = `${vmId} has started on host ${holder} since it ran on ${local.name}: stop it on ${local.name}`;
    throw new PoolError('host_mismatch', text, { field: 'host', vm_id: vmId, host: holder });
  } else if (lead === 0) refuseRegistered(hosts, restoredAt, situation);
  const force = request.force || isOrphan || (restoredAt !== undefined && holder !== undefined);
  const epoch = stored === undefined ? 0 : Math.max(stored, sent ?? 0);
  return { report: { host: local.name }, force, epoch: epoch === 0 ? undefined : epoch };
}

/** A host that is awaited after a restore may be running any VM, whatever the backup says. */
function refuseAwaited(hosts: HostTable, name: string, nics: readonly ResolvedNic[]): void {
  if (hosts.isAwaited(name)) {
    const text = `A backup was restored, and the agent on ${name} has not registered all its VMs again: see ippool host show ${name}`;
    throw new PoolError('agents_pending', text, { host: name });
  }
  const network = nics.flatMap(({ resolved }) => resolved).find((each) => hosts.awaitsAnyIn([each]));
  if (!network) return;
  const text =
    `A backup was restored, and this VM may be running on a host of ${network.cidrText} whose agent has not registered its VMs again. ` +
    'See ippool host list; start the agents that are offline, or declare their hosts dead';
  throw new PoolError('agents_pending', text, { network: network.id });
}

/**
 * The token of a host may take a VM that is not its own only if it knows both the ID and a MAC of that VM, and only from a host
 * that has an agent, too. The MACs of the host's own addresses do not count, because it may have added them itself.
 */
function refuseStranger(hosts: HostTable, { local: { name }, nics, existing, holders }: Situation): void {
  if (existing.length === 0 || (holders.length === 0 && belongsTo(name, existing))) return;
  const knowsMac = existing.some(
    ({ allocation: { attributes } }) => !isOnHost(attributes, name) && nics.some(({ mac }) => mac === attributes.mac),
  );
  if (knowsMac && holders.every((holder) => hosts.all.has(holder))) return;
  const text = `This VM has addresses that the token of ${name} cannot take over: assign the VM to ${name} with a token that is not limited to a host`;
  throw new PoolError('host_mismatch', text, { field: 'vm_id' });
}

/**
 * The guest may be running on a host that the pool does not name as its holder: at the other end of a migration whose outcome has
 * not been reported, or on a host for which a released address is still held.
 */
function refuseSecondStart(hosts: HostTable, situation: Situation): void {
  const { local, request, existing } = situation;
  const migrating = existing.flatMap(({ allocation: { attributes } }) =>
    attributes.migrating_to === undefined ? [] : placedOn(attributes).filter((host) => !hosts.isDead(host)),
  );
  const host = [...migrating, ...rivalsOf(hosts, situation)].find((other) => other !== local.name);
  if (host === undefined) return;
  const text = `${request.vmId} may be running on host ${host}: wait until its agent has reported, or set force if the VM does not run there`;
  throw new PoolError('host_mismatch', text, { field: 'host', vm_id: request.vmId, host });
}

/**
 * A migration that fails returns the VM to its source, so the pool must know that host. Older agents are not refused, because they
 * would not wait.
 *
 * @returns the source, unless the addresses of the VM name it
 */
function sourceOfMigration(hosts: HostTable, situation: Situation): string | undefined {
  const { local, request, existing, stored } = situation;
  const targets = existing.flatMap(({ allocation }) => allocation.attributes.migrating_to ?? []);
  const rivals = targets.length > 0 || stored !== 0 ? [] : rivalsOf(hosts, situation);
  const awaited = rivals.length > 1 ? rivals : targets.filter((target) => target !== local.name);
  if (awaited.length === 0 || request.epoch === undefined) return rivals[0];
  const text = `It is not known yet on which host ${request.vmId} runs: wait until the agent on ${awaited.join(' and ')} has reported, or declare a host dead that is off`;
  throw new PoolError('host_mismatch', text, { field: 'host', vm_id: request.vmId, awaited });
}

function rivalsOf(hosts: HostTable, { local, request, nics }: Situation): string[] {
  const networks = nics.flatMap(({ resolved }) => resolved);
  return formerHostsOf(hosts, request.vmId, networks).filter((host) => host !== local.name);
}

/**
 * If epochs cannot decide after a restore, a host overrules what the backup says about a VM, but not another host that has
 * registered the VM since. Either of the two may have an outdated cache.
 *
 * @param restoredAt milliseconds since 1970
 */
function refuseRegistered(hosts: HostTable, restoredAt: number, { local: { name }, existing }: Situation): void {
  for (const { network, allocation } of existing) {
    const { vm_id, allocated_at, attributes } = allocation;
    const { host } = attributes;
    if (host === undefined || isOnHost(attributes, name) || !hosts.serves(host, network.id)) continue;
    if (allocated_at < restoredAt) continue;
    const text =
      `Host ${host} has also registered ${vm_id} after the restore. If the VM runs there, stop it on ${name}; ` +
      `otherwise run ippool vm move ${vm_id} --to ${name} --force`;
    throw new PoolError('host_mismatch', text, { field: 'host', vm_id, host });
  }
}

/**
 * An earlier release leaves no hold when it releases a reserved address. That looks like a loss to the agent, which must not undo it.
 */
function refuseReserved(vmId: string, { resolved, ips = [] }: ResolvedNic): void {
  for (const network of resolved) {
    for (const ip of ips) {
      const offset = network.offsetOf(ip);
      if (offset === undefined || !isReservedByUser(network, offset)) continue;
      const allocation = network.byOffset(offset);
      const guestId = allocation ? guestIdOf(allocation) : heldAt(network, offset)?.owner.vm_id;
      if (guestId !== undefined && isSameVm(guestId, vmId)) continue;
      const advice = addedRangeAdvice(
        network.reservationIndex.fromGrowth.filter(({ first, last }) => first <= offset && offset <= last),
      );
      const text =
        advice === undefined ? `${ip} was released, and is reserved` : `${ip} is not available yet: ${advice}`;
      throw new PoolError('address_reserved', text, { ip, network: network.id });
    }
  }
}
