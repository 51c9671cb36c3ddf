import {
  type AllocationToRestore,
  type NetworkToRestore,
  type ReleasedToRestore,
  type ReservationToRestore,
  restoreAllocation,
  restoreReleased,
  restoreReservation,
} from '../../../core/pool/decide/restore.ts';
import { PoolError } from '../../../base/errors.ts';
import { ownerKey } from '../../../core/pool/allocation/allocation.ts';
import type { IpAllocated, Owner, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Earmark } from '../../../core/engine/commit/decision.ts';
import { ImportReport, type ImportSummary, type RowOrError, type RowOutcome } from './import-report.ts';
import { RestoreNetworks, type RestoreNetworksOptions } from './restore-networks.ts';
import { TakenAddresses } from './taken-addresses.ts';

/** A record of an export, with the ID that its network has in that export. */
export type InExport<T> = T & { readonly network: string };

/** A record of an export, with its list and its index in that list. */
export type RestoreRow =
  | { readonly list: 'networks'; readonly index: number; readonly row: RowOrError<NetworkToRestore> }
  | { readonly list: 'reservations'; readonly index: number; readonly row: RowOrError<InExport<ReservationToRestore>> }
  | { readonly list: 'allocations'; readonly index: number; readonly row: RowOrError<InExport<AllocationToRestore>> }
  | { readonly list: 'released'; readonly index: number; readonly row: RowOrError<InExport<ReleasedToRestore>> };

export interface RestoreDraftOptions extends RestoreNetworksOptions {
  /** Earmarks addresses in existing networks. Undefined while the networks are open. */
  readonly earmark: Earmark | undefined;
}

/** The part of a restore that is decided so far. */
export class RestoreDraft {
  readonly #options: RestoreDraftOptions;
  readonly #networks: RestoreNetworks;
  readonly #report = new ImportReport();
  readonly #removed: PoolEvent[] = [];
  readonly #events: PoolEvent[] = [];
  /** The owners and reservations that earlier rows have used in existing networks. */
  readonly #subjects = new Set<string>();
  readonly #taken = new TakenAddresses();
  /** The latest allocation of each new network, after which the round-robin strategy continues. */
  readonly #latest = new Map<Network, { readonly place: number; readonly at: number }>();

  constructor(options: RestoreDraftOptions) {
    this.#options = options;
    this.#networks = new RestoreNetworks(options);
  }

  get summary(): ImportSummary {
    return this.#report.summary;
  }

  get size(): number {
    return this.#events.length;
  }

  /** The events that remove unused networks which imported networks replace. */
  get removed(): readonly PoolEvent[] {
    return this.#removed;
  }

  /** All other events, which are committed after {@link removed}. */
  get events(): readonly PoolEvent[] {
    const events = [...this.#events];
    for (const { place } of this.#latest.values()) {
      const { requested: _, ...chosen } = events[place] as IpAllocated;
      events[place] = chosen;
    }
    return events;
  }

  add(row: RestoreRow): void {
    switch (row.list) {
      case 'networks':
        this.#report.row(row, this.#options, (spec) => this.#network(spec));
        return;
      case 'reservations':
        this.#report.row(row, this.#options, (spec) => this.#reservation(spec));
        return;
      case 'allocations':
        this.#report.row(row, this.#options, (spec) => this.#allocation(spec));
        return;
      case 'released':
        this.#report.row(row, this.#options, (spec) => this.#released(spec));
    }
  }

  #network(spec: NetworkToRestore): RowOutcome {
    const { outcome, removed, added } = this.#networks.add(spec);
    this.#removed.push(...removed);
    if (added) this.#events.push(added);
    return outcome;
  }

  #reservation(spec: InExport<ReservationToRestore>): RowOutcome {
    const { origin } = this.#options;
    if (spec.expires_at !== undefined && spec.expires_at <= origin.at) return { leftOut: 'it has expired' };
    const { network, isNew } = this.#networks.find(spec.network);
    const event = restoreReservation(network, spec, origin);
    if (event && !isNew) this.#refuseSecond(`${network.id}\0\0${spec.id}`, 'id', spec.id);
    return this.#take(event, isNew);
  }

  #allocation(spec: InExport<AllocationToRestore>): RowOutcome {
    const { origin } = this.#options;
    if (spec.expires_at !== undefined && spec.expires_at <= origin.at) return { leftOut: 'its lease has expired' };
    const { network, isNew } = this.#networks.find(spec.network);
    const event = restoreAllocation(network, spec, origin);
    if (event) this.#networks.refuseSameId(event);
    if (event && isNew) {
      const latest = this.#latest.get(network);
      if (!latest || latest.at <= spec.allocated_at) {
        this.#latest.set(network, { place: this.#events.length, at: spec.allocated_at });
      }
    } else if (event) {
      this.#refuseTwice(network, event);
    }
    return this.#take(event, isNew);
  }

  #released(spec: InExport<ReleasedToRestore>): RowOutcome {
    const { origin } = this.#options;
    const { network, isNew } = this.#networks.find(spec.network);
    const isOver = Math.max(spec.cooling_until ?? 0, spec.sticky_until ?? 0) <= origin.at;
    const subject = subjectOf(network, spec);
    // An earlier row may have newer information about the owner or the address, which then takes precedence.
    const isKnown = !spec.superseded && subject !== undefined && this.#subjects.has(subject);
    const event = isOver || isKnown ? undefined : restoreReleased(network, spec, origin);
    const isTaken = event?.cooling_until !== undefined && !isNew && this.#taken.endIn(network, event) !== undefined;
    return this.#take(isTaken ? undefined : event, isNew);
  }

  #take(event: PoolEvent | undefined, isNew: boolean): RowOutcome {
    if (!event) return 'unchanged';
    if (isNew) this.#networks.apply(event);
    else this.#options.earmark?.([event]);
    this.#events.push(event);
    return 'new';
  }

  /** Refuses a row that repeats an earlier one in an existing network. Such a network does not show earlier rows until the commit. */
  #refuseTwice(network: Network, event: IpAllocated): void {
    if (this.#taken.endIn(network, event) !== undefined) {
      const text = `ip ${event.ip} is in an earlier row`;
      throw new PoolError('address_taken', text, { field: 'ip', ip: event.ip });
    }
    const subject = subjectOf(network, event);
    if (subject !== undefined) this.#refuseSecond(subject, 'vm_id', event.vm_id);
    if (event.id !== undefined) this.#refuseSecond(`\0${event.id}`, 'id', event.id);
    this.#taken.add(network, event);
  }

  #refuseSecond(subject: string, field: string, text: string): void {
    if (this.#subjects.has(subject)) {
      throw new PoolError('invalid_request', `${field} ${text} is in an earlier row of the same network`, { field });
    }
    this.#subjects.add(subject);
  }
}

/**
 * Returns a key for an owner that preserves the case of its UUID, because an earlier version may have stored each case as its own owner.
 */
function subjectOf(network: Network, owner: Owner): string | undefined {
  const key = ownerKey(owner);
  return key === undefined ? undefined : `${network.id}\0${key}`;
}
