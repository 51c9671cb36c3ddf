import { SetMap } from '../../../base/collections/set-map.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isUuid } from '../../../base/uuid.ts';
import type { StoredUnservedNic } from '../host-state/events.ts';
import type { HostTable } from '../host-state/table.ts';
import { heldWithMac } from '../holds/held-addresses.ts';

interface MacUser {
  readonly vm_id: string;
  /** The host that has reported that this domain has a NIC with the MAC, and that it serves no address to that NIC. */
  readonly reporter?: string;
}

/** Finds the domains that have a MAC, within one decision. */
export class MacUsers {
  readonly #hosts: HostTable;
  /** The NICs that hosts have reported as unserved, by MAC. Collected on first use. */
  #unserved: SetMap<string, StoredUnservedNic & MacUser> | undefined;

  constructor(hosts: HostTable) {
    this.#hosts = hosts;
  }

  /** Returns the domains with a MAC: first those whose NIC has no address, then those with an address, then those with a held address. */
  of(mac: string, network: Network): MacUser[] {
    this.#unserved ??= this.#collectUnserved();
    const allocations = network.byMac(mac).filter(({ attributes }) => !attributes.floating);
    const all = [
      ...this.#unserved.get(mac).filter(({ networks }) => networks.includes(network.id)),
      ...allocations.map((allocation) => ({ vm_id: guestIdOf(allocation) })),
      ...heldWithMac(mac, network).map(({ owner }) => owner),
    ];
    // Keep only UUIDs. Hypervisors know their domains by UUID, so no agent could report on a VM with any other ID.
    return all.filter(({ vm_id }) => isUuid(vm_id));
  }

  #collectUnserved(): SetMap<string, StoredUnservedNic & MacUser> {
    const byMac = new SetMap<string, StoredUnservedNic & MacUser>();
    for (const [reporter, { report, death }] of this.#hosts.all) {
      if (!death) for (const nic of report.unserved ?? []) byMac.add(nic.mac, { ...nic, reporter });
    }
    return byMac;
  }
}
