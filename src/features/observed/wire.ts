import type { DesiredBlock } from './desired.ts';
import type { Observation, ObservedAddress } from './resource.ts';

/** The devices that agents have seen on the network. A sighting counts only until its address changes its owner. */
export interface WireState {
  findings(): Iterable<WireFinding>;
  /** Milliseconds since 1970, or 0 if the address was not seen. */
  lastSeen(network: DesiredBlock, ip: string): number;
}

/** A device that uses an address which is free in ippool, or is allocated to another MAC. */
export interface WireFinding {
  readonly observation: Observation<ObservedAddress>;
  readonly block: DesiredBlock;
  /** Whether the sighting probably comes from proxy ARP or from a faulty host. */
  readonly isDoubted: boolean;
  /** Whether the owner of the address answers too. */
  readonly isOwnerSeen: boolean;
  /** If the device is a known VM: the display names of that VM and of the address's owner. */
  readonly vms?: { readonly user: string; readonly owner: string | undefined } | undefined;
}
