import type { SavedPlan, ListedPlan, Plan, PlanApplication, PlanRequest } from '../api/schemas/plans.ts';
import type { Query, Transport } from './transport.ts';

/** Plans of networks: where there is room for them, before they exist. */
export class PlansClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Finds room, and changes nothing. */
  preview(request: PlanRequest): Promise<Plan> {
    return this.#transport.json('POST /api/v1/plans', { body: request });
  }

  /** The same, and keeps the plan for {@link apply}. */
  create(request: PlanRequest): Promise<SavedPlan> {
    return this.#transport.json('POST /api/v1/plans', { query: { save: true }, body: request }) as Promise<SavedPlan>;
  }

  /** @param filter only those that add such a network, by the filters of the list of networks, such as `region` and `within` */
  list(filter: Query = {}): Promise<ListedPlan[]> {
    return this.#transport.json('GET /api/v1/plans', { query: filter });
  }

  get(id: string): Promise<SavedPlan> {
    return this.#transport.json('GET /api/v1/plans/{plan}', { params: { plan: id } });
  }

  /** Adds its networks, all or none. Safe to repeat. With networks to realize, it is a dry run unless the application says otherwise. */
  apply(id: string, application?: PlanApplication): Promise<SavedPlan> {
    return this.#transport.json('POST /api/v1/plans/{plan}/apply', { params: { plan: id }, body: application });
  }

  /** Makes it again, for what is free now. */
  rebase(id: string): Promise<SavedPlan> {
    return this.#transport.json('POST /api/v1/plans/{plan}/rebase', { params: { plan: id } });
  }

  /** What it has added stays. */
  async discard(id: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/plans/{plan}', { params: { plan: id } });
  }
}
