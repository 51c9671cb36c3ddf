// Keeps a router with proxy ARP, or a faulty host, from exhausting a network.
import { clipSpans } from '../../../collections/span.ts';
import { groupsOf } from '../../../drift/observed/parts.ts';
import type { Observation, ObservedAddress } from '../../../drift/resource.ts';
import type { Spot } from './spot.ts';

/** A MAC that answers for more addresses of a pool is taken for a router. */
const MAX_PER_MAC = 16;
/** So many sightings are credible even in the smallest pool. */
const ALWAYS_CREDIBLE = 2;

/** A sighting that contradicts ippool's records. */
export interface Contradiction {
  readonly observation: Observation<ObservedAddress>;
  readonly spot: Spot;
}

/** The keys of the sightings of each MAC, host, or provider that claims an implausible part of a pool or network. */
export function findDoubted(all: readonly Contradiction[]): Set<string> {
  const doubted = new Set<string>();
  for (const inPool of groupsOf(all, poolOf)) {
    const half = Math.max(ALWAYS_CREDIBLE, capacityAround(inPool[0].spot) / 2);
    const doubtAbove = (limit: number, keyOf: (observation: Observation<ObservedAddress>) => string) => {
      const credible = inPool.map(({ observation }) => observation).filter(({ key }) => !doubted.has(key));
      for (const group of groupsOf(credible, keyOf))
        if (new Set(group.map(({ resource }) => resource.ip)).size > limit)
          for (const { key } of group) doubted.add(key);
    };
    doubtAbove(Math.min(MAX_PER_MAC, half), ({ resource }) => resource.mac ?? resource.ip);
    doubtAbove(half, ({ provider, resource }) => `${provider} ${resource.tags?.host ?? ''}`);
  }
  return doubted;
}

function poolOf({ spot: { network, offset } }: Contradiction): string {
  return `${network.id} ${network.pools?.at(offset)?.settings.name ?? ''}`;
}

function capacityAround({ network: { pools, assignable }, offset }: Spot): number {
  return (pools?.regionAt(offset).spans ?? [assignable.space])
    .flatMap(({ first, last }) => [...clipSpans(assignable.spans, first, last)])
    .reduce((sum, { first, last }) => sum + Number(last - first + 1n), 0);
}
