import type { Origin } from '../records/events.ts';
import type { Location } from '../resource.ts';

// These events belong to the family `proposal`. Every type that was ever written stays readable.

/** Where the subnet of a network is, or will be. */
export interface Destination extends Location {
  readonly provider: string;
  /** The provider's id of the network around it, such as a VPC. Absent where each subnet has its own. */
  readonly parent?: string;
  readonly zone?: string;
  /** The id of the network whose subnet has it as another range. Absent: it is a subnet itself. */
  readonly range_of?: string;
}

/** A network of the plan has a subnet at a provider, or is on its way to or from that. It replaces the record before it. */
export interface Realization extends Origin, Destination {
  readonly type: 'realization_set';
  /** The id of the network. */
  readonly block: string;
  readonly phase: 'creating' | 'realized' | 'deleting';
  /** The id of the proposal that creates or deletes the subnet; absent once it is realized. */
  readonly proposed_in?: string;
  /** How that has ended, such as `done`. It is kept here, because proposals are forgotten. */
  readonly outcome?: { readonly status: string; readonly reason?: string };
  /** An earlier proposal was left half done, so that the provider may have something of it, whatever the outcome is. */
  readonly has_leftovers?: true;
  /** The provider's id of the subnet, once it is known. */
  readonly subnet?: string;
  /** That of the subnet; absent for a range. Another attempt uses the same one, and so finds what is half done. */
  readonly mark?: string;
  /** The addresses that the provider keeps for itself, including the gateway. */
  readonly reserved: readonly string[];
  /** The names of the tags that the subnet is created with. */
  readonly tag_names?: readonly string[];
}

export interface RealizationRemoved extends Origin {
  readonly type: 'realization_removed';
  readonly block: string;
}

/** Names a subnet in the whole site. */
export interface SubnetId extends Location {
  readonly provider: string;
  /** The provider's id of it. */
  readonly subnet: string;
}

/** ippool has created a subnet. Only snapshots have this event: in a log, the end of the proposal says so. */
export interface SubnetMarked extends Origin, SubnetId {
  readonly type: 'subnet_marked';
  readonly mark: string;
  /** The id of the proposal that has created it. */
  readonly created_by: string;
}

/** A subnet that ippool has created has long been gone. */
export interface MarkForgotten extends Origin, SubnetId {
  readonly type: 'mark_forgotten';
}

export type RealizationEvent = Realization | RealizationRemoved | SubnetMarked | MarkForgotten;
