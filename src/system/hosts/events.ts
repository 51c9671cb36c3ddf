import type { Origin } from '../events.ts';
import type { FilterFinding } from './filter.ts';
import type { ConfiguredGuest } from './inventory.ts';

/** A hold that a host still needs, and what may be using its address. */
export interface KeptHold {
  readonly id: string;
  readonly by: 'running' | 'migration' | 'saved' | 'snapshot' | 'unchecked';
  /** The name of the snapshot. */
  readonly name?: string;
}

/** A VM that its hypervisor lacks, although the agent has not seen its deletion. */
export interface MissingVm {
  readonly vm_id: string;
  readonly remedy: string;
}

/** An address that a guest of a host may have, and that a restored backup contradicts. */
export interface DisputedAddress {
  readonly vm_id: string;
  readonly vrf: string;
  readonly ip: string;
  readonly mac?: string;
}

/** A NIC of a guest that has no address from the pool, but may have leased that of another VM with its MAC. */
export interface UnservedNic {
  readonly vm_id: string;
  readonly mac: string;
  /** The IDs of the networks on its bridge. */
  readonly networks: readonly string[];
}

/** What keeps a host from serving all of a network: the netmask of its bridge, or a restart of dnsmasq. */
export type SubnetNeed = 'netmask' | 'restart';

/** How far a host has followed a network to a CIDR. */
export interface ReportedSubnet {
  readonly network: string;
  readonly cidr: string;
  readonly needs: readonly SubnetNeed[];
}

/** How a host serves a network. */
export interface HostSettings {
  readonly filter: 'off' | 'report' | 'enforce';
  /** Whether the host works beside another DHCP server. */
  readonly keep_dhcp: boolean;
  /** Only on Proxmox: whether guests without the hookscript are served. */
  readonly all_guests?: boolean;
}

/** A machine that has used the name of a host which belongs to another machine. */
export interface RefusedMachine {
  readonly machine: readonly string[];
  /** The time of its last stored request; milliseconds since 1970. */
  readonly at: number;
}

/** The state of a host's agent. Written when it changes, and every few minutes as a sign of life. */
export interface HostReported extends Origin {
  readonly type: 'host_reported';
  readonly name: string;
  /** The IDs of the networks for which the agent feeds DHCP and DNS. */
  readonly networks: readonly string[];
  /** Those of them that the agent's settings name by CIDR. Absent: none. */
  readonly named_by_cidr?: readonly string[];
  /** The IDs of the networks that the agent no longer serves, but in which its guests may still have addresses. Absent: none. */
  readonly former_networks?: readonly string[];
  /** Only for the networks that have reservations from a growth. */
  readonly subnets?: readonly ReportedSubnet[];
  /** The host's own addresses in those networks. Absent: none, or the agent does not report them. */
  readonly addresses?: readonly string[];
  /** Why DHCP and DNS are not in step with the pool. */
  readonly problems: readonly string[];
  /** When a backup was restored, until the agent has registered its VMs again; milliseconds since 1970. */
  readonly restored_at?: number;
  /** With `restored_at`: the agent has registered everything else, so only these addresses still wait for it. Never empty. */
  readonly disputed?: readonly DisputedAddress[];
  /** The version of the agent, if it has sent one. */
  readonly version?: string;
  /** The first marks of hardware that an agent has sent. Only an operator's command changes them. */
  readonly machine?: readonly string[];
  readonly refused?: RefusedMachine;
  /** The last sign of life, if this event is not one because the host's agent has not caused it; milliseconds since 1970. */
  readonly seen_at?: number;
  readonly kept?: readonly KeptHold[];
  readonly missing?: readonly MissingVm[];
  readonly unserved?: readonly UnservedNic[];
  /** The hosts of its Proxmox cluster, including itself. They can start its VMs without the service. */
  readonly peers?: readonly string[];
  /** Absent: unchanged, or none after the host was declared dead. It is large, so {@link ./table.ts} carries it over. */
  readonly inventory?: readonly ConfiguredGuest[];
  /** What its port filter has found recently. Absent: the filter is off. */
  readonly filter?: readonly FilterFinding[];
  /** At most one entry for each network, by its ID. Absent: the agent does not report them. */
  readonly settings?: readonly (HostSettings & { readonly network: string })[];
  /** Whether the agent keeps the state of its guests up to date; see {@link ./guests.ts}. */
  readonly reports_guests?: true;
}

/** An operator vouches that neither the host's guests nor its dnsmasq run. The next report revives the host. */
export interface HostDeclaredDead extends Origin {
  readonly type: 'host_declared_dead';
  readonly name: string;
}

export interface HostRemoved extends Origin {
  readonly type: 'host_removed';
  readonly name: string;
}

export type HostEvent = HostReported | HostDeclaredDead | HostRemoved;
