import { SetMap } from '../../../base/collections/set-map.ts';
import type { Span } from '../../../base/collections/span.ts';
import { type Address, parseAddress } from '../../../base/net/address.ts';

/** An address in the configuration of a guest. */
interface StaticAddress {
  readonly vrf: string;
  readonly ip: string;
  readonly mac: string;
  /** Whether the address appears only in a snapshot, a pending change, or an unfinished clone. */
  readonly dormant?: boolean;
}

/** A guest as the files of a Proxmox cluster describe it, whether or not ippool serves it. */
export interface InventoryGuest {
  readonly vm_id: string;
  readonly vmid: string;
  readonly kind: 'VM' | 'container';
  readonly name: string;
  /** The host that has the guest's configuration file. */
  readonly host: string;
  readonly addresses?: readonly StaticAddress[];
  /** Why the agent allocates nothing for it. */
  readonly left_out?: 'ignored' | 'no_hookscript';
  /** Why it needs no address: it is a template, has no NIC on a served bridge or VLAN, or is a container that asks for none. */
  readonly skipped?: 'template' | 'other_link' | 'no_request';
  readonly problem?: string;
  /** Absent in the reports of 1.2.0 and earlier. */
  readonly problem_kind?: 'unserved' | 'stopped_copy';
}

export interface StaticUse extends StaticAddress, Address {
  readonly guest: InventoryGuest;
}

/** The guests that one host has reported: its own, and those of other nodes that have static addresses. */
export class HostInventory {
  readonly guests: readonly InventoryGuest[];
  readonly uses: readonly StaticUse[];
  readonly #byValue = new SetMap<bigint, StaticUse>();
  readonly #byId = new SetMap<string, InventoryGuest>();

  constructor(guests: readonly InventoryGuest[]) {
    this.guests = guests;
    this.uses = guests.flatMap((guest) =>
      (guest.addresses ?? []).flatMap((each) => {
        const address = parseAddress(each.ip);
        return address ? { ...each, ...address, guest } : [];
      }),
    );
    for (const use of this.uses) this.#byValue.add(use.value, use);
    for (const guest of guests) this.#byId.add(guest.vm_id, guest);
  }

  /** Returns the guest with an ID. Undefined if there is none, or if a copy has the same ID. */
  guestWith(vmId: string): InventoryGuest | undefined {
    const [only, copy] = this.#byId.get(vmId);
    return copy ? undefined : only;
  }

  /** The static addresses between two values, in any VRF and family. */
  within({ first, last }: Span): readonly StaticUse[] {
    return first === last ? this.#byValue.get(first) : this.uses.filter(({ value }) => first <= value && value <= last);
  }
}
