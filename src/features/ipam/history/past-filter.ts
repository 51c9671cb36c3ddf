import { parseAddress } from '../../../base/net/address.ts';
import { lastAddress } from '../../../base/net/cidr.ts';
import { type AddressFilter, isPlaced } from '../../../base/net/placement.ts';
import { parseRange, type Range } from '../../../base/net/range.ts';
import type { IpReleased } from '../../../core/pool/events/events.ts';
import { hasMetadata } from '../../../core/pool/network/metadata.ts';
import { otherNetworksOf } from '../../../core/pool/events/reshape-event.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import { matchesHostAndLifetime } from '../../../core/allocations/list-predicate.ts';
import type { ListFilter } from '../../../core/allocations/listing.ts';

/** The addresses that an event or a tenure names. */
type Named = Readonly<Partial<Record<'ip' | 'end_ip' | 'range' | 'cidr' | 'address', string | undefined>>>;

/** Whether an event or a tenure satisfies `within` and `containing`. A record without an address matches only if neither is set. */
export function isPlacedRecord(record: Named, placement: AddressFilter): boolean {
  if (!placement.within && !placement.containing) return true;
  const named = addressesOf(record);
  return named !== undefined && isPlaced(named, placement);
}

/** As {@link isPlacedRecord}. For a split, merge, or move, each of the resulting networks counts too. */
export function isPlacedEvent(event: DomainEvent, placement: AddressFilter): boolean {
  return isPlacedRecord(event, placement) || otherNetworksOf(event).some((other) => isPlacedRecord(other, placement));
}

/** Whether two events or tenures name a common address, in whichever VRF. */
export function sharesAddress(one: Named, other: Named): boolean {
  const a = addressesOf(one);
  const b = addressesOf(other);
  return a !== undefined && a.family === b?.family && a.first <= b.last && b.first <= a.last;
}

function addressesOf({ ip, end_ip = '', range, cidr, address }: Named): Range | undefined {
  return parseRange(end_ip === '' ? (ip ?? range ?? address ?? cidr ?? '') : `${ip ?? ''}-${end_ip}`);
}

/** Whether an ended allocation matches a list filter. The search of the history has applied the network, address, VM, name, and MAC. */
export function isListed(event: IpReleased, filter: ListFilter): boolean {
  const { cidr, within, containing, vmIdPrefix = '', tag } = filter;
  if (cidr ?? within ?? containing) {
    const first = parseAddress(event.ip);
    const last = parseAddress(event.end_ip ?? event.ip);
    if (!first || !last) return false;
    if (!isPlaced({ family: first.family, first: first.value, last: last.value }, filter)) return false;
    if (cidr && (first.family !== cidr.family || last.value < cidr.base || first.value > lastAddress(cidr))) {
      return false;
    }
  }
  if (tag !== undefined && !event.tags?.includes(tag)) return false;
  if (!matchesHostAndLifetime(event, filter)) return false;
  return event.vm_id.startsWith(vmIdPrefix) && hasMetadata(event.meta, filter);
}
