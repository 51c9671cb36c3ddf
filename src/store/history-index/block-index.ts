import { DEFAULT_VRF } from '../../net/vrf.ts';
import { otherNetworksOf } from '../../pool/reshape-event.ts';
import type { DomainEvent } from '../reducers.ts';
import type { Where } from '../history.ts';

/** What {@link BlockIndex} has, as JSON. */
export type StoredPlaces = readonly (readonly [
  vrf: string,
  networks: readonly (readonly [network: string, blocks: number[]])[],
])[];

interface VrfBlocks {
  readonly networks: Map<string, number[]>;
  /** Those of all its networks, so that a search for a whole VRF need not visit each. */
  readonly all: Set<number>;
}

/**
 * In which blocks of a part of the history each network has events. What a block is, the part decides: some of its bytes, a record,
 * or a chunk. So a search for few networks takes as long as these have events, whatever happens in all others.
 */
export class BlockIndex {
  readonly #vrfs = new Map<string, VrfBlocks>();

  constructor(stored: StoredPlaces = []) {
    this.load(stored);
  }

  /** Adds networks that it does not have yet. */
  load(stored: StoredPlaces): void {
    for (const [vrf, loaded] of stored) {
      for (const [id, blocks] of loaded) {
        const { networks, all } = this.#blocksOf(vrf);
        networks.set(id, blocks);
        for (const block of blocks) all.add(block);
      }
    }
  }

  /** Call it in the order of the blocks. @param last if the event extends over several blocks */
  add(event: DomainEvent, first: number, last = first): void {
    if (event.network === undefined) return;
    this.#add(event.network, event.vrf ?? DEFAULT_VRF, first, last);
    for (const { network, vrf } of otherNetworksOf(event)) this.#add(network, vrf, first, last);
  }

  #add(network: string, vrf: string, first: number, last: number): void {
    const { networks, all } = this.#blocksOf(vrf);
    let blocks = networks.get(network);
    if (!blocks) networks.set(network, (blocks = []));
    for (let block = Math.max(first, (blocks.at(-1) ?? -1) + 1); block <= last; block++) {
      blocks.push(block);
      all.add(block);
    }
  }

  #blocksOf(vrf: string): VrfBlocks {
    let blocks = this.#vrfs.get(vrf);
    if (!blocks) this.#vrfs.set(vrf, (blocks = { networks: new Map(), all: new Set() }));
    return blocks;
  }

  /**
   * The blocks with events of some networks, in their order; undefined: all may have some.
   *
   * @param to when the last event of this part happened; milliseconds since 1970
   */
  find({ network: only, within }: Where, to = Infinity): number[] | undefined {
    if (only === undefined && !within) return undefined;
    const counts = (since?: number) => since !== undefined && since <= to;
    const found = new Set<number>();
    for (const [vrf, { networks, all }] of this.#vrfs) {
      const isWhole = !within || counts(within.vrfs.get(vrf));
      if (isWhole && only === undefined) for (const block of all) found.add(block);
      const ids = only !== undefined ? [only] : isWhole ? [] : within.networks.keys();
      for (const id of ids)
        if (isWhole || counts(within.networks.get(id))) for (const block of networks.get(id) ?? []) found.add(block);
    }
    return [...found].sort((a, b) => a - b);
  }

  /** How many numbers it has: eight bytes each, at most. */
  get size(): number {
    let size = 0;
    for (const { networks } of this.#vrfs.values()) for (const blocks of networks.values()) size += 1 + blocks.length;
    return size;
  }

  /** Each network alone, for {@link load}. */
  *[Symbol.iterator](): Generator<StoredPlaces[number]> {
    for (const [vrf, { networks }] of this.#vrfs) for (const network of networks) yield [vrf, [network]];
  }

  stored(): StoredPlaces {
    return [...this.#vrfs].map(([vrf, { networks }]) => [vrf, [...networks]]);
  }
}
