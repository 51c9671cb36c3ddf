import type { DiscoveredResource, ObservationRequest, Resource } from '../api/schemas/discovery.ts';
import type { Sync } from '../api/schemas/providers.ts';
import type { Page, Transport } from './transport.ts';

/** A resource must match every field that is set. */
export interface ResourceFilter {
  readonly provider?: string | undefined;
  readonly account?: string | undefined;
  /** One or more regions, separated by commas. */
  readonly region?: string | undefined;
  /** The key of a tag, or its key and value, such as `team=web`. */
  readonly label?: string | undefined;
  readonly within?: string | undefined;
  readonly containing?: string | undefined;
  readonly kind?: Resource['kind'] | undefined;
  readonly status?: DiscoveredResource['status'] | undefined;
  /** The provider's ID of a network. Selects that network and the resources in it. */
  readonly network?: string | undefined;
  /** A part of the id, name, CIDR, address, MAC address, hostname, or of a tag. */
  readonly q?: string | undefined;
  /** As in the console: part of a text, an address or its beginning, or a CIDR. */
  readonly search?: string | undefined;
}

/** Makes a type deeply read-only, so that callers may pass read-only lists. */
type ReadOnly<T> = T extends object ? { readonly [Name in keyof T]: ReadOnly<T[Name]> } : T;

/** The resources that providers have reported. */
export class DiscoveryClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Yields all matching resources as they arrive. */
  async *list(filter: ResourceFilter = {}): AsyncGenerator<DiscoveredResource, void> {
    for await (const some of this.#transport.lines('GET /api/v1/discovery/resources', { query: { ...filter } })) {
      yield* some;
    }
  }

  /** @param query.cursor the `next` value of the previous page */
  page(
    query: ResourceFilter & { readonly limit?: number | undefined; readonly cursor?: string | undefined } = {},
  ): Promise<Page<DiscoveredResource>> {
    return this.#transport.page('GET /api/v1/discovery/resources', { query: { ...query } });
  }

  get(key: string): Promise<DiscoveredResource> {
    return this.#transport.json('GET /api/v1/discovery/resources/{resource}', { params: { resource: key } });
  }

  /** Reports resources that the server cannot reach. Safe to repeat. */
  push(request: ReadOnly<ObservationRequest>): Promise<Sync> {
    return this.#transport.json('POST /api/v1/discovery/observations', { body: request });
  }
}
