import type { Steps } from '../../../base/collections/steps.ts';
import type { DomainEvent } from '../../store/reducers.ts';

/** The fields that contain network IDs, in the events about networks and renumberings. */
interface EventNetworks {
  readonly network?: string;
  readonly source?: string;
  readonly merged?: readonly string[];
  readonly parts?: readonly { readonly network: string }[];
}

const NETWORK_EVENTS = /^(?:networks?|renumbering)_/;

/** The IDs of the networks in which some events change anything. */
export function* networksChangedBy(events: readonly DomainEvent[]): Steps<string[]> {
  const ids = new Set<string>();
  for (const event of events) {
    if (event.network !== undefined) ids.add(event.network);
    for (const id of networkIdsOf(event)) ids.add(id);
    yield 2;
  }
  return [...ids];
}

/** The IDs of the networks that an event adds, changes, removes, or renumbers; none for any other event. */
export function networkIdsOf(event: DomainEvent): string[] {
  if (!NETWORK_EVENTS.test(event.type)) return [];
  const { network, source, merged = [], parts = [] } = event as EventNetworks;
  return [network ?? source ?? '', ...merged, ...parts.map((part) => part.network)];
}
