import { PoolError } from '../../errors.ts';
import { BITS } from '../../net/address.ts';
import { type Cidr, lastAddress, parseCidr } from '../../net/cidr.ts';
import { compareVrfs } from '../../net/vrf.ts';
import { creatorOf } from '../creator.ts';
import { Container } from './container.ts';
import { ContainerIndex } from './container-index.ts';
import type { ContainerEvent, PoolEvent } from '../events.ts';
import { FreeBlocks } from './free-blocks.ts';
import type { ContainerSettings } from '../network-settings.ts';
import type { Network } from '../network.ts';
import type { NetworkIndex } from './network-index.ts';

/** A part of the address space: what lies in it directly are its children. */
export type Block = Container | Network;

type Place = Pick<Block, 'kind' | 'vrf' | 'cidr'>;

/** Where an iteration goes on: at an address, and there with containers of at least this prefix length. */
export interface TreePlace {
  readonly address: bigint;
  readonly shortest: number;
}

/** What contains what, derived from the addresses. */
export class Tree {
  readonly #networks: NetworkIndex;
  readonly #containers = new ContainerIndex();

  constructor(networks: NetworkIndex) {
    this.#networks = networks;
  }

  /** The VRFs that have networks or containers; `default` first. */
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

  /** The container of an id. @throws PoolError `network_not_found` */
  container(id: string): Container {
    const container = this.find(id);
    if (!container) throw new PoolError('network_not_found', `No container has the id ${id}`, { network: id });
    return container;
  }

  /** The containers with a name or CIDR, at most one in each VRF. */
  labelled(label: string): readonly Container[] {
    return this.#containers.labelled(label);
  }

  /** Changes the containers. Cannot fail, because {@link ../rules/container-invariants.ts} finds events that contradict the state before. */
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

  /** What lies in a container and in no smaller one, in order. Safe against changes between two steps. */
  *children({ vrf, cidr }: Pick<Container, 'vrf' | 'cidr'>, from = cidr.base): Generator<Block, void, void> {
    const end = lastAddress(cidr);
    for (let at = from; at <= end;) {
      const next = this.#next(vrf, cidr.family, at, cidr.prefixLength + 1);
      if (!next || next.cidr.base > end) return;
      at = lastAddress(next.cidr) + 1n; // it may be removed before the next step
      yield next;
    }
  }

  /**
   * Everything of a VRF and family from a place on, each container before what is in it. A step is one container, or networks
   * between which no container begins. Safe against changes between two steps.
   *
   * @param place as {@link placeAfter} returns it; undefined: from the beginning
   */
  *from(vrf: string, family: 4 | 6, place: TreePlace = { address: 0n, shortest: 0 }): Generator<Block[], void, void> {
    for (let next = place; ;) {
      const run = this.#run(vrf, family, next);
      const last = run.at(-1);
      if (!last) return;
      next = placeAfter(last); // it may be removed before the next step
      yield run;
    }
  }

  /** The first container that lies within a CIDR and is smaller. */
  within(cidr: Cidr, vrf: string): Container | undefined {
    const [first] = this.allWithin(cidr, vrf);
    return first;
  }

  /** The containers that lie within a CIDR and are smaller, each before those that it contains. */
  *allWithin(cidr: Cidr, vrf: string): Generator<Container, void, void> {
    const after = ({ family, base, prefixLength }: Cidr) => this.#containers.next(vrf, family, base, prefixLength + 1);
    for (let next = after(cidr); next && next.cidr.base <= lastAddress(cidr); next = after(next.cidr)) yield next;
  }

  /** The container with exactly this CIDR. */
  at(cidr: Cidr, vrf: string): Container | undefined {
    const found = this.#containers.around(cidr, vrf);
    return found?.cidr.prefixLength === cidr.prefixLength ? found : undefined;
  }

  /** The smallest container that a block lies in; undefined: none. A network may be all of its container. */
  parent({ kind, vrf, cidr }: Place): Container | undefined {
    return this.#containers.around(cidr, vrf, kind === 'container' ? cidr.prefixLength - 1 : cidr.prefixLength);
  }

  /** The child of a container that has an address; undefined: it is free. */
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

  /** What none of the children of a container has. */
  free(container: Container): FreeBlocks {
    for (;;) {
      const { free } = container;
      if (free && free.unknown > lastAddress(container.cidr)) return free;
      const steps = this.findFree(container);
      while (!steps.next().done) continue;
    }
  }

  /**
   * Prepares {@link free} in steps, between which anything may change. It is done once for each container that needs it.
   *
   * @yields how many children a step had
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

  /** Call it after a block was added. */
  added(block: Place): void {
    this.parent(block)?.free?.delete(block.cidr);
  }

  /** Call it after a block was removed. */
  removed(block: Place): void {
    const parent = this.parent(block);
    if (!parent) return;
    if (block.kind === 'container')
      parent.free = undefined; // it has what was in that one
    else parent.free?.add(block.cidr);
  }

  /** What begins at a place or later: a container, or networks up to the next container. */
  #run(vrf: string, family: 4 | 6, { address, shortest }: TreePlace): Block[] {
    const container = this.#containers.next(vrf, family, address, shortest);
    const networks = this.#networks.batch(vrf, family, address);
    const isBehind = (network?: Network) => container && (!network || network.cidr.base >= container.cidr.base);
    if (!container || !isBehind(networks.at(-1))) return networks;
    return isBehind(networks[0]) ? [container] : networks.slice(0, networks.findIndex(isBehind));
  }

  /** What begins at an address or later; a container before the network that has all of it. */
  #next(vrf: string, family: 4 | 6, address: bigint, shortest: number): Block | undefined {
    const container = this.#containers.next(vrf, family, address, shortest);
    const network = this.#networks.next(vrf, family, address);
    return container && (!network || container.cidr.base <= network.cidr.base) ? container : network;
  }
}

/** The place behind a block, where {@link Tree.from} goes on. */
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
