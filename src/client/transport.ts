import type { LineOf, OperationId, PathParameterOf, ResultOf } from '../api/endpoints.ts';
import { tryParseJson } from '../base/try-parse-json.ts';
import { ApiError, isLostAnswer, isRefusal, Unreachable } from './errors.ts';
import type { Fetch, FetchInit, FetchResponse } from './fetch.ts';
import { type Retrier, retrierFor } from './retry.ts';
import { apiErrorOf, nextOf, warningsOf } from './response.ts';

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

interface Call {
  /** The values of the path's placeholders, such as `{network}`. */
  readonly params?: Readonly<Record<string, string | number>>;
  readonly query?: Query | undefined;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Marks a change that has the same result when it is sent twice, so that {@link ClientOptions.retryFor} applies to it. A change with an
   * `Idempotency-Key` needs no mark.
   */
  readonly isRepeatable?: boolean;
  /** Overrides {@link ClientOptions.timeout}. */
  readonly timeout?: number | undefined;
  /** Receives the headers of a successful response that is not a stream. */
  readonly onHeaders?: (headers: FetchResponse['headers']) => void;
}

export interface ClientOptions {
  /** A URL such as `http://127.0.0.1:8080`, or a Unix socket such as `unix:/run/ippool.sock`. */
  readonly server: string;
  /** Names the server, if `fetch` chooses between several. @internal */
  readonly serverInUse?: () => string;
  /** The secret of a token, if the service requires one. */
  readonly token?: string | undefined;
  /** The actor in the audit log while the service requires no token: 1 to 128 printable ASCII characters. */
  readonly actor?: string | undefined;
  /** The trace that all requests belong to: https://www.w3.org/TR/trace-context/ */
  readonly traceparent?: string | undefined;
  readonly fetch?: Fetch | undefined;
  /** Milliseconds to wait for a response, or for the next part of a stream. */
  readonly timeout?: number;
  /**
   * Milliseconds for which a call is repeated while the server is unreachable, starting, or busy. No attempt begins after that. It applies
   * only to reads, to allocations and releases by VM ID, to lists and offers, and to calls with an idempotency key or your own secret. By
   * default, nothing is repeated.
   */
  readonly retryFor?: number | undefined;
  /** Resends a repeatable change once if its answer is lost. A release is not resent, because its VM may have started since. @internal */
  readonly resendsOnce?: boolean | undefined;
  /** Awaited before each request that may change something. If it throws, that request is not sent. @internal */
  readonly beforeChange?: (() => Promise<void>) | undefined;
  /** Receives the text of each warning in a response. The service warns when it has done something that the caller may not expect. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

/** An object as it was read. A change that sends its ETag is refused if somebody else has changed the object since. */
export interface Tagged<T> {
  readonly value: T;
  readonly etag: string;
}

/** For a call that sets a whole record. */
export interface Merging {
  /** Keeps the fields that the request omits. */
  readonly merge?: true | undefined;
}

/** One page of a list. */
export interface Page<T> {
  readonly rows: readonly T[];
  /** The cursor of the next page; undefined on the last page. */
  readonly next: string | undefined;
}

/** A call whose response is read as it arrives. */
interface StreamCall extends Call {
  /** The media type to ask for; JSON unless set. */
  readonly mediaType?: string;
  /** Aborts the request. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The arguments after an operation's ID. They must have a value for each placeholder of its path. The first condition distributes
 * over the IDs; without it, the compiler would report a misspelled ID as a missing argument.
 */
type Arguments<Id extends OperationId, Options extends Call = Call> = Id extends unknown
  ? [PathParameterOf<Id>] extends [never]
    ? [call?: Options]
    : [call: Options & { readonly params: Readonly<Record<PathParameterOf<Id>, string | number>> }]
  : never;

interface Route {
  readonly method: string;
  readonly path: string;
}

interface Received {
  readonly value: unknown;
  readonly link: string;
  readonly etag: string;
}

type ReadId = Extract<OperationId, `GET ${string}`>;

/** An entry of the list that an operation returns. */
type RowOf<Id extends ReadId> = ResultOf<Id> extends readonly (infer Row)[] ? Row : unknown;

/** Sufficient for a bulk request of 10,000 items on a slow disk. */
const TIMEOUT_MS = 120_000;
const JSON_TYPE = 'application/json';
export const LINES_TYPE = 'application/x-ndjson';

/**
 * Sends requests and parses the responses. It repeats a change only if the call is marked as repeatable.
 *
 * A request names its operation by its ID in the table of operations, such as `GET /api/v1/networks/{network}`, and the compiler
 * takes the type of the result from that table. At run time, the client trusts that a response matches its schema.
 * The published declarations omit the methods that use the table, so that the compilers of other projects need not read it.
 */
export class Transport {
  readonly #serverInUse: () => string;
  /** The base URL that paths are appended to. */
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #fetch: Fetch;
  readonly #timeout: number;
  /** See {@link ClientOptions.retryFor}. */
  readonly retryFor: number;
  readonly #retrier: Retrier;
  readonly #resendsOnce: boolean;
  readonly #beforeChange: ClientOptions['beforeChange'];
  readonly #onWarning: ((text: string) => void) | undefined;

  constructor(options: ClientOptions) {
    // Not in the parameter list, because the published declaration would repeat it, and name an option that it omits.
    const { server, serverInUse, token, actor, traceparent, fetch: send, onWarning } = options;
    const { timeout = TIMEOUT_MS, retryFor = 0, resendsOnce = false } = options;
    this.#onWarning = onWarning;
    const socketPath = /^unix:(?:\/\/)?(\/.+)$/.exec(server)?.[1];
    const url = server.replace(/\/+$/, '');
    this.#serverInUse = serverInUse ?? (() => url);
    this.#base = socketPath === undefined ? url : 'http://localhost';
    this.#headers = {
      ...(token === undefined ? {} : { Authorization: `Bearer ${token}` }),
      ...(actor === undefined ? {} : { 'X-Actor': actor }),
      ...(traceparent === undefined ? {} : { traceparent }),
    };
    this.#fetch = send ?? (socketPath === undefined ? fetch : overSocket(socketPath));
    this.#timeout = timeout;
    this.retryFor = retryFor;
    this.#retrier = retrierFor(retryFor);
    this.#resendsOnce = resendsOnce;
    this.#beforeChange = options.beforeChange;
  }

  get server(): string {
    return this.#serverInUse();
  }

  /** @throws ApiError, Unreachable @internal */
  async json<Id extends OperationId>(id: Id, ...[call]: Arguments<Id>): Promise<ResultOf<Id>> {
    const { value } = await this.#request(routeOf(id, call), call);
    return value as ResultOf<Id>;
  }

  /** Sends a request that is not named by an operation's ID, such as a step of a recommendation. @throws ApiError, Unreachable */
  async follow(method: string, path: string, body: unknown, headers: Record<string, string> = {}): Promise<unknown> {
    const { value } = await this.#request({ method, path }, { body, headers });
    return value;
  }

  /** Gets an object with its ETag. @throws ApiError, Unreachable @internal */
  async tagged<Id extends ReadId>(id: Id, ...[call]: Arguments<Id>): Promise<Tagged<ResultOf<Id>>> {
    const { value, etag } = await this.#request(routeOf(id, call), call);
    return { value: value as ResultOf<Id>, etag };
  }

  /** Gets one page of a list. The query's `cursor` is the `next` of the previous page. @throws ApiError, Unreachable @internal */
  async page<Id extends ReadId>(id: Id, ...[call]: Arguments<Id>): Promise<Page<RowOf<Id>>> {
    const { value, link } = await this.#request(routeOf(id, call), call);
    return { rows: value as RowOf<Id>[], next: nextOf(link)?.searchParams.get('cursor') ?? undefined };
  }

  /** Yields a list page by page. @throws ApiError, Unreachable @internal */
  async *pages<Id extends ReadId>(id: Id, ...[call]: Arguments<Id>): AsyncGenerator<RowOf<Id>[], void> {
    let page = await this.#request(routeOf(id, call), call);
    for (;;) {
      yield page.value as RowOf<Id>[];
      const url = nextOf(page.link);
      if (!url) return;
      // Use only the link's path and query, because behind a proxy, the server may not know the host name under which the client reaches
      // it.
      page = await this.#request({ method: 'GET', path: `${url.pathname}${url.search}` });
    }
  }

  /** Yields a list as it arrives, several entries at a time. @throws ApiError, or Unreachable, also if it is interrupted @internal */
  async *lines<Id extends OperationId>(
    id: Id,
    ...[call]: Arguments<Id, StreamCall>
  ): AsyncGenerator<LineOf<Id>[], void> {
    let rest = '';
    for await (const piece of this.#stream(routeOf(id, call), { ...call, mediaType: LINES_TYPE })) {
      const text = rest + piece;
      const end = text.lastIndexOf('\n');
      rest = text.slice(end + 1);
      if (end > 0) yield this.#parsedLines(text.slice(0, end)) as LineOf<Id>[];
    }
    if (rest !== '') throw new Unreachable(this.server, new Error('the response ended in the middle of a line'));
  }

  /** Yields the text of a response as it arrives. @throws ApiError, or Unreachable, also if it is interrupted @internal */
  text<Id extends ReadId>(id: Id, ...[call]: Arguments<Id, StreamCall>): AsyncGenerator<string, void> {
    return this.#stream(routeOf(id, call), call);
  }

  /** A stream is repeated only until its first piece has arrived, so the caller never gets a piece twice. */
  async *#stream(route: Route, call: StreamCall = {}): AsyncGenerator<string, void> {
    const { pieces, first } = await this.#repeated(route, call, async () => {
      const pieces = this.#streamOnce(route, call);
      return { pieces, first: await pieces.next() };
    });
    try {
      if (!first.done) yield first.value;
      yield* pieces;
    } finally {
      await pieces.return();
    }
  }

  async *#streamOnce(route: Route, call: StreamCall): AsyncGenerator<string, void> {
    const { mediaType = JSON_TYPE, signal, timeout: ms = this.#timeout } = call;
    const abort = new AbortController();
    const cancel = () => abort.abort(signal?.reason);
    if (signal?.aborted) cancel();
    signal?.addEventListener('abort', cancel);

    const startTimeout = () => setTimeout(() => abort.abort(new Error(`no data for ${ms} ms`)), ms);
    let timeout = startTimeout();
    try {
      const response = await this.#send(route, call, mediaType, abort.signal);
      if (!response.ok) throw apiErrorOf(response, await response.text());
      const type = response.headers.get('content-type') ?? '';
      if (!type.startsWith(mediaType)) {
        throw new Error(`the server responded with ${type}; it may be behind a proxy that uses HTTP/1.0`);
      }

      const decoder = new TextDecoder();
      for await (const bytes of (response.body ?? []) as AsyncIterable<Uint8Array>) {
        clearTimeout(timeout); // the caller may take any time between two pieces
        yield decoder.decode(bytes, { stream: true });
        timeout = startTimeout();
      }
    } catch (error) {
      throw error instanceof ApiError || error instanceof Unreachable ? error : new Unreachable(this.server, error);
    } finally {
      clearTimeout(timeout);
      signal?.removeEventListener('abort', cancel);
      abort.abort(); // closes the connection if the caller stops early
    }
  }

  #parsedLines(text: string): unknown[] {
    try {
      return text.split('\n').map(parsedLine);
    } catch (error) {
      throw new Unreachable(this.server, error);
    }
  }

  #repeated<T>({ method }: Route, call: StreamCall, attempt: () => Promise<T>): Promise<T> {
    const isRepeatable = method === 'GET' || call.isRepeatable === true || 'Idempotency-Key' in (call.headers ?? {});
    if (!isRepeatable) return attempt();
    return this.#retrier(this.#resendsOnce && method !== 'DELETE' ? () => withResend(attempt) : attempt, call.signal);
  }

  async #request(route: Route, call: Call = {}): Promise<Received> {
    // Without a check, the request must begin at once, so that a library that is closed next still finishes it.
    if (this.#beforeChange && route.method !== 'GET') await this.#beforeChange();
    return this.#repeated(route, call, () => this.#requestOnce(route, call));
  }

  async #requestOnce(route: Route, call: Call): Promise<Received> {
    const response = await this.#send(route, call, JSON_TYPE, AbortSignal.timeout(call.timeout ?? this.#timeout));
    let text: string;
    try {
      text = await response.text();
    } catch (error) {
      throw new Unreachable(this.server, error, route.method !== 'GET');
    }
    if (!response.ok) throw apiErrorOf(response, text);
    const value = tryParseJson(text);
    if (value === undefined && text !== '') throw new Unreachable(this.server, 'the response is not JSON');
    const { headers } = response;
    call.onHeaders?.(headers);
    return { value, link: headers.get('link') ?? '', etag: headers.get('etag') ?? '' };
  }

  async #send({ method, path }: Route, call: Call, accept: string, signal: AbortSignal): Promise<FetchResponse> {
    refuseDotSegment(path);

    const { query = {}, body, headers } = call;
    const init: FetchInit = {
      method,
      headers: {
        Accept: accept,
        ...(body === undefined ? {} : { 'Content-Type': JSON_TYPE }),
        ...this.#headers,
        ...headers,
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      signal,
    };

    let response: FetchResponse;
    try {
      const fetch = this.#fetch; // browsers refuse to call it as a method of another object
      const send = () => fetch(`${this.#base}${path}${searchOf(query)}`, init);
      response = await send().catch((error: unknown) => {
        // Retry a GET once, because the server may close an idle connection just when the client reuses it.
        if (method === 'GET' && isClosed(error)) return send();
        throw error;
      });
    } catch (error) {
      throw new Unreachable(this.server, error, method !== 'GET' && (isClosed(error) || signal.aborted));
    }

    const hasData = response.status !== 503 && path !== '/api/v1/health';
    if (this.#onWarning) for (const text of warningsOf(response, hasData)) this.#onWarning(text);
    return response;
  }
}

/**
 * Repeats an attempt whose answer is lost. If the repetition fails without a refusal, the first error is thrown, because it says that the
 * change may have been made.
 */
function withResend<T>(attempt: () => Promise<T>): Promise<T> {
  return attempt().catch((first: unknown) => {
    if (!isLostAnswer(first)) throw first;
    return attempt().catch((second: unknown) => {
      throw isRefusal(second) ? second : first;
    });
  });
}

/** The method and the path of an operation, with the call's values in place of the placeholders. */
function routeOf(id: string, { params = {} }: Call = {}): Route {
  const [method = '', template = ''] = id.split(' ');
  const path = template.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(String(params[name])));
  return { method, path };
}

/**
 * Refuses `.` and `..` as path segments. URLs resolve them even if they are encoded, so a request for `web/reservations/..` would act
 * on the network itself.
 *
 * @throws ApiError
 */
function refuseDotSegment(path: string): void {
  const segment = /^[^?]*\/(\.\.?)(?:[/?]|$)/.exec(path)?.[1];
  if (segment === undefined) return;
  const error = `"${segment}" is not a valid ID or name: check it`;
  throw new ApiError({ error, code: 'invalid_request', status: 400, details: {}, request_id: '' });
}

/** Loads Node's HTTP client only when it is needed, so that the client also runs in a browser. */
function overSocket(socketPath: string): Fetch {
  return async (url, init) => {
    const { nodeFetch } = await import('./node-fetch.ts');
    return nodeFetch(socketPath)(url, init);
  };
}

/** Whether a connection was closed without a response. */
function isClosed(error: unknown): boolean {
  const { code, cause } = error as { readonly code?: unknown; readonly cause?: unknown };
  // A write to a closed Unix socket fails with EPIPE.
  return (
    code === 'UND_ERR_SOCKET' ||
    code === 'ECONNRESET' ||
    code === 'EPIPE' ||
    (cause instanceof Error && isClosed(cause))
  );
}

function parsedLine(line: string): unknown {
  return JSON.parse(line);
}

function searchOf(query: Query): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) search.set(name, String(value));
  // Spaces are sent as %20. A plain + also means a space, but the service may refuse it as a + that was not escaped.
  return search.size === 0 ? '' : `?${search.toString().replaceAll('+', '%20')}`;
}
