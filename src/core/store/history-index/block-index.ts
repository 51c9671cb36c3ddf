import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { otherNetworksOf } from '../../pool/events/reshape-event.ts';
import type { DomainEvent } from '../reducers.ts';
import type { HistorySearch } from '../history.ts';

/** The contents of a {@link BlockIndex} as JSON. */
export type StoredPlaces = readonly (readonly [
  vrf: string,
  networks: readonly (readonly [network: string, blocks: number[]])[],
])[];

/** For each event type, the blocks that contain such events without a network. */
export type StoredTypeBlocks = readonly (readonly [type: string, blocks: number[]])[];

/** Whether a {@link BlockIndex} may narrow a search. */
export function selectsBlocks({ network, within, exceptTypes }: HistorySearch): boolean {
  return (network ?? within ?? exceptTypes) !== undefined;
}

interface VrfBlocks {
  readonly networks: Map<string, number[]>;
  /** The blocks of all networks in the VRF, so that a search for a whole VRF need not visit each network. */
  readonly all: Set<number>;
}

/**
 * Maps each network to the blocks that contain its events, within one part of the history. Depending on the store, a block is a range of
 * bytes, a record, or a chunk. A search for a few networks therefore skips the blocks that have none of their events.
 *
 * Events without a network are indexed by type, so that the audit log can skip months in which hosts have only reported that they are alive.
 */
export class BlockIndex {
  readonly #vrfs = new Map<string, VrfBlocks>();
  /** Undefined if an earlier release made the index. */
  readonly #types: Map<string, number[]> | undefined;

  /** Creates an empty index, or loads a stored one. */
  constructor(stored?: StoredPlaces, types?: StoredTypeBlocks) {
    this.#types = stored && !types ? undefined : new Map(types);
    this.load(stored ?? []);
  }

  /** Adds stored entries. Their networks must not be in the index yet. */
  load(stored: StoredPlaces): void {
    for (const [vrf, loaded] of stored) {
      for (const [id, blocks] of loaded) {
        const { networks, all } = this.#blocksOf(vrf);
        networks.set(id, blocks);
        for (const block of blocks) all.add(block);
      }
    }
  }

  /** Indexes an event. Events must be added in block order. @param last the last block, if the event extends over several */
  add(event: DomainEvent, first: number, last = first): void {
    if (event.network === undefined) {
      this.#addType(event.type, first, last);
      return;
    }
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

  #addType(type: string, first: number, last: number): void {
    if (!this.#types) return;
    let blocks = this.#types.get(type);
    if (!blocks) this.#types.set(type, (blocks = []));
    for (let block = Math.max(first, (blocks.at(-1) ?? -1) + 1); block <= last; block++) blocks.push(block);
  }

  #blocksOf(vrf: string): VrfBlocks {
    let blocks = this.#vrfs.get(vrf);
    if (!blocks) this.#vrfs.set(vrf, (blocks = { networks: new Map(), all: new Set() }));
    return blocks;
  }

  /**
   * Returns the blocks that may contain matching events, in order, or undefined if all blocks must be read.
   *
   * @param to the time of the last event in this part of the history, in milliseconds since 1970
   */
  find({ network: only, within, exceptTypes }: HistorySearch, to = Infinity): number[] | undefined {
    const found = new Set<number>();
    if (only === undefined && !within) {
      if (!exceptTypes || !this.#types) return undefined;
      for (const [type, blocks] of this.#types) {
        if (!exceptTypes.includes(type)) for (const block of blocks) found.add(block);
      }
    }
    const counts = (since?: number) => since !== undefined && since <= to;
    for (const [vrf, { networks, all }] of this.#vrfs) {
      const isWhole = !within || counts(within.vrfs.get(vrf));
      if (isWhole && only === undefined) for (const block of all) found.add(block);
      const ids = only !== undefined ? [only] : isWhole ? [] : within.networks.keys();
      for (const id of ids) {
        if (isWhole || counts(within.networks.get(id))) for (const block of networks.get(id) ?? []) found.add(block);
      }
    }
    return [...found].sort((a, b) => a - b);
  }

  /** The size of the index, counted in numbers of at most eight bytes each. */
  get size(): number {
    let size = 0;
    for (const { networks } of this.#vrfs.values()) for (const blocks of networks.values()) size += 1 + blocks.length;
    for (const blocks of this.#types?.values() ?? []) size += 1 + blocks.length;
    return size;
  }

  /** Yields one entry per network, in the format that {@link load} accepts. */
  *[Symbol.iterator](): Generator<StoredPlaces[number]> {
    for (const [vrf, { networks }] of this.#vrfs) for (const network of networks) yield [vrf, [network]];
  }

  stored(): StoredPlaces {
    return [...this.#vrfs].map(([vrf, { networks }]) => [vrf, [...networks]]);
  }

  storedTypes(): StoredTypeBlocks | undefined {
    return this.#types && [...this.#types];
  }
}
