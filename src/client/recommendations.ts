import type { Recommendation } from '../api/schemas/check.ts';
import type { Transport } from './transport.ts';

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
  async apply({ plan }: Pick<Recommendation, 'plan'>): Promise<void> {
    for (const { method, path, body } of plan) await this.#transport.follow(method, path, body);
  }

  /** Hides a recommendation until the facts that it is based on change. */
  async dismiss(id: string, reason: string): Promise<void> {
    await this.#transport.json('POST /api/v1/recommendations/{recommendation}/dismiss', {
      params: { recommendation: id },
      body: { reason },
    });
  }
}
