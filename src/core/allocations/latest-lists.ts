import { HOUR_MS } from '../../base/time-units.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { foldVm } from '../../base/uuid.ts';
import type { Repairs } from './list-repair.ts';
import type { LiveVms } from './vm-list.ts';

/** Who has sent a list, and how. A list replaces the previous one of the same sender. */
export interface ListSender {
  readonly scope: Scope;
  readonly host: string;
  /** Tells the timers of one host apart, such as two that compare different networks. Empty for a complete list without filters. */
  readonly selection: string;
  /** The only VRF that the list is about, if any. */
  readonly vrf: string | undefined;
  readonly isDryRun: boolean;
  /** Whether it is refused as the list of another host. It then does not replace the list of the host that it names. */
  readonly isForeign: boolean;
}

export interface ReceivedList extends ListSender {
  readonly list: LiveVms;
  readonly repairs: Repairs;
  /** The host that its repairs get. */
  readonly runsOn: string;
}

/** The maximum {@link sizeOf} all lists, which is some tens of megabytes. Beyond it, the largest lists are forgotten early. */
const MAX_SIZE = 1_000_000;

/** Remembers the latest list of each host for an hour. It is not stored, and each node of a cluster has its own. */
export class LatestLists {
  readonly #all = new Map<
    string,
    ReceivedList & { readonly origin: string; readonly at: number; readonly size: number }
  >();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  get all(): ReceivedList[] {
    const oldest = this.#now() - HOUR_MS;
    for (const [key, { at }] of this.#all) if (at <= oldest) this.#all.delete(key);
    return [...this.#all.values()];
  }

  of(sender: ListSender): ReceivedList | undefined {
    const found = this.#all.get(keyOf(sender));
    return found && found.at > this.#now() - HOUR_MS ? found : undefined;
  }

  add(received: ReceivedList): void {
    const key = keyOf(received);
    const origin = originOf(received);
    // A timer's whole list also outdates what somebody has tried by hand.
    const isWhole = received.selection === '' && !received.isDryRun;
    for (const [other, each] of this.#all) {
      if (isWhole ? each.origin === origin : other === key) this.#all.delete(other);
    }
    if (isWhole) this.#endRefusedClaims(received);
    this.#all.set(key, { ...received, origin, at: this.#now(), size: sizeOf(received) });
    let excess = [...this.#all.values()].reduce((sum, { size }) => sum + size, -MAX_SIZE);
    for (const [other, { size }] of excess > 0 ? [...this.#all].sort(([, a], [, b]) => b.size - a.size) : []) {
      if (excess > 0) this.#all.delete(other);
      excess -= size;
    }
  }

  /** The corrected list of a refused timer has another origin, and so does not replace the refused one. It is newer for the VMs it names. */
  #endRefusedClaims({ list, scope }: ReceivedList): void {
    for (const { isForeign, scope: other, repairs } of this.#all.values()) {
      if (isForeign && limitsOf(other) === limitsOf(scope)) {
        repairs.claimed = repairs.claimed.filter(({ address }) => !list.ids.has(foldVm(address.owner.vm_id)));
      }
    }
  }
}

function originOf({ host, isForeign, scope }: ListSender): string {
  return JSON.stringify([host, isForeign, limitsOf(scope)]);
}

function limitsOf({ tenant, networks }: Scope): string {
  return JSON.stringify([tenant, [...(networks ?? [])]]);
}

function keyOf(sender: ListSender): string {
  return `${originOf(sender)} ${String(sender.isDryRun)} ${sender.selection}`;
}

/** The memory that a list takes, roughly, in IDs. */
function sizeOf({ list, repairs: { restored, claimed, refused, ended } }: ReceivedList): number {
  return 100 + list.ids.size + list.names.size + ended.size + restored.length + 10 * (claimed.length + refused.length);
}
