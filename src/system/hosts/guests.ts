import type { Origin } from '../events.ts';

/** A host keeps the latest refused start of this many VMs. */
const MAX_REFUSALS = 100;
/** The addresses in one event of a snapshot. */
const BATCH = 200;

interface Place {
  readonly vrf: string;
  readonly ip: string;
}

/** An address that a DHCP server other than the host's own has acknowledged to a guest. */
export interface OtherLease {
  readonly server: string;
  readonly ip: string;
}

/** The state of an address that an agent serves. It has no times, so the renewal of a lease does not change it. */
export interface GuestAddress extends Place {
  readonly mac: string;
  /** `booting`: it may not have asked for a lease yet. `unknown`: no hypervisor has reported the VM. */
  readonly guest: 'booting' | 'running' | 'stopped' | 'unknown';
  /** `earlier`: not renewed since the VM started. `never`: none since then. `none`: none now. Absent for a stopped or booting guest. */
  readonly lease?: 'current' | 'earlier' | 'never' | 'none';
  /** The MAC that answered a probe; null if none did. Absent: not probed, or as the lease suggests. */
  readonly answer?: string | null;
  /** The last lease of its NIC since the guest started, if another server gave it. That may be a lease of this very address. */
  readonly other_lease?: OtherLease;
  /** Whether dnsmasq leaves the address to another DHCP server. */
  readonly external?: true;
  /** The first of its DNS names that dnsmasq withholds from it, or that is also the host name of another VM. */
  readonly name_fault?: { readonly name: string; readonly kind: 'withheld' | 'shared' };
}

/** A reason why dnsmasq does not serve some addresses. */
export interface DhcpFault {
  readonly vrf: string;
  /** The CIDRs of networks, and single addresses. */
  readonly subjects: readonly string[];
  readonly text: string;
}

export interface RefusedStart {
  readonly vm_id: string;
  readonly hostname?: string;
  readonly macs: readonly string[];
  readonly text: string;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** What has changed among the guests of a host. It explains faults, prolongs leases, and can stop a takeover, but frees no address. */
export interface GuestsReported extends Origin {
  readonly type: 'guests_reported';
  /** The name of the host. */
  readonly name: string;
  readonly addresses?: readonly GuestAddress[];
  readonly gone?: readonly Place[];
  /** Absent: unchanged. */
  readonly faults?: readonly DhcpFault[];
  readonly refusals?: readonly RefusedStart[];
}

/** What is known about the guests of one host. */
export class Guests {
  readonly #addresses = new Map<string, GuestAddress>();
  readonly #refusals = new Map<string, RefusedStart>();
  #faults: readonly DhcpFault[] = [];

  get addresses(): GuestAddress[] {
    return [...this.#addresses.values()];
  }

  get faults(): readonly DhcpFault[] {
    return this.#faults;
  }

  /** By the ID of the VM. */
  get refusals(): ReadonlyMap<string, RefusedStart> {
    return this.#refusals;
  }

  at(place: Place): GuestAddress | undefined {
    return this.#addresses.get(keyOf(place));
  }

  apply({ addresses = [], gone = [], faults = this.#faults, refusals = [] }: GuestsReported): void {
    for (const place of gone) this.#addresses.delete(keyOf(place));
    for (const address of addresses) this.#addresses.set(keyOf(address), address);
    this.#faults = faults;
    for (const refusal of refusals) {
      this.#refusals.delete(refusal.vm_id); // so that the oldest comes first
      this.#refusals.set(refusal.vm_id, refusal);
    }
    for (const id of [...this.#refusals.keys()].slice(0, -MAX_REFUSALS)) this.#refusals.delete(id);
  }

  /** The events that recreate this state. */
  snapshot({ name, at, actor, request_id }: Origin & { readonly name: string }): GuestsReported[] {
    const base = { type: 'guests_reported', name, at, actor, request_id } as const;
    const { addresses, faults } = this;
    const events: GuestsReported[] = [{ ...base, faults }];
    for (const refusal of this.#refusals.values()) events.push({ ...base, refusals: [refusal] });
    for (let first = 0; first < addresses.length; first += BATCH)
      events.push({ ...base, addresses: addresses.slice(first, first + BATCH) });
    return events;
  }
}

function keyOf({ vrf, ip }: Place): string {
  return `${vrf} ${ip}`;
}
