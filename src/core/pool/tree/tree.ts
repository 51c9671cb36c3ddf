/*
 * This folder indexes networks and containers, which together are called blocks. `NetworkIndex` and `ContainerIndex` find them by ID,
 * name, and address. `Tree`, below, derives the hierarchy from those indexes: a block's parent is the smallest container around it, and
 * is never stored.
 *
 * `FreeBlocks` holds the free space of one container, from which ../decide/carve.ts takes new blocks. blocks.ts lists the free and used
 * blocks of a container for the API.
 */

import { PoolError } from '../../../base/errors.ts';
import { BITS } from '../../../base/net/address.ts';
import { type Cidr, lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { compareVrfs } from '../../../base/net/vrf.ts';
import { creatorOf } from '../network/creator.ts';
import { Container } from './container.ts';
import { ContainerIndex } from './container-index.ts';
import type { ContainerEvent, PoolEvent } from '../events/events.ts';
import { FreeBlocks } from './free-blocks.ts';
import type { ContainerSettings } from '../network/network-settings.ts';
import type { Network } from '../network/network.ts';
import type { NetworkIndex } from './network-index.ts';

/** A node of the tree: a container or a network. */
export type Block = Container | Network;

type Place = Pick<Block, 'kind' | 'vrf' | 'cidr'>;

/**
 * The position at which an iteration over the tree resumes. Several containers may begin at `address`, so `shortest` skips the larger ones,
 * which were already visited: it is the shortest prefix length still to visit there.
 */
export interface TreePlace {
  readonly address: bigint;
  readonly shortest: number;
}

/** The hierarchy of containers and networks, derived from their addresses. */
export class Tree {
  readonly #networks: NetworkIndex;
  readonly #containers = new ContainerIndex();

  constructor(networks: NetworkIndex) {
    this.#networks = networks;
  }

  /** The VRFs that have networks or containers, `default` first. */
  get vrfs(): string[] {
    return [...new Set([...this.#networks.vrfs, ...this.#containers.vrfs])].sort(compareVrfs);
  }

  get containers(): Iterable<Container> {
    return this.#containers.all;
  }

  /** The containers of a VRF. */
  inVrf(vrf: string): readonly Container[] {
    return this.#containers.inVrf(vrf);
  }

  find(id: string): Container | undefined {
    return this.#containers.get(id);
  }

  /** Returns the container with this ID. @throws PoolError `network_not_found` */
  container(id: string): Container {
    const container = this.find(id);
    if (!container) throw new PoolError('network_not_found', `No container has the id ${id}`, { network: id });
    return container;
  }

  /** Returns the containers whose name or CIDR is `label`; there is at most one in each VRF. @param vrf undefined searches all VRFs */
  labelled(label: string, vrf?: string): readonly Container[] {
    return this.#containers.labelled(label, vrf);
  }

  /** Applies a container event. It cannot fail, because {@link ../rules/container-invariants.ts} has already rejected invalid events. */
  apply(event: ContainerEvent): void {
    const { network: id, at, vrf } = event;
    const container = this.#containers.get(id);
    if (event.type === 'container_added') {
      const cidr = parseCidr(event.cidr);
      if (!cidr) return;
      const { created_at = at, updated_at = created_at } = event;
      const added = new Container(id, cidr, settingsOf(event), created_at, vrf);
      added.updated_at = updated_at;
      added.created_by = creatorOf(event);
      this.#containers.add(added);
      this.added(added);
    } else if (container && event.type === 'container_updated') {
      this.#containers.rename(container, () => (container.settings = settingsOf(event)));
      container.updated_at = at;
    } else if (container) {
      this.#containers.remove(container);
      this.removed(container);
    }
  }

  /** Yields the direct children of a container in address order. The tree may change between two steps. */
  *children({ vrf, cidr }: Pick<Container, 'vrf' | 'cidr'>, from = cidr.base): Generator<Block, void, void> {
    const end = lastAddress(cidr);
    for (let at = from; at <= end;) {
      const next = this.#next(vrf, cidr.family, at, cidr.prefixLength + 1);
      if (!next || next.cidr.base > end) return;
      at = lastAddress(next.cidr) + 1n; // read now, as the child may be removed before the next step
      yield next;
    }
  }

  /**
   * Yields all blocks of a VRF and address family from a position on, each container before its contents. Each step yields either one
   * container, or a run of networks up to the next container. The tree may change between two steps.
   *
   * @param place a result of {@link placeAfter}; by default, the iteration starts at the beginning
   */
  *from(vrf: string, family: 4 | 6, place: TreePlace = { address: 0n, shortest: 0 }): Generator<Block[], void, void> {
    for (let next = place; ;) {
      const run = this.#run(vrf, family, next);
      const last = run.at(-1);
      if (!last) return;
      next = placeAfter(last); // read now, as the block may be removed before the next step
      yield run;
    }
  }

  /** Returns the first container that lies inside a CIDR and is smaller than that CIDR. */
  within(cidr: Cidr, vrf: string): Container | undefined {
    const [first] = this.allWithin(cidr, vrf);
    return first;
  }

  /** Yields the containers that lie inside a CIDR and are smaller than that CIDR, parents before their children. */
  *allWithin(cidr: Cidr, vrf: string): Generator<Container, void, void> {
    const after = ({ family, base, prefixLength }: Cidr) => this.#containers.next(vrf, family, base, prefixLength + 1);
    for (let next = after(cidr); next && next.cidr.base <= lastAddress(cidr); next = after(next.cidr)) yield next;
  }

  /** The container with exactly this CIDR. */
  at(cidr: Cidr, vrf: string): Container | undefined {
    const found = this.#containers.around(cidr, vrf);
    return found?.cidr.prefixLength === cidr.prefixLength ? found : undefined;
  }

  /** Returns the smallest container around a block, if any. A network may have the same CIDR as its container. */
  parent({ kind, vrf, cidr }: Place): Container | undefined {
    return this.#containers.around(cidr, vrf, kind === 'container' ? cidr.prefixLength - 1 : cidr.prefixLength);
  }

  /** Returns the direct child of a container that includes an address, or undefined if the address is free. */
  childAt(container: Container, address: bigint): Block | undefined {
    const { vrf, cidr } = container;
    const { family } = cidr;
    const single = { family, base: address, prefixLength: BITS[family] };
    let child = this.#containers.around(single, vrf);
    for (let outer = child; outer && outer !== container; outer = this.parent(outer)) child = outer;
    if (child && child !== container) return child;
    const network = this.#networks.next(vrf, family, address);
    return network && network.cidr.base <= address ? network : undefined;
  }

  /** Returns the free space of a container: the addresses that belong to none of its children. */
  free(container: Container): FreeBlocks {
    for (;;) {
      const { free } = container;
      if (free && free.unknown > lastAddress(container.cidr)) return free;
      const steps = this.findFree(container);
      while (!steps.next().done) continue;
    }
  }

  /**
   * Computes the result of {@link free} in steps, between which the tree may change. The result is cached in the container.
   *
   * @yields the number of children that the step processed
   */
  *findFree(container: Container): Generator<number, void, void> {
    const { vrf, cidr } = container;
    const free = (container.free ??= new FreeBlocks(cidr));
    const end = lastAddress(cidr);
    while (free.unknown <= end) {
      const run = this.#run(vrf, cidr.family, { address: free.unknown, shortest: cidr.prefixLength + 1 });
      const children = run.filter((block) => block.cidr.base <= end);
      for (const child of children) free.learn(child.cidr);
      if (children.length === 0) free.learn(undefined);
      yield children.length;
    }
  }

  /** Updates the parent's free space. Call it after a block was added. */
  added(block: Place): void {
    this.parent(block)?.free?.delete(block.cidr);
  }

  /** Updates the parent's free space. Call it after a block was removed. */
  removed(block: Place): void {
    const parent = this.parent(block);
    if (!parent) return;
    if (block.kind === 'container') {
      parent.free = undefined; // recomputed later, because the parent inherits the children
    } else {
      parent.free?.add(block.cidr);
    }
  }

  /** Returns the next blocks from a position on: either one container, or a batch of networks up to the next container. */
  #run(vrf: string, family: 4 | 6, { address, shortest }: TreePlace): Block[] {
    const container = this.#containers.next(vrf, family, address, shortest);
    const networks = this.#networks.batch(vrf, family, address);
    const isBehind = (network?: Network) => container && (!network || network.cidr.base >= container.cidr.base);
    if (!container || !isBehind(networks.at(-1))) return networks;
    return isBehind(networks[0]) ? [container] : networks.slice(0, networks.findIndex(isBehind));
  }

  /** Returns the next block from an address on. A container comes before a network that begins at the same address. */
  #next(vrf: string, family: 4 | 6, address: bigint, shortest: number): Block | undefined {
    const container = this.#containers.next(vrf, family, address, shortest);
    const network = this.#networks.next(vrf, family, address);
    return container && (!network || container.cidr.base <= network.cidr.base) ? container : network;
  }
}

/** Returns the position after a block, at which {@link Tree.from} resumes. */
export function placeAfter({ kind, cidr }: Place): TreePlace {
  if (kind === 'container') return { address: cidr.base, shortest: cidr.prefixLength + 1 };
  return { address: lastAddress(cidr) + 1n, shortest: 0 };
}

export function isContainerEvent(event: PoolEvent): event is ContainerEvent {
  return event.type.startsWith('container_');
}

function settingsOf({ name, description, tags, meta, drain, status }: ContainerSettings): ContainerSettings {
  return {
    ...(name !== undefined && { name }),
    ...(description !== undefined && { description }),
    ...(tags && { tags }),
    ...(meta && { meta }),
    ...(drain && { drain }),
    ...(status && { status }),
  };
}
