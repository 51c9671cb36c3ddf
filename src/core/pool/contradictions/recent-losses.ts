import { ownerKey } from '../allocation/allocation.ts';
import type { EventNetwork, IpAdopted, IpReleased, IpUpdated, Owner } from '../events/events.ts';

/**
 * How many releases and takeovers are remembered. Replay must still find the one that made a later event stale, even if a bulk release was
 * recorded between the two.
 */
export const REMEMBERED_LOSSES = 65_536;

/**
 * A release or takeover, by which an owner lost an address. That owner is `from` for a takeover, and the event's own owner for a release.
 */
interface Loss extends Owner, EventNetwork {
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

  /**
   * Whether the owner that `event` expects at its address has lost that address in a remembered release or takeover. Such a loss explains
   * why the event is stale.
   */
  explains(event: IpUpdated | IpAdopted | IpReleased): boolean {
    const owner = loserOf(event);
    return this.#ring.some((loss) => loss.ip === event.ip && loss.vrf === event.vrf && loserOf(loss) === owner);
  }
}

function loserOf(loss: Loss): string | undefined {
  return ownerKey(loss.from ?? loss);
}
