import type { Recommendation } from '../api/schemas/check.ts';
import { type Repeatable, repeatable } from './allocations.ts';
import type { Transport } from './transport.ts';

interface ApplyOptions extends Repeatable {
  /** Called after each step that is done. */
  readonly onStep?: (step: Recommendation['plan'][number]) => void;
}

/** Recommendations for using the address space better. */
export class RecommendationsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Lists the recommendations, most urgent first. */
  list(): Promise<Recommendation[]> {
    return this.#transport.json('GET /api/v1/recommendations');
  }

  /** Sends the requests of a recommendation's plan in order, and stops at the first that is refused. */
  async apply({ plan }: Pick<Recommendation, 'plan'>, options?: ApplyOptions): Promise<void> {
    for (const [index, step] of plan.entries()) {
      // Only a carving takes a key.
      const key = step.path.endsWith('/children') ? options?.idempotencyKey : undefined;
      await this.#transport.follow(step.method, step.path, step.body, repeatable(key && `${key}/${index}`));
      options?.onStep?.(step);
    }
  }

  /** Hides a recommendation until the facts that it is based on change. */
  async dismiss(id: string, reason: string): Promise<void> {
    await this.#transport.json('POST /api/v1/recommendations/{recommendation}/dismiss', {
      params: { recommendation: id },
      body: { reason },
    });
  }
}
