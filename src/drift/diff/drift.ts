import type { DriftKind, Remedy, Severity } from '../kind.ts';
import type { RealizationTable } from '../realizations/table.ts';
import type { AddressDeclined, Link } from '../records/events.ts';
import type { DriftRecords } from '../records/records.ts';
import type { Observation, ObservedAddress, ObservedState } from '../resource.ts';
import type { DesiredAllocation, DesiredBlock, DesiredState } from './desired.ts';

/** What is compared. */
export interface DiffInput {
  readonly observed: ObservedState;
  readonly desired: DesiredState;
  readonly records: DriftRecords;
  /** Absent: ippool creates nothing. */
  readonly realizations?: Pick<RealizationTable, 'all' | 'expected'>;
  /** Absent: no agent reports what it sees. */
  readonly wire?: WireState;
}

/** What agents have seen since each address last changed its owner. */
export interface WireState {
  findings(): Iterable<WireFinding>;
  /** Milliseconds since 1970, or 0 if the address was not seen. */
  lastSeen(network: DesiredBlock, ip: string): number;
}

/** A device at an address that ippool could give out, or has given to another MAC. */
export interface WireFinding {
  readonly observation: Observation<ObservedAddress>;
  readonly block: DesiredBlock;
  /** Whether it probably comes from proxy ARP or from a faulty host. */
  readonly isDoubted: boolean;
  /** Whether the owner of the address answers too. */
  readonly isOwnerSeen: boolean;
  /** If the device is a known VM: the words for it, and for the owner of the address. */
  readonly vms?: { readonly user: string; readonly owner: string | undefined } | undefined;
}

/** A difference between the real network and the plan, before rules apply to it. */
export interface Difference {
  readonly kind: DriftKind;
  readonly vrf: string;
  /** The CIDR or the address; the observed one, if there are two. Empty for a default network without any. */
  readonly subject: string;
  /** What may be done about it, the usual first. */
  readonly remedies: readonly Remedy[];
  /** The observed side; stale if the difference is that it is gone. */
  readonly observation?: Observation | undefined;
  /** The desired side. */
  readonly block?: DesiredBlock | undefined;
  readonly allocation?: DesiredAllocation | undefined;
  /** What ties the two sides together; absent: only their addresses. */
  readonly link?: Link | undefined;
  /** Of `overlap`: what it overlaps, unless that is the block. */
  readonly other?: Pick<Prefix, 'observation' | 'text'> | undefined;
  /** Of `overlap`: one of the two networks that can be mapped to another VRF, because it has no link. */
  readonly movable?: Observation | undefined;
  /** Of `default_network`: all that an import adds. */
  readonly prefixes?: readonly Prefix[];
  readonly declined?: AddressDeclined;
  /** Of `in_use_but_free`: see {@link WireFinding.isDoubted}. */
  readonly isDoubted?: boolean;
  readonly vms?: WireFinding['vms'];
  /** Of `unseen`: since when; milliseconds since 1970. */
  readonly since?: number;
}

export interface Drift extends Difference {
  /** The same as long as the drift lasts, on every node. */
  readonly id: string;
  readonly severity: Severity;
}

/** One CIDR of an observed network or subnet. */
export interface Prefix {
  readonly observation: Observation;
  readonly text: string;
}

/** Work in steps, between which the caller may do other things. Each yields what it has found, or how many entries it has handled; one by default. */
export type Steps<Result = void> = Generator<Difference | number | undefined, Result, void>;

/** What an observed resource is in the plan: a network holds subnets, as a container holds networks. */
export function blockKindOf({ resource }: Observation): DesiredBlock['kind'] {
  return resource.kind === 'network' ? 'container' : 'network';
}
