import type { Registration, SegmentEnding } from './registration.ts';

/** The number of recent segments whose digests are kept, because other nodes publish their digests a few seconds later. */
const REMEMBERED = 64;

/** Compares this node's digest at the end of each segment with the other nodes' digests. They differ only if a node's state is wrong. */
export class ConsistencyChecker {
  readonly #digests = new Map<number, string>();
  readonly #others: () => Registration['endings'];
  /** The last segment that has ended here. */
  last: SegmentEnding | undefined;

  constructor(others: () => Registration['endings']) {
    this.#others = others;
  }

  add(ending: SegmentEnding): void {
    this.last = ending;
    this.#digests.set(ending.segment, ending.digest);
    this.#digests.delete(ending.segment - REMEMBERED);
  }

  /** Whether another node computed the same digest at the end of this segment or a later one. Always true if there is no other node. */
  confirms(segment: number): boolean {
    const others = this.#others();
    return others.length === 0 || others.some((other) => other && other.segment >= segment && this.#isSame(other));
  }

  /**
   * Returns `by most` if a majority of the nodes that can be compared disagrees with this node's digest, and `by half` for a tie, where
   * nobody knows who is right.
   */
  get dispute(): 'by half' | 'by most' | undefined {
    const { same, different } = this.replicas;
    if (different > same + 1) return 'by most';
    return different === same + 1 ? 'by half' : undefined;
  }

  /** Counts the other nodes whose latest digest matches or differs from this node's. Nodes that cannot be compared are left out. */
  get replicas(): { readonly same: number; readonly different: number } {
    const known = this.#others().filter((other) => other && this.#digests.has(other.segment));
    const same = known.filter((other) => other && this.#isSame(other)).length;
    return { same, different: known.length - same };
  }

  /** Compares digests. A digest also covers all earlier segments, so a match confirms those too. */
  #isSame({ segment, digest }: SegmentEnding): boolean {
    return this.#digests.get(segment) === digest;
  }
}
