import type { Freeze, FreezeRequest, LimitsRequest, ProviderLimits } from '../api/schemas/execution.ts';
import type {
  Provider,
  ProviderListing,
  ProviderRequest,
  ProviderTest,
  ProviderTypeHelp,
  Sync,
} from '../api/schemas/providers.ts';
import type { Merging, Transport } from './transport.ts';

/** The clouds and hypervisors that ippool reads, and their syncs. */
export class ProvidersClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Lists the provider types with their settings. */
  types(): Promise<ProviderTypeHelp[]> {
    return this.#transport.json('GET /api/v1/provider-types');
  }

  list(): Promise<Provider[]> {
    return this.#transport.json('GET /api/v1/providers');
  }

  get(name: string): Promise<Provider> {
    return this.#transport.json('GET /api/v1/providers/{provider}', { params: { provider: name } });
  }

  /** Adds a provider, or replaces its settings. */
  set(request: ProviderRequest, options?: Merging): Promise<Provider> {
    return this.#transport.json('POST /api/v1/providers', { query: { ...options }, body: request });
  }

  /** Removes a provider and all resources that it has reported. */
  async remove(name: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/providers/{provider}', { params: { provider: name } });
  }

  /** Tests a provider's settings and credentials. */
  test(name: string): Promise<ProviderTest> {
    return this.#transport.json('POST /api/v1/providers/{provider}/test', { params: { provider: name } });
  }

  /** Begins a sync, unless one is running, and does not wait for its end: see {@link syncs}. */
  sync(name: string): Promise<Sync> {
    return this.#transport.json('POST /api/v1/providers/{provider}/sync', { params: { provider: name } });
  }

  /** Ends the sync that is running, if there is one. */
  cancel(name: string): Promise<Provider> {
    return this.#transport.json('POST /api/v1/providers/{provider}/cancel', { params: { provider: name } });
  }

  /** Lists a provider's most recent syncs, newest first. */
  syncs(name: string): Promise<Sync[]> {
    return this.#transport.json('GET /api/v1/providers/{provider}/syncs', { params: { provider: name } });
  }

  /** Returns when each kind of resource was last read completely, for each account and region. */
  listings(name: string): Promise<ProviderListing[]> {
    return this.#transport.json('GET /api/v1/providers/{provider}/listings', { params: { provider: name } });
  }

  /** Lists the freezes, oldest first. */
  freezes(): Promise<Freeze[]> {
    return this.#transport.json('GET /api/v1/freezes');
  }

  /** Blocks new changes to one provider, or to all providers; a call in progress may still finish. Resolves with all freezes. */
  freeze(request: FreezeRequest = {}): Promise<Freeze[]> {
    return this.#transport.json('POST /api/v1/freezes', { body: request });
  }

  /** Lifts a provider's freeze, or every freeze if no provider is named. Resolves with the remaining freezes. */
  unfreeze(provider?: string): Promise<Freeze[]> {
    return this.#transport.json('POST /api/v1/freezes/lift', { body: { provider } });
  }

  /** Returns the limits on how often and at which hours a provider may be changed. */
  limits(name: string): Promise<ProviderLimits> {
    return this.#transport.json('GET /api/v1/providers/{provider}/limits', { params: { provider: name } });
  }

  /** Replaces a provider's limits. Fields that the request omits are reset to their defaults, unless you pass `merge`. */
  setLimits(name: string, request: LimitsRequest, options?: Merging): Promise<ProviderLimits> {
    return this.#transport.json('POST /api/v1/providers/{provider}/limits', {
      params: { provider: name },
      query: { ...options },
      body: request,
    });
  }
}
