import { NOTHING_CLAIMED, type Requirements } from '../../../core/claim.ts';
import type { PlanEvent } from './events.ts';
import { PlanTable } from './plan-table.ts';

/** The category under which a summary counts each type of event in a snapshot. Types without a category are not counted. */
const KINDS: Readonly<Record<PlanEvent['type'], string | undefined>> = {
  plan_set: 'plans',
  plan_applied: undefined,
  plan_discarded: undefined,
  renumbering_set: 'renumberings',
  renumbering_removed: undefined,
};
/** The aspect that every change of a plan claims, so that such changes take effect one at a time; see claim.ts. */
const PLANS = 'plans';
/** Renumberings claim a separate aspect, so that their many commits do not delay a plan. */
const RENUMBERINGS = 'renumberings';

/** The event family of plans; see core/store/reducers.ts. */
export class PlanReducer {
  readonly name = 'plan';
  readonly types = Object.keys(KINDS) as PlanEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly plans: PlanTable;

  constructor(plans = new PlanTable()) {
    this.plans = plans;
  }

  /** The claim ensures that a plan is applied only once. The events that add its networks in the same commit have their own claims. */
  requirementsOf(events: readonly PlanEvent[]): Requirements {
    const changes = [...new Set(events.map((event) => ('source' in event ? RENUMBERINGS : PLANS)))];
    return { claims: changes.map((aspect) => ['same', aspect]), changes };
  }

  /** No event can violate the state, because events about unknown plans or renumberings are ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: PlanEvent): void {
    this.plans.apply(event);
  }

  snapshot(): Iterable<PlanEvent> {
    return [...this.plans.snapshot()];
  }

  /** Exports omit plans, which are valid only for the networks as they were at the time. Backups include them. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const { plans } = this;
    return {
      empty: () => new PlanReducer(),
      isEmpty: () => plans.all.size === 0 && plans.renumberings.all.size === 0,
      kindOf: ({ type }: PlanEvent) => KINDS[type],
    };
  }
}
