import type { Cidr } from '../../../base/net/cidr.ts';
import type { ContainerEvent } from '../events/events.ts';
import type { Container } from '../tree/container.ts';
import { NetworkIndex } from '../tree/network-index.ts';
import { Tree } from '../tree/tree.ts';

/** The containers as they would be after some events. The stored tree never changes. */
export class TreeOverlay {
  readonly #base: Tree;
  #added: Tree | undefined;
  /** The IDs of the stored containers that have been removed. */
  readonly #removed = new Set<string>();

  constructor(base: Tree) {
    this.#base = base;
  }

  find(id: string): Container | undefined {
    return this.#added?.find(id) ?? this.#unlessRemoved(this.#base.find(id));
  }

  at(cidr: Cidr, vrf: string): Container | undefined {
    return this.#added?.at(cidr, vrf) ?? this.#unlessRemoved(this.#base.at(cidr, vrf));
  }

  within(cidr: Cidr, vrf: string): Container | undefined {
    for (const stored of this.#base.allWithin(cidr, vrf)) if (this.#unlessRemoved(stored)) return stored;
    return this.#added?.within(cidr, vrf);
  }

  apply(event: ContainerEvent): void {
    (this.#added ??= new Tree(new NetworkIndex())).apply(event);
    if (event.type === 'container_removed') this.#removed.add(event.network);
  }

  #unlessRemoved(stored: Container | undefined): Container | undefined {
    return stored && !this.#removed.has(stored.id) ? stored : undefined;
  }
}
