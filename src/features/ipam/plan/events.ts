import type { Origin } from '../../../core/pool/events/events.ts';
import type { PlanDraft } from './draft.ts';
import type { PlanStrategy } from './place.ts';
import type { RenumberingEvent } from '../../../core/renumbering/events.ts';

/** A draft, together with the VRF and the address space that it was made for. */
export interface Planned extends PlanDraft {
  readonly vrf: string;
  /** The ID of the existing container that provides the address space, if there is one. */
  readonly container?: string;
  /** The CIDR that contains all blocks of the plan, if there is one. */
  readonly inside?: string;
  readonly strategy: PlanStrategy;
}

/** Creates a plan, or replaces it with a version that was recomputed for the current free space. */
export interface PlanSet extends Origin, Planned {
  readonly type: 'plan_set';
  /** The ID of the plan. */
  readonly plan: string;
  readonly name?: string;
  readonly description?: string;
  /** The original API request, which is kept so that the plan can be recomputed. */
  readonly request: object;
  /** When the plan was first created, in milliseconds since 1970. Set only in snapshots, and only for a recomputed plan. */
  readonly created_at?: number;
}

/** Marks a plan as applied. Other events in the same commit add its networks. */
export interface PlanApplied extends Origin {
  readonly type: 'plan_applied';
  readonly plan: string;
}

export interface PlanDiscarded extends Origin {
  readonly type: 'plan_discarded';
  readonly plan: string;
}

/** The events of plans and renumberings. Every event type that was ever written must stay readable. */
export type PlanEvent = PlanSet | PlanApplied | PlanDiscarded | RenumberingEvent;
