/*
 * This folder reads the events that the store has recorded. `HistoryService`, in this file, searches them newest first: for the audit log,
 * for allocations that have ended, and for tenures. A `Tenure` (tenure.ts) is the period during which an owner had an address, and
 * tenure-walk.ts builds tenures from events.
 *
 * `Events` (events.ts) lists the same events oldest first, and streams new ones from the feed. webhooks.ts manages webhooks and records the
 * progress of their deliveries.
 */

import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import type { IpReleased, Owner } from '../../../core/pool/events/events.ts';
import type { History, HistorySearch, Recorded } from '../../../core/store/history.ts';
import { stopIfAbandoned } from '../../../base/timing/time-slicer.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { AllocationIds, isAllocationId, parseAllocationId } from '../../../core/pool/allocation/allocation-id.ts';
import { invalidAddressError, notFoundError } from '../../../core/allocations/allocations.ts';
import { type AuditQuery, auditTest } from './audit-filter.ts';
import { isMove } from '../../../core/pool/events/reshape-event.ts';
import { SYNC_DETAIL_TYPES } from '../../observed/reducer.ts';
import { HOUSEKEEPING_TYPES } from '../../../core/installation/reducer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { AllocationListing, ListFilter } from '../../../core/allocations/listing.ts';
import { isListed, isPlacedRecord, sharesAddress } from './past-filter.ts';
import { resourceQuery, vrfAt } from './resource.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import { boundsOf, type Current, type HistoryFilter, type Tenure, BOUNDARY_EVENTS } from './tenure.ts';
import { TenureWalk } from './tenure-walk.ts';
import type { Core } from '../../../core/engine/core.ts';

export { resourceOf } from '../../../core/pool/events/event-subject.ts';
export { isMove, isReshape } from '../../../core/pool/events/reshape-event.ts';
export type { IpUpdated } from '../../../core/pool/events/events.ts';
export type { Recorded, Tenure };

/** An allocation that has ended. */
export interface PastAllocation {
  /** Id of the record of the release. */
  readonly id: string;
  readonly event: IpReleased;
  /** The allocation's network, or undefined if that network no longer exists. */
  readonly network: Network | undefined;
}

/** The event types that the service records only for its own bookkeeping. */
const UNAUDITED: readonly string[] = [...HOUSEKEEPING_TYPES, ...SYNC_DETAIL_TYPES, 'proposals_forgotten'];

const ALIASES: ReadonlyMap<string, string> = new Map([
  ['network_created', 'network_added'],
  ['network_deleted', 'network_removed'],
]);

/** The use cases that read the history. */
export class HistoryService {
  readonly #pool: AddressSpace;
  readonly #history: History;
  readonly #listing: AllocationListing;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #ids = new AllocationIds();

  constructor({ pool, history, transactions, visibility }: Core, listing: AllocationListing) {
    this.#pool = pool;
    this.#history = history;
    this.#listing = listing;
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /** Lists the audit log, which shows who changed what and when, newest first. @throws PoolError `ambiguous_vrf` */
  async *audit(scope: Scope, filter: AuditQuery): AsyncGenerator<Recorded> {
    const { action, resource, vrf, since, until, after, user: actor, request_id } = filter;
    const query: HistorySearch = {
      ...defined({ since, until, after, actor, request_id }),
      ...(action === undefined ? {} : { types: [ALIASES.get(action) ?? action] }),
      ...(resource === undefined ? defined({ vrf }) : resourceQuery(this.#visibility, scope, resource, vrf)),
      // Have the store skip the bookkeeping events, unless an action or a resource already narrows the search more.
      ...((action ?? resource) === undefined && { exceptTypes: UNAUDITED }),
    };
    const isWanted = await auditTest(filter, () => this.#visibility.blocks(scope));
    for await (const recorded of this.#search(scope, query)) if (isWanted(recorded)) yield recorded;
  }

  /**
   * Lists the tenures of an address or of a VM, newest first. They show who had which address, and when.
   *
   * @param vrf defaults to the only VRF with a network that contains the address, plus the VRFs that its allocations were moved from
   * @throws PoolError `ambiguous_vrf`
   */
  async *tenures(scope: Scope, { ip, vrf, vmId, at, ...placement }: HistoryFilter): AsyncGenerator<Tenure> {
    const only = ip === undefined ? vrf : vrfAt(this.#visibility, scope, ip, vrf).vrf;
    const walk = new TenureWalk(await this.#current(scope, ip, vmId), {
      vrf: only,
      followsMoves: vrf === undefined,
      canSeeSource: ({ network: id, vrf = DEFAULT_VRF, at }) => this.#visibility.canSee(scope, { id, vrf, at }),
    });
    for await (const tenure of this.#walk(scope, walk, ip, vmId)) {
      const { from, until = Infinity } = tenure;
      if (!isPlacedRecord(tenure, placement) || (at && (at.last < from || at.first >= until))) continue;
      yield tenure;
      // In one VRF, an address has one holder at a time, so all older tenures ended before the period.
      if (at && from <= at.first && ip !== undefined && only !== undefined && !walk.hasFollowed) return;
    }
  }

  /** Finds an allocation that has ended, by its ID. @throws PoolError `allocation_not_found` */
  async endedById(scope: Scope, id: string): Promise<PastAllocation> {
    if (!isAllocationId(id)) throw notFoundError({ id: id.slice(0, 64) });
    const parsed = parseAllocationId(id);
    // Search both by the ID and by the address that it seems to encode. An ID is either derived from the address or stored with the
    // allocation, and the two kinds can look alike. One search covers both, because a store without an index reads every record for each
    // search.
    const about = { id, ...(parsed && { ip: parsed.ip }), texts: [] };
    const query = { about, types: ['ip_released'], ...(parsed && { since: parsed.allocated_at }) };
    for await (const { id: record, event } of this.#search(scope, query)) {
      if (!isPoolEvent(event) || event.type !== 'ip_released' || this.#ids.ofEvent(event) !== id) continue;
      return { id: record, event, network: this.#pool.find(event.network) };
    }
    throw notFoundError({ id: id.slice(0, 64) });
  }

  /** Whether a text has the format of a record's ID. The record does not have to exist. */
  isRecord(text: string): boolean {
    return this.#history.isId(text);
  }

  /**
   * Lists the allocations that have ended, newest first.
   *
   * @param after lists only the allocations whose release is older than the record with this ID
   */
  async *ended(scope: Scope, filter: ListFilter, after: string | undefined): AsyncGenerator<PastAllocation> {
    const { network: text, vrf, vmId: vm_id, hostname, mac } = filter;
    const network = text === undefined ? undefined : (await this.#transactions.resolveNetwork(scope, text, vrf)).id;
    const ip = filter.ip === undefined ? undefined : canonicalIp(filter.ip);
    const isByAddress = ip !== undefined && network === undefined;
    const where = isByAddress ? vrfAt(this.#visibility, scope, ip, vrf) : defined({ vrf });
    const query = { ...where, ...defined({ ip, vm_id, hostname, mac, network, after }), types: ['ip_released'] };
    for await (const { id, event } of this.#search(scope, query)) {
      if (!isPoolEvent(event) || event.type !== 'ip_released' || !isListed(event, filter)) continue;
      yield { id, event, network: this.#pool.find(event.network) };
    }
  }

  /** Searches the events that a scope may see, leaving out those that the service records only for its own bookkeeping. */
  async *#search(scope: Scope, query: HistorySearch): AsyncGenerator<Recorded> {
    const within = this.#visibility.within(scope);
    for await (const recorded of this.#history.search({ ...query, ...(within && { within }) }, scope.isAbandoned)) {
      stopIfAbandoned(scope.isAbandoned);
      const { event } = recorded;
      if (!UNAUDITED.includes(event.type) && this.#visibility.canSeeEvent(scope, event)) yield recorded;
    }
  }

  /** Searches all VRFs, because an allocation may begin in one and end in another. */
  async *#walk(scope: Scope, walk: TenureWalk, ip?: string, vmId?: string): AsyncGenerator<Tenure> {
    const isOfVm = ({ vm_id }: Owner) => vmId === undefined || isSameVm(vm_id, vmId);
    const query = { ...defined({ ip, vm_id: vmId }), types: BOUNDARY_EVENTS, withMoves: true };

    for await (const { id, event } of this.#search(scope, query)) {
      if (isMove(event)) yield* walk.moved(event);
      const { began, end } = boundsOf(event);
      if (began && isOfVm(began)) {
        for (const tenure of walk.allocated(began)) {
          const first = event.type === 'ip_allocated' ? began.allocated_at : undefined;
          const isBackdated =
            first !== undefined && first < tenure.from && (await this.#wasUnused(scope, tenure, first, id));
          yield isBackdated ? { ...tenure, from: first } : tenure;
        }
      }
      if (end && isOfVm(end)) walk.released(end);
    }

    yield* walk.rest();
  }

  /**
   * Whether the history shows no other holder of a tenure's addresses between the time `since` and the record `record`. An imported or
   * restored allocation carries its original allocation time. The tenure starts at that time only if it then overlaps no other tenure.
   */
  async #wasUnused(scope: Scope, tenure: Tenure, since: number, record: string): Promise<boolean> {
    const { ip, end_ip, vrf } = tenure;
    const types = ['ip_released', 'networks_reshaped'];
    const query = { ...(end_ip === undefined && { ip }), vrf, since, after: record, types, withMoves: true };
    for await (const { event } of this.#search(scope, query)) {
      if ((event.type === 'ip_released' || isMove(event)) && sharesAddress(event, tenure)) return false;
    }
    return true;
  }

  /** The allocations of an address or a VM in all VRFs, including leases that have expired and are not released yet. */
  async #current(scope: Scope, ip: string | undefined, vmId: string | undefined): Promise<Current[]> {
    const current: Current[] = [];
    const vrfs = ip === undefined ? [undefined] : this.#visibility.containing(scope, ip).map(({ vrf }) => vrf);
    for (const vrf of vrfs) {
      for await (const slice of this.#listing.list(scope, { ip, vrf, vmId })) {
        for (const found of slice) current.push({ ...found, until: undefined });
      }
    }
    const now = this.#transactions.now();
    for (const network of this.#visibility.expiring(scope, now)) {
      if (!network.leases.hasExpired(now)) continue;
      const offset = ip === undefined ? undefined : network.offsetOf(ip);
      if (ip !== undefined && offset === undefined) continue;
      for (const allocation of network.leases.expired(now, Number.POSITIVE_INFINITY)) {
        const { offset: first, last, vm_id, attributes } = allocation;
        if (offset !== undefined && (offset < first || offset > last)) continue;
        if (vmId === undefined || isSameVm(vm_id, vmId)) {
          current.push({ network, allocation, until: attributes.expires_at });
        }
      }
    }
    return current;
  }
}

/** Returns an address in its canonical form, in which the history stores it. @throws PoolError `invalid_address` */
function canonicalIp(ip: string): string {
  const address = parseAddress(ip);
  if (!address) throw invalidAddressError(ip);
  return formatAddress(address.family, address.value);
}

function defined<T extends object>(values: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as never;
}
