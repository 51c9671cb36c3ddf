import type { PlanApplied, PlanEvent, PlanSet } from './events.ts';
import { RenumberingTable } from '../../../core/renumbering/table.ts';

/** A saved plan and its status. */
export interface StoredPlan {
  readonly set: PlanSet;
  /** When the plan was first created, in milliseconds since 1970. */
  readonly created_at: number;
  /** The event that applied the plan, or undefined if it has not been applied yet. */
  readonly applied: PlanApplied | undefined;
}

/**
 * The maximum number of saved plans. The limit is per VRF, so that no tenant can crowd out another. When it is exceeded, the oldest applied
 * plan is dropped.
 */
export const MAX_PLANS = 100;

/** The saved plans and the renumberings. */
export class PlanTable {
  readonly renumberings = new RenumberingTable();
  readonly #plans = new Map<string, StoredPlan>();

  /** All plans by ID, oldest first. */
  get all(): ReadonlyMap<string, StoredPlan> {
    return this.#plans;
  }

  apply(event: PlanEvent): void {
    if ('source' in event) {
      this.renumberings.apply(event);
      return;
    }
    const known = this.#plans.get(event.plan);
    if (event.type === 'plan_set') {
      const { created_at = known?.created_at ?? event.at, ...set } = event;
      this.#plans.set(event.plan, { set, created_at, applied: undefined });
      this.#forgetOne(event.vrf);
    } else if (event.type === 'plan_discarded') {
      this.#plans.delete(event.plan);
    } else if (known) {
      this.#plans.set(event.plan, { ...known, applied: event });
    }
  }

  /** Yields the fewest events that recreate the current state. */
  *snapshot(): Generator<PlanEvent> {
    for (const { set, created_at, applied } of [...this.#plans.values()]) {
      yield created_at === set.at ? set : { ...set, created_at };
      if (applied) yield applied;
    }
    yield* this.renumberings.all.values();
  }

  /** The plans of a VRF, oldest first. */
  ofVrf(vrf: string): StoredPlan[] {
    return [...this.#plans.values()].filter(({ set }) => set.vrf === vrf);
  }

  #forgetOne(vrf: string): void {
    const plans = this.ofVrf(vrf);
    const oldest = plans.length > MAX_PLANS ? plans.find(({ applied }) => applied) : undefined;
    if (oldest) this.#plans.delete(oldest.set.plan);
  }
}
