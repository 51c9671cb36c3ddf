import { formatAddress, parseAddress } from '../../net/address.ts';
import type { IpAllocated, IpReleased } from '../../pool/events.ts';
import type { History, HistoryQuery, Recorded } from '../../store/history.ts';
import { isPoolEvent } from '../../pool/reducer.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import { isSameVm } from '../../pool/normalize.ts';
import type { Network } from '../../pool/network.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { AllocationIds, isAllocationId, parseAllocationId } from '../../pool/allocation-id.ts';
import { invalidAddressError, notFoundError } from '../allocations/allocations.ts';
import { type AuditQuery, auditTest } from './audit-filter.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import { isSyncDetail } from '../../drift/observed/reducer.ts';
import { isHousekeeping } from '../../system/reducer.ts';
import type { Scope } from '../core/scope.ts';
import type { ListFilter, Listing } from '../allocations/listing.ts';
import { isListed, isPlacedRecord } from './past-filter.ts';
import { resourceQuery, vrfAt } from './resource.ts';
import type { Transactions } from '../core/transactions.ts';
import type { Visibility } from '../core/visibility.ts';
import {
  boundsOf,
  type Current,
  currentTenure,
  type HistoryFilter,
  type Tenure,
  BOUNDARY_EVENTS,
  tenureOf,
} from './tenure.ts';

export { resourceOf } from '../../pool/event-subject.ts';
export type { Recorded, Tenure };

/** An allocation that has ended. */
export interface PastAllocation {
  /** Id of the record of the release. */
  readonly id: string;
  readonly event: IpReleased;
  /** Undefined when it is removed. */
  readonly network: Network | undefined;
}

const ALIASES: ReadonlyMap<string, string> = new Map([
  ['network_created', 'network_added'],
  ['network_deleted', 'network_removed'],
]);

export interface HistoryServiceOptions {
  readonly pool: AddressSpace;
  readonly history: History;
  readonly listing: Listing;
  readonly transactions: Transactions;
  readonly visibility: Visibility;
}

/** The use cases that read the history. */
export class HistoryService {
  readonly #pool: AddressSpace;
  readonly #history: History;
  readonly #listing: Listing;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #ids = new AllocationIds();

  constructor({ pool, history, listing, transactions, visibility }: HistoryServiceOptions) {
    this.#pool = pool;
    this.#history = history;
    this.#listing = listing;
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /** The audit log: who changed what and when, newest first. @throws PoolError `ambiguous_vrf` */
  async *audit(scope: Scope, filter: AuditQuery): AsyncGenerator<Recorded> {
    const { action, resource, vrf, since, until, after } = filter;
    const query: HistoryQuery = {
      ...defined({ since, until, after }),
      ...(action === undefined ? {} : { types: [ALIASES.get(action) ?? action] }),
      ...(resource === undefined ? defined({ vrf }) : resourceQuery(this.#visibility, scope, resource, vrf)),
    };
    const isWanted = auditTest(filter, () => this.#visibility.blocks(scope));
    for await (const recorded of this.#search(scope, query)) if (isWanted(recorded)) yield recorded;
  }

  /**
   * Who had an address, or what addresses a VM had, and when; newest first.
   *
   * @param vrf undefined: the only one with a network that contains the address
   * @param at only allocations that existed at this moment; milliseconds since 1970
   * @throws PoolError `ambiguous_vrf`
   */
  async *tenures(scope: Scope, { ip, vrf, vmId, at, ...placement }: HistoryFilter): AsyncGenerator<Tenure> {
    const isWanted = (tenure: Tenure) =>
      isPlacedRecord(tenure, placement) && (at === undefined || (tenure.from <= at && (tenure.until ?? Infinity) > at));
    const isOnlyOne = at !== undefined && ip !== undefined;
    const where = ip === undefined ? defined({ vrf }) : vrfAt(this.#visibility, scope, ip, vrf);
    const current = await this.#current(scope, ip, where.vrf, vmId);
    const ended = new Map<string, { readonly event: IpReleased }>();
    const query = { ...where, ...defined({ ip, vm_id: vmId }) };
    for await (const { event } of this.#search(scope, { ...query, types: BOUNDARY_EVENTS })) {
      const key = placeKey(event);
      const { began, end } = boundsOf(event);
      if (began && (vmId === undefined || isSameVm(began.vm_id, vmId))) {
        const { allocated_at = began.at } = began;
        const here = { release: ended.get(key)?.event, still: current.get(`${key}\0${allocated_at}`) };
        const { release, still } = here.release || here.still ? here : await this.#elsewhere(scope, began);
        for (const each of [key, release && placeKey(release)]) ended.delete(each ?? '');
        for (const each of [key, still && placeKey({ vrf: still.network.vrf, ip: began.ip })])
          current.delete(`${each ?? ''}\0${allocated_at}`);
        const tenure = tenureOf(began, release, still, event.type === 'ip_adopted' ? began.at : allocated_at);
        if (isWanted(tenure)) {
          yield tenure;
          if (isOnlyOne) return;
        }
      }
      if (end && (vmId === undefined || isSameVm(end.vm_id, vmId))) {
        ended.set(key, { event: end });
        current.delete(`${key}\0${end.allocated_at ?? ''}`); // released a moment ago
      }
    }
    // Of an allocation older than the history, only its end is known, or that it still exists.
    const earlier = [
      ...[...ended.values()].map(({ event }) => tenureOf(undefined, event, undefined)),
      ...[...current.values()].map(currentTenure),
    ];
    const rest = earlier.filter(isWanted).sort((a, b) => b.from - a.from);
    yield* isOnlyOne ? rest.slice(0, 1) : rest;
  }

  /** The allocation of an id that has ended. @throws PoolError `allocation_not_found` */
  async endedById(scope: Scope, id: string): Promise<PastAllocation> {
    if (!isAllocationId(id)) throw notFoundError({ id: id.slice(0, 64) });
    const parsed = parseAllocationId(id);
    // A stored id may look like a derived one. One search finds both, because a store without an index reads every record.
    const about = { id, ...(parsed && { ip: parsed.ip }), texts: [] };
    const query = { about, types: ['ip_released'], ...(parsed && { since: parsed.allocated_at }) };
    for await (const { id: record, event } of this.#search(scope, query)) {
      if (!isPoolEvent(event) || event.type !== 'ip_released' || this.#ids.ofEvent(event) !== id) continue;
      return { id: record, event, network: this.#pool.find(event.network) };
    }
    throw notFoundError({ id: id.slice(0, 64) });
  }

  /** Whether a text is the position of a record in the history. */
  isRecord(text: string): boolean {
    return this.#history.isId(text);
  }

  /**
   * Allocations that have ended, newest first.
   *
   * @param after only those older than the record with this id
   */
  async *ended(scope: Scope, filter: ListFilter, after: string | undefined): AsyncGenerator<PastAllocation> {
    const { network: text, vrf } = filter;
    const network = text === undefined ? undefined : (await this.#transactions.resolveNetwork(scope, text, vrf)).id;
    const ip = filter.ip === undefined ? undefined : canonicalIp(filter.ip);
    const isByAddress = ip !== undefined && network === undefined;
    const where = isByAddress ? vrfAt(this.#visibility, scope, ip, vrf) : defined({ vrf });
    const query = { ...where, ...defined({ ip, vm_id: filter.vmId, network, after }), types: ['ip_released'] };
    for await (const { id, event } of this.#search(scope, query)) {
      if (!isPoolEvent(event) || event.type !== 'ip_released' || !isListed(event, filter)) continue;
      yield { id, event, network: this.#pool.find(event.network) };
    }
  }

  /** Searches for what a scope may see, without what the service records for its own work. */
  async *#search(scope: Scope, query: HistoryQuery): AsyncGenerator<Recorded> {
    const within = this.#visibility.within(scope);
    for await (const recorded of this.#history.search({ ...query, ...(within && { within }) }))
      if (
        !isHousekeeping(recorded.event) &&
        !isSyncDetail(recorded.event) &&
        recorded.event.type !== 'proposals_forgotten' &&
        this.#visibility.canSeeEvent(scope, recorded.event)
      )
        yield recorded;
  }

  /** How an allocation goes on whose network has moved to another VRF. */
  async #elsewhere(scope: Scope, began: IpAllocated): Promise<{ release?: IpReleased; still?: Current }> {
    const id = this.#ids.ofEvent(began);
    const found = this.#visibility.findAllocation(scope, id);
    if (found) return { still: { ...found, until: undefined } };
    for await (const { event } of this.#search(scope, { about: { id, texts: [] }, types: ['ip_released'] }))
      if (isPoolEvent(event) && event.type === 'ip_released') return { release: event };
    return {};
  }

  async #current(
    scope: Scope,
    ip: string | undefined,
    vrf: string | undefined,
    vmId: string | undefined,
  ): Promise<Map<string, Current>> {
    const current = new Map<string, Current>();
    const add = ({ network, allocation }: LocatedAllocation, until: number | undefined) => {
      const place = { vrf: network.vrf, ip: network.ipAt(allocation.offset) };
      current.set(`${placeKey(place)}\0${allocation.allocated_at}`, { network, allocation, until });
    };
    for await (const slice of this.#listing.list(scope, { ip, vrf, vmId }))
      for (const found of slice) add(found, undefined);
    const now = this.#transactions.now();
    for (const network of this.#visibility.expiring(scope, vrf)) {
      if (!network.leases.hasExpired(now)) continue;
      const offset = ip === undefined ? undefined : network.offsetOf(ip);
      if (ip !== undefined && offset === undefined) continue;
      for (const allocation of network.leases.expired(now, Number.POSITIVE_INFINITY)) {
        const { offset: first, last, vm_id, attributes } = allocation;
        if (offset !== undefined && (offset < first || offset > last)) continue;
        if (vmId === undefined || isSameVm(vm_id, vmId)) add({ network, allocation }, attributes.expires_at);
      }
    }
    return current;
  }
}

/** An address in its canonical spelling, which is that of the records. @throws PoolError `invalid_address` */
function canonicalIp(ip: string): string {
  const address = parseAddress(ip);
  if (!address) throw invalidAddressError(ip);
  return formatAddress(address.family, address.value);
}

/** Without the network, which may have been split since: an address is unique within its VRF. */
function placeKey({ vrf = DEFAULT_VRF, ip = '' }: { readonly vrf?: string; readonly ip?: string }): string {
  return `${vrf}\0${ip}`;
}

function defined<T extends object>(values: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as never;
}
