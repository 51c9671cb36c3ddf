import { ownerKey } from './allocation.ts';
import type { InNetwork, IpAdopted, IpReleased, IpUpdated, Owner } from './events.ts';

/** Large enough for a bulk release to lie between two commits that were in flight together. */
export const REMEMBERED_LOSSES = 65_536;

/** An address that was taken from an owner: from `from` in a takeover, and otherwise from the owner itself. */
interface Loss extends Owner, InNetwork {
  readonly ip: string;
  readonly from?: Owner;
}

/** The latest releases and takeovers of a replay. Adding one costs a single assignment, because searches are rare. */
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
