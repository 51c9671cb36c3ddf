import type { DriftOrigin } from '../../../observed/records/events.ts';
import type { Location } from '../../../observed/resource.ts';

// These events belong to the family `proposal`. Every type that was ever written stays readable.

/** Where the subnet of a network is, or will be. */
export interface Destination extends Location {
  readonly provider: string;
  /** The provider's ID of the parent network, such as a VPC. Absent if each subnet is a network of its own. */
  readonly parent?: string;
  readonly zone?: string;
  /** Set if this is an additional range of another network's subnet: the ID of that network. */
  readonly range_of?: string;
}

/**
 * Records that a network of the plan has a subnet at a provider, or that the subnet is being created or deleted. It replaces the network's
 * previous record.
 */
export interface StoredRealization extends DriftOrigin, Destination {
  readonly type: 'realization_set';
  /** The id of the network. */
  readonly block: string;
  readonly phase: 'creating' | 'realized' | 'deleting';
  /** The id of the proposal that creates or deletes the subnet; absent once it is realized. */
  readonly proposed_in?: string;
  /** How that proposal ended, such as `done`. The outcome is copied here because proposals are eventually removed. */
  readonly outcome?: { readonly status: string; readonly reason?: string };
  /** An earlier proposal was left half done, so parts of the subnet may exist at the provider, regardless of `outcome`. */
  readonly has_leftovers?: true;
  /** The provider's id of the subnet, once it is known. */
  readonly subnet?: string;
  /** The subnet's mark; absent for a range. A retry uses the same mark, so that it finds a half-created subnet. */
  readonly mark?: string;
  /** The addresses that the provider keeps for itself, including the gateway. */
  readonly reserved: readonly string[];
  /** The names of the tags that the subnet is created with. */
  readonly tag_names?: readonly string[];
}

export interface RealizationRemoved extends DriftOrigin {
  readonly type: 'realization_removed';
  readonly block: string;
}

/** Identifies a subnet across all providers. */
export interface SubnetId extends Location {
  readonly provider: string;
  /** The provider's ID of the subnet. */
  readonly subnet: string;
}

/** Records that ippool has created a subnet. Only snapshots contain this event; in the log, the end of the proposal implies it. */
export interface SubnetMarked extends DriftOrigin, SubnetId {
  readonly type: 'subnet_marked';
  readonly mark: string;
  /** The id of the proposal that has created it. */
  readonly created_by: string;
}

/** Removes the record of a subnet that ippool created and that has been gone for a long time. */
export interface MarkForgotten extends DriftOrigin, SubnetId {
  readonly type: 'mark_forgotten';
}

export type RealizationEvent = StoredRealization | RealizationRemoved | SubnetMarked | MarkForgotten;
