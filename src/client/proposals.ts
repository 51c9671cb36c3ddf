import type { Policy, Proposal, ProposalRequest, Proposed } from '../api/schemas/proposals.ts';
import type { OfNetworks } from './drift.ts';
import type { Page, Transport } from './transport.ts';

const PATH = '/api/v1/proposals';
const POLICIES = '/api/v1/policies';

/** `status`, `kind`, and `region` are lists, separated by commas. */
export type ProposalFilter = Partial<
  Readonly<Record<'status' | 'kind' | 'provider' | 'drift' | 'plan' | OfNetworks, string | undefined>>
>;

/** Changes that wait for approval, and the policies that say how much of it they need. Every call is safe to repeat. */
export class ProposalsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** The newest first. */
  async *list(filter: ProposalFilter = {}): AsyncGenerator<Proposal, void> {
    for await (const proposals of this.#transport.lines(PATH, { ...filter })) yield* proposals;
  }

  /** @param query.cursor the `next` of the page before */
  page(
    query: ProposalFilter & { readonly limit?: number | undefined; readonly cursor?: string | undefined } = {},
  ): Promise<Page<Proposal>> {
    return this.#transport.page(PATH, { ...query }) as Promise<Page<Proposal>>;
  }

  get(id: string): Promise<Proposal> {
    return this.#transport.json('GET', pathOf(id));
  }

  /** A dry run, unless the request says otherwise. */
  propose(request: ProposalRequest): Promise<Proposed> {
    return this.#transport.json('POST', PATH, { body: request });
  }

  approve(id: string): Promise<Proposal> {
    return this.#transport.json('POST', `${pathOf(id)}/approve`);
  }

  reject(id: string, reason?: string): Promise<Proposal> {
    return this.#transport.json('POST', `${pathOf(id)}/reject`, { body: { reason } });
  }

  withdraw(id: string, reason?: string): Promise<Proposal> {
    return this.#transport.json('POST', `${pathOf(id)}/withdraw`, { body: { reason } });
  }

  comment(id: string, text: string): Promise<Proposal> {
    return this.#transport.json('POST', `${pathOf(id)}/comments`, { body: { text } });
  }

  /** Proposes again what has failed or is half done. A dry run, unless the request says otherwise. */
  retry(id: string, request: { readonly dry_run?: boolean } = {}): Promise<Proposed> {
    return this.#transport.json('POST', `${pathOf(id)}/retry`, { body: request });
  }

  /** By name. */
  policies(): Promise<Policy[]> {
    return this.#transport.json('GET', POLICIES);
  }

  /** Adds a policy, or replaces the one with its name. */
  setPolicy(policy: Policy): Promise<Policy> {
    return this.#transport.json('POST', POLICIES, { body: policy });
  }

  async removePolicy(name: string): Promise<void> {
    await this.#transport.json('DELETE', `${POLICIES}/${encodeURIComponent(name)}`);
  }
}

function pathOf(id: string): string {
  return `${PATH}/${encodeURIComponent(id)}`;
}
