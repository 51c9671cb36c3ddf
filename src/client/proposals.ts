import type { Policy, Proposal, ProposalRequest, Proposed } from '../api/schemas/proposals.ts';
import type { OfNetworks } from './drift.ts';
import type { Page, Transport, Merging } from './transport.ts';

/** `status`, `kind`, and `region` are lists, separated by commas. */
export type ProposalFilter = Partial<
  Readonly<Record<'status' | 'kind' | 'provider' | 'drift' | 'plan' | OfNetworks, string | undefined>>
>;

/** Changes that await approval, and the policies that set how many approvals they need. Every call is safe to repeat. */
export class ProposalsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Lists proposals, newest first. */
  async *list(filter: ProposalFilter = {}): AsyncGenerator<Proposal, void> {
    for await (const proposals of this.#transport.lines('GET /api/v1/proposals', { query: { ...filter } })) {
      yield* proposals;
    }
  }

  /** @param query.cursor the `next` value of the previous page */
  page(
    query: ProposalFilter & { readonly limit?: number | undefined; readonly cursor?: string | undefined } = {},
  ): Promise<Page<Proposal>> {
    return this.#transport.page('GET /api/v1/proposals', { query: { ...query } });
  }

  get(id: string): Promise<Proposal> {
    return this.#transport.json('GET /api/v1/proposals/{proposal}', { params: { proposal: id } });
  }

  /** Creates a proposal. This is a dry run unless the request says otherwise. */
  propose(request: ProposalRequest): Promise<Proposed> {
    return this.#transport.json('POST /api/v1/proposals', { body: request });
  }

  approve(id: string): Promise<Proposal> {
    return this.#transport.json('POST /api/v1/proposals/{proposal}/approve', { params: { proposal: id } });
  }

  reject(id: string, reason?: string): Promise<Proposal> {
    return this.#transport.json('POST /api/v1/proposals/{proposal}/reject', {
      params: { proposal: id },
      body: { reason },
    });
  }

  withdraw(id: string, reason?: string): Promise<Proposal> {
    return this.#transport.json('POST /api/v1/proposals/{proposal}/withdraw', {
      params: { proposal: id },
      body: { reason },
    });
  }

  comment(id: string, text: string): Promise<Proposal> {
    return this.#transport.json('POST /api/v1/proposals/{proposal}/comments', {
      params: { proposal: id },
      body: { text },
    });
  }

  /** Proposes a failed or partially executed change again. This is a dry run unless the request says otherwise. */
  retry(id: string, request: { readonly dry_run?: boolean } = {}): Promise<Proposed> {
    return this.#transport.json('POST /api/v1/proposals/{proposal}/retry', { params: { proposal: id }, body: request });
  }

  /** Lists the policies, sorted by name. */
  policies(): Promise<Policy[]> {
    return this.#transport.json('GET /api/v1/policies');
  }

  /** Adds a policy, or replaces the one with its name. */
  setPolicy(policy: Policy, options?: Merging): Promise<Policy> {
    return this.#transport.json('POST /api/v1/policies', { query: { ...options }, body: policy });
  }

  async removePolicy(name: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/policies/{policy}', { params: { policy: name } });
  }
}
