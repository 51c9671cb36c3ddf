import type { GuestAddress } from '../../api/schemas/guests.ts';
import { keyOf, type VmRecord } from '../record.ts';

/** How long a guest may take to ask for its lease; milliseconds. */
export const BOOT_MS = 60_000;

/** A start that this process has served. */
interface Boot {
  readonly at: number;
  /** Whether the guest has brought its memory along, so that it need not ask for a lease. */
  readonly resumes: boolean;
  /** The addresses that have not been leased since, each with the expiry that its lease had before. */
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
    // libvirt announces a restore, and then starts the guest like any other.
    if (last?.resumes && at - last.at < BOOT_MS) return;
    const keys = resumes ? [] : dhcp.map(keyOf);
    this.#boots.set(id, { at, resumes, waiting: new Map(keys.map((key) => [key, this.#expiryOf(key)])) });
  }

  /** The state of each served address. @param expiries those of the current leases, by {@link keyOf} */
  read(records: readonly VmRecord[], expiries: ReadonlyMap<string, string>, now: number): GuestAddress[] {
    [this.#previous, this.#latest] = [this.#latest, expiries];
    const ids = new Set(records.map(({ id }) => id));
    for (const id of this.#boots.keys()) if (!ids.has(id)) this.#boots.delete(id);
    const all = records.flatMap((record) =>
      record.dhcp.map(({ vrf, ip, mac }) => ({ vrf, ip, mac, ...this.#stateOf(record, keyOf({ vrf, ip }), now) })),
    );
    const keys = all.filter(({ guest, lease }) => guest !== 'stopped' && lease !== 'current').map(keyOf);
    this.#unleased = new Map(keys.map((key) => [key, this.#unleased.get(key) ?? now]));
    this.#expectsLease = [...this.#unleased.values()].some((since) => now - since < BOOT_MS);
    return all;
  }

  #stateOf({ id, state }: VmRecord, key: string, now: number): Pick<GuestAddress, 'guest' | 'lease'> {
    if (state === 'stopped' || state === 'deleted') return { guest: 'stopped' };
    const boot = this.#boots.get(id);
    const lease = this.#leaseOf(key, boot);
    if (state === 'incoming' || (boot && lease !== 'current' && now - boot.at < BOOT_MS)) return { guest: 'booting' };
    return { guest: state, lease };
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
