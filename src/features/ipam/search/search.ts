import { BytePattern } from '../../../base/collections/byte-pattern.ts';
import { clipSpans } from '../../../base/collections/span.ts';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { PoolError } from '../../../base/errors.ts';
import { contains, formatCidr } from '../../../base/net/cidr.ts';
import type { Range } from '../../../base/net/range.ts';
import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { RecordPredicate } from '../../../core/pool/table/record-cursor.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { invalidAddressError } from '../../../core/allocations/address-errors.ts';
import { type AddressDetails, reportAddress } from './address-report.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isKnownAs, mayBeOtherName, stemOf } from '../../../core/engine/queries/known-names.ts';
import { blockTest, mentions } from '../../../core/engine/queries/mentions.ts';
import { readCidr, readMac, readPartOfAddress, readPartOfMac } from '../../../base/net/search-text.ts';
import { mapOf, markWithheld, type MapView, type NetworkCells } from '../networks/network-map.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';

export type { AddressDetails };

/** What a search has found. */
export interface Found {
  readonly blocks: readonly Block[];
  readonly allocations: readonly LocatedAllocation[];
  /** Whether the limit has cut off further matches. */
  readonly hasMore: boolean;
}

/** The cost, in steps, of searching one part of the records. A part has 64 KiB, and the first search builds its filter. */
const PART = 1000;
/** The cost, in steps, of reading an allocation. */
const READ = 4;
// Scanning a network costs as much as `TRIES` lookups of one record, plus one lookup for every `GLANCES` allocations.
const TRIES = 2;
const GLANCES = 64;

/**
 * Finds networks and allocations by a search text, such as an address, a MAC, or a part of a name.
 *
 *     10.1.0.7, 10.1.0.7/24    the networks with these addresses, and the allocation of the address      by index
 *     10.1., 2001:db8:1        the networks and allocations whose addresses start with the text          by index
 *     52:54:00:12:34:56        the allocations with this MAC                                             by index
 *     any text but an IP/CIDR  a part of an id, a name, a host name, a tag, a label …                    by filters
 *
 * The records of ten million allocations take half a gigabyte. The first search reads them all, in slices, and builds a filter for
 * each part, which lets later searches skip most parts. For a limited caller, only the allocations of its own networks are read, one by
 * one, because the time spent on the allocations of others would reveal that they exist.
 */
export class SearchService {
  readonly #pool: AddressSpace;
  readonly #obstacles: Obstacles;
  readonly #quotas: Core['quotas'];
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #ids = new AllocationIds();

  constructor({ pool, obstacles, quotas, transactions, visibility }: Core) {
    this.#pool = pool;
    this.#obstacles = obstacles;
    this.#quotas = quotas;
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /** @param limit the maximum number of networks and containers, and separately of allocations */
  async search(scope: Scope, typed: string, limit: number): Promise<Found> {
    const text = typed.trim().length > 1 ? typed.trim() : typed;
    const slicer = new TimeSlicer(scope.isAbandoned);
    await slicer.pause();
    this.#transactions.local();
    const blocks: Block[] = [];
    const isFound = blockTest(text);
    for (const block of await slicer.run(this.#visibility.listBlocks(scope))) {
      if (isFound(block)) {
        blocks.push(block);
        if (blocks.length > limit) break;
      }
      if (slicer.isDue(GLANCE)) await slicer.pause();
    }

    const allocations: LocatedAllocation[] = [];
    for await (const located of this.#allocations(scope, text, slicer)) {
      allocations.push(located);
      if (allocations.length > limit) break;
    }

    return {
      blocks: blocks.slice(0, limit),
      allocations: allocations.slice(0, limit),
      hasMore: blocks.length > limit || allocations.length > limit,
    };
  }

  /**
   * Reports the state of an address, and why it is unavailable. @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_address`
   */
  async address(scope: Scope, text: string, ip: string, vrf?: string): Promise<AddressDetails> {
    await this.#transactions.latest(scope);
    const known = this.#visibility.resolveNetwork(scope, text, vrf);
    await this.#transactions.settle(known);
    const network = this.#visibility.resolveNetwork(scope, text, vrf);
    const offset = network.offsetOf(ip);
    if (offset === undefined) throw invalidAddressError(ip, network);
    const quotasOf = this.#quotas.remaining(scope);
    return reportAddress(network, offset, this.#obstacles.in(network), scope, quotasOf);
  }

  /**
   * Returns a map of a network, which divides it into cells so that users can see where there is room.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_request` for a prefix outside of the network
   */
  async map(scope: Scope, text: string, view: MapView, vrf?: string): Promise<NetworkCells & { network: Network }> {
    const network = await this.#transactions.resolveNetwork(scope, text, vrf);
    await this.#transactions.settle(network);
    const { prefix } = view;
    if (prefix && !contains(network.cidr, prefix)) {
      const why = `${formatCidr(prefix)} is not in the network; use a prefix within ${network.cidrText}, or omit it`;
      throw new PoolError('invalid_request', `prefix is invalid: ${why}`, { field: 'prefix' });
    }
    const map = mapOf(network, view, this.#transactions.now());
    const marks = await new TimeSlicer(scope.isAbandoned).run(markWithheld(network, map, this.#obstacles));
    return { network, ...map, marks };
  }

  /**
   * Yields the matching allocations that have not expired, without duplicates. `#candidates` may yield an allocation twice if the text can
   * be interpreted in several ways, or if a change moves the allocation during the search.
   */
  async *#allocations(scope: Scope, text: string, slicer: TimeSlicer): Results {
    const seen = new Set<string>();
    for await (const located of this.#candidates(scope, text, slicer)) {
      const id = this.#ids.of(located);
      if (seen.has(id) || !this.#isLive(located.allocation)) continue;
      seen.add(id);
      yield located;
    }
  }

  async *#candidates(scope: Scope, text: string, slicer: TimeSlicer): Results {
    const named = parseAddress(text) ?? readCidr(text)?.address;
    if (named) {
      const ip = formatAddress(named.family, named.value);
      for (const network of this.#visibility.containing(scope, ip)) {
        const offset = named.value - network.origin;
        const allocation = network.byOffset(network.subnets?.vmAt(offset) ?? offset);
        if (allocation) yield { network, allocation };
      }
      return;
    }
    // A split, merge, or move empties the networks that it replaces. The search then continues in those that were added since.
    const isGone = (network: Network) => this.#visibility.find(scope, network.id) !== network;
    for (let from = 0, until = this.#pool.added; ; from = until, until = this.#pool.added) {
      const all = await slicer.run(this.#visibility.listNetworks(scope));
      const networks = await slicer.filter(all, ({ sequence }) => sequence >= from);
      yield* this.#in(scope, await slicer.filter(networks, ({ count }) => count > 0), text, slicer);
      if (this.#pool.added === until || (await slicer.filter(networks, isGone)).length === 0) return;
    }
  }

  async *#in(scope: Scope, networks: readonly Network[], text: string, slicer: TimeSlicer): Results {
    const mac = readMac(text);
    if (mac !== undefined) yield* withMac(networks, mac, slicer);
    yield* within(networks, readPartOfAddress(text), slicer);
    for (const each of [text, readPartOfMac(text) ?? []].flat()) yield* this.#mentioning(scope, networks, each, slicer);
    if (mac !== undefined || !mayBeOtherName(text)) return;
    for await (const located of this.#mentioning(scope, networks, stemOf(text), slicer)) {
      if (isKnownAs(located, text)) yield located;
      if (slicer.isDue(READ)) await slicer.pause();
    }
  }

  async *#mentioning(scope: Scope, networks: readonly Network[], text: string, slicer: TimeSlicer): Results {
    const folded = text.toLowerCase();
    const isFound = (allocation: Allocation) => mentions(allocation, folded);
    const patterns = patternsOf(text);
    if (patterns.length === 0) {
      yield* oneByOne(networks, () => true, isFound, slicer);
    } else if (isLimited(scope)) {
      yield* oneByOne(networks, (cursor) => patterns.some((pattern) => cursor.contains(pattern)), isFound, slicer);
    } else {
      for (const pattern of patterns) yield* this.#all(networks, pattern, isFound, slicer);
    }
  }

  async *#all(networks: readonly Network[], pattern: BytePattern, isFound: Test, slicer: TimeSlicer): Results {
    const { records } = this.#pool;
    // A record does not name its network, so each match is looked up in one network after another. Once these tries have cost as much as
    // scanning all networks, the search falls back to that scan.
    let tries = 0;
    await slicer.each(networks, ({ count }) => (tries += TRIES + count / GLANCES));
    let at = 0; // neighboring records often belong to the same network
    for (const part of records.containing(pattern)) {
      const found = part.filter((record) => isFound(records.read(record)));
      if (slicer.isDue(PART + part.length * READ)) await slicer.pause();
      for (const record of found) {
        const { located, tried } = await locate(networks, record, at, slicer);
        if (located && isFound(located.allocation)) yield located;
        at = (at + tried - 1) % Math.max(1, networks.length);
        tries -= tried - 1;
        if (tries >= 0) continue;

        const predicate: RecordPredicate = (cursor) =>
          cursor.isNear(pattern) ? cursor.contains(pattern) : cursor.skipNearby();
        yield* oneByOne(networks, predicate, isFound, slicer);
        return;
      }
    }
  }

  #isLive({ attributes: { expires_at } }: Allocation): boolean {
    return expires_at === undefined || expires_at > this.#transactions.now();
  }
}

type Test = (allocation: Allocation) => boolean;
type Results = AsyncGenerator<LocatedAllocation>;

async function* oneByOne(
  networks: readonly Network[],
  predicate: RecordPredicate,
  isFound: Test,
  slicer: TimeSlicer,
): Results {
  for (const network of networks) {
    for (const step of network.scan(predicate)) {
      if (typeof step !== 'number' && isFound(step)) yield { network, allocation: step };
      if (slicer.isDue(typeof step === 'number' ? step / 2 : READ)) await slicer.pause();
    }
    if (slicer.isDue(GLANCE)) await slicer.pause();
  }
}

/** Finds the allocation of a record, beginning with the network at an index. */
async function locate(networks: readonly Network[], record: number, at: number, slicer: TimeSlicer) {
  for (let tried = 1; tried <= networks.length; tried++) {
    if (slicer.isDue(GLANCE)) await slicer.pause();
    const network = networks[(at + tried - 1) % networks.length];
    const allocation = network?.byRecord(record);
    if (network && allocation) return { located: { network, allocation }, tried };
  }
  return { located: undefined, tried: Math.max(1, networks.length) };
}

async function* withMac(networks: readonly Network[], mac: string, slicer: TimeSlicer): Results {
  for (const network of networks) {
    for (const allocation of network.byMac(mac)) yield { network, allocation };
    if (slicer.isDue(GLANCE)) await slicer.pause();
  }
}

async function* within(networks: readonly Network[], ranges: readonly Range[], slicer: TimeSlicer): Results {
  for (const { family, first, last } of ranges) {
    for (const network of networks) {
      const { cidr, origin, assignable } = network;
      const [span] = cidr.family === family ? clipSpans([assignable.space], first - origin, last - origin) : [];
      if (span) {
        for (const step of network.scan(() => true, span)) {
          if (typeof step !== 'number' && step.offset <= span.last && step.last >= span.first) {
            yield { network, allocation: step };
          }
          if (slicer.isDue(READ)) await slicer.pause();
        }
      }
      if (slicer.isDue(GLANCE)) await slicer.pause();
    }
  }
}

/**
 * Matches characters that a stored record may not contain literally: those that JSON escapes, the `=` of a label, and non-ASCII letters,
 * which may be stored in the other case.
 */
const NOT_LITERAL = /["\\=\p{Cc}]|(?![a-zA-Z])\p{Changes_When_Casemapped}/u;

/** Returns patterns such that every record that mentions a text contains one of them. If there are none, any record may match. */
function patternsOf(text: string): BytePattern[] {
  const [longest = ''] = text.split(NOT_LITERAL).sort((a, b) => b.length - a.length);
  if (longest === '') return [];
  const pattern = new BytePattern(longest);
  return pattern.isWide ? [pattern] : [pattern, new BytePattern(longest, 2)];
}
