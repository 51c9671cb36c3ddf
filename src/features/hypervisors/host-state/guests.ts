import type { InstallationOrigin } from '../../../core/installation/events.ts';

/** For each host, the latest refused start is kept for at most this many VMs. */
const MAX_REFUSALS = 100;
/** The maximum number of addresses in one snapshot event. */
const BATCH = 200;

export interface GuestPlace {
  readonly vrf: string;
  readonly ip: string;
}

/** An address that a DHCP server other than the host's own has acknowledged to a guest. */
export interface OtherLease {
  readonly server: string;
  readonly ip: string;
}

/** The state of an address that an agent serves. It has no times, so the renewal of a lease does not change it. */
export interface GuestAddressState extends GuestPlace {
  readonly mac: string;
  /** `booting` means that the guest may not have asked for a lease yet, and `unknown` that no hypervisor has reported the VM. */
  readonly guest: 'booting' | 'running' | 'stopped' | 'unknown';
  /**
   * The state of the DHCP lease. `earlier` means that it has not been renewed since the VM started, `never` that there has been no lease
   * since the start, and `none` that there is no lease now. Absent for a stopped or booting guest.
   */
  readonly lease?: 'current' | 'earlier' | 'never' | 'none';
  /** The MAC that answered a probe, or null if none did. Absent if there was no probe, or if its result only confirms the lease. */
  readonly answer?: string | null;
  /** The NIC's last lease since the guest started, if another DHCP server issued it. It may be a lease for this same address. */
  readonly other_lease?: OtherLease;
  /** Whether dnsmasq leaves the address to another DHCP server. */
  readonly external?: true;
  /** The first of the address's DNS names that dnsmasq withholds, or that is also the host name of another VM. */
  readonly name_fault?: { readonly name: string; readonly kind: 'withheld' | 'shared' };
}

/** A reason why dnsmasq does not serve some addresses. */
export interface ReportedDhcpFault {
  readonly vrf: string;
  /** The CIDRs of networks, and single addresses. */
  readonly subjects: readonly string[];
  readonly text: string;
}

export interface ReportedRefusal {
  readonly vm_id: string;
  readonly hostname?: string;
  readonly macs: readonly string[];
  readonly text: string;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/**
 * Reports changes among the guests of a host. The data is used to explain faults, extend leases, and stop takeovers, but never frees an
 * address.
 */
export interface GuestsReported extends InstallationOrigin {
  readonly type: 'guests_reported';
  /** The name of the host. */
  readonly name: string;
  readonly addresses?: readonly GuestAddressState[];
  readonly gone?: readonly GuestPlace[];
  /** The complete list of faults. If absent, they are unchanged. */
  readonly faults?: readonly ReportedDhcpFault[];
  readonly refusals?: readonly ReportedRefusal[];
}

/** The ways in which the state of an address can hint at a problem. The chain of its VM decides whether there is one. */
const DOUBTS = {
  contradicted: ({ ip, mac, answer, other_lease }) => (other_lease?.ip ?? ip) !== ip || (answer ?? mac) !== mac,
  misnamed: ({ name_fault }) => name_fault !== undefined,
  silent: ({ guest, lease, answer, external }) =>
    guest === 'running' && !external && (answer === null || (answer === undefined && lease === 'never')),
} as const satisfies Record<string, (state: GuestAddressState) => boolean>;
export type Doubt = keyof typeof DOUBTS;

/** An address at which a running guest does not answer. */
export interface Silence {
  readonly state: GuestAddressState;
  /** Milliseconds since 1970. It is not stored, so a snapshot replaces it with an unrelated time. */
  readonly since: number;
  /** Whether any report has shown the guest with a lease or an answer there. A snapshot keeps only the last report. */
  readonly wasUsed: boolean;
}

/** What is known about the guests of one host. */
export class HostGuests {
  readonly #addresses = new Map<string, GuestAddressState>();
  readonly #refusals = new Map<string, ReportedRefusal>();
  readonly #inDoubt: Record<Doubt, Map<string, GuestAddressState>> = {
    contradicted: new Map(),
    misnamed: new Map(),
    silent: new Map(),
  };
  readonly #silences = new Map<string, Silence>();
  /** The MAC that has leased or answered at each address. */
  readonly #users = new Map<string, string>();
  #faults: readonly ReportedDhcpFault[] = [];

  get addresses(): GuestAddressState[] {
    return [...this.#addresses.values()];
  }

  /** Indexes of the addresses that may have a problem. */
  get inDoubt(): Readonly<Record<Doubt, ReadonlyMap<string, GuestAddressState>>> {
    return this.#inDoubt;
  }

  /** By {@link guestPlaceKeyOf}. */
  get silences(): ReadonlyMap<string, Silence> {
    return this.#silences;
  }

  get faults(): readonly ReportedDhcpFault[] {
    return this.#faults;
  }

  /** The latest refused start of each VM, by VM ID. */
  get refusals(): ReadonlyMap<string, ReportedRefusal> {
    return this.#refusals;
  }

  at(place: GuestPlace): GuestAddressState | undefined {
    return this.#addresses.get(guestPlaceKeyOf(place));
  }

  apply({ addresses = [], gone = [], faults = this.#faults, refusals = [], at }: GuestsReported): void {
    for (const place of gone) this.#put(guestPlaceKeyOf(place), undefined, at);
    for (const address of addresses) this.#put(guestPlaceKeyOf(address), address, at);
    this.#faults = faults;
    for (const refusal of refusals) {
      this.#refusals.delete(refusal.vm_id); // so that the oldest comes first
      this.#refusals.set(refusal.vm_id, refusal);
    }
    for (const id of [...this.#refusals.keys()].slice(0, -MAX_REFUSALS)) this.#refusals.delete(id);
  }

  /** The events that recreate this state. */
  snapshot({ name, at, actor, request_id }: InstallationOrigin & { readonly name: string }): GuestsReported[] {
    const base = { type: 'guests_reported', name, at, actor, request_id } as const;
    const { addresses, faults } = this;
    const events: GuestsReported[] = [{ ...base, faults }];
    for (const refusal of this.#refusals.values()) events.push({ ...base, refusals: [refusal] });
    for (let first = 0; first < addresses.length; first += BATCH) {
      events.push({ ...base, addresses: addresses.slice(first, first + BATCH) });
    }
    return events;
  }

  #trackSilence(key: string, state: GuestAddressState | undefined, at: number): void {
    if (!state) {
      this.#users.delete(key);
    } else if (state.lease === 'current' || state.lease === 'earlier' || state.answer === state.mac) {
      this.#users.set(key, state.mac);
    }
    if (state?.guest !== 'running' || state.answer !== null) {
      this.#silences.delete(key);
      return;
    }
    const known = this.#silences.get(key);
    const since = known?.state.mac === state.mac ? known.since : at;
    this.#silences.set(key, { state, since, wasUsed: this.#users.get(key) === state.mac });
  }

  #put(key: string, state: GuestAddressState | undefined, at: number): void {
    this.#trackSilence(key, state, at);
    if (state) this.#addresses.set(key, state);
    else this.#addresses.delete(key);
    for (const doubt of Object.keys(DOUBTS) as Doubt[]) {
      if (state && DOUBTS[doubt](state)) this.#inDoubt[doubt].set(key, state);
      else this.#inDoubt[doubt].delete(key);
    }
  }
}

export function guestPlaceKeyOf({ vrf, ip }: GuestPlace): string {
  return `${vrf} ${ip}`;
}
