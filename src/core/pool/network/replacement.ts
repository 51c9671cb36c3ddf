import type { Steps } from '../../../base/collections/steps.ts';
import type { NetworksReshaped } from '../events/events.ts';
import type { LocatedAllocation } from '../allocation/located-allocation.ts';
import type { Network } from './network.ts';
import { copyContents, findSharedOwner } from './reshape.ts';

/**
 * The new networks that a split, merge, or move creates to replace existing networks. They are filled while no reader can reach them, so
 * that applying the event only has to swap them in:
 *
 *     fill                 exchange               discard
 *     before ──► parts     pool ─┬─╳ before       whichever of the two is not in the pool
 *                                └──► parts
 */
export class NetworkReplacement {
  readonly before: readonly Network[];
  readonly parts: readonly Network[];
  /** The result of {@link findSharedOwner} for the networks of a merge. */
  sharedOwner: LocatedAllocation | undefined;
  /** `stale` means that one of the old networks has changed since filling began. */
  state: 'filling' | 'filled' | 'stale' | 'exchanged' = 'filling';
  readonly #outcome: string;

  /** @param parts the new networks, which must be empty and not yet in the address space */
  constructor(event: NetworksReshaped, before: readonly Network[], parts: readonly Network[]) {
    this.before = before;
    this.parts = parts;
    this.#outcome = outcomeOf(event);
  }

  /** Looks for an owner with allocations in two of the networks, which prevents a merge. */
  *check(): Steps {
    if (this.before.length > 1) this.sharedOwner = yield* findSharedOwner(this.before);
  }

  *fill(): Steps {
    if (!this.sharedOwner) {
      for (const network of this.before) yield* copyContents(network, this.parts);
    }
    if (this.state === 'filling') this.state = 'filled';
  }

  /** Marks this replacement as stale if `network` is one of the old networks. Call it whenever any network changes. */
  noteChange(network: Network): void {
    if (this.state !== 'exchanged' && this.before.includes(network)) this.state = 'stale';
  }

  /** Whether the new networks are filled and match the event. The event's time and actor may differ from those of the prepared event. */
  isReadyFor(event: NetworksReshaped): boolean {
    return this.state === 'filled' && outcomeOf(event) === this.#outcome;
  }

  /** Frees the records of the unused networks: the old ones after the swap, and otherwise the new ones. */
  *discard(): Steps {
    for (const network of this.state === 'exchanged' ? this.before : this.parts) yield* network.discard();
  }
}

/** Returns a key for comparing the outcomes of two events. It omits the retired addresses, because they carry the event's time. */
function outcomeOf({ network, vrf, to_vrf, merged, parts }: NetworksReshaped): string {
  return JSON.stringify([network, vrf, to_vrf, merged, parts.map(({ retired: _, ...part }) => part)]);
}
