import { NOTHING_CLAIMED, type Requirements } from '../../../core/claim.ts';
import type { HostEvent, HostReported } from './events.ts';
import { FENCED_GROUP_TYPES, type FencedGroupEvent, isFencedGroupEvent } from './fenced-groups.ts';
import { EXEMPTION_TYPES, type ExemptionEvent, type FilterTriggered, isExemptionEvent } from './filter.ts';
import type { StartForced } from './forced-start.ts';
import type { GuestsReported } from './guests.ts';
import { type Host, HostTable } from './table.ts';

type FamilyEvent = HostEvent | FencedGroupEvent | GuestsReported | StartForced | FilterTriggered | ExemptionEvent;

const TYPES: readonly HostEvent['type'][] = ['host_reported', 'host_declared_dead', 'host_resumed', 'host_removed'];

/** Whether an event changes a host itself, rather than what is known about its guests. */
export function isHostEvent(event: { readonly type: string }): event is HostEvent {
  return (TYPES as readonly string[]).includes(event.type);
}

/** Returns the events that make living hosts register their VMs again, while their networks wait. */
export function decideAwaited(hosts: Iterable<Host>, restored_at: number): HostReported[] {
  // The table keeps the inventories, which would make the commit too large for a cluster.
  return [...hosts].flatMap(({ report: { disputed: _, inventory: __, ...report }, death }) =>
    death ? [] : [{ ...report, restored_at }],
  );
}

/** The event family of hosts; see core/store/reducers.ts. */
export class HostReducer {
  readonly name = 'hosts';
  readonly types: readonly FamilyEvent['type'][] = [
    ...TYPES,
    ...FENCED_GROUP_TYPES,
    ...EXEMPTION_TYPES,
    'guests_reported',
    'start_forced',
    'filter_triggered',
  ];
  readonly claimed = NOTHING_CLAIMED;
  readonly #hosts: HostTable;

  constructor(hosts = new HostTable()) {
    this.#hosts = hosts;
  }

  /** Reports about guests need no claims, because they are valid in any order. */
  requirementsOf(events: readonly FamilyEvent[]): Requirements {
    const aspects = [...new Set(events.filter(isHostEvent).map(({ name }) => `hosts/${name}`))];
    if (events.some(isFencedGroupEvent)) aspects.push('fenced-groups');
    if (events.some(isExemptionEvent)) aspects.push('filter-exemptions');
    return { claims: aspects.map((aspect) => ['same', aspect] as const), changes: aspects };
  }

  /** No event can be invalid: an event about an unknown host is ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: FamilyEvent): void {
    if (event.type === 'guests_reported') this.#hosts.applyGuests(event);
    else if (isFencedGroupEvent(event)) this.#hosts.groups.apply(event);
    else if (isExemptionEvent(event)) this.#hosts.applyExemption(event);
    else if (isHostEvent(event)) this.#hosts.apply(event);
  }

  /**
   * Returns the content by which the history recognizes repeated reports of a host, so that it can drop the middle of a run. The content
   * of a death or a removal differs from that of every report, so such an event ends the run and is kept.
   */
  signOfLife(event: FamilyEvent): { readonly subject: string; readonly content: string } | undefined {
    if (!isHostEvent(event)) return undefined;
    // Behind a load balancer, the addresses of the connection may differ in every report.
    const content = event.type === 'host_reported' ? { ...event, at: 0, request_id: '', connection: undefined } : event;
    return { subject: event.name, content: JSON.stringify(content) };
  }

  snapshot(): Iterable<FamilyEvent> {
    const hosts = [...this.#hosts.all.values()].flatMap(({ report, resumption, death }) => [
      report,
      ...(resumption ? [resumption] : []),
      ...(death ? [death] : []),
      ...(this.#hosts.guests.get(report.name)?.snapshot(report) ?? []),
    ]);
    return [...hosts, ...this.#hosts.groups.all.values(), ...this.#hosts.exemptions.values()];
  }

  /** Agents register themselves, so an export needs no hosts. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const hosts = this.#hosts;
    return {
      empty: () => new HostReducer(),
      isEmpty: () => true,
      kindOf: ({ type }: FamilyEvent) => (type === 'host_reported' ? 'hosts' : undefined),
      notAfter: (event: FamilyEvent, time: number) => (event.at <= time ? event : movedBack(event, time)),
      afterRestore: (at: number) => decideAwaited(hosts.all.values(), at),
    };
  }
}

/** Returns the event with its timestamps limited to `time`. */
function movedBack(event: FamilyEvent, time: number): FamilyEvent {
  if (event.type === 'guests_reported' && event.refusals) {
    return { ...event, at: time, refusals: event.refusals.map((each) => ({ ...each, at: Math.min(each.at, time) })) };
  }
  if (event.type === 'start_forced') return { ...event, at: time, started_at: Math.min(event.started_at, time) };
  if (event.type !== 'host_reported') return { ...event, at: time };
  const { seen_at, refused } = event;
  return {
    ...event,
    at: time,
    ...(seen_at !== undefined && { seen_at: Math.min(seen_at, time) }),
    ...(refused && { refused: { ...refused, at: Math.min(refused.at, time) } }),
  };
}
