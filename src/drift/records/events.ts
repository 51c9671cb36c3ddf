import type { DriftKind, Severity } from '../kind.ts';
import type { Location } from '../resource.ts';

// These events call a network or container `block`: the history takes an event with `network` for a change of its addresses.

/** When a change was made, by whom, and by which request. */
export interface Origin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** An observed network or subnet is a block of the plan. It says what was observed, because it outlasts the observation. */
export interface Link extends Origin, Location {
  readonly type: 'link_set';
  /** The id of the container, or of the network. */
  readonly block: string;
  /** Its key. */
  readonly observation: string;
  readonly provider: string;
  readonly resource_kind: 'network' | 'subnet';
  readonly resource_id: string;
  /** The names of its tags at that time, so that a removed tag can be told from a label that only the plan has. */
  readonly tag_names?: readonly string[];
  /** ippool had just created it, so that listings of that time lack it. */
  readonly is_new?: true;
  /** The block is a further range of the subnet, whose name and tags describe another block. */
  readonly is_range?: true;
}

export interface LinkRemoved extends Origin {
  readonly type: 'link_removed';
  readonly block: string;
  readonly observation: string;
}

/** An observed network belongs to a VRF, whatever the rules say. */
export interface VrfMapped extends Origin {
  readonly type: 'vrf_mapped';
  readonly observation: string;
  readonly to_vrf: string;
}

export interface VrfUnmapped extends Origin {
  readonly type: 'vrf_unmapped';
  readonly observation: string;
}

/** What a rule applies to. Absent: anything. */
export interface Match {
  readonly kind?: DriftKind;
  readonly provider?: string;
  readonly account?: string;
  readonly region?: string;
  /** Of the observed resource: a name, or a name and a value such as `env=prod`. */
  readonly tag?: string;
}

/** What a rule sets. Absent: the next rule decides. */
export interface Effects {
  /** A name, in which `{provider}`, `{account}`, `{region}`, and `{id}` stand for those of the observed network. */
  readonly to_vrf?: string;
  readonly severity?: Severity;
  readonly unseen_days?: number;
}

export interface DriftRule extends Origin, Match, Effects {
  readonly type: 'drift_rule_set';
  readonly name: string;
}

export interface DriftRuleRemoved extends Origin {
  readonly type: 'drift_rule_removed';
  readonly name: string;
}

export interface DriftIgnored extends Origin {
  readonly type: 'drift_ignored';
  /** Its id. */
  readonly drift: string;
  readonly reason: string;
  /** Milliseconds since 1970. */
  readonly until: number;
}

export interface DriftUnignored extends Origin {
  readonly type: 'drift_unignored';
  readonly drift: string;
}

/** Something else uses an address. Another event of the same commit excludes it; this one says why. */
export interface AddressDeclined extends Origin {
  readonly type: 'address_declined';
  readonly block: string;
  readonly address: string;
  /** The provider that has seen it, and the MAC that it has seen. */
  readonly provider: string;
  readonly mac?: string;
}

export interface DeclineLifted extends Origin {
  readonly type: 'decline_lifted';
  readonly block: string;
  readonly address: string;
}

/** The announcement of a drift, which is made once. */
export interface DriftFound extends Origin {
  readonly type: 'drift_found';
  readonly drift: string;
  readonly kind: DriftKind;
  readonly severity: Severity;
  /** The CIDR or the address. */
  readonly subject: string;
  readonly problem: string;
}

/** A drift that was announced is gone. */
export interface DriftResolved extends Origin, Pick<DriftFound, 'drift' | 'kind' | 'subject'> {
  readonly type: 'drift_resolved';
}

/** Every type of this family that was ever written stays readable. */
export type DriftEvent =
  | Link
  | LinkRemoved
  | VrfMapped
  | VrfUnmapped
  | DriftRule
  | DriftRuleRemoved
  | DriftIgnored
  | DriftUnignored
  | AddressDeclined
  | DeclineLifted
  | DriftFound
  | DriftResolved;
