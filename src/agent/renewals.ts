import { keyOf, type Remembered, type VmRecord } from './record.ts';

/** When each lease of dnsmasq ends, by VRF and address. Only a change of the value has a meaning. */
export type Expiries = ReadonlyMap<string, string>;

/** Notices that a running guest has renewed the lease of its new address, which proves that it has given up the former one. */
export class Renewals {
  /** The first expiry that was seen of each lease. A record has a new list when an address retires or its guest starts. */
  readonly #first = new WeakMap<readonly Remembered[], Map<string, string>>();

  /**
   * The retired addresses that the guest no longer has.
   *
   * @param hasUnservedNic such a NIC renews nothing here, and may have any address whose MAC is unknown
   */
  givenUp({ state, retired, dhcp }: VmRecord, expiries: Expiries, hasUnservedNic = false): Remembered[] {
    if (state !== 'running') return [];
    const first = this.#first.get(retired) ?? new Map<string, string>();
    this.#first.set(retired, first);
    // A new lease proves nothing: dnsmasq rewrites its file in place, so an earlier read may have missed an old lease.
    const renewed = dhcp.filter((entry) => {
      const expiry = expiries.get(keyOf(entry));
      if (expiry === undefined) return false;
      if (!first.has(keyOf(entry))) first.set(keyOf(entry), expiry);
      return first.get(keyOf(entry)) !== expiry;
    });
    return retired.filter(({ vrf, ip, mac }) => {
      if (mac === undefined && hasUnservedNic) return false;
      const successors = dhcp.filter(
        (entry) => entry.vrf === vrf && entry.ip.includes(':') === ip.includes(':') && (mac ?? entry.mac) === entry.mac,
      );
      // A NIC with several addresses has a lease for only one of them.
      const renewedMacs = successors.filter((entry) => renewed.includes(entry)).map((entry) => entry.mac);
      return successors.length > 0 && successors.every((entry) => renewedMacs.includes(entry.mac));
    });
  }
}
