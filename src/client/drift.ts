import type {
  Drift,
  DriftProposalReport,
  DriftProposalRequest,
  DriftRule,
  DriftSummary,
  IgnoreRequest,
  Link,
  LinkRequest,
  Mapping,
  MappingRequest,
  RemedyReport,
  RemedyRequest,
} from '../api/schemas/drift.ts';
import type { Page, Transport } from './transport.ts';

/** What the list of networks is filtered by, too. */
export type OfNetworks =
  'within' | 'containing' | 'account' | 'platform' | 'environment' | 'tier' | 'region' | 'role' | 'purpose' | 'label';

/** `kind`, `severity`, and `region` are lists, separated by commas. */
export type DriftFilter = Partial<
  Readonly<Record<'kind' | 'severity' | 'provider' | 'vrf' | 'network' | OfNetworks, string | undefined>>
>;

/** How the real network differs from the plan, and what is done about it. */
export class DriftClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** The most severe first. @param status undefined: open */
  async *list(filter: DriftFilter = {}, status?: 'open' | 'ignored' | 'all'): AsyncGenerator<Drift, void> {
    for await (const drifts of this.#transport.lines('GET /api/v1/drift', { query: { ...filter, status } }))
      yield* drifts;
  }

  /** @param query.cursor the `next` of the page before */
  page(
    query: DriftFilter & {
      readonly status?: 'open' | 'ignored' | 'all' | undefined;
      readonly limit?: number | undefined;
      readonly cursor?: string | undefined;
    } = {},
  ): Promise<Page<Drift>> {
    return this.#transport.page('GET /api/v1/drift', { query: { ...query } });
  }

  summary(filter: DriftFilter = {}): Promise<DriftSummary> {
    return this.#transport.json('GET /api/v1/drift/summary', { query: filter });
  }

  get(id: string): Promise<Drift> {
    return this.#transport.json('GET /api/v1/drift/items/{drift}', { params: { drift: id } });
  }

  ignore(id: string, request: IgnoreRequest): Promise<Drift> {
    return this.#transport.json('POST /api/v1/drift/items/{drift}/ignore', { params: { drift: id }, body: request });
  }

  async unignore(id: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/drift/items/{drift}/ignore', { params: { drift: id } });
  }

  /** A dry run, unless the request says otherwise. It sends as many requests as it takes, and is safe to repeat. */
  async remedy(request: RemedyRequest, filter: DriftFilter = {}): Promise<RemedyReport> {
    const applied: RemedyReport['results'] = [];
    for (;;) {
      const report = await this.#transport.json('POST /api/v1/drift/remedies', { query: filter, body: request });
      // Each request tries again what has failed, so the last one has all failures.
      const done = new Set(applied.map(({ id }) => id));
      if (report.remaining === 0) {
        const results = report.results.filter(({ id }) => !done.has(id));
        const unchanged = report.unchanged - (report.results.length - results.length);
        return { ...report, applied: applied.length + report.applied, unchanged, results: [...applied, ...results] };
      }
      applied.push(...report.results.filter(({ outcome }) => outcome === 'applied'));
    }
  }

  /** Proposes to change providers so that drift ends. A dry run, unless the request says otherwise; safe to repeat. */
  propose(request: DriftProposalRequest, filter: DriftFilter = {}): Promise<DriftProposalReport> {
    return this.#transport.json('POST /api/v1/drift/proposals', { query: filter, body: request });
  }

  links(): Promise<Link[]> {
    return this.#transport.json('GET /api/v1/drift/links');
  }

  /** Links a subnet to a network, or an observed network to a container, even if their CIDRs differ. */
  link(request: LinkRequest): Promise<Link> {
    return this.#transport.json('POST /api/v1/drift/links', { body: request });
  }

  /** Removes all links of a network or container. */
  async unlink(network: string, vrf?: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/drift/links/{network}', { params: { network }, query: { vrf } });
  }

  /** The observed networks with their VRFs. */
  mappings(): Promise<Mapping[]> {
    return this.#transport.json('GET /api/v1/drift/vrfs');
  }

  map(request: MappingRequest): Promise<Mapping> {
    return this.#transport.json('POST /api/v1/drift/vrfs', { body: request });
  }

  /** In the order in which they apply. */
  rules(): Promise<DriftRule[]> {
    return this.#transport.json('GET /api/v1/drift/rules');
  }

  /** Adds a rule, or replaces the one with its name. */
  setRule(rule: DriftRule): Promise<DriftRule> {
    return this.#transport.json('POST /api/v1/drift/rules', { body: rule });
  }

  async removeRule(name: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/drift/rules/{rule}', { params: { rule: name } });
  }
}
