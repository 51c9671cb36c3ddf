import { competes } from './entries.ts';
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

  /** Returns the retired addresses that the guest has provably given up. */
  givenUp({ state, retired, dhcp }: VmRecord, expiries: Expiries): Remembered[] {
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
    const givenUp = retired.filter((address) => isLeased(address) && renewed.some((entry) => competes(entry, address)));
    // An address stays retired while it is offered under the VM's former ID, and the guest may lease it after this renewal.
    if (givenUp.length > 0) this.#first.delete(retired);
    return givenUp;
  }
}

/** Whether a guest can have an address only from DHCP. Without a MAC, this host has never served the address, and cannot tell. */
export function isLeased(address: Remembered): address is Remembered & { readonly mac: string } {
  return address.mac !== undefined && !address.mayBeStatic;
}
