import { HOUR_MS } from '../../base/time-units.ts';
import type { Scope } from '../engine/scope.ts';
import type { Repairs } from './list-repair.ts';
import type { VmList } from './vm-list.ts';

/** A list of the VMs on one host, as it was received. */
export interface ReceivedList {
  readonly scope: Scope;
  readonly host: string;
  /** Tells the timers of one host apart, such as two that compare different networks. */
  readonly selection: string;
  /** The only VRF that the list is about, if any. */
  readonly vrf: string | undefined;
  readonly list: VmList;
  readonly repairs: Repairs;
  readonly isDryRun: boolean;
  /** Whether it was refused as the list of another host. It then does not replace the list of the host that it names. */
  readonly isForeign: boolean;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** The maximum {@link sizeOf} all lists, which is some tens of megabytes. Beyond it, the oldest lists are forgotten early. */
const MAX_SIZE = 1_000_000;

/** Remembers the latest list of each host for an hour. It is not stored, and each node of a cluster has its own. */
export class LatestLists {
  /** The oldest comes first. */
  readonly #all = new Map<string, { readonly received: ReceivedList; readonly size: number }>();
  readonly #now: () => number;
  #size = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Adds a list, and returns the one that it replaces. */
  replace(received: ReceivedList): ReceivedList | undefined {
    const { host, selection, isForeign, scope } = received;
    const key = JSON.stringify([host, selection, isForeign, scope.tenant, [...(scope.networks ?? [])]]);
    this.#trim();
    const previous = this.#all.get(key)?.received;
    this.#delete(key);
    const size = sizeOf(received);
    this.#all.set(key, { received, size });
    this.#size += size;
    return previous;
  }

  get all(): ReceivedList[] {
    this.#trim();
    return [...this.#all.values()].map(({ received }) => received);
  }

  #trim(): void {
    const oldest = this.#now() - HOUR_MS;
    for (const [key, { received }] of this.#all) {
      if (received.at > oldest && this.#size <= MAX_SIZE) return;
      this.#delete(key);
    }
  }

  #delete(key: string): void {
    this.#size -= this.#all.get(key)?.size ?? 0;
    this.#all.delete(key);
  }
}

/** The memory that a list takes, roughly, in IDs. */
function sizeOf({ list, repairs: { restored, claimed, refused } }: ReceivedList): number {
  return 50 + list.ids.size + list.names.size + 10 * (restored.length + claimed.length + refused.length);
}
