// What the agent needs from a hypervisor whose hosts can start each other's VMs without the service. proxmox/takeovers.ts implements it.
import type { HostVm, PeerStates } from '../../../api/schemas/hosts.ts';
import type { VrfAddress } from './record.ts';

export interface Peers {
  /** The hosts of the cluster, including this one. Empty while they are not known. */
  readonly names: readonly string[];
  /**
   * Identifies, by its time, the last restore of a backup for which this host has finished its cleanup: removing the files of dead peers,
   * and reconciling the VMs that started from shared files.
   */
  readonly cleanedAfter: string | undefined;
  /** Called after each successful report. @param states empty until the service has received {@link names} */
  onReport(states: PeerStates, restoredAt?: string): void;
  /**
   * Stops peers from starting a VM with the addresses that it has lost. The agent calls it with the VM's lock, before it confirms any of
   * the VM's holds, or gives up an address after a restore.
   *
   * @param lost the addresses that the VM no longer has on this host
   * @returns why the holds must stay, if another host may still use one of the addresses without the knowledge of the service
   * @throws Error if that cannot be determined
   */
  withdraw(id: string, lost: readonly VrfAddress[]): Promise<string | undefined>;
}

/** Addresses that a peer protects from other VMs, and with which this host may start the VM while the service is unreachable. */
export interface Loan {
  readonly view: HostVm;
  /**
   * Tells the peers that this host uses the addresses. Call it with the VM's lock before the addresses are served.
   *
   * @throws Error if they are no longer available
   */
  claim(): Promise<void>;
}
