import type { Origin } from '../pool/events.ts';
import type { Draft } from './draft.ts';
import type { PlanStrategy } from './place.ts';
import type { RenumberingEvent } from './renumbering/events.ts';

/** Where a plan is, and what it adds. */
export interface Planned extends Draft {
  readonly vrf: string;
  /** The id of the container that has the space; absent: none. */
  readonly container?: string;
  /** The CIDR that everything lies in; absent: none. */
  readonly inside?: string;
  readonly strategy: PlanStrategy;
}

/** A plan as it is from now on: new, or made again for the space that is free now. */
export interface PlanSet extends Origin, Planned {
  readonly type: 'plan_set';
  /** Its id. */
  readonly plan: string;
  readonly name?: string;
  readonly description?: string;
  /** What was requested, in the form of the API, so that the plan can be made again. */
  readonly request: object;
  /** Only in the snapshot of a plan that was made again: when it was first made; milliseconds since 1970. */
  readonly created_at?: number;
}

/** Its networks are added by the other events of the same commit. */
export interface PlanApplied extends Origin {
  readonly type: 'plan_applied';
  readonly plan: string;
}

export interface PlanDiscarded extends Origin {
  readonly type: 'plan_discarded';
  readonly plan: string;
}

/** Every type of this family that was ever written stays readable. */
export type PlanEvent = PlanSet | PlanApplied | PlanDiscarded | RenumberingEvent;
