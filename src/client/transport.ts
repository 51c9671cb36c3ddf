import { ApiError, Unreachable } from './errors.ts';
import type { Fetch, FetchInit, FetchResponse } from './fetch.ts';
import { apiErrorOf, nextOf, parsed, warningsOf } from './response.ts';

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

export interface Call {
  readonly query?: Query | undefined;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ClientOptions {
  /** A URL such as `http://127.0.0.1:8080`, or a Unix socket such as `unix:/run/ippool.sock`. */
  readonly server: string;
  /** The secret of a token, if the service requires one. */
  readonly token?: string | undefined;
  /** The actor in the audit log while the service requires no token: 1 to 128 printable ASCII characters. */
  readonly actor?: string | undefined;
  /** The trace that all requests belong to: https://www.w3.org/TR/trace-context/ */
  readonly traceparent?: string | undefined;
  readonly fetch?: Fetch | undefined;
  /** Milliseconds to wait for a response, or for the next part of a stream. */
  readonly timeout?: number;
  /** Receives the text of each warning in a response: what the service did otherwise than one may expect. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

/** An object as it was read. A change that sends its ETag is refused if somebody else has changed the object since. */
export interface Tagged<T> {
  readonly value: T;
  readonly etag: string;
}

/** A part of a list. */
export interface Page<T> {
  readonly rows: readonly T[];
  /** The cursor of the next page. Undefined: there is none. */
  readonly next: string | undefined;
}

/** For a response that does not end by itself. */
interface StreamOptions {
  /** Ends the request. */
  readonly signal?: AbortSignal | undefined;
  /** Instead of {@link ClientOptions.timeout}. */
  readonly timeout?: number;
}

/** Parsed JSON. The client trusts that it matches the schemas of src/api. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
type Json = any;

/** Sufficient for a bulk request of 10,000 items on a slow disk. */
const TIMEOUT_MS = 120_000;
const JSON_TYPE = 'application/json';
export const LINES_TYPE = 'application/x-ndjson';

/** Sends requests and parses the responses. It never repeats a change: the caller knows whether it may be made twice. */
export class Transport {
  readonly server: string;
  /** What paths are appended to. */
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #fetch: Fetch;
  readonly #timeout: number;
  readonly #onWarning: ((text: string) => void) | undefined;

  constructor({ server, token, actor, traceparent, fetch: send, timeout = TIMEOUT_MS, onWarning }: ClientOptions) {
    this.#onWarning = onWarning;
    const socketPath = /^unix:(?:\/\/)?(\/.+)$/.exec(server)?.[1];
    this.server = server.replace(/\/+$/, '');
    this.#base = socketPath === undefined ? this.server : 'http://localhost';
    this.#headers = {
      ...(token === undefined ? {} : { Authorization: `Bearer ${token}` }),
      ...(actor === undefined ? {} : { 'X-Actor': actor }),
      ...(traceparent === undefined ? {} : { traceparent }),
    };
    this.#fetch = send ?? (socketPath === undefined ? fetch : overSocket(socketPath));
    this.#timeout = timeout;
  }

  /** @throws ApiError, Unreachable */
  async json(method: string, path: string, call?: Call): Promise<Json> {
    const { value } = await this.#request(method, path, call);
    return value as Json;
  }

  /** Gets an object with its ETag. @throws ApiError, Unreachable */
  async tagged(path: string, query: Query): Promise<Tagged<unknown>> {
    const { value, etag } = await this.#request('GET', path, { query });
    return { value, etag };
  }

  /** Gets one page of a list. @param query.cursor where it begins: the `next` of the page before. @throws ApiError, Unreachable */
  async page(path: string, query: Query): Promise<Page<Json>> {
    const { value, link } = await this.#request('GET', path, { query });
    return { rows: value as Json[], next: nextOf(link)?.searchParams.get('cursor') ?? undefined };
  }

  /** Yields a list page by page. @throws ApiError, Unreachable */
  async *pages(path: string, query?: Query): AsyncGenerator<Json[], void> {
    for (let page: string | undefined = path, first = query; page !== undefined; first = undefined) {
      const { value, link } = await this.#request('GET', page, { query: first });
      yield value as Json[];
      // Only the path: behind a proxy, the server may not know the host under which the client reaches it.
      const url = nextOf(link);
      page = url && `${url.pathname}${url.search}`;
    }
  }

  /** Yields a list as it arrives, several entries at a time. @throws ApiError, or Unreachable, also if it is interrupted */
  async *lines(path: string, query?: Query, options?: StreamOptions): AsyncGenerator<Json[], void> {
    let rest = '';
    for await (const piece of this.text(path, query, LINES_TYPE, options)) {
      const text = rest + piece;
      const end = text.lastIndexOf('\n');
      rest = text.slice(end + 1);
      if (end > 0) yield this.#parsedLines(text.slice(0, end));
    }
    if (rest !== '') throw new Unreachable(this.server, new Error('the response ended in the middle of a line'));
  }

  /** Yields the text of a response as it arrives. @throws ApiError, or Unreachable, also if it is interrupted */
  async *text(
    path: string,
    query?: Query,
    mediaType = JSON_TYPE,
    options: StreamOptions = {},
  ): AsyncGenerator<string, void> {
    const { signal, timeout: ms = this.#timeout } = options;
    const abort = new AbortController();
    const cancel = () => abort.abort(signal?.reason);
    if (signal?.aborted) cancel();
    signal?.addEventListener('abort', cancel);
    const startTimeout = () => setTimeout(() => abort.abort(new Error(`no data for ${ms} ms`)), ms);
    let timeout = startTimeout();
    try {
      const response = await this.#send('GET', path, { query }, mediaType, abort.signal);
      if (!response.ok) throw apiErrorOf(response, await response.text());
      const type = response.headers.get('content-type') ?? '';
      if (!type.startsWith(mediaType))
        throw new Error(`the server responded with ${type}; it is too old, or behind a proxy that uses HTTP/1.0`);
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

  #parsedLines(text: string): Json[] {
    try {
      return text.split('\n').map(parsedLine);
    } catch (error) {
      throw new Unreachable(this.server, error);
    }
  }

  async #request(method: string, path: string, call?: Call): Promise<{ value: unknown; link: string; etag: string }> {
    const response = await this.#send(method, path, call, JSON_TYPE, AbortSignal.timeout(this.#timeout));
    let text: string;
    try {
      text = await response.text();
    } catch (error) {
      throw new Unreachable(this.server, error);
    }
    if (!response.ok) throw apiErrorOf(response, text);
    const value = parsed(text);
    if (value === undefined && text !== '') throw new Unreachable(this.server, 'the response is not JSON');
    const { headers } = response;
    return { value, link: headers.get('link') ?? '', etag: headers.get('etag') ?? '' };
  }

  async #send(
    method: string,
    path: string,
    call: Call = {},
    accept: string,
    signal: AbortSignal,
  ): Promise<FetchResponse> {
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
      // The server refuses a literal U+FFFD, which is what bytes that are not UTF-8 are decoded to.
      ...(body === undefined ? {} : { body: JSON.stringify(body).replaceAll('\ufffd', '\\ufffd') }),
      signal,
    };
    let response: FetchResponse;
    try {
      const fetch = this.#fetch; // browsers refuse to call it as a method of another object
      const send = () => fetch(`${this.#base}${path}${searchOf(query)}`, init);
      response = await send().catch((error: unknown) => {
        // The server may close an idle connection just when it is used again.
        if (method === 'GET' && isClosed(error)) return send();
        throw error;
      });
    } catch (error) {
      throw new Unreachable(this.server, error);
    }
    if (this.#onWarning) for (const text of warningsOf(response)) this.#onWarning(text);
    return response;
  }
}

/** No encoding keeps `.` or `..` in a URL, so the request for `web/reservations/..` would reach the network. @throws ApiError */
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
  return code === 'UND_ERR_SOCKET' || code === 'ECONNRESET' || (cause instanceof Error && isClosed(cause));
}

function parsedLine(line: string): Json {
  return JSON.parse(line);
}

function searchOf(query: Query): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) search.set(name, String(value));
  // A plain + would also be a blank, but the service asks whether it was one.
  return search.size === 0 ? '' : `?${search.toString().replaceAll('+', '%20')}`;
}
