import { subtractSpans } from '../../../../base/collections/span.ts';
import { lastAddress } from '../../../../base/net/cidr.ts';
import { formatRange, normalizeRanges, parseRange, type Range } from '../../../../base/net/range.ts';
import type { Allocation } from '../../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { rangesOf } from '../../../../core/pool/network/ranges.ts';
import { factMaskOf, type RecordPredicate } from '../../../../core/pool/table/record-cursor.ts';
import type { HostTable } from '../../host-state/table.ts';
import { isIdle } from '../../holds/idle-addresses.ts';

/** An IPv6 network's ranges are guarded only within its first /96, because guests choose addresses in the rest with SLAAC. */
const MAX_SIZE = 2n ** 32n;
/** The maximum number of guarded ranges in a network. Further ranges are not guarded. */
const MAX_RANGES = 4096;
/** A network is no longer tracked once more than this many addresses have changed since its ranges were last requested. */
const MAX_CHANGED = 65_536;

interface Followed {
  /**
   * The gaps in the guarded ranges: floating addresses, allocated ranges, and prefixes. Maps the first offset of each gap to its last
   * offset.
   */
  readonly gaps: Map<bigint, bigint>;
  readonly changed: Set<bigint>;
  result?: Result;
}

interface Result {
  readonly shape: string;
  readonly ranges: readonly string[];
  /** The offsets of the single allocated addresses that are guarded although they lie outside the network's ranges. */
  readonly recorded: readonly bigint[];
}

/** Computes the guarded ranges of a network. In these ranges, the port filter lets a guest use only the addresses of its own VM. */
export class GuardedRanges {
  readonly #followed = new WeakMap<Network, Followed>();
  readonly #hosts: HostTable;

  constructor(hosts: HostTable) {
    this.#hosts = hosts;
  }

  /** Returns the guarded ranges. The same array is returned for as long as nothing relevant changes. */
  of(network: Network): readonly string[] {
    return this.#resultOf(network).ranges;
  }

  /** Returns the guarded addresses that lie outside the network's ranges and whose guests are not running. */
  idleIn(network: Network): string[] {
    return this.#resultOf(network).recorded.flatMap((offset) => {
      const allocation = network.byOffset(offset);
      return allocation && isIdle(this.#hosts, network, allocation) ? network.ipAt(offset) : [];
    });
  }

  #resultOf(network: Network): Result {
    const followed = this.#followed.get(network) ?? this.#follow(network);
    const { gaps, changed, result: before } = followed;
    let isOutdated = false;
    for (const offset of changed) {
      const allocation = network.byOffset(offset);
      const last = allocation?.offset === offset && isGap(allocation) ? allocation.last : undefined;
      isOutdated ||= last !== gaps.get(offset) || !network.assignable.isInRanges({ first: offset, last: offset });
      if (last === undefined) gaps.delete(offset);
      else gaps.set(offset, last);
    }
    changed.clear();
    const { cidrText, gatewayText, settings } = network;
    const shape = JSON.stringify([cidrText, gatewayText, settings.ranges, settings.pools, settings.excluded]);
    if (before?.shape === shape && !isOutdated) return before;
    const managed = managedIn(network, gaps);
    const recorded = recordedIn(network, MAX_RANGES - managed.length);
    const ranges = [...managed, ...recorded.map((offset) => network.ipAt(offset))];
    followed.result = { shape, recorded, ranges: before?.ranges.join() === ranges.join() ? before.ranges : ranges };
    return followed.result;
  }

  #follow(network: Network): Followed {
    const floating = factMaskOf('floating');
    const mayBeGap: RecordPredicate = (cursor) => (cursor.facts & floating) !== 0 || cursor.isRange;
    const changed = new Set<bigint>();
    for (const found of network.scan(mayBeGap)) if (typeof found !== 'number') changed.add(found.offset);
    const stop = network.watch((offset) => {
      changed.add(offset);
      if (changed.size <= MAX_CHANGED) return;
      stop();
      this.#followed.delete(network);
    });
    const followed = { gaps: new Map<bigint, bigint>(), changed };
    this.#followed.set(network, followed);
    return followed;
  }
}

function isGap({ size, attributes }: Allocation): boolean {
  return size > 1n || attributes.floating === true;
}

/**
 * Returns the single allocated addresses outside the network's ranges, except floating and excluded ones. Unallocated addresses outside the
 * ranges are not guarded, because they belong to another DHCP server or to hosts.
 */
function recordedIn(network: Network, limit: number): bigint[] {
  const { assignable } = network;
  const offsets: bigint[] = [];
  for (const allocation of network.touching(subtractSpans([assignable.space], assignable.rangeSpans))) {
    if (offsets.length >= limit) break;
    const isExcluded = assignable.unassignableAt(allocation.offset) === 'excluded';
    if (!isGap(allocation) && !isExcluded) offsets.push(allocation.offset);
  }
  return offsets;
}

/** Returns the network's ranges and its gateway, minus exclusions, floating addresses, and allocated ranges or prefixes. */
function managedIn({ cidr, cidrText, origin, gatewayText, settings }: Network, allocated: Followed['gaps']): string[] {
  const { family, base } = cidr;
  const parse = (texts: readonly string[]) => texts.flatMap((text) => parseRange(text) ?? []);
  const end = lastAddress(cidr);
  const ranges = rangesOf({ ...settings, cidr: cidrText });
  const managed = ranges.length > 0 ? parse([...ranges, gatewayText ?? '']) : [{ family, first: base, last: end }];
  const limit = end - base < MAX_SIZE ? end + 1n : base + MAX_SIZE;
  const gaps = normalizeRanges([
    ...parse(settings.excluded),
    ...Array.from(allocated, ([first, last]) => ({ family, first: origin + first, last: origin + last })),
    ...(limit <= end ? [{ family, first: limit, last: end }] : []),
  ]);
  return normalizeRanges(managed.filter(({ first }) => first >= base && first <= end))
    .flatMap((range) => [...without(range, gaps)])
    .slice(0, MAX_RANGES)
    .map(formatRange);
}

/** @param gaps in order, and without overlaps */
function* without({ family, first, last }: Range, gaps: readonly Range[]): Iterable<Range> {
  let next = first;
  for (const gap of gaps.filter((each) => each.last >= first && each.first <= last)) {
    if (gap.first > next) yield { family, first: next, last: gap.first - 1n };
    next = gap.last + 1n;
  }
  if (next <= last) yield { family, first: next, last };
}
