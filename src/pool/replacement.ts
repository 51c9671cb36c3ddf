import type { Steps } from '../collections/steps.ts';
import type { NetworksReshaped } from './events.ts';
import type { LocatedAllocation } from './located-allocation.ts';
import type { Network } from './network.ts';
import { copyContents, findSharedOwner } from './reshape.ts';

/**
 * The networks that a split, merge, or move puts in the place of others. They are filled while nothing can reach them, so that the
 * event itself only exchanges them:
 *
 *     fill                 exchange               discard
 *     before ──► parts     pool ─┬─╳ before       whichever of the two is not in the pool
 *                                └──► parts
 */
export class Replacement {
  readonly before: readonly Network[];
  readonly parts: readonly Network[];
  /** What {@link findSharedOwner} has found in the networks of a merge. */
  sharedOwner: LocatedAllocation | undefined;
  /** `stale`: one of the networks has changed since the filling began. */
  state: 'filling' | 'filled' | 'stale' | 'exchanged' = 'filling';
  readonly #outcome: string;

  /** @param parts empty, and in no pool */
  constructor(event: NetworksReshaped, before: readonly Network[], parts: readonly Network[]) {
    this.before = before;
    this.parts = parts;
    this.#outcome = outcomeOf(event);
  }

  /** Looks for an owner that forbids a merge. */
  *check(): Steps {
    if (this.before.length > 1) this.sharedOwner = yield* findSharedOwner(this.before);
  }

  *fill(): Steps {
    for (const network of this.sharedOwner ? [] : this.before) yield* copyContents(network, this.parts);
    if (this.state === 'filling') this.state = 'filled';
  }

  /** Call it when a network of the pool changes. */
  noteChange(network: Network): void {
    if (this.state !== 'exchanged' && this.before.includes(network)) this.state = 'stale';
  }

  /** Whether it is ready for an event, which may have another time and actor than the one that it was made for. */
  isReadyFor(event: NetworksReshaped): boolean {
    return this.state === 'filled' && outcomeOf(event) === this.#outcome;
  }

  /** Frees the records of the networks that are not in the pool. */
  *discard(): Steps {
    for (const network of this.state === 'exchanged' ? this.before : this.parts) yield* network.discard();
  }
}

/** It leaves out the retired addresses, because they carry the time of the event. */
function outcomeOf({ network, vrf, to_vrf, merged, parts }: NetworksReshaped): string {
  return JSON.stringify([network, vrf, to_vrf, merged, parts.map(({ retired: _, ...part }) => part)]);
}
