import type { DriftKind, DriftSeverity, Remedy } from '../../../observed/kind.ts';
import type { RealizationTable } from '../realizations/table.ts';
import type { AddressDeclined, ResourceLink } from '../../../observed/records/events.ts';
import type { DriftRecords } from '../../../observed/records/records.ts';
import type { Observation, ObservedState } from '../../../observed/resource.ts';
import type { WireFinding, WireState } from '../../../observed/wire.ts';
import type { DesiredAllocation, DesiredBlock, DesiredState } from '../../../observed/desired.ts';

/** The inputs of a comparison. */
export interface DiffInput {
  readonly observed: ObservedState;
  readonly desired: DesiredState;
  readonly records: DriftRecords;
  /** The subnets that ippool creates. If absent, ippool is assumed to create none. */
  readonly realizations?: Pick<RealizationTable, 'all' | 'expected'>;
  /** The addresses and MACs that agents have seen on the network. If absent, agents are assumed to have seen none. */
  readonly wire?: WireState;
}

/** A difference between the real network and the plan, before rules apply to it. */
export interface Difference {
  readonly kind: DriftKind;
  readonly vrf: string;
  /** The CIDR or address concerned. If the two sides differ, this is the observed value. Empty for a default network without a CIDR. */
  readonly subject: string;
  /** The possible remedies, with the usual one first. */
  readonly remedies: readonly Remedy[];
  /** The observed side. It is stale if the difference is that the resource has disappeared. */
  readonly observation?: Observation | undefined;
  /** The desired side. */
  readonly block?: DesiredBlock | undefined;
  readonly allocation?: DesiredAllocation | undefined;
  /** The link between the two sides. Absent if they were matched only by their addresses. */
  readonly link?: ResourceLink | undefined;
  /** For `overlap`: the other observed prefix. Absent if the overlap is with `block`. */
  readonly other?: Pick<ObservedPrefix, 'observation' | 'text'> | undefined;
  /** For `overlap`: one of the two networks that has no link, and so can be mapped to another VRF. */
  readonly movable?: Observation | undefined;
  /** For `default_network`: the prefixes that an import would add. */
  readonly prefixes?: readonly ObservedPrefix[];
  readonly declined?: AddressDeclined;
  /** For `in_use_but_free`: see {@link WireFinding.isDoubted}. */
  readonly isDoubted?: boolean;
  readonly vms?: WireFinding['vms'];
  /** For `unseen`: since when the address has not been seen, in milliseconds since 1970. */
  readonly since?: number;
}

export interface Drift extends Difference {
  /** The ID is the same on every node, and does not change for as long as the drift lasts. */
  readonly id: string;
  readonly severity: DriftSeverity;
}

/** One CIDR of an observed network or subnet. */
export interface ObservedPrefix {
  readonly observation: Observation;
  readonly text: string;
}

/**
 * A generator that lets its caller pause between steps. Each step yields a difference that it found, the number of entries that it handled,
 * or undefined for one entry.
 */
export type DiffSteps<Result = void> = Generator<Difference | number | undefined, Result, void>;

/** Returns the kind of block that corresponds to a resource: a provider's network is a container, and its subnets are networks. */
export function blockKindOf({ resource }: Observation): DesiredBlock['kind'] {
  return resource.kind === 'network' ? 'container' : 'network';
}
