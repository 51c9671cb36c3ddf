import type { PlanApplied, PlanEvent, PlanSet } from './events.ts';
import { RenumberingTable } from './renumbering/table.ts';

/** A plan that is kept. */
export interface SavedPlan {
  readonly set: PlanSet;
  /** When it was first made; milliseconds since 1970. */
  readonly created_at: number;
  /** Undefined: its networks are not added yet. */
  readonly applied: PlanApplied | undefined;
}

/** How many plans are kept of a VRF, so that no tenant takes the room of another. The oldest ones that are applied are forgotten first. */
export const MAX_PLANS = 100;

/** The plans that are kept, and the renumberings. */
export class PlanTable {
  readonly renumberings = new RenumberingTable();
  readonly #plans = new Map<string, SavedPlan>();

  /** By id, oldest first. */
  get all(): ReadonlyMap<string, SavedPlan> {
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
    } else if (event.type === 'plan_discarded') this.#plans.delete(event.plan);
    else if (known) this.#plans.set(event.plan, { ...known, applied: event });
  }

  /** The shortest history that leads here. */
  *snapshot(): Generator<PlanEvent> {
    for (const { set, created_at, applied } of [...this.#plans.values()]) {
      yield created_at === set.at ? set : { ...set, created_at };
      if (applied) yield applied;
    }
    yield* this.renumberings.all.values();
  }

  /** The plans of a VRF, oldest first. */
  ofVrf(vrf: string): SavedPlan[] {
    return [...this.#plans.values()].filter(({ set }) => set.vrf === vrf);
  }

  #forgetOne(vrf: string): void {
    const plans = this.ofVrf(vrf);
    const oldest = plans.length > MAX_PLANS ? plans.find(({ applied }) => applied) : undefined;
    if (oldest) this.#plans.delete(oldest.set.plan);
  }
}
