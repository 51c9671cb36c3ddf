import type { Freeze, FreezeRequest, LimitsRequest, ProviderLimits } from '../api/schemas/execution.ts';
import type {
  Provider,
  ProviderListing,
  ProviderRequest,
  ProviderTest,
  ProviderTypeHelp,
  Sync,
} from '../api/schemas/providers.ts';
import type { Transport } from './transport.ts';

/** The clouds and hypervisors that ippool reads, and their syncs. */
export class ProvidersClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** With their settings. */
  types(): Promise<ProviderTypeHelp[]> {
    return this.#transport.json('GET /api/v1/provider-types');
  }

  list(): Promise<Provider[]> {
    return this.#transport.json('GET /api/v1/providers');
  }

  get(name: string): Promise<Provider> {
    return this.#transport.json('GET /api/v1/providers/{provider}', { params: { provider: name } });
  }

  /** Adds a provider, or replaces how it is read. */
  set(request: ProviderRequest): Promise<Provider> {
    return this.#transport.json('POST /api/v1/providers', { body: request });
  }

  /** With all that it has reported. */
  async remove(name: string): Promise<void> {
    await this.#transport.json('DELETE /api/v1/providers/{provider}', { params: { provider: name } });
  }

  /** Tries its settings and its credentials. */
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

  /** The last ones, newest first. */
  syncs(name: string): Promise<Sync[]> {
    return this.#transport.json('GET /api/v1/providers/{provider}/syncs', { params: { provider: name } });
  }

  /** When each kind in each account and region was last read completely. */
  listings(name: string): Promise<ProviderListing[]> {
    return this.#transport.json('GET /api/v1/providers/{provider}/listings', { params: { provider: name } });
  }

  /** The oldest first. */
  freezes(): Promise<Freeze[]> {
    return this.#transport.json('GET /api/v1/freezes');
  }

  /** Stops all changes of a provider, or of all. Resolves with all freezes. */
  freeze(request: FreezeRequest = {}): Promise<Freeze[]> {
    return this.#transport.json('POST /api/v1/freezes', { body: request });
  }

  /** Without a name, it lifts every freeze. Resolves with those that remain. */
  unfreeze(provider?: string): Promise<Freeze[]> {
    return this.#transport.json('POST /api/v1/freezes/lift', { body: { provider } });
  }

  /** How often, and when, it may be changed. */
  limits(name: string): Promise<ProviderLimits> {
    return this.#transport.json('GET /api/v1/providers/{provider}/limits', { params: { provider: name } });
  }

  /** Replaces its limits: what the request leaves out has its default. */
  setLimits(name: string, request: LimitsRequest): Promise<ProviderLimits> {
    return this.#transport.json('POST /api/v1/providers/{provider}/limits', {
      params: { provider: name },
      body: request,
    });
  }
}
