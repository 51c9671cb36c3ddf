// What the agent needs from a hypervisor whose hosts can start each other's VMs without the service. proxmox/takeovers.ts implements it.
import type { HostVm, PeerStates } from '../api/schemas/hosts.ts';
import type { VrfAddress } from './record.ts';

export interface Peers {
  /** The hosts of the cluster, including this one. Empty while they are not known. */
  readonly names: readonly string[];
  /**
   * The time of the last restore after which dead peers' files were removed, and the VMs that started from shared files were reconciled.
   */
  readonly cleanedAfter: string | undefined;
  /** Called after each report. @param states undefined if the service does not keep track of peers */
  onReport(states: PeerStates | undefined, restoredAt?: string): void;
  /**
   * Called with the VM's lock before any of its holds is confirmed.
   *
   * @param lost the held addresses that the VM no longer has on this host
   * @throws Error if another host may still use one of them without the knowledge of the service
   */
  withdraw(id: string, lost: readonly VrfAddress[]): Promise<void>;
}

/** Addresses that a peer protects from other VMs, and with which this host may start the VM while the service is unreachable. */
export interface Loan {
  readonly view: HostVm;
  /** Call it with the VM's lock before the addresses are served. @throws Error if they are no longer available */
  claim(): Promise<void>;
}
