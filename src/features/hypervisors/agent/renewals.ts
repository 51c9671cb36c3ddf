import { addressKeyOf, type Remembered, type VmRecord } from './record.ts';

/** The expiry of each lease of dnsmasq, by VRF and address. The values are only compared, to notice a renewal. */
export type Expiries = ReadonlyMap<string, string>;

/** Notices that a running guest has renewed the lease of its new address, which proves that it has given up the former one. */
export class Renewals {
  /**
   * The first expiry that was seen for each lease. The key is a record's `retired` array, which is replaced whenever its contents change, as
   * when an address retires or the guest stops, so that the comparison then begins anew.
   */
  readonly #first = new WeakMap<readonly Remembered[], Map<string, string>>();

  /**
   * Returns the retired addresses that the guest has provably given up.
   *
   * @param hasUnservedNic whether the guest has a NIC that this host does not serve. Such a NIC renews no lease here, and may have any
   * address whose MAC is unknown
   */
  givenUp({ state, retired, dhcp }: VmRecord, expiries: Expiries, hasUnservedNic = false): Remembered[] {
    if (state !== 'running') return [];
    const first = this.#first.getOrInsertComputed(retired, () => new Map());
    // Only a changed expiry proves a renewal. A lease that appears may be an old one that an earlier read missed, because dnsmasq rewrites
    // its file in place.
    const renewed = dhcp.filter((entry) => {
      const expiry = expiries.get(addressKeyOf(entry));
      if (expiry === undefined) return false;
      if (!first.has(addressKeyOf(entry))) first.set(addressKeyOf(entry), expiry);
      return first.get(addressKeyOf(entry)) !== expiry;
    });
    return retired.filter(({ vrf, ip, mac, isSecond }) => {
      if (isSecond || (mac === undefined && hasUnservedNic)) return false;
      const successors = dhcp.filter(
        (entry) => entry.vrf === vrf && entry.ip.includes(':') === ip.includes(':') && (mac ?? entry.mac) === entry.mac,
      );
      // A NIC with several addresses has a lease for only one of them.
      const renewedMacs = successors.filter((entry) => renewed.includes(entry)).map((entry) => entry.mac);
      return successors.length > 0 && successors.every((entry) => renewedMacs.includes(entry.mac));
    });
  }
}
