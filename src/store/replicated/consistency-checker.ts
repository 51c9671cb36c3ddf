import type { Ending, Registration } from './registration.ts';

/** Segments whose digests are remembered: other nodes publish theirs a few seconds later. */
const REMEMBERED = 64;

/** Compares the digest of this node at the end of a segment with those of the other nodes. All are equal unless one is damaged. */
export class ConsistencyChecker {
  readonly #digests = new Map<number, string>();
  readonly #others: () => Registration['endings'];
  /** The last segment that has ended here. */
  last: Ending | undefined;

  constructor(others: () => Registration['endings']) {
    this.#others = others;
  }

  add(ending: Ending): void {
    this.last = ending;
    this.#digests.set(ending.segment, ending.digest);
    this.#digests.delete(ending.segment - REMEMBERED);
  }

  /** Whether another node, if there is one, came to the same digest at the end of a segment. */
  confirms(segment: number): boolean {
    const others = this.#others();
    return others.length === 0 || others.some((other) => other && other.segment >= segment && this.#isSame(other));
  }

  /** Whether most nodes have another digest than this one, or so many that nobody can tell which are right. */
  get dispute(): 'by half' | 'by most' | undefined {
    const { same, different } = this.replicas;
    if (different > same + 1) return 'by most';
    return different === same + 1 ? 'by half' : undefined;
  }

  /** The other nodes whose last digest this node can compare, by whether it has the same. */
  get replicas(): { readonly same: number; readonly different: number } {
    const known = this.#others().filter((other) => other && this.#digests.has(other.segment));
    const same = known.filter((other) => other && this.#isSame(other)).length;
    return { same, different: known.length - same };
  }

  /** The digest covers everything before the segment, too. */
  #isSame({ segment, digest }: Ending): boolean {
    return this.#digests.get(segment) === digest;
  }
}
