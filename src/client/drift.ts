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
import type { Page, Transport, Merging } from './transport.ts';

/** The filters that the list of networks also supports. */
export type OfNetworks =
  'within' | 'containing' | 'account' | 'platform' | 'environment' | 'tier' | 'region' | 'role' | 'purpose' | 'label';

/** `kind`, `severity`, and `region` are lists, separated by commas. */
export type DriftFilter = Partial<
  Readonly<Record<'kind' | 'severity' | 'provider' | 'vrf' | 'network' | OfNetworks, string | undefined>>
>;

/** Drift, the differences between the real network and ippool, and the actions that resolve it. */
export class DriftClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Lists drift, most severe first. @param status the default is `open` */
  async *list(filter: DriftFilter = {}, status?: 'open' | 'ignored' | 'all'): AsyncGenerator<Drift, void> {
    for await (const drifts of this.#transport.lines('GET /api/v1/drift', { query: { ...filter, status } })) {
      yield* drifts;
    }
  }

  /** @param query.cursor the `next` value of the previous page */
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

  /** Applies remedies, in as many requests as needed. This is a dry run unless the request says otherwise. Safe to repeat. */
  async remedy(request: RemedyRequest, filter: DriftFilter = {}): Promise<RemedyReport> {
    const applied: RemedyReport['results'] = [];
    for (;;) {
      const report = await this.#transport.json('POST /api/v1/drift/remedies', { query: filter, body: request });
      // Each request retries the remedies that have failed, so the last response lists all failures.
      const done = new Set(applied.map(({ id }) => id));
      if (report.remaining === 0) {
        const results = report.results.filter(({ id }) => !done.has(id));
        const unchanged = report.unchanged - (report.results.length - results.length);
        return { ...report, applied: applied.length + report.applied, unchanged, results: [...applied, ...results] };
      }
      applied.push(...report.results.filter(({ outcome }) => outcome === 'applied'));
    }
  }

  /** Proposes changes to providers that resolve drift. This is a dry run unless the request says otherwise. Safe to repeat. */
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

  /** Lists the drift rules in the order in which they apply. */
  rules(): Promise<DriftRule[]> {
    return this.#transport.json('GET /api/v1/drift/rules');
  }

  /** Adds a rule, or replaces the one with its name. */
  setRule(rule: DriftRule, options?: Merging): Promise<DriftRule> {
    return this.#transport.json('POST /api/v1/drift/rules', { query: { ...options }, body: rule });
  }

  async removeRule(name: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/drift/rules/{rule}', { params: { rule: name } });
  }
}
