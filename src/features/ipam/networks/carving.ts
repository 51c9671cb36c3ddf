import { finish, mapStepwise, type Steps } from '../../../base/collections/steps.ts';
import { invalid, PoolError } from '../../../base/errors.ts';
import { type Cidr, contains, formatCidr, sizeOf } from '../../../base/net/cidr.ts';
import { type AddressFilter, cidrRangeOf, countBlocks, isPlaced, startsIn } from '../../../base/net/placement.ts';
import { type BlockFilter, type BlockState, containerBlocksOf } from '../../../core/pool/tree/blocks.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import {
  type CarveSpec,
  type ChildName,
  decideCarve,
  type Ends,
  type Overhead,
  prefixLengthFor,
  refuseTooSmall,
  refuseLength,
} from '../../../core/pool/decide/carve.ts';
import { gatewayOrDefault } from '../../../core/pool/decide/default-gateway.ts';
import { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { nextSlice, stopIfAbandoned } from '../../../base/timing/time-slicer.ts';
import { CarveBatches, CarveDraft } from './carve-batches.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { newId } from '../../../core/engine/id.ts';
import type { FindOccupied, Occupancy } from '../../../core/engine/ports/occupied.ts';
import { findFree } from './free-space.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

export type { BlockState };

/** Blocks to carve, as requested. */
export interface RequestedCarving extends Omit<CarveSpec, 'prefixLength'> {
  /** The size of each block. Either this or `hosts` is required, unless `cidr` is set. */
  readonly prefixLength?: number | undefined;
  /** The minimum number of host addresses in each block. */
  readonly hosts?: number | undefined;
  /** The number of blocks; defaults to one. If both `count` and `name` are set, the blocks are called `name-1`, `name-2`, and so on. */
  readonly count?: number | undefined;
  /** The name of the block. A repeated request with the same name, or the same key, gets the blocks that the first request carved. */
  readonly name?: string | undefined;
  /** A unique idempotency key of letters and digits, from which the IDs of the blocks are derived. */
  readonly key?: string | undefined;
  /** Set if the blocks will be created as subnets at a provider. */
  readonly subnet?: { readonly provider?: string | undefined } | undefined;
}

type BlockQuery = BlockFilter &
  AddressFilter & { readonly vrf?: string | undefined; readonly from?: bigint | undefined };

export interface CarvingOptions {
  readonly occupancy: Occupancy;
  /** Returns the addresses that a provider reserves in each subnet. @param provider undefined if it may be any provider */
  readonly endsKeptBy: (provider: string | undefined) => Ends;
}

export interface Carved {
  readonly blocks: readonly Block[];
  /** Whether at least one of the blocks was created by this request. */
  readonly isNew: boolean;
}

const NAME_LENGTH = 64;
/** The cost of looking up a block; see {@link Steps}. */
const FIND = 10;
/** The cost of making a block for the response. */
const MAKE = 120;
/** How many blocks a list visits before it yields to the event loop: about a millisecond of work. */
const SLICE = 100;

/** Carves networks and containers from containers. */
export class Carving {
  readonly #core: Core;
  readonly #options: CarvingOptions;
  readonly #batches: CarveBatches;

  constructor(core: Core, options: CarvingOptions) {
    this.#core = core;
    this.#options = options;
    this.#batches = new CarveBatches(core.transactions, core.visibility);
  }

  /**
   * Carves blocks from a container, all or none. For a repeated request, it returns the existing blocks and carves only the missing ones.
   *
   * @param text ID, name, or CIDR of the container
   * @throws PoolError `network_not_found`, `ambiguous_vrf`; as {@link decideCarve}; `network_exists` if a different block has one of the
   * names; `forbidden` as for adding a network directly, since seeing the container does not permit carving from it
   */
  async carve(scope: Scope, text: string, request: RequestedCarving, vrf?: string): Promise<Carved> {
    return this.#batches.add(scope, await this.#decider(scope, text, request, vrf));
  }

  /** Returns the decision function of {@link carve}, for a caller that commits it together with other events. */
  async carving(scope: Scope, text: string, request: RequestedCarving, vrf?: string) {
    const decide = await this.#decider(scope, text, request, vrf);
    return (origin: Origin): Decision<Carved> => {
      const draft = new CarveDraft();
      try {
        return finish(decide(origin, draft));
      } finally {
        draft.pending.release(0);
      }
    };
  }

  async #decider(scope: Scope, text: string, request: RequestedCarving, vrf?: string) {
    const { pool, visibility } = this.#core;
    const { occupancy } = this.#options;
    const findOccupied = await occupancy.load();
    const parent = visibility.findBlock(scope, text, vrf);
    if (parent?.kind === 'container') await findFree(pool.tree, parent);
    return (origin: Origin, draft: CarveDraft) =>
      this.#decide(scope, visibility.resolveContainer(scope, text, vrf), request, { origin, draft, findOccupied });
  }

  *#decide(
    scope: Scope,
    container: Container,
    request: RequestedCarving,
    { origin, draft, findOccupied }: { origin: Origin; draft: CarveDraft; findOccupied: FindOccupied },
  ): Steps<Decision<Carved>> {
    const { pool, visibility, random, defaultGateway } = this.#core;
    visibility.requireVrf(scope, container.vrf);

    const provider = request.subnet && this.#options.endsKeptBy(request.subnet.provider);
    const overhead = request.kind === 'network' ? { ...request.settings, defaultGateway, provider } : {};
    const prefixLength = prefixLengthOf(request, container, overhead);
    if (request.hosts !== undefined) refuseTooSmall({ ...container.cidr, prefixLength }, request.hosts, overhead);
    const size = sizeOf({ ...container.cidr, prefixLength });
    const gateway = gatewayOrDefault(request.settings, size, defaultGateway);
    const spec = { ...request, prefixLength, settings: { ...request.settings, gateway } };

    const children = childrenOf(request, random);
    const known = yield* mapStepwise(children, FIND, (child) => this.#existing(scope, container, spec, child));
    const missing = children.filter((_, nth) => !known[nth]);

    const isChosen = missing.length > 0 && !spec.cidr;
    const occupied = isChosen ? findOccupied(container.vrf, container.cidr) : [];
    const carve = decideCarve(pool, container, spec, missing, draft.pending, random, origin);
    const events = missing.length === 0 ? [] : yield* this.#avoiding(container, occupied, draft, carve);
    visibility.requireAccounts(scope, events);
    draft.name(
      container.vrf,
      missing.flatMap(({ id, name }) => (name === undefined ? [id] : [id, name])),
    );

    // Build the response from a private copy, because another node may remove the new blocks from the shared state before it is sent.
    const fresh = new AddressSpace();
    yield* mapStepwise(events, MAKE, (event) => fresh.apply(event));
    const blocks = children.map(({ id }, nth) => known[nth] ?? fresh.find(id) ?? fresh.tree.container(id));
    return { events, result: { blocks, isNew: missing.length > 0 } };
  }

  /**
   * Lists the blocks of a container in address order. With a prefix length, it lists the blocks of that length. Without one, it lists the
   * free space as the fewest possible CIDRs, along with the used parts. A block's `holders` include only the networks and containers that
   * the caller may see.
   *
   * @param text ID, name, or CIDR of the container
   * @param filter its `from` is the address at which the list begins, by default the container's first address
   * @throws PoolError `network_not_found`, `ambiguous_vrf`; `invalid_request` for a network, or for an invalid prefix length
   */
  async *blocks(scope: Scope, text: string, filter: BlockQuery): AsyncGenerator<BlockState[]> {
    const { pool, transactions, visibility } = this.#core;
    const { occupancy } = this.#options;
    await transactions.latest(scope);
    const findOccupied = await occupancy.load();

    const container = visibility.resolveContainer(scope, text, filter.vrf);
    if (filter.prefixLength !== undefined) refuseLength(container, filter.prefixLength);
    const starts = startsIn(container.cidr, filter, filter.prefixLength);
    if (!starts) return;
    await findFree(pool.tree, container);

    const { from = starts.first } = filter;
    let slice: BlockState[] = [];
    let visited = 0;
    for (const block of containerBlocksOf(
      pool.tree,
      container,
      { ...filter, occupied: findOccupied(container.vrf, container.cidr) },
      from > starts.first ? from : starts.first,
      starts.last,
    )) {
      if (block && isPlaced(cidrRangeOf(block.cidr), filter)) {
        slice.push({ ...block, holders: block.holders.filter((holder) => visibility.canSee(scope, holder)) });
      }

      if (++visited % SLICE !== 0) continue;
      yield slice;
      slice = [];
      await nextSlice();
      stopIfAbandoned(scope.isAbandoned);
    }
    yield slice;
  }

  /**
   * Whether {@link blocks} would list more than `most` blocks. It counts by free and used region without listing the blocks, so the cost
   * does not grow with their number.
   *
   * @throws PoolError as {@link blocks}
   */
  async hasMoreBlocks(scope: Scope, text: string, query: BlockQuery, most: bigint): Promise<boolean> {
    const { prefixLength, status, vrf, from } = query;
    // These lists are short: they have only a few rows for each child of the container.
    if (prefixLength === undefined || status === 'partial') return false;
    await this.#core.transactions.latest(scope);
    const container = this.#core.visibility.resolveContainer(scope, text, vrf);
    refuseLength(container, prefixLength);
    if (countBlocks(container.cidr, prefixLength, query) <= most) return false;
    let count = 0n;
    for await (const regions of this.blocks(scope, text, { status, vrf, from })) {
      for (const region of regions) count += countBlocks(region.cidr, prefixLength, query);
      if (count > most) return true;
    }
    return false;
  }

  /** Runs a decision that must not choose any of the `occupied` blocks. They stay earmarked until the draft is released. */
  *#avoiding<T>(container: Container, occupied: readonly Cidr[], { pending }: CarveDraft, decide: Steps<T>): Steps<T> {
    const before = pending.count;
    for (const block of occupied) {
      const free = this.#core.pool.tree.free(container);
      pending.exclude();
      for (const part of free.within(block)) pending.earmark(free, part);
    }
    const hasSkipped = pending.count > before;
    try {
      return yield* decide;
    } catch (error) {
      if (!hasSkipped || !(error instanceof PoolError) || error.code !== 'pool_exhausted') throw error;
      const note =
        'Blocks that a provider reports in use were skipped: see ippool drift list, or request one by its CIDR';
      throw new PoolError(error.code, `${error.message}. ${note}`, error.details);
    }
  }

  /**
   * Returns the block that an earlier, identical request has carved. Blocks that the caller may not see are ignored here; adding the new
   * block then fails with the usual conflict.
   */
  #existing(
    scope: Scope,
    container: Container,
    { kind, cidr, prefixLength, key }: CarveSpec & Pick<RequestedCarving, 'key'>,
    { id, name }: ChildName,
  ): Block | undefined {
    const { visibility } = this.#core;
    const found =
      (key !== undefined ? visibility.findBlock(scope, id) : undefined) ??
      (name === undefined ? undefined : visibility.findBlock(scope, name, container.vrf));
    if (!found) return undefined;
    const isSame = found.kind === kind && found.cidr.prefixLength === prefixLength && found.vrf === container.vrf;
    const isInside = found !== container && contains(container.cidr, found.cidr);
    if (isSame && isInside && (!cidr || cidr.base === found.cidr.base)) return found;
    const wanted = cidr ? formatCidr(cidr) : `a /${prefixLength} in ${container.cidrText}`;
    const field = found.id === id ? 'Idempotency-Key' : 'name';
    const what = `${field} ${field === 'name' ? `${name} ` : ''}is already used by ${found.kind} ${found.id} (${found.cidrText})`;
    throw new PoolError('network_exists', `${what}, which is not the requested ${kind} (${wanted}): choose another`, {
      field,
      network: found.id,
    });
  }
}

function prefixLengthOf(
  { cidr, prefixLength, hosts }: RequestedCarving,
  container: Container,
  overhead: Overhead,
): number {
  if (prefixLength !== undefined) {
    if (!cidr || cidr.prefixLength === prefixLength) return prefixLength;
    throw invalid('prefix_length', 'it contradicts cidr; omit one of them');
  }
  if (cidr) return cidr.prefixLength;
  if (hosts !== undefined) return prefixLengthFor(hosts, container, overhead);
  throw invalid('prefix_length', 'the size of the network is missing; set prefix_length, hosts, or cidr');
}

/** Returns the IDs and names of the blocks. With a key, the IDs are derived from it, so a retry on any node finds the same blocks. */
function childrenOf({ cidr, key, name, count }: RequestedCarving, random: () => number): ChildName[] {
  if (cidr && (count ?? 1) > 1) throw invalid('count', 'it cannot be more than 1 together with cidr; omit one of them');
  if (name !== undefined && count !== undefined && `${name}-${count}`.length > NAME_LENGTH) {
    throw invalid('name', `with the suffix -${count}, it is longer than ${NAME_LENGTH} characters`);
  }
  return Array.from({ length: count ?? 1 }, (_, nth) => ({
    id: key === undefined ? newId('net', random) : `net-${key}${nth === 0 ? '' : `-${nth + 1}`}`,
    name: name === undefined || count === undefined ? name : `${name}-${nth + 1}`,
  }));
}
