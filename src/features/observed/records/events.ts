import type { DriftKind, DriftSeverity } from '../kind.ts';
import type { Location } from '../resource.ts';

// These events name a network or container in the field `block`, because the history treats any event with a field `network` as a change of
// that network's addresses.

/** When a change was made, by whom, and by which request. */
export interface DriftOrigin {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** Links an observed network or subnet to a block of the plan. It repeats the resource's identity, because it outlives the observation. */
export interface ResourceLink extends DriftOrigin, Location {
  readonly type: 'link_set';
  /** The id of the container, or of the network. */
  readonly block: string;
  /** The key of the observation. */
  readonly observation: string;
  readonly provider: string;
  readonly resource_kind: 'network' | 'subnet';
  readonly resource_id: string;
  /** The names of the resource's tags when it was linked. They distinguish a removed tag from a label that exists only in the plan. */
  readonly tag_names?: readonly string[];
  /** ippool had just created the resource when it was linked, so listings from that time may lack it. */
  readonly is_new?: true;
  /** The block is an additional range of the subnet. The subnet's name and tags belong to another block. */
  readonly is_range?: true;
}

export interface LinkRemoved extends DriftOrigin {
  readonly type: 'link_removed';
  readonly block: string;
  readonly observation: string;
}

/** Assigns an observed network to a VRF manually, which overrides the rules. */
export interface VrfMapped extends DriftOrigin {
  readonly type: 'vrf_mapped';
  readonly observation: string;
  readonly to_vrf: string;
}

export interface VrfUnmapped extends DriftOrigin {
  readonly type: 'vrf_unmapped';
  readonly observation: string;
}

/** The conditions of a rule. An absent field matches anything. */
export interface DriftRuleMatch {
  readonly kind?: DriftKind;
  readonly provider?: string;
  readonly account?: string;
  readonly region?: string;
  /** A tag that the observed resource must have: a name, or a name and a value such as `env=prod`. */
  readonly tag?: string;
}

/** The effects of a rule. If a field is absent, the next matching rule decides it. */
export interface Effects {
  /** A VRF name, in which `{provider}`, `{account}`, `{region}`, and `{id}` are replaced with the values of the observed network. */
  readonly to_vrf?: string;
  readonly severity?: DriftSeverity;
  readonly unseen_days?: number;
}

export interface StoredDriftRule extends DriftOrigin, DriftRuleMatch, Effects {
  readonly type: 'drift_rule_set';
  readonly name: string;
}

export interface DriftRuleRemoved extends DriftOrigin {
  readonly type: 'drift_rule_removed';
  readonly name: string;
}

export interface DriftIgnored extends DriftOrigin {
  readonly type: 'drift_ignored';
  /** The ID of the drift. */
  readonly drift: string;
  readonly reason: string;
  /** Milliseconds since 1970. */
  readonly until: number;
}

export interface DriftUnignored extends DriftOrigin {
  readonly type: 'drift_unignored';
  readonly drift: string;
}

/** Records that an address was excluded because another device uses it. The exclusion itself is another event in the same commit. */
export interface AddressDeclined extends DriftOrigin {
  readonly type: 'address_declined';
  readonly block: string;
  readonly address: string;
  /** The provider that saw the address in use, and the MAC that it saw. */
  readonly provider: string;
  readonly mac?: string;
}

export interface DeclineLifted extends DriftOrigin {
  readonly type: 'decline_lifted';
  readonly block: string;
  readonly address: string;
}

/** Announces a newly found drift. It is not announced again unless it has been resolved in between. */
export interface DriftFound extends DriftOrigin {
  readonly type: 'drift_found';
  readonly drift: string;
  readonly kind: DriftKind;
  readonly severity: DriftSeverity;
  /** The CIDR or the address. */
  readonly subject: string;
  readonly problem: string;
}

/** A drift that was announced is gone. */
export interface DriftResolved extends DriftOrigin, Pick<DriftFound, 'drift' | 'kind' | 'subject'> {
  readonly type: 'drift_resolved';
}

/** The events of the family `drift`. Every event type that was ever written must stay readable. */
export type DriftEvent =
  | ResourceLink
  | LinkRemoved
  | VrfMapped
  | VrfUnmapped
  | StoredDriftRule
  | DriftRuleRemoved
  | DriftIgnored
  | DriftUnignored
  | AddressDeclined
  | DeclineLifted
  | DriftFound
  | DriftResolved;
