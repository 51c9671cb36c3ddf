import { ProviderError } from '../../../../base/provider-error.ts';
import { type Explanation, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import type { GcpCredentials } from './credentials.ts';

/** Listing a collection needs the permission with the same name, such as `compute.networks.list`. */
export type GcpCollection =
  'regions' | 'networks' | 'subnetworks' | 'addresses' | 'globalAddresses' | 'instances' | 'regionOperations';

export interface ListRequest {
  readonly collection: GcpCollection;
  /** The path relative to `projects/`, such as `shop/global/networks`. */
  readonly path: string;
  /** The fields to request for each item. Without this list, an instance would include its metadata, which often contains secrets. */
  readonly fields: readonly string[];
  /** A filter for the items, such as `status != DONE`. */
  readonly filter?: string;
  readonly signal: AbortSignal;
}

/** How long to wait for a pull, because Pub/Sub has no timeout parameter. Messages that it sends to an abandoned pull are redelivered. */
const WAIT_MS = 20_000;
/** Rate quotas refill once a minute, and the response has no `Retry-After`. */
const QUOTA_MS = 60_000;

/** https://cloud.google.com/apis/design/errors#http_mapping */
interface ErrorBody {
  readonly error?: { readonly message?: string; readonly errors?: readonly { readonly reason?: string }[] };
}

/**
 * The REST APIs of Compute Engine and Pub/Sub. Their URLs can be overridden only by gcloud's environment variables, because a setting would
 * let an admin send the server's token anywhere.
 */
export class GcpApi {
  readonly #credentials: GcpCredentials;
  readonly #context: ProviderContext;

  constructor(credentials: GcpCredentials, context: ProviderContext) {
    this.#credentials = credentials;
    this.#context = context;
  }

  /** One page of up to 500 items, the most that Google sends. */
  list(
    { collection, path, fields, filter, signal }: ListRequest,
    token?: string,
  ): Promise<{ items: unknown[]; next?: string }> {
    const query = new URLSearchParams({ fields: `kind,nextPageToken,items(${fields.join(',')})` });
    if (filter !== undefined) query.set('filter', filter);
    if (token !== undefined) query.set('pageToken', token);
    return this.#context.call(`${collection}.list`, signal, async (attempt) => {
      const page = await this.send('GET', `${path}?${query.toString()}`, undefined, attempt);
      const {
        kind,
        items = [],
        nextPageToken,
      } = (page ?? {}) as { kind?: string; items?: unknown[]; nextPageToken?: string };
      // An empty list has no `items`, so only `kind` distinguishes it from unrelated JSON.
      if (!kind) throw new ProviderError('transient', `The response for ${path} is not a Compute Engine list`);
      return { items, ...(nextPageToken && { next: nextPageToken }) };
    });
  }

  /** The items of all pages. */
  async listAll<T>(request: ListRequest): Promise<T[]> {
    const all: T[] = [];
    let token: string | undefined;
    do {
      const { items, next } = await this.list(request, token);
      all.push(...(items as T[]));
      token = next;
    } while (token !== undefined);
    return all;
  }

  /** Reads one resource, or returns undefined if it does not exist. @param path relative to `projects/` */
  async find(collection: GcpCollection, path: string, signal: AbortSignal): Promise<unknown> {
    try {
      // An empty response must not be mistaken for a missing resource.
      return (
        (await this.#context.call(`${collection}.get`, signal, (attempt) =>
          this.send('GET', path, undefined, attempt),
        )) ?? {}
      );
    } catch (error) {
      if (error instanceof ProviderError && error.failure === 'gone') return undefined;
      throw error;
    }
  }

  /** Sends one request to Compute Engine, without retries. @param path relative to `projects/`, including any query */
  send(method: string, path: string, body: object | undefined, signal: AbortSignal): Promise<unknown> {
    const base = this.#base('COMPUTE', 'https://compute.googleapis.com/compute/v1/');
    return this.#request(method, `${base}projects/${path}`, body, signal);
  }

  /** Calls a method of a subscription. Resolves with undefined if there is no response within 20 seconds. */
  subscription(name: string, method: 'pull' | 'acknowledge', body: object, signal: AbortSignal) {
    const url = `${this.#base('PUBSUB', 'https://pubsub.googleapis.com/')}v1/${name}:${method}`;
    return this.#context.call(`subscriptions.${method}`, signal, async (attempt) => {
      const waiting = new AbortController();
      const timer = setTimeout(() => waiting.abort(), WAIT_MS);
      try {
        return await this.#request('POST', url, body, AbortSignal.any([attempt, waiting.signal]));
      } catch (error) {
        if (!waiting.signal.aborted) throw error;
        return undefined;
      } finally {
        clearTimeout(timer);
      }
    });
  }

  async #request(method: string, url: string, body: object | undefined, signal: AbortSignal): Promise<unknown> {
    const headers = await this.#credentials.headers();
    const { environment } = this.#context;
    return (await requestJson(url, { method, headers, body, environment, signal, explain })).body;
  }

  #base(service: 'COMPUTE' | 'PUBSUB', standard: string): string {
    return (this.#context.environment[`CLOUDSDK_API_ENDPOINT_OVERRIDES_${service}`] || standard).replace(/\/?$/, '/');
  }
}

function explain(status: number, body: unknown): Explanation {
  const { message, errors } = (body as ErrorBody | null | undefined)?.error ?? {};
  // A 404 without Google's error body comes from another server, so it does not mean that a resource is gone.
  if (typeof message !== 'string') return status === 404 ? { failure: 'denied' } : {};
  // Compute Engine throttles with 403. https://cloud.google.com/compute/api-quota
  if (status === 429 || /^(userR|r)ateLimitExceeded$/.test(errors?.[0]?.reason ?? '')) {
    return { failure: 'throttled', message, retryAfterMs: QUOTA_MS };
  }
  // A concurrent change came first, or is still running. This request had no effect, and may succeed after the resource is read again.
  if (status === 412 || errors?.[0]?.reason === 'resourceNotReady') return { failure: 'throttled', message };
  // Google reports an expired page token as a plain 400, so it can be recognized only by the message.
  if (status === 400 && message.includes('pageToken')) {
    return { failure: 'gone', message: 'the page token has expired' };
  }
  return { message: status === 401 ? 'the credentials were rejected' : message };
}
