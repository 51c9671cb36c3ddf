/*
 * The allocator is deterministic, so on old data it repeats its lost choices, and the very next VM gets a guest's address. A region whose
 * cursor has a doubt therefore skips a share of its next choices. Counting them takes a millisecond, so the first choice does it.
 */
import { clipSpans, joinSpans, type Span, spanAt } from '../../../../base/collections/span.ts';
import { DAY_MS } from '../../../../base/time-units.ts';
import type { Network } from '../../network/network.ts';
import { strategyIn } from '../../space/network-pools.ts';
import type { ChoiceDoubt } from '../../space/search-cursor.ts';
import type { FindObstacle } from '../../space/skipping.ts';
import { type Need, regionOf } from './need.ts';
import { preferredOffsets } from './unused-addresses.ts';

/** How many of the next choices are counted at most. */
const MAX_COUNTED = 4096;
/** With fewer free addresses than this, the lost choices may have taken them all, and gone on to the sticky ones. */
const FEW_FREE = 32;

/**
 * Moves the search past the choices that may have been lost. Sticky addresses have no cursor, so if those are chosen soon, it returns a
 * test that rejects the skipped addresses instead. That test lasts a day.
 */
export function skipLostChoices(network: Network, need: Need, now: number): FindObstacle | undefined {
  const cursor = regionOf(network, need)?.cursor ?? network.cursor;
  const { doubt } = cursor;
  if (!doubt || now >= (doubt.until ?? Infinity)) return undefined;
  if (strategyIn(network, need.pool?.settings.name) === 'lowest') return undefined;

  if (!doubt.avoided) {
    const after = doubt.after ?? cursor.last ?? network.assignable.space.last;
    const free = nextFree(network, need, after);
    const sticky = free.length < FEW_FREE ? nextSticky(network, need) : [];

    if (sticky.length > free.length) {
      doubt.avoided = joinSpans([...free, ...shareOf(sticky, doubt)].map((first) => ({ first, last: first })));
      doubt.until ??= now + DAY_MS;
    } else {
      doubt.avoided = [];
      doubt.until = undefined;
      cursor.startAt(shareOf(free, doubt).at(-1) ?? after);
    }
  }

  const { avoided } = doubt;
  return avoided.length === 0 ? undefined : ({ first }) => spanAt(avoided, first)?.last;
}

/** Returns the free offsets in the order in which round-robin chooses them. */
function nextFree(network: Network, need: Need, after: bigint): bigint[] {
  const { space } = network.assignable;
  const region: readonly Span[] = regionOf(network, need)?.spans ?? [space];
  const free = preferredOffsets(network, need);
  const offsets: bigint[] = [];

  for (const span of [...clipSpans(region, after + 1n, space.last), ...clipSpans(region, space.first, after)]) {
    let at = free.next(span.first);
    while (at !== undefined && at <= span.last && offsets.length < MAX_COUNTED) {
      offsets.push(at);
      at = free.next(at + 1n);
    }
  }
  return offsets;
}

/** Returns the sticky offsets, the oldest first. */
function nextSticky(network: Network, need: Need): bigint[] {
  const { cooldown, assignable } = network;
  const offsets: bigint[] = [];
  cooldown.sticky.queueOf(regionOf(network, need), assignable.space, network.freeFor(need.pool)).find((offset) => {
    offsets.push(offset);
    return offsets.length < MAX_COUNTED ? offset : undefined;
  });
  return offsets;
}

function shareOf(offsets: readonly bigint[], { share }: ChoiceDoubt): bigint[] {
  return offsets.slice(0, Math.floor(offsets.length * share));
}
