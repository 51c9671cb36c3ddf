// Finds implausible sightings. Otherwise a router with proxy ARP, or a faulty host, could make all addresses of a network look used.
import { clipSpans, sizeOfSpans, type Span } from '../../../base/collections/span.ts';
import { groupsOf } from '../../observed/parts.ts';
import type { Observation, ObservedAddress } from '../../observed/resource.ts';
import type { Spot } from './spot.ts';

/** A MAC that answers for more than this many addresses of a network is assumed to be a router. */
const MAX_PER_MAC = 16;
/** Up to this many strangers reported by one host are not doubted merely because they occupy the last free addresses of a pool. */
const FEW_STRANGERS = 16;
/** Up to this many sightings are credible even in the smallest pool. */
const ALWAYS_CREDIBLE = 2;

/** A sighting that contradicts ippool's records. */
export interface Contradiction {
  readonly observation: Observation<ObservedAddress>;
  readonly spot: Spot;
}

/** Sightings that are believed or doubted together. */
type Claim = readonly [Contradiction, ...Contradiction[]];

/** Finds each MAC, host, or provider that claims an implausibly large part of a pool or network, and returns the keys of its sightings. */
export function findDoubted(all: readonly Contradiction[]): Set<string> {
  const doubted = new Set<string>();
  const doubt = (keyOf: (each: Contradiction) => string, isImplausible: (claim: Claim) => boolean) => {
    const credible = all.filter(({ observation }) => !doubted.has(observation.key));
    for (const claim of groupsOf(credible, keyOf)) {
      if (isImplausible(claim)) for (const { observation } of claim) doubted.add(observation.key);
    }
  };
  doubt(
    (each) => `${each.spot.network.id} ${deviceOf(each)}`,
    (claim) => sizeOf(claim) > MAX_PER_MAC,
  );
  doubt((each) => `${poolOf(each)} ${deviceOf(each)}`, takesMostOfPool);
  // Conflicts and strangers are judged separately, so that many strangers cannot cast doubt on a real conflict.
  doubt(
    (each) => `${poolOf(each)} ${witnessOf(each)} ${each.spot.allocation ? 'conflicts' : 'strangers'}`,
    (claim) => takesMostOfPool(claim) || tookMostOfFree(claim),
  );
  return doubted;
}

function takesMostOfPool(claim: Claim): boolean {
  const size = sizeOf(claim);
  return size > ALWAYS_CREDIBLE && size > capacityOf(assignableAround(claim[0].spot)) / 2;
}

/**
 * Whether the strangers occupy over half of the pool's free addresses. Allocations made after most of the strangers appeared still
 * count as free, so that real devices stay credible while VMs fill the pool.
 */
function tookMostOfFree(claim: Claim): boolean {
  const [{ spot }] = claim;
  const { network, offset, allocation } = spot;
  const size = sizeOf(claim);
  if (allocation || size <= FEW_STRANGERS) return false;
  const spans = assignableAround(spot);
  let free = capacityOf(spans);
  // A pool with plenty of room needs no scan.
  if (size <= (free - Number((network.pools?.at(offset) ?? network).allocated)) / 2) return false;
  const times = claim.map(({ observation }) => observation.first_seen).sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)] ?? Infinity;
  for (const each of network.touching(spans)) if (each.allocated_at <= median) free -= Number(each.size);
  return size > free / 2;
}

function sizeOf(claim: Claim): number {
  return new Set(claim.map(({ spot }) => spot.offset)).size;
}

function deviceOf({ observation: { resource } }: Contradiction): string {
  return resource.mac ?? resource.ip;
}

function witnessOf({ observation: { provider, resource } }: Contradiction): string {
  return `${provider} ${resource.tags?.host ?? ''}`;
}

function poolOf({ spot: { network, offset } }: Contradiction): string {
  return `${network.id} ${network.pools?.at(offset)?.settings.name ?? ''}`;
}

function assignableAround({ network: { pools, assignable }, offset }: Spot): Span[] {
  return (pools?.regionAt(offset).spans ?? [assignable.space]).flatMap(({ first, last }) => [
    ...clipSpans(assignable.spans, first, last),
  ]);
}

function capacityOf(spans: readonly Span[]): number {
  return Number(sizeOfSpans(spans));
}
