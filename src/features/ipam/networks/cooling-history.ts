import { formatAddress } from '../../../base/net/address.ts';
import { parseRange, type Range } from '../../../base/net/range.ts';
import type { Deletion } from '../../../core/pool/network/deleted.ts';
import { allocationOf, coolingSpanOf } from '../../../core/pool/events/event-records.ts';
import type { IpAllocated, IpCooling, IpReleased } from '../../../core/pool/events/events.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import { addressSpaceOf, snapshotPartsOf } from '../../../core/pool/snapshot/snapshot.ts';
import type { History } from '../../../core/store/history.ts';
import { HOUR_MS } from '../../../base/time-units.ts';

type AddressEvent = IpAllocated | IpReleased | IpCooling;

interface Search {
  readonly network: string;
  /** Milliseconds since 1970. */
  readonly since: number;
  /** Only records older than this one. */
  readonly after?: string;
}

/** At least this much history before the deletion is replayed, in case the cool-down was shortened just before it. */
const RECENT_MS = HOUR_MS;
const TYPES = [
  'ip_allocated',
  'ip_released',
  'ip_remembered',
  'network_added',
  'network_updated',
  'networks_reshaped',
] as const;

/**
 * Returns the addresses that were cooling or sticky when a network was deleted, and still would be now. A deletion keeps only the settings
 * and the reservations, so this replays the recent history of the addresses.
 *
 * @param now milliseconds since 1970
 * @param after the ID of the deletion's record; if undefined, the search starts at the network's newest record
 */
export async function coolingAtDeletion(
  history: Pick<History, 'search'>,
  deletion: Deletion,
  now: number,
  after?: string,
): Promise<IpCooling[]> {
  const [network] = addressSpaceOf(deletion.kept.events).networks;
  const range = parseRange(deletion.cidr);
  const longestMs = longestCoolingMs(deletion);
  if (!network || !range) return [];
  const search = { network: network.id, since: Math.min(deletion.at - RECENT_MS, now - longestMs) };
  const events: AddressEvent[] = [];
  for await (const event of eventsAt(history, { ...search, ...(after !== undefined && { after }) }, range)) {
    events.push(event);
  }
  for (const event of events.reverse()) {
    if (event.type === 'ip_allocated') {
      network.released?.allocated(allocationOf(network, event));
    } else {
      const span = coolingSpanOf(network, event);
      if (span) network.cool(span, event.type === 'ip_remembered' && event.superseded === true);
    }
  }
  const isOver = ({ cooling_until = 0, sticky_until = 0 }: IpCooling) => Math.max(cooling_until, sticky_until) <= now;
  return [...snapshotPartsOf(network).cooling].filter((event) => !isOver(event));
}

/** Yields the events for a range of a network, newest first. At a split or merge, it continues in the networks that came before. */
async function* eventsAt(
  history: Pick<History, 'search'>,
  search: Search,
  addresses: Range,
): AsyncGenerator<AddressEvent> {
  let kept: Range | undefined = addresses;
  for await (const { id, event } of history.search({ ...search, types: TYPES })) {
    if (!isPoolEvent(event) || event.type === 'network_added') return;
    if (event.type === 'network_updated' && event.cidr !== undefined) kept = common(kept, parseRange(event.cidr));
    if (event.type === 'networks_reshaped') {
      kept = common(kept, parseRange(event.parts.find(({ network }) => network === search.network)?.cidr ?? ''));
    }
    if (!kept) return;
    if (event.type === 'networks_reshaped') {
      for (const network of [event.network, ...(event.merged ?? [])]) {
        yield* eventsAt(history, { ...search, network, after: id }, kept);
      }
      return;
    }
    if (event.type !== 'ip_allocated' && event.type !== 'ip_released' && event.type !== 'ip_remembered') continue;
    const part = common(kept, parseRange(`${event.ip}-${event.end_ip ?? event.ip}`));
    if (part) {
      yield { ...event, ip: formatAddress(part.family, part.first), end_ip: formatAddress(part.family, part.last) };
    }
  }
}

function common(a: Range | undefined, b: Range | undefined): Range | undefined {
  if (!a || !b) return undefined;
  const first = a.first > b.first ? a.first : b.first;
  const last = a.last < b.last ? a.last : b.last;
  return first <= last ? { family: a.family, first, last } : undefined;
}

/** The longest time for which a released address cools or is sticky; milliseconds. */
function longestCoolingMs({ kept }: Deletion): number {
  const settings = kept.events.flatMap((event) =>
    event.type === 'network_added' ? [event, ...(event.pools ?? [])] : [],
  );
  const seconds = settings.flatMap((each) => [
    each.cooldown_seconds ?? 0,
    'sticky_seconds' in each ? (each.sticky_seconds ?? 0) : 0,
  ]);
  return Math.max(0, ...seconds) * 1000;
}
