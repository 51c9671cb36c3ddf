// https://learn.microsoft.com/rest/api/azure/
import * as Type from 'typebox';
import type { Static, TSchema } from 'typebox';
import { ProviderError } from '../../../../base/provider-error.ts';
import { type Explanation, type JsonRequest, type JsonResponse, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import { withShape } from '../shape.ts';
import type { AzureCredentials } from './credentials.ts';

/** The API version of Microsoft.Network. */
const VERSION = '2024-10-01';
/** The header with the ID under which Azure's activity log records a request and its consequences. */
export const REQUEST_ID = 'x-ms-correlation-request-id';

interface ErrorBody {
  readonly error?: { readonly code?: unknown; readonly message?: string };
}

/** The Resource Manager of Azure. Each method throws a `ProviderError`, or the reason of its signal. */
export class AzureApi {
  readonly #credentials: AzureCredentials;
  readonly #context: ProviderContext;

  constructor(credentials: AzureCredentials, context: ProviderContext) {
    this.#credentials = credentials;
    this.#context = context;
  }

  /** Reads one resource and checks it against a schema. @param target see {@link send} */
  get<Schema extends TSchema>(operation: string, target: string, schema: Schema, signal: AbortSignal) {
    return this.#context.call(operation, signal, async (attempt) =>
      withShape(schema, (await this.send(target, { signal: attempt })).body, 'Azure'),
    );
  }

  /** Reads one page of a list. `next` is the link to the next page, if there is one. */
  async list<Item extends TSchema>(operation: string, target: string, item: Item, signal: AbortSignal) {
    const nextLink = Type.Optional(Type.Union([Type.String(), Type.Null()]));
    const page = await this.get(operation, target, Type.Object({ value: Type.Array<TSchema>(item), nextLink }), signal);
    return { items: page.value as Static<Item>[], next: page.nextLink ?? undefined };
  }

  /**
   * Sends one request, without retries.
   *
   * @param target a path or a link from a response. A path without a query gets the API version of Microsoft.Network. A link to another
   *   origin is refused, because that origin would receive the token.
   */
  async send(target: string, request: Pick<JsonRequest, 'method' | 'body' | 'signal'>): Promise<JsonResponse> {
    const { origin, token, ca } = await this.#credentials.access(request.signal);
    const query = target.includes('?') ? '' : `?api-version=${VERSION}`;
    const url = target.startsWith('/') ? origin + target + query : target;
    if (URL.parse(url)?.origin !== new URL(origin).origin) {
      throw new ProviderError('denied', `A link in a response points outside ${origin} and was not followed`);
    }
    return requestJson(url, {
      ...request,
      headers: { authorization: `Bearer ${token}` },
      ca,
      environment: this.#context.environment,
      explain: (status, body, { headers }) => {
        if (status === 401) this.#credentials.forget();
        return { ...explain(status, body), requestId: headers[REQUEST_ID]?.toString() };
      },
    });
  }
}

function explain(status: number, body: unknown): Explanation {
  const { code, message = '' } = (body as ErrorBody | null | undefined)?.error ?? {};
  // A 404 without Azure's error body comes from another server, so it does not mean that a resource is gone.
  if (typeof code !== 'string') return status === 404 ? { failure: 'denied' } : {};
  if (status === 401) return { message: `the token was rejected (${code})` };
  // Azure runs only one change of a virtual network at a time, so a collision is treated as throttling and retried.
  return { failure: code === 'AnotherOperationInProgress' ? 'throttled' : undefined, message: `${code}: ${message}` };
}
