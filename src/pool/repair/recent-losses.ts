import { ownerKey } from '../allocation/allocation.ts';
import type { InNetwork, IpAdopted, IpReleased, IpUpdated, Owner } from '../events/events.ts';

/** The size of the ring buffer. A loss must stay in it even if a bulk release lies between two commits that were in flight together. */
export const REMEMBERED_LOSSES = 65_536;

/** An address that an owner lost. That owner is `from` for a takeover, and the event's own owner for a release. */
interface Loss extends Owner, InNetwork {
  readonly ip: string;
  readonly from?: Owner;
}

/**
 * A ring buffer of the latest releases and takeovers during replay. Adding is a single assignment and searching is linear, because
 * searches are rare.
 */
export class RecentLosses {
  readonly #ring: Loss[] = [];
  #count = 0;

  add(loss: Loss): void {
    this.#ring[this.#count++ % REMEMBERED_LOSSES] = loss;
  }

  /** Whether the owner that an event expects at its address has recently lost that address. */
  explains(event: IpUpdated | IpAdopted | IpReleased): boolean {
    const owner = loserOf(event);
    return this.#ring.some((loss) => loss.ip === event.ip && loss.vrf === event.vrf && loserOf(loss) === owner);
  }
}

function loserOf(loss: Loss): string | undefined {
  return ownerKey(loss.from ?? loss);
}
