/*
 * This folder has the use cases for networks and containers; a `Block` is either of the two. `Networks`, in this file, adds, changes, and
 * removes networks. `Containers` (containers.ts) does the same for containers and lists the tree, and `Carving` (carving.ts) creates
 * networks and containers in the free space of a container. These changes go through `Transactions.commitExclusive`.
 *
 * A request to delete starts in deletions.ts, which checks for approval. deleted-networks.ts restores or purges a deleted block, and reads
 * its allocations and cool-downs back from the history. network-stats.ts and network-map.ts show how full a network is.
 */

import type { Range } from '../../../base/net/range.ts';
import {
  decideAddNetwork,
  decideRemoveNetwork,
  decideUpdateNetwork,
  isExpired,
  type NetworkSpec,
} from '../../../core/pool/decide/network.ts';
import { gatewayOrDefault } from '../../../core/pool/decide/default-gateway.ts';
import { decideUnreserve } from '../../../core/pool/decide/reservation.ts';
import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import { isScattered, usedBlocksOf } from '../../../core/pool/network/scattered.ts';
import { guestPrefixLength, innerGateway } from '../../../core/pool/network/network-shape.ts';
import { changeMetadata, guestMetadataOf, type MetadataChange } from '../../../core/pool/network/metadata.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { finish } from '../../../base/collections/steps.ts';
import type { NetworkRoom } from '../../../core/pool/decide/choice/room.ts';
import { lifecycleOf, networkStatusOf } from '../../../core/pool/network/network-status.ts';

export { fixedMacAt } from '../../../core/pool/decide/fixed-macs.ts';
export { addedRangeAdvice } from '../../../core/pool/reservation/growth.ts';
export {
  usedBlocksOf,
  isScattered,
  changeMetadata,
  guestMetadataOf,
  guestPrefixLength,
  innerGateway,
  lifecycleOf,
  networkStatusOf,
};
export type { MetadataChange, Network };
import type { Span } from '../../../base/collections/span.ts';
import { decideIf, type Precondition } from '../../../core/engine/commit/precondition.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { addressSpaceOf, blockEventsOf } from '../../../core/pool/snapshot/snapshot.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { withoutCommit } from '../../../core/engine/commit/dry-run.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { newId } from '../../../core/engine/id.ts';
import { asIncomplete } from '../../../core/engine/wording/incomplete.ts';
import { plural } from '../../../base/plural.ts';
import { type Cidr, contains, sizeOf } from '../../../base/net/cidr.ts';
import { type CountsAndRoom, statsOf } from './network-stats.ts';
import type { GrowthGuard } from '../../hypervisors/holds/growth-guard.ts';
import { findAdded } from './repeated-addition.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';

/** The errors for an expired network that still has held addresses, or a subnet in a cloud. A later sweep tries to delete it again. */
const STILL_NEEDED: readonly ErrorCode[] = ['network_in_use', 'network_realized'];

/** The use cases of networks. */
export class Networks {
  readonly #pool: AddressSpace;
  readonly #rooms: Core['rooms'];
  readonly #obstacles: Obstacles;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #random: () => number;
  readonly #defaultGateway: 'first' | 'last' | undefined;
  readonly #batch: number;
  readonly #keepMs: number;
  readonly #growth: GrowthGuard;

  constructor({
    pool,
    rooms,
    obstacles,
    transactions,
    visibility,
    random,
    defaultGateway,
    batch,
    keepDeletedMs = 0,
    growth,
  }: Core & { readonly growth: GrowthGuard }) {
    this.#growth = growth;
    this.#keepMs = keepDeletedMs;
    this.#defaultGateway = defaultGateway;
    this.#batch = batch;
    this.#pool = pool;
    this.#rooms = rooms;
    this.#obstacles = obstacles;
    this.#visibility = visibility;
    this.#transactions = transactions;
    this.#random = random;
  }

  /** Returns the networks in the order in which they were added. @param vrf undefined for all VRFs */
  list(scope: Scope, vrf?: string): Promise<Network[]> {
    this.#transactions.local();
    return new TimeSlicer(scope.isAbandoned).run(this.#visibility.listNetworks(scope, vrf));
  }

  /**
   * @param text id, name or CIDR
   * @param vrf may be omitted if only one VRF has such a network; the same applies to the methods below
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async get(scope: Scope, text: string, vrf?: string): Promise<Network> {
    await this.#transactions.latest(scope);
    return this.#visibility.resolveNetwork(scope, text, vrf);
  }

  /** Adds a network with a new id. @throws PoolError as {@link decideAddNetwork}, and as {@link Visibility.requireVrf} */
  add(scope: Scope, spec: NetworkSpec & { readonly cidr: Cidr }, id = newId('net', this.#random)): Promise<Network> {
    return this.#transactions.commitExclusive(scope, () => id, this.addition(scope, spec, id));
  }

  /** Decides as {@link add} does, and changes nothing. */
  previewAddition(scope: Scope, spec: NetworkSpec & { readonly cidr: Cidr }): Promise<Network> {
    const id = newId('net', this.#random);
    return withoutCommit(this.#transactions).commitExclusive(scope, () => id, this.addition(scope, spec, id));
  }

  /** Returns the decision function of {@link add}, for a caller that commits it together with other events. */
  addition(scope: Scope, spec: NetworkSpec & { readonly cidr: Cidr }, id = newId('net', this.#random)) {
    const gateway = gatewayOrDefault(spec, sizeOf(spec.cidr), this.#defaultGateway);
    return (origin: Origin): Decision<Network> => {
      this.#visibility.requireVrf(scope, spec.vrf);
      const added = findAdded(this.#visibility, scope, id, spec);
      if (added?.kind === 'network') return { events: [], result: added };

      const events = decideAddNetwork(this.#pool, id, { ...spec, gateway }, origin);
      return { events, result: addressSpaceOf(events).network(id) };
    };
  }

  /**
   * Changes the settings that are present in `spec`.
   *
   * @throws PoolError as {@link decideUpdateNetwork}, and the precondition's error; `forbidden` if the caller may change this network, but
   * may not use the space into which it would grow
   */
  update(
    scope: Scope,
    text: string,
    spec: NetworkSpec,
    vrf?: string,
    precondition?: Precondition<Network>,
  ): Promise<Network> {
    return this.#transactions.commitExclusive(scope, this.#idOf(scope, text, vrf), (origin) =>
      this.#decideUpdate(scope, this.#visibility.resolveNetwork(scope, text, vrf), spec, precondition, origin),
    );
  }

  /** Decides as {@link update} does, and changes nothing. Returns a changed copy of the network, without its allocations. */
  previewUpdate(
    scope: Scope,
    text: string,
    spec: NetworkSpec,
    vrf?: string,
    precondition?: Precondition<Network>,
  ): Promise<Network> {
    return withoutCommit(this.#transactions).commitExclusive(scope, this.#idOf(scope, text, vrf), (origin) => {
      const network = this.#visibility.resolveNetwork(scope, text, vrf);
      const { events } = this.#decideUpdate(scope, network, spec, precondition, origin);
      const ofCopy = this.#growth.protect(events, origin).filter(({ type }) => type !== 'ip_released');
      return { events, result: addressSpaceOf([...blockEventsOf(network), ...ofCopy]).network(network.id) };
    });
  }

  #decideUpdate(
    scope: Scope,
    network: Network,
    spec: NetworkSpec,
    precondition: Precondition<Network> | undefined,
    origin: Origin,
  ): Decision<Network> {
    const decide = () => {
      if (spec.cidr && !contains(network.cidr, spec.cidr)) this.#visibility.requireVrf(scope, network.vrf);
      return decideUpdateNetwork(this.#pool, network, spec, origin);
    };
    return { events: decideIf(precondition?.(network), decide), result: network };
  }

  /**
   * Removes a network. With `force`, the allocations of a drained network are released: in the same commit, or in several earlier commits
   * if there are too many. A repeated request continues where the last one stopped.
   *
   * @param keepMs how long the network can be restored
   * @throws PoolError as {@link decideRemoveNetwork}, and the precondition's error
   */
  async remove(
    scope: Scope,
    text: string,
    force: boolean,
    vrf?: string,
    precondition?: Precondition<Network>,
    keepMs = this.#keepMs,
  ): Promise<void> {
    // Later commits name the network by its ID, because its name or CIDR may belong to a new network by then.
    for (let name = text, released = 0; ;) {
      const removing = this.#transactions.commitExclusive(scope, this.#idOf(scope, name, vrf), (origin) => {
        const network = this.#visibility.resolveNetwork(scope, name, vrf);
        const decide = () => decideRemoveNetwork(network, force, origin, this.#batch, keepMs, released);
        // Check the precondition only before the first release, because a later refusal would leave the request half done.
        const events = decideIf(released === 0 ? precondition?.(network) : undefined, decide);
        return { events, result: events };
      });
      const events = await removing.catch((error: unknown) => {
        if (released === 0) throw error;
        // Another request has finished what this one began.
        if (error instanceof PoolError && error.code === 'network_not_found') return [];
        throw asIncomplete(error, `The deletion has released ${plural(released, 'allocation')}: repeat it to continue`);
      });
      const last = events.at(-1);
      if (last?.type !== 'ip_released') return;
      name = last.network;
      released += events.length;
    }
  }

  /** Returns the statistics of a network, which show how full it is. @throws PoolError `network_not_found` */
  async stats(scope: Scope, text: string, vrf?: string): Promise<CountsAndRoom> {
    await this.#transactions.settle(await this.#transactions.resolveNetwork(scope, text, vrf));
    const resolve = () => this.#visibility.resolveNetwork(scope, text, vrf);
    const room = await this.#rooms.of(scope, resolve());
    return room.network === resolve() ? this.statsWith(room) : this.stats(scope, text, vrf);
  }

  /**
   * Releases the expired leases in the visible networks, and returns a function that counts a network's room. Lists use it.
   *
   * @throws PoolError `forbidden` for a caller that is limited to one host, because the counts would include other hosts' allocations
   */
  async counter(scope: Scope, vrf?: string): Promise<(network: Network) => NetworkRoom> {
    if (scope.host !== undefined) {
      const text = 'stats counts the allocations of all hosts, but this token is limited to one host: omit stats';
      throw new PoolError('forbidden', text, { field: 'stats' });
    }
    const now = this.#transactions.now();
    const expired = this.#visibility.expiring(scope, now, vrf).filter((each) => each.leases.hasExpired(now));
    await Promise.all(expired.map((network) => this.#transactions.settle(network)));

    const count = await this.#rooms.counter(scope);
    return (network) => finish(count(network));
  }

  statsWith(room: NetworkRoom): CountsAndRoom {
    return { ...statsOf(room.network, this.#obstacles), room };
  }

  /** Returns the free ranges of a network in address order, without withheld addresses. @param limit the maximum number of ranges */
  async freeRanges(scope: Scope, text: string, limit: number, vrf?: string): Promise<Range[]> {
    const { network, withheld } = await this.#rooms.of(scope, await this.get(scope, text, vrf));
    const free = withheld.length === 0 ? network.free : network.free.copy();
    for (const offset of withheld) free.delete(offset, offset);

    const spans = runsOf(
      (from) => free.next(from),
      (from) => free.gap(from),
      network.assignable.space.first,
    );
    return rangesOf(network, spans, limit);
  }

  /** As {@link freeRanges}, for the addresses that are cooling. */
  async coolingRanges(scope: Scope, text: string, limit: number, vrf?: string): Promise<Range[]> {
    const network = await this.get(scope, text, vrf);
    return rangesOf(network, coolingIn(network), limit);
  }

  /**
   * Ends the leases, reservations, and reserved networks that have expired.
   *
   * @throws PoolError `conflict`, but only after all networks were tried
   */
  async sweep(scope: Scope): Promise<void> {
    const conflicts: PoolError[] = [];
    const goOn = (error: unknown) => {
      if (!(error instanceof PoolError) || error.code !== 'conflict') throw error;
      conflicts.push(error);
    };

    const now = this.#transactions.now();
    for (const network of this.#visibility.expiring(scope, now)) {
      network.advance(now);
      if (network.leases.hasExpired(now)) await this.#transactions.sweep(network).catch(goOn);

      for (const { id, expires_at } of network.reservationIndex.expiring) {
        if (expires_at === undefined || expires_at > now) continue;
        const ended = this.#transactions.commitExclusive(
          scope,
          () => network.id,
          (origin) => {
            const exists = this.#pool.find(network.id) === network && network.reservations.has(id);
            return { events: exists ? decideUnreserve(network, id, 'expired', origin) : [], result: undefined };
          },
        );
        await ended.catch(goOn);
      }

      if (isExpired(network, now)) await this.#expire(scope, network).catch(goOn);
    }

    if (conflicts[0]) throw conflicts[0];
  }

  async #expire(scope: Scope, network: Network): Promise<void> {
    const decide = (origin: Origin) => {
      // Use this node's clock instead of `origin.at`, which may come from another node whose clock is ahead.
      const isDue = this.#pool.find(network.id) === network && isExpired(network, this.#transactions.now());
      const events = isDue ? decideRemoveNetwork(network, false, origin, Infinity, this.#keepMs) : [];
      return { events, result: undefined };
    };
    try {
      await this.#transactions.commitExclusive(scope, () => network.id, decide);
    } catch (error) {
      if (!(error instanceof PoolError && STILL_NEEDED.includes(error.code))) throw error;
    }
  }

  #idOf(scope: Scope, text: string, vrf: string | undefined): () => string {
    return () => this.#visibility.resolveNetwork(scope, text, vrf).id;
  }
}

function rangesOf({ origin, cidr: { family }, assignable }: Network, spans: Iterable<Span>, limit: number): Range[] {
  const ranges: Range[] = [];
  for (const span of spans) {
    const { first, last } = assignable.around(span);
    ranges.push({ family, first: origin + first, last: origin + last });
    if (ranges.length >= limit) break;
  }
  return ranges;
}

function* coolingIn({ cooldown }: Network): Generator<Span> {
  for (const { offset, last } of cooldown.from(0n)) yield { first: offset, last };
}

function* runsOf(
  next: (from: bigint) => bigint | undefined,
  gap: (from: bigint) => bigint,
  first: bigint,
): Generator<Span> {
  for (let at = next(first); at !== undefined; at = next(gap(at))) yield { first: at, last: gap(at) - 1n };
}
