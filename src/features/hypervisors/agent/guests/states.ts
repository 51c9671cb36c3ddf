import type { GuestAddress } from '../../../../api/schemas/guests.ts';
import { addressKeyOf, type VmRecord, type VrfAddress } from '../record.ts';
import { type Ack, otherLeaseOf } from './dhcp-acks.ts';

/** How long a guest may take to ask for its lease; milliseconds. */
export const BOOT_MS = 60_000;

type State = Pick<GuestAddress, 'guest' | 'lease' | 'other_lease'>;

/** A start that this process has served. */
interface Boot {
  readonly at: number;
  /** Whether the guest resumes with its memory, in which case it need not ask for a lease. */
  readonly resumes: boolean;
  /** The addresses that have not been leased since the start, each with the expiry of its earlier lease, if any. */
  readonly waiting: Map<string, string | undefined>;
}

/** Compares the leases of dnsmasq with the starts of the VMs. Times are in milliseconds. */
export class GuestStates {
  readonly #boots = new Map<string, Boot>();
  /** The last two readings of the leases. dnsmasq rewrites its file in place, so a single one may miss leases. */
  #latest: ReadonlyMap<string, string> = new Map();
  #previous: ReadonlyMap<string, string> = new Map();
  /** Since when each address of a live guest has lacked a current lease. */
  #unleased: ReadonlyMap<string, number> = new Map();
  #expectsLease = false;

  /** Whether the last reading has found a guest that will probably ask for its lease soon, whether or not a hook has announced it. */
  get expectsLease(): boolean {
    return this.#expectsLease;
  }

  started({ id, dhcp }: VmRecord, resumes: boolean, at: number): void {
    const last = this.#boots.get(id);
    // libvirt reports a resume twice: as a restore, and then as an ordinary start. Ignore the second report.
    if (last?.resumes && at - last.at < BOOT_MS) return;
    const keys = resumes ? [] : dhcp.map(addressKeyOf);
    this.#boots.set(id, { at, resumes, waiting: new Map(keys.map((key) => [key, this.#expiryOf(key)])) });
  }

  /**
   * Returns the state of each served address.
   *
   * @param expiries the expiries of the current leases, by {@link addressKeyOf}
   * @param acksOf returns the DHCP acknowledgements that a MAC has received, the latest first
   */
  read(
    records: readonly VmRecord[],
    expiries: ReadonlyMap<string, string>,
    now: number,
    acksOf: (mac: string) => readonly Ack[] = () => [],
  ): GuestAddress[] {
    this.#previous = this.#latest;
    this.#latest = expiries;
    const ids = new Set(records.map(({ id }) => id));
    for (const id of this.#boots.keys()) if (!ids.has(id)) this.#boots.delete(id);
    const all = records.flatMap((record) =>
      record.dhcp.map(({ vrf, ip, mac }) => ({
        vrf,
        ip,
        mac,
        ...this.#stateOf(record, { vrf, ip }, ip.includes(':') ? [] : acksOf(mac), now),
      })),
    );
    const keys = all.filter(({ guest, lease }) => guest !== 'stopped' && lease !== 'current').map(addressKeyOf);
    this.#unleased = new Map(keys.map((key) => [key, this.#unleased.get(key) ?? now]));
    this.#expectsLease = [...this.#unleased.values()].some((since) => now - since < BOOT_MS);
    return all;
  }

  #stateOf({ id, state, dhcp }: VmRecord, place: VrfAddress, acks: readonly Ack[], now: number): State {
    if (state === 'stopped' || state === 'deleted') return { guest: 'stopped' };
    if (state === 'incoming') return { guest: 'booting' };
    const boot = this.#boots.get(id);
    const lease = this.#leaseOf(addressKeyOf(place), boot);
    const other_lease = state === 'running' ? otherLeaseOf(acks, place.ip, boot?.at ?? 0) : undefined;
    if (other_lease?.ip === place.ip) return { guest: state, lease, other_lease };
    // If another server has given the guest a foreign address, dnsmasq's lease is outdated, even though dnsmasq keeps it. Another address
    // of the same VM does not count, because a NIC with several addresses leases only one.
    if (other_lease && !dhcp.some(({ ip }) => ip === other_lease.ip)) {
      return { guest: state, lease: lease === 'current' ? 'earlier' : lease, other_lease };
    }
    return boot && lease !== 'current' && now - boot.at < BOOT_MS ? { guest: 'booting' } : { guest: state, lease };
  }

  #leaseOf(key: string, boot: Boot | undefined): NonNullable<GuestAddress['lease']> {
    const expiry = this.#expiryOf(key);
    if (expiry === undefined) return boot?.waiting.has(key) ? 'never' : 'none';
    if (expiry === boot?.waiting.get(key)) return 'earlier';
    boot?.waiting.delete(key);
    return 'current';
  }

  #expiryOf(key: string): string | undefined {
    return this.#latest.get(key) ?? this.#previous.get(key);
  }
}
