import type {
  Provider,
  ProviderListing,
  ProviderRequest,
  ProviderTest,
  ProviderTypeHelp,
  Sync,
} from '../api/providers.ts';
import type { Transport } from './transport.ts';

const PATH = '/api/v1/providers';

/** The clouds and hypervisors that ippool reads, and their syncs. */
export class ProvidersClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** With their settings. */
  types(): Promise<ProviderTypeHelp[]> {
    return this.#transport.json('GET', '/api/v1/provider-types');
  }

  list(): Promise<Provider[]> {
    return this.#transport.json('GET', PATH);
  }

  get(name: string): Promise<Provider> {
    return this.#transport.json('GET', pathOf(name));
  }

  /** Adds a provider, or replaces how it is read. */
  set(request: ProviderRequest): Promise<Provider> {
    return this.#transport.json('POST', PATH, { body: request });
  }

  /** With all that it has reported. */
  async remove(name: string): Promise<void> {
    await this.#transport.json('DELETE', pathOf(name));
  }

  /** Tries its settings and its credentials. */
  test(name: string): Promise<ProviderTest> {
    return this.#transport.json('POST', `${pathOf(name)}/test`);
  }

  /** Begins a sync, unless one is running, and does not wait for its end: see {@link syncs}. */
  sync(name: string): Promise<Sync> {
    return this.#transport.json('POST', `${pathOf(name)}/sync`);
  }

  /** Ends the sync that is running, if there is one. */
  cancel(name: string): Promise<Provider> {
    return this.#transport.json('POST', `${pathOf(name)}/cancel`);
  }

  /** The last ones, newest first. */
  syncs(name: string): Promise<Sync[]> {
    return this.#transport.json('GET', `${pathOf(name)}/syncs`);
  }

  /** When each kind in each account and region was last read completely. */
  listings(name: string): Promise<ProviderListing[]> {
    return this.#transport.json('GET', `${pathOf(name)}/listings`);
  }
}

function pathOf(name: string): string {
  return `${PATH}/${encodeURIComponent(name)}`;
}
