import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { type Allocation, ownerKey } from '../../../core/pool/allocation/allocation.ts';
import { decideAdopt } from '../../../core/pool/decide/adopt.ts';
import {
  type AllocationSpec,
  decideAllocate,
  withoutNulls,
  withoutOwnLength,
} from '../../../core/pool/decide/allocate.ts';
import { standsForHost } from '../../../core/pool/decide/host.ts';
import { decideAddNetwork, type NetworkSpec } from '../../../core/pool/decide/network.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import { PoolError } from '../../../base/errors.ts';
import { markOf } from '../../../core/own-labels.ts';
import type { NetworkAdded, Origin, Owner, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { AddressSpace } from '../../../core/pool/address-space.ts';
import { findByMac } from '../../../core/pool/owner/nic-identity.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import { withoutMereCovers } from '../../../core/pool/network/scattered.ts';
import { strategyIn } from '../../../core/pool/space/network-pools.ts';
import { type SearchStrategy, strategyNamed } from '../../../core/pool/space/strategy.ts';
import type { Earmark } from '../../../core/engine/commit/decision.ts';
import { newId } from '../../../core/engine/id.ts';
import { importContainer } from './import-container.ts';
import { ImportReport, type ImportSummary, type RowOrError, type RowOutcome } from './import-report.ts';
import { ImportReservations, isReservedByImport, type RangeInUse } from './import-reservations.ts';
import { Rehearsal } from './rehearsal.ts';
import { ownerLockKey, type LockKey } from '../../../core/engine/commit/inflight.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { withVmHost } from '../../../core/engine/scope/vm-host.ts';
import type { SiblingRows } from '../../../core/engine/scope/vm-siblings.ts';
import { onlyNetwork } from '../../../core/engine/wording/network-errors.ts';
import { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';

/** A network to import; it gets a new id. */
export type ImportedNetwork = NetworkSpec & {
  readonly cidr: Cidr;
  readonly kind?: 'network' | 'container' | undefined;
};

/** An allocation to import. If the row names no network, the network that contains its address is used. */
export interface ImportedAllocation extends AllocationSpec {
  readonly network: string | undefined;
  /** May be omitted if only one VRF has such a network. */
  readonly vrf?: string | undefined;
  /** If set, UUIDs that differ only in case are different owners, as they were in the release that exported the row. */
  readonly keepsSpelling?: true;
}

/** A row of an import, with its list and its index in that list. */
export type ImportRow =
  | { readonly list: 'networks'; readonly index: number; readonly row: RowOrError<ImportedNetwork> }
  | { readonly list: 'allocations'; readonly index: number; readonly row: RowOrError<ImportedAllocation> }
  | { readonly list: 'reservations'; readonly index: number; readonly row: RowOrError<RangeInUse> };

export interface ImportDraftOptions extends Core {
  readonly scope: Scope;
  readonly origin: Origin;
  /** Earmarks addresses in existing networks, so that later rows do not get them. Without it, a {@link Rehearsal} does that. */
  readonly earmark: Earmark | undefined;
  readonly siblings: SiblingRows<ImportedAllocation>;
}

/**
 * The part of an import that is decided so far. New networks are built in a separate pool, and addresses in existing networks are
 * earmarked or rehearsed, so a dry run decides each row by the same code as a real import.
 */
export class ImportDraft {
  readonly removed: readonly PoolEvent[] = [];
  readonly events: PoolEvent[] = [];
  readonly #options: ImportDraftOptions;
  /** The new networks and their allocations. */
  readonly #fresh = new AddressSpace();
  readonly #freshVisibility = new Visibility(this.#fresh);
  /** The caller's scope without its limits to networks or a tenant. It is used for the new networks, all of which the caller may see. */
  readonly #freshScope: Scope;
  /** The lock keys of the rows so far: each row's owner, or its address if it has no owner. They detect duplicate rows. */
  readonly #subjects = new Set<LockKey>();
  readonly #report = new ImportReport();
  readonly #rehearsal = new Rehearsal();
  readonly #reservations: ImportReservations;

  constructor(options: ImportDraftOptions) {
    this.#options = options;
    this.#freshScope = { ...options.scope, networks: undefined, tenant: undefined };
    this.#reservations = new ImportReservations(options.origin, options.random);
  }

  get summary(): ImportSummary {
    return this.#report.summary;
  }

  get size(): number {
    return this.events.length;
  }

  add(row: ImportRow): void {
    if (row.list === 'networks') this.#report.row(row, this.#options, (spec) => this.#addNetwork(spec));
    else if (row.list === 'reservations') this.#report.row(row, this.#options, (spec) => this.#reserve(spec));
    else this.#report.row(row, this.#options, (spec) => this.#allocate(spec));
  }

  #reserve(row: RangeInUse): RowOutcome {
    const { pool, network } = this.#networkOf({ ...row, ip: formatAddress(row.range.family, row.range.first) });
    const events = this.#reservations.reserve(network, row);
    if ('leftOut' in events) return events;

    if (pool === this.#fresh) for (const event of events) pool.apply(event);
    this.events.push(...events);
    return events.length === 0 ? 'unchanged' : 'new';
  }

  #addNetwork(spec: ImportedNetwork): RowOutcome {
    const { pool, visibility, scope, origin, random } = this.#options;
    if (spec.kind === 'container') {
      const events = importContainer(this.#options, this.#fresh, newId('net', random), spec);
      this.events.push(...events);
      return events.length === 0 ? 'unchanged' : 'new';
    }
    // The settings of an existing network stay as they are.
    if (visibility.named(scope, formatCidr(spec.cidr), spec.vrf ?? DEFAULT_VRF).length > 0) return 'unchanged';
    visibility.requireVrf(scope, spec.vrf);
    const id = newId('net', random);
    decideAddNetwork(this.#fresh, id, spec, origin); // checks for conflicts with earlier rows
    const events = decideAddNetwork(pool, id, spec, origin);
    // Make the draft's copy of the network active, so that it accepts the allocations in later rows even if the imported network is not
    // active. Those allocations were made before the network got its current status.
    for (const event of events) this.#fresh.apply(event.type === 'network_added' ? activated(event) : event);
    this.events.push(...events);
    return 'new';
  }

  #allocate(row: ImportedAllocation): RowOutcome {
    const { origin, random, earmark, realms, siblings } = this.#options;
    if (row.expires_at !== undefined && row.expires_at <= origin.at) return { leftOut: 'its lease has expired' };

    const { pool, network } = this.#networkOf(row);
    const obstacles = this.#reservations.avoidedIn(network, this.#options.obstacles);
    const owner = row.keepsSpelling ? row.owner : (claimantOf(network, row) ?? nicOf(network, row));
    const current = network.byOwner(owner);
    const isNew = current === undefined;
    const host = isNew ? hypervisorListedBy(row, obstacles, network) : undefined;
    if (host !== undefined) return { leftOut: `${row.ip ?? ''} is the address of the hypervisor ${host}` };

    // A network that this import adds may have been lost, so it waits for the hosts like any other.
    if (isNew && row.ip === undefined && pool === this.#fresh) this.#options.obstacles.site.refuseChoice();

    const isInUse = row.ip !== undefined;
    // The import does not change the lease of an allocation that already exists, except that `ttl` alone renews one. A permanent
    // address must stay so, because a lease cannot be removed again.
    const mayRenew = row.expires_at === undefined && current?.attributes.expires_at !== undefined;
    const lease = isNew || mayRenew ? {} : { expires_at: undefined, ttl: undefined };
    const named = siblings.reportOf(realms, network, { ...row, owner }, (each) => this.#networkOf(each).network);
    // A linked VM may have migrated since the file was written, and its agents report where it runs.
    const report = this.#isLinked(network, owner) ? undefined : named;
    const { outsideRanges = true } = row;
    const inReservation = row.inReservation === true || isReservedByImport(network, row);
    // A row without a VM only documents the address, and may describe the very guest that a host lists there.
    const isForced = owner.vm_id === '';
    const terms = {
      owner,
      isInUse,
      isForced,
      outsideRanges,
      inReservation,
      inExclusion: outsideRanges,
      report,
      ...lease,
    };
    const entered = withoutOwnLength(network, { ...asEntered(row, current), ...terms });
    const spec = withVmHost(this.#options, this.#options.scope, network, entered, origin.at);

    const existing = isNew ? anonymousAt(network, spec) : undefined;
    const own = row.keepsSpelling ? spelledKey(network, owner) : ownerLockKey(network, owner, existing?.offset);
    // Also track the unowned allocation that this row adopts, so that a second row for the same allocation is refused as a duplicate.
    const adopted = existing && ownerLockKey(network, existing, existing.offset);
    if (adopted !== undefined && this.#subjects.has(adopted)) throw duplicateError(network, spec, existing);
    if (own !== undefined && this.#subjects.has(own)) throw duplicateError(network, spec);

    const attributes = { ...spec.attributes, mac: macIn(spec) };
    const decide = (strategy: SearchStrategy) => {
      if (!existing) return decideAllocate(pool, network, spec, strategy, origin, obstacles);
      return ownerKey(spec.owner) === undefined
        ? decideUpdate(network, existing, attributes, origin)
        : decideAdopt(network, existing, { owner: spec.owner, attributes, report: spec.report, force: false }, origin);
    };
    const strategy = strategyNamed(strategyIn(network, spec.pool), random);
    const events = this.#decide(spec, () =>
      earmark || pool === this.#fresh ? decide(strategy) : this.#rehearsal.decide(network, spec, strategy, decide),
    );

    const [event] = events;
    const made = ownerLockKey(network, owner, event?.type === 'ip_allocated' ? network.offsetOf(event.ip) : undefined);
    for (const subject of [made, own, adopted]) if (subject !== undefined) this.#subjects.add(subject);

    if (pool === this.#fresh) for (const event of events) pool.apply(event);
    else earmark?.(events);
    this.events.push(...events, ...(pool === this.#fresh ? [] : this.#reservations.replacedBy(network, events)));
    if (events.length === 0) return 'unchanged';
    return events.some(({ type }) => type === 'ip_allocated') ? 'new' : 'changed';
  }

  #isLinked({ vrf }: Network, { vm_id }: Owner): boolean {
    const { pool, visibility, scope } = this.#options;
    if (!pool.mayHaveLinks) return false;
    return pool.ofVm(vm_id).some(({ network, allocation }) => {
      return (
        allocation.attributes.linked_uuid !== undefined && network.vrf === vrf && visibility.canSee(scope, network)
      );
    });
  }

  #decide({ ip, attributes }: ImportedAllocation, decide: () => PoolEvent[]): PoolEvent[] {
    try {
      return decide();
    } catch (error) {
      // No other transaction is in flight, or the rehearsal has ruled that cause out. So a conflict means that an earlier row has
      // the address or the MAC.
      if (!(error instanceof PoolError) || error.code !== 'conflict') throw error;
      const { details } = error;
      if (details.field === 'mac') {
        throw new PoolError(
          'mac_taken',
          `mac ${attributes.mac ?? ''} is already used by another VM in this import`,
          details,
        );
      }
      throw new PoolError('address_taken', `ip ${ip ?? ''} is taken by an earlier row`, details);
    }
  }

  #networkOf({ network: text, vrf, ip = '' }: Pick<ImportedAllocation, 'network' | 'vrf' | 'ip'>): {
    pool: AddressSpace;
    network: Network;
  } {
    const { pool, visibility, scope } = this.#options;
    const find = (all: Visibility, by: Scope) =>
      text === undefined ? all.containing(by, ip, vrf) : all.named(by, text, vrf);
    const fresh = find(this.#freshVisibility, this.#freshScope);
    const network = onlyNetwork(withoutMereCovers([...fresh, ...find(visibility, scope)], ip), text ?? ip);
    if (network) return { pool: fresh.includes(network) ? this.#fresh : pool, network };
    if (text !== undefined) {
      const error = `No existing or imported network has the id, name or CIDR ${text}: add it first`;
      throw new PoolError('network_not_found', error, { field: 'network', network: text });
    }
    throw new PoolError('network_not_found', `ip ${ip.slice(0, 64)} is not in any network: add one first`, {
      field: 'ip',
    });
  }
}

/**
 * Returns a test for the rows that are decided last, because they name no address and must not get that of a later row. The rows of one
 * owner stay in their order, which determines the names of its NICs.
 */
export function waitsForDemands(): (row: ImportRow) => boolean {
  const waiting = new Set<string | undefined>();
  return ({ list, row }) => {
    if (list !== 'allocations' || row instanceof PoolError) return false;
    const owner = ownerKey(row.owner);
    if (row.ip === undefined && owner !== undefined) waiting.add(owner);
    return row.ip === undefined || waiting.has(owner);
  };
}

/**
 * Removes the agent's mark from an address that an agent has added, so that it belongs to the user and no host can release it. A row that
 * has the mark itself, as an exported row does, keeps it.
 */
function asEntered(row: ImportedAllocation, current: Allocation | undefined): ImportedAllocation {
  if (!markOf(current?.attributes.meta, 'addedByAgent')) return row;
  const { meta } = row.attributes;
  if (markOf({ labels: meta?.labels ?? {} }, 'addedByAgent')) return row;
  return { ...row, attributes: { ...row.attributes, meta: { ...meta, marks: { addedByAgent: null } } } };
}

/** Returns a key for an owner that preserves the case of its UUID. It differs from every lock key. */
function spelledKey(network: Network, owner: Owner): string {
  return JSON.stringify([network.id, ownerKey(owner)]);
}

function activated(event: NetworkAdded): NetworkAdded {
  const { drain, status, ...rest } = event;
  return rest;
}

/** Returns the allocation without a VM that has exactly the address and size of a row, if there is one. */
function anonymousAt(network: Network, { ip, count = 1, prefixLength }: ImportedAllocation): Allocation | undefined {
  const offset = ip === undefined ? undefined : network.offsetOf(ip);
  const found = offset === undefined ? undefined : network.byOffset(offset);
  if (found?.offset !== offset || found?.vm_id !== '' || found.attributes.prefix_length !== prefixLength) {
    return undefined;
  }
  return prefixLength !== undefined || found.size === BigInt(count) ? found : undefined;
}

/** For a row without an owner, returns the VM that has claimed the row's address by its MAC since an earlier import. */
function claimantOf(network: Network, { owner, ip, attributes: { mac } }: ImportedAllocation): Owner | undefined {
  if (ownerKey(owner) !== undefined || ip === undefined || !mac) return undefined;
  const found = network.byMac(mac).find(({ vm_id, offset }) => vm_id !== '' && offset === network.offsetOf(ip));
  return found && { vm_id: found.vm_id, nic: found.nic };
}

/** Returns the owner of a row as it is stored. A NIC that the row calls something else is found by its MAC, and keeps its stored name. */
function nicOf(network: Network, row: ImportedAllocation): Owner {
  const { ip, count = 1, prefixLength, attributes } = row;
  const owner = storedOwner(network, row.owner);
  const isPlain = count === 1 && prefixLength === undefined && !attributes.floating && !owner.nic.includes('#');
  if (owner.vm_id === '' || !isPlain || network.byOwner(owner)) return owner;

  const found = findByMac(network, { owner, mac: macIn(row) ?? undefined });
  const isMeant = found && (ip === undefined || found.offset === network.offsetOf(ip));
  return isMeant ? { vm_id: found.vm_id, nic: found.nic } : owner;
}

/** Returns the MAC to set for a row. For `auto` it returns undefined, which leaves the existing MAC unchanged. */
function macIn({ attributes: { mac } }: ImportedAllocation): string | null | undefined {
  return mac === 'auto' ? undefined : mac;
}

function duplicateError(network: Network, { owner }: ImportedAllocation, existing?: Allocation): PoolError {
  if (existing) {
    const ip = network.ipAt(existing.offset);
    return new PoolError('address_taken', `ip ${ip} is taken by an earlier row`, { field: 'ip', ip });
  }
  const text = `vm_id ${owner.vm_id} occurs in an earlier row with the same nic in network ${network.id}`;
  return new PoolError('invalid_request', text, { field: 'vm_id' });
}

/**
 * Returns the name of the hypervisor at a row's address, if the row has no VM and lies outside the network's ranges. An inventory of a LAN
 * also lists the hypervisors, often under other names. Importing such a row would protect nothing, and the hypervisor would report it as a
 * conflict.
 */
function hypervisorListedBy(row: ImportedAllocation, obstacles: Obstacles, network: Network): string | undefined {
  const { ip, owner, count = 1, prefixLength, attributes } = row;
  const offset = ip === undefined ? undefined : network.offsetOf(ip);
  if (offset === undefined || owner.vm_id !== '' || count !== 1 || prefixLength !== undefined) return undefined;
  const span = { first: offset, last: offset };
  if (network.assignable.isInRanges(span) || network.within(span)) return undefined;
  return obstacles.site.hostsIn(network, span).find((host) => !standsForHost(host, '', withoutNulls(attributes)));
}
