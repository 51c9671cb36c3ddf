import type { InstallationOrigin } from '../../../core/installation/events.ts';
import type { StoredFilterFinding } from './filter.ts';
import type { InventoryGuest } from './inventory.ts';

/** A hold that a host still needs, and what may be using its address. */
export interface StoredKeptHold {
  readonly id: string;
  readonly by: 'running' | 'migration' | 'saved' | 'snapshot' | 'unchecked';
  /** The name of the snapshot. */
  readonly name?: string;
}

/** A VM that is missing from its hypervisor, although the agent did not see it being deleted. */
export interface StoredMissingVm {
  readonly vm_id: string;
  readonly remedy: string;
}

/** An address that a guest of a host may have, and that a restored backup contradicts. */
export interface StoredDisputedAddress {
  readonly vm_id: string;
  readonly vrf: string;
  readonly ip: string;
  readonly mac?: string;
}

/** A guest's NIC that has no address from ippool, but may have leased the address of another VM with the same MAC. */
export interface StoredUnservedNic {
  readonly vm_id: string;
  readonly mac: string;
  /** The IDs of the networks on its bridge. */
  readonly networks: readonly string[];
}

/** What a host needs before it can serve all of a network: a new netmask on its bridge, or a restart of dnsmasq. */
export type SubnetNeed = 'netmask' | 'restart';

/** A host's progress in adopting the new CIDR of a resized network. */
export interface ReportedSubnet {
  readonly network: string;
  readonly cidr: string;
  readonly needs: readonly SubnetNeed[];
}

/** How a host serves a network. */
export interface StoredHostSettings {
  readonly filter: 'off' | 'report' | 'enforce';
  /** Whether the host works beside another DHCP server. */
  readonly keep_dhcp: boolean;
  /** Only on Proxmox: whether guests without the hookscript are served. */
  readonly all_guests?: boolean;
}

/** A machine that was refused because it used a host name that belongs to another machine. */
export interface RefusedMachine {
  readonly machine: readonly string[];
  /** The time of its last stored request; milliseconds since 1970. */
  readonly at: number;
}

/** The two ends of the TLS connection over which a remote agent has reported. */
export interface HostConnection {
  /** The IP address of the host, as the service sees it. */
  readonly from: string;
  /** The URL of the service, with its IP address. */
  readonly to: string;
}

/** What a problem is about; see api/values/problem-details.ts. */
interface StoredProblemDetails {
  readonly kind: string;
  readonly vm_id?: string;
  readonly hostname?: string;
  readonly ip?: string;
  readonly networks?: string[];
  readonly is_starting?: boolean;
}

/** The state of a host's agent. Written when it changes, and every few minutes as a sign of life. */
export interface HostReported extends InstallationOrigin {
  readonly type: 'host_reported';
  readonly name: string;
  /** The IDs of the networks for which the agent feeds DHCP and DNS. */
  readonly networks: readonly string[];
  /** The networks among `networks` that the agent's settings specify by CIDR. Absent if there are none. */
  readonly named_by_cidr?: readonly string[];
  /** The IDs of the networks that the agent no longer serves, but in which its guests may still have addresses. Absent: none. */
  readonly former_networks?: readonly string[];
  /** The host's progress after a resize, only for the networks that still have reservations from that resize. */
  readonly subnets?: readonly ReportedSubnet[];
  /** The host's own addresses in its networks. Absent if it has none, or if the agent does not report them. */
  readonly addresses?: readonly string[];
  /** Why DHCP and DNS are not in step with the pool. */
  readonly problems: readonly string[];
  /** One entry for each of `problems`. Absent if there are none, and in the formats of 1.2.0 and earlier. */
  readonly problem_details?: readonly StoredProblemDetails[];
  /** When data was lost, as by a restore, in milliseconds since 1970. It is present until the agent has registered its VMs again. */
  readonly restored_at?: number;
  /** The addresses that the backup contradicts. Set only with `restored_at`, once the agent has registered the rest. Never empty. */
  readonly disputed?: readonly StoredDisputedAddress[];
  /** The version of the agent, if it has sent one. */
  readonly version?: string;
  /** The hardware identifiers that an agent first sent for this host. Only an operator's command changes them. */
  readonly machine?: readonly string[];
  readonly refused?: RefusedMachine;
  /** When the agent was last heard from, in milliseconds since 1970. It is set only if something other than the agent caused this event. */
  readonly seen_at?: number;
  readonly kept?: readonly StoredKeptHold[];
  readonly missing?: readonly StoredMissingVm[];
  readonly unserved?: readonly StoredUnservedNic[];
  /** The IDs of other hosts' VMs for which this host has a definition, as after a migration. */
  readonly defined?: readonly string[];
  /** The hosts of its Proxmox cluster, including itself. They can start its VMs without the service. */
  readonly peers?: readonly string[];
  /**
   * The guests that the host has found. If absent, the inventory is unchanged, or empty if the host had been declared dead. It is large,
   * so {@link ./table.ts} carries it over from the previous report.
   */
  readonly inventory?: readonly InventoryGuest[];
  /** The recent findings of the host's port filter. Absent if the filter is off. */
  readonly filter?: readonly StoredFilterFinding[];
  /** How the host serves its networks, with at most one entry for each network ID. Absent if the agent does not report its settings. */
  readonly settings?: readonly (StoredHostSettings & { readonly network: string })[];
  /** Whether the agent keeps the state of its guests up to date; see {@link ./guests.ts}. */
  readonly reports_guests?: true;
  /** The agent's last connection from another machine. The service probes the host's address to find out whether a successor runs there. */
  readonly connection?: HostConnection;
}

/** An operator vouches that neither the host's guests nor its dnsmasq run. The next report revives the host. */
export interface HostDeclaredDead extends InstallationOrigin {
  readonly type: 'host_declared_dead';
  readonly name: string;
}

/** An operator has ended the wait for a host after a loss. Its agent must still register its VMs again, but no other host waits. */
export interface HostResumed extends InstallationOrigin {
  readonly type: 'host_resumed';
  readonly name: string;
}

export interface HostRemoved extends InstallationOrigin {
  readonly type: 'host_removed';
  readonly name: string;
}

export type HostEvent = HostReported | HostDeclaredDead | HostResumed | HostRemoved;
