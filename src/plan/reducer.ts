import { NOTHING_CLAIMED, type Requirements } from '../claim.ts';
import type { PlanEvent } from './events.ts';
import { PlanTable } from './plan-table.ts';

/** The kind under which a summary counts an event of a snapshot. */
const KINDS: Readonly<Record<PlanEvent['type'], string | undefined>> = {
  plan_set: 'plans',
  plan_applied: undefined,
  plan_discarded: undefined,
  renumbering_set: 'renumberings',
  renumbering_removed: undefined,
};
/** The aspect of the state that every change of a plan changes. */
const PLANS = 'plans';
/** The same for renumberings, whose many commits must not hold up a plan. */
const RENUMBERINGS = 'renumberings';

/** Whether an event belongs to this family. */
export function isPlanEvent(event: { readonly type: string }): event is PlanEvent {
  return Object.hasOwn(KINDS, event.type);
}

/** The event family of plans; see {@link ../store/reducers.ts}. */
export class PlanReducer {
  readonly name = 'plan';
  readonly types = Object.keys(KINDS) as PlanEvent['type'][];
  readonly claimed = NOTHING_CLAIMED;
  readonly plans: PlanTable;

  constructor(plans = new PlanTable()) {
    this.plans = plans;
  }

  /** A plan is applied once, and its networks in the same commit have claims of their own. */
  requirementsOf(events: readonly PlanEvent[]): Requirements {
    const changes = [...new Set(events.map((event) => ('source' in event ? RENUMBERINGS : PLANS)))];
    return { claims: changes.map((aspect) => ['same', aspect]), changes };
  }

  /** Nothing contradicts the state: what is unknown is ignored. */
  violation(): undefined {
    return undefined;
  }

  apply(event: PlanEvent): void {
    this.plans.apply(event);
  }

  snapshot(): Iterable<PlanEvent> {
    return [...this.plans.snapshot()];
  }

  /** Only a backup has plans: they belong to the networks of their moment. */
  export(): Readonly<Record<string, Iterable<object>>> {
    return {};
  }

  get offline() {
    const { plans } = this;
    return {
      empty: () => new PlanReducer(),
      isEmpty: () => plans.all.size === 0 && plans.renumberings.all.size === 0,
      kindOf: ({ type }: PlanEvent) => KINDS[type],
      afterReplay: (event: PlanEvent) => event,
      afterMove: (event: PlanEvent) => event,
      notAfter: (event: PlanEvent, time: number) => (event.at <= time ? event : { ...event, at: time }),
    };
  }
}
