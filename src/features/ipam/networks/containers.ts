import { type Cidr, contains } from '../../../base/net/cidr.ts';
import { compareVrfs } from '../../../base/net/vrf.ts';
import { invalidCursor } from '../../../base/errors.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import {
  type ContainerSpec,
  decideAddContainer,
  decideRemoveContainer,
  decideUpdateContainer,
} from '../../../core/pool/decide/container.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { type Committing, withoutCommit } from '../../../core/engine/commit/dry-run.ts';
import { addressSpaceOf, blockEventsOf } from '../../../core/pool/snapshot/snapshot.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { nextSlice, stopIfAbandoned } from '../../../base/timing/time-slicer.ts';
import { newId } from '../../../core/engine/id.ts';
import { decideIf, type Precondition } from '../../../core/engine/commit/precondition.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isFrom, parseTreePosition } from './tree-position.ts';
import { findAdded } from './repeated-addition.ts';
import type { Core } from '../../../core/engine/core.ts';

export type { Block, Container, ContainerSpec };

type DecideChange = (container: Container, origin: Origin) => PoolEvent[];

/** A network or container, and where it is in the tree that the caller sees. */
export interface TreeEntry {
  readonly block: Block;
  /** The smallest container that encloses the block. */
  readonly parent: Container | undefined;
  /** The number of containers that enclose the block. */
  readonly depth: number;
}

interface TreeQuery {
  readonly vrf?: string | undefined;
  /** The cursor after which the list continues; see {@link ./tree-position.ts}. */
  readonly after?: string | undefined;
  /** A prefilter. Networks that fail it are skipped, which is much cheaper than building their entries. */
  readonly isNeeded?: ((block: Block) => boolean) | undefined;
}

/** How many entries a list visits before it yields to the event loop: about a millisecond of work. */
const SLICE = 250;
/** How many networks a list can skip in the time that one entry takes. */
const SKIPPED = 8;

/** The use cases of containers, and of the tree that they make with the networks. */
export class Containers {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  /** Whether a scope can see more than one VRF. */
  hasSeveralVrfs(scope: Scope): boolean {
    return this.#core.visibility.vrfs(scope).length > 1;
  }

  /**
   * Returns the network or container with this ID, name, or CIDR. If a network and a container have the same CIDR, the network wins.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async resolve(scope: Scope, text: string, vrf?: string): Promise<Block> {
    const { transactions, visibility } = this.#core;
    await transactions.latest(scope);
    return visibility.resolveBlock(scope, text, vrf);
  }

  /**
   * Adds a container. Existing networks and containers inside its CIDR become its contents.
   *
   * @throws PoolError as {@link decideAddContainer}; `forbidden` for a caller that is limited to certain networks, because the container
   * may include other networks
   */
  add(
    scope: Scope,
    spec: ContainerSpec & { readonly cidr: Cidr },
    id = newId('net', this.#core.random),
  ): Promise<Container> {
    return this.#add(this.#core.transactions, scope, spec, id);
  }

  /** Decides as {@link add} does, and changes nothing. */
  previewAddition(scope: Scope, spec: ContainerSpec & { readonly cidr: Cidr }): Promise<Container> {
    return this.#add(withoutCommit(this.#core.transactions), scope, spec, newId('net', this.#core.random));
  }

  #add(
    transactions: Committing,
    scope: Scope,
    spec: ContainerSpec & { readonly cidr: Cidr },
    id: string,
  ): Promise<Container> {
    const { pool, visibility } = this.#core;
    return transactions.commitExclusive(
      scope,
      () => id,
      (origin) => {
        visibility.requireVrf(scope, spec.vrf);
        const added = findAdded(visibility, scope, id, spec);
        if (added?.kind === 'container') return { events: [], result: added };

        const events = decideAddContainer(pool, id, spec, origin);
        return { events, result: addressSpaceOf(events).tree.container(id) };
      },
    );
  }

  /** Changes the settings that are present. @throws PoolError as {@link decideUpdateContainer}, and as the precondition */
  update(
    scope: Scope,
    text: string,
    spec: ContainerSpec,
    vrf?: string,
    precondition?: Precondition<Container>,
  ): Promise<Container> {
    return this.#change(scope, text, vrf, this.#updateOf(spec, precondition));
  }

  /** Decides as {@link update} does, and changes nothing. Returns a changed copy of the container. */
  previewUpdate(
    scope: Scope,
    text: string,
    spec: ContainerSpec,
    vrf?: string,
    precondition?: Precondition<Container>,
  ): Promise<Container> {
    const { transactions, visibility } = this.#core;
    const find = () => visibility.resolveContainer(scope, text, vrf);
    return withoutCommit(transactions).commitExclusive(
      scope,
      () => find().id,
      (origin) => {
        const container = find();
        const events = this.#updateOf(spec, precondition)(container, origin);
        return {
          events,
          result: addressSpaceOf([...blockEventsOf(container), ...events]).tree.container(container.id),
        };
      },
    );
  }

  #updateOf(spec: ContainerSpec, precondition: Precondition<Container> | undefined): DecideChange {
    return (container, origin) =>
      decideIf(precondition?.(container), () => decideUpdateContainer(this.#core.pool, container, spec, origin));
  }

  /**
   * Removes a container; the networks and containers inside it stay.
   *
   * @param keepMs for how long it can be restored
   * @throws PoolError `network_not_found`, and as the precondition
   */
  async remove(
    scope: Scope,
    text: string,
    vrf?: string,
    precondition?: Precondition<Container>,
    keepMs = this.#core.keepDeletedMs,
  ): Promise<void> {
    await this.#change(scope, text, vrf, (container, origin) =>
      decideIf(precondition?.(container), () => decideRemoveContainer(container, origin, keepMs)),
    );
  }

  /**
   * Lists networks and containers in address order, each container before its contents. They are yielded in slices, and other requests are
   * served between slices.
   *
   * @throws PoolError `invalid_request`
   */
  async *tree(scope: Scope, { vrf, after, isNeeded }: TreeQuery): AsyncGenerator<TreeEntry[]> {
    const { pool, transactions, visibility } = this.#core;
    const position = after === undefined ? undefined : parseTreePosition(after);
    if (after !== undefined && !position) throw invalidCursor();
    transactions.local();
    for (const { vrf: name, only } of visibility.vrfs(scope, vrf)) {
      if (only) {
        yield* this.#entries(scope, singly(only.filter((block) => !position || isFrom(position, block))), isNeeded);
        continue;
      }
      for (const family of [4, 6] as const) {
        const order = position ? compareVrfs(name, position.vrf) || family - position.family : 1;
        if (order < 0) continue;
        yield* this.#entries(scope, pool.tree.from(name, family, order === 0 ? position : undefined), isNeeded);
      }
    }
  }

  /** Lists the direct children of a container. @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_request` for a network */
  async *children(scope: Scope, text: string, vrf?: string): AsyncGenerator<TreeEntry[]> {
    const { transactions, visibility } = this.#core;
    await transactions.latest(scope);
    yield* this.#entries(scope, singly(this.#childrenOf(scope, visibility.resolveContainer(scope, text, vrf))));
  }

  /** Yields the children of a container. A child container that the caller may not see is replaced by its own children. */
  *#childrenOf(scope: Scope, container: Container): Generator<Block> {
    const { pool, visibility } = this.#core;
    for (const block of pool.tree.children(container)) {
      if (block.kind === 'container' && !visibility.canSee(scope, block)) yield* this.#childrenOf(scope, block);
      else yield block;
    }
  }

  /** @param runs each run is either one container, or consecutive networks with no container beginning between them */
  async *#entries(
    scope: Scope,
    runs: Iterable<readonly Block[]>,
    isNeeded?: TreeQuery['isNeeded'],
  ): AsyncGenerator<TreeEntry[]> {
    const add = this.#placer(scope);
    const isListed = (block: Block) =>
      this.#core.visibility.canSee(scope, block) && (isNeeded?.(block) !== false || block.kind === 'container');
    let slice: TreeEntry[] = [];
    let visited = 0;
    for (const run of runs) {
      add(run.filter(isListed), slice);
      if (slice.length + (visited += run.length) / SKIPPED < SLICE) continue;
      yield slice;
      slice = [];
      visited = 0;
      await nextSlice();
      stopIfAbandoned(scope.isAbandoned);
    }
    yield slice;
  }

  /**
   * Returns a function that adds the entries of a run to a slice; call it with the runs in order. It is separate from {@link #entries}
   * because V8 takes 30 ms to compile a hot loop in an asynchronous generator, which is as long as listing 100,000 networks takes.
   */
  #placer(scope: Scope): (run: readonly Block[], slice: TreeEntry[]) => void {
    /** The visible containers that enclose the last entry, the largest first. */
    let around: Container[] | undefined;
    return (blocks, slice) => {
      for (let at = 0; at < blocks.length;) {
        const first = blocks[at] as Block;
        around ??= this.#around(scope, first);
        while (!isIn(around.at(-1), first)) around.pop();
        const parent = around.at(-1);
        // If the last block of the run is inside this parent too, all remaining blocks have the same parent.
        const end = isIn(parent, blocks.at(-1) ?? first) ? blocks.length : at + 1;
        for (; at < end; at++) slice.push({ block: blocks[at] as Block, parent, depth: around.length });
        if (first.kind === 'container') around.push(first);
      }
    };
  }

  #around(scope: Scope, block: Block): Container[] {
    const { pool, visibility } = this.#core;
    const parent = pool.tree.parent(block);
    if (!parent) return [];
    return [...this.#around(scope, parent), ...(visibility.canSee(scope, parent) ? [parent] : [])];
  }

  #change(scope: Scope, text: string, vrf: string | undefined, decide: DecideChange): Promise<Container> {
    const { transactions, visibility } = this.#core;
    const find = () => visibility.resolveContainer(scope, text, vrf);
    return transactions.commitExclusive(
      scope,
      () => find().id,
      (origin) => {
        const container = find();
        return { events: decide(container, origin), result: container };
      },
    );
  }
}

/** @param container undefined stands for the root of the tree, which contains every block */
function isIn(container: Container | undefined, block: Block): boolean {
  return !container || (container.vrf === block.vrf && contains(container.cidr, block.cidr));
}

function* singly(blocks: Iterable<Block>): Generator<Block[]> {
  for (const block of blocks) yield [block];
}
