import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { TenantTable } from '../access/tenant-table.ts';
import { NOTHING_CLAIMED, type Requirements } from '../claim.ts';
import { AddressSpace } from '../pool/address-space.ts';
import { attachedHostsOf } from '../pool/allocation/attachment-hosts.ts';
import type { IpAdopted, IpAllocated, IpUpdated, PoolEvent } from '../pool/events/events.ts';
import type { DomainEvent } from '../store/reducers.ts';
import { type RosterEvent, SITE_REALM } from './events.ts';
import { decideSiteLoss } from './lost-events.ts';
import { tenantRealm, tokenRealm } from './realm.ts';
import { Roster } from './roster.ts';
import { guestProgramOf, type RosterSite } from './survey.ts';

const TYPES: readonly RosterEvent['type'][] = [
  'run_began',
  'reporter_set',
  'loss_noticed',
  'wait_resumed',
  'named_hosts_heard',
  'host_retired',
];
const ASPECT = 'roster';

type CountedEvent = IpAllocated | IpAdopted | IpUpdated;

export function isRosterEvent(event: { readonly type: string }): event is RosterEvent {
  return (TYPES as readonly string[]).includes(event.type);
}

/** The event family of the roster; see {@link ../store/reducers.ts}. */
export class RosterReducer {
  readonly name = 'roster';
  readonly types = TYPES;
  readonly claimed = NOTHING_CLAIMED;
  readonly #site: RosterSite;

  constructor(site: RosterSite) {
    this.#site = site;
  }

  requirementsOf(events: readonly RosterEvent[]): Requirements {
    return events.length === 0 ? { claims: [], changes: [] } : { claims: [['same', ASPECT]], changes: [ASPECT] };
  }

  /** No event can be invalid: an event about an unknown host is ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: RosterEvent): void {
    this.#site.roster.apply(event);
  }

  /**
   * Counts the addresses that are given out or move to another host in a run. Unlike a position in the store, that count survives a backup
   * and a migration. A snapshot restores the pool before the roster, so its allocations are not counted again.
   */
  follow(other: DomainEvent): void {
    const { roster } = this.#site;
    if (!roster.currentRun) return;

    const event = other as PoolEvent;
    if (isCounted(event)) this.#count(event);
    if ('host' in event && typeof event.host === 'string') roster.noteHeld(event.host, guestProgramOf(event), event.at);
    if (event.type !== 'ip_allocated' || !event.meta) return;
    for (const host of attachedHostsOf(event.meta)) roster.noteHeld(host, 'cni', event.at);
  }

  /** A realm has its own count, so that its notes reveal nothing about the others. */
  #count({ network: id, vrf = DEFAULT_VRF, actor }: CountedEvent): void {
    const { roster, tenants } = this.#site;
    roster.advance(SITE_REALM);

    // A tenant may have agents, which the roster does not list.
    const tenant = tenants.nameOf({ id, vrf });
    if (tenant !== undefined) roster.advance(tenantRealm(tenant));
    if (roster.realms.size > 0 && roster.realms.has(tokenRealm(actor))) roster.advance(tokenRealm(actor));
  }

  snapshot(): Iterable<RosterEvent> {
    return this.#site.roster.snapshot();
  }

  /** Hosts join by themselves, so an export needs none. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    return {
      empty: () => new RosterReducer(emptySite()),
      isEmpty: () => true,
      kindOf: () => undefined,
      notAfter,
      afterRestore: (at: number, lost: readonly DomainEvent[]) => decideSiteLoss(this.#site, at, lost),
    };
  }
}

function isCounted(event: PoolEvent): event is CountedEvent {
  if (event.type !== 'ip_updated') return event.type === 'ip_allocated' || event.type === 'ip_adopted';
  return event.before?.host !== undefined || event.before?.migrating_to !== undefined;
}

function emptySite(): RosterSite {
  const agents = { all: new Map(), servingRevision: 0, isServed: () => false, networksOf: () => [] };
  return { roster: new Roster(), pool: new AddressSpace(), tenants: new TenantTable(), agents };
}

function notAfter(event: RosterEvent, time: number): RosterEvent {
  if (event.type !== 'reporter_set') return event.at <= time ? event : { ...event, at: time };

  const { at, called_at = 0, held_at = 0 } = event;
  if (Math.max(at, called_at, held_at) <= time) return event;
  return {
    ...event,
    at: Math.min(at, time),
    ...(called_at > time && { called_at: time }),
    ...(held_at > time && { held_at: time }),
  };
}
