import type { SavedPlan, ListedPlan, Plan, PlanApplication, PlanRequest } from '../api/schemas/plans.ts';
import { type Repeatable, repeatable } from './allocations.ts';
import type { Query, Transport } from './transport.ts';

/** Plans, which find room for networks before the networks are created. */
export class PlansClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Computes a plan without saving it or changing anything. */
  preview(request: PlanRequest): Promise<Plan> {
    return this.#transport.json('POST /api/v1/plans', { body: request });
  }

  /** Computes a plan, and saves it for {@link apply}. */
  create(request: PlanRequest, options?: Repeatable): Promise<SavedPlan> {
    const call = { query: { save: true }, body: request, headers: repeatable(options?.idempotencyKey) };
    return this.#transport.json('POST /api/v1/plans', call) as Promise<SavedPlan>;
  }

  /** @param filter selects the plans that add a matching network; takes some filters of the network list, such as `region` and `within` */
  list(filter: Query = {}): Promise<ListedPlan[]> {
    return this.#transport.json('GET /api/v1/plans', { query: filter });
  }

  get(id: string): Promise<SavedPlan> {
    return this.#transport.json('GET /api/v1/plans/{plan}', { params: { plan: id } });
  }

  /**
   * Adds all networks of a plan, or none. Safe to repeat. If the plan has networks to create in a cloud, this is a dry run unless
   * `application` says otherwise.
   */
  apply(id: string, application?: PlanApplication): Promise<SavedPlan> {
    return this.#transport.json('POST /api/v1/plans/{plan}/apply', { params: { plan: id }, body: application });
  }

  /** Recomputes a plan for the space that is free now. */
  rebase(id: string): Promise<SavedPlan> {
    return this.#transport.json('POST /api/v1/plans/{plan}/rebase', { params: { plan: id } });
  }

  /** Deletes a plan. The networks that it has added remain. */
  async discard(id: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/plans/{plan}', { params: { plan: id } });
  }
}
