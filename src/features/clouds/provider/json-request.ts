import { type IncomingHttpHeaders, type IncomingMessage, request as sendHttp } from 'node:http';
import { request as sendHttps } from 'node:https';
import { tryParseJson } from '../../../base/try-parse-json.ts';
import { failureOfStatus, ProviderError, type ProviderFailure } from '../../../base/provider-error.ts';
import type { ProviderContext } from './provider.ts';
import { proxyAgent } from './proxy.ts';

export interface JsonRequest {
  /** Default: GET, or POST with a body. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent as JSON, or as a form if it is `URLSearchParams`. */
  readonly body?: unknown;
  /** CA certificates in PEM format, to trust instead of the system's. */
  readonly ca?: string | undefined;
  /** For `HTTPS_PROXY` and `NO_PROXY`. */
  readonly environment: ProviderContext['environment'];
  readonly signal: AbortSignal;
  /**
   * Interprets the body of an error response, for APIs that say more than the status. `body` is undefined if it is not JSON. Only the
   * returned message is shown and stored, so omit the message if the server might echo a credential.
   */
  readonly explain?: (status: number, body: unknown, response: IncomingMessage) => Explanation | undefined;
}

export interface Explanation {
  readonly failure?: ProviderFailure | undefined;
  readonly message?: string | undefined;
  readonly requestId?: string | undefined;
  /** How long to wait if the response has no `Retry-After`; milliseconds. */
  readonly retryAfterMs?: number | undefined;
}

export interface JsonResponse {
  readonly headers: IncomingHttpHeaders;
  /** The parsed JSON, or undefined if the body is empty. */
  readonly body: unknown;
}

/** The maximum size of a response. A page of a thousand Neutron ports is about 1 MiB. */
const MAX_BYTES = 32 * 1024 * 1024;
const MAX_MESSAGE_LENGTH = 300;
/** The codes of OpenSSL and Node for a certificate that is not trusted, or for a server that speaks no TLS. */
const DISTRUST = /CERT|SELF_SIGNED|UNABLE_TO_|ERR_TLS_|ERR_SSL_|EPROTO/;

/**
 * Sends one request to an API that responds with JSON. It has no timeout or retries; for those, call it within `ProviderContext.call`. It
 * follows no redirect, which would take the credentials elsewhere. Its errors name the origin and the path, and quote no query, header, or
 * body beyond the message that `explain` returns.
 *
 * @throws ProviderError for every status outside of 200 to 299, and for every failure of the connection; or the signal's reason if it is
 *   aborted
 */
export async function requestJson(url: string | URL, request: JsonRequest): Promise<JsonResponse> {
  const target = URL.parse(String(url));
  if (target?.protocol !== 'http:' && target?.protocol !== 'https:') {
    throw new ProviderError('denied', 'The API address must be a URL that begins with http:// or https://');
  }

  const place = target.origin + target.pathname;
  try {
    const response = await send(target, request);
    const text = await read(response, place);
    const { statusCode: status = 0, headers } = response;
    const body = tryParseJson(text);
    if (status >= 300) throw refusal(place, response, request.explain?.(status, body, response));
    if (body === undefined && text !== '') {
      throw new ProviderError('transient', `The response from ${place} is not valid JSON`);
    }
    return { headers, body };
  } catch (error) {
    request.signal.throwIfAborted();
    if (error instanceof ProviderError) throw error;

    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    if (DISTRUST.test(code)) {
      throw new ProviderError(
        'denied',
        `${place} is not trusted (${code}): check the URL and the certificate of its CA`,
      );
    }
    if (code === 'ERR_INVALID_CHAR') {
      throw new ProviderError(
        'denied',
        `A header for ${place} contains a line break or another invalid character: check the secret`,
      );
    }
    throw new ProviderError('transient', `${place} cannot be reached (${code})`);
  }
}

function send(target: URL, { method, headers, body, ca, environment, signal }: JsonRequest): Promise<IncomingMessage> {
  const isSecure = target.protocol === 'https:';
  const isForm = body instanceof URLSearchParams;
  const text = isForm ? body.toString() : (JSON.stringify(body) as string | undefined);
  const type = isForm ? 'application/x-www-form-urlencoded' : 'application/json';
  const options = {
    method: method ?? (text === undefined ? 'GET' : 'POST'),
    headers: { accept: 'application/json', ...(text !== undefined && { 'content-type': type }), ...headers },
    signal,
    agent: isSecure ? proxyAgent(environment, { ca, signal }) : undefined,
    ...(ca !== undefined && { ca }),
  };
  return new Promise((resolve, reject) => {
    (isSecure ? sendHttps : sendHttp)(target, options, resolve).on('error', reject).end(text);
  });
}

async function read(response: IncomingMessage, place: string): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_BYTES) throw new ProviderError('denied', `${place} responded with more than ${MAX_BYTES} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function refusal(
  place: string,
  response: IncomingMessage,
  { failure, message, requestId, retryAfterMs: byDefault }: Explanation = {},
): ProviderError {
  const { statusCode: status = 0, headers } = response;
  const reason = status < 400 ? 'redirects are not followed, so set the final URL' : message;
  const detail = reason ? `: ${reason.slice(0, MAX_MESSAGE_LENGTH)}` : '';
  // RFC 9110 section 10.2.3. The header's other form, a date, is ignored because the clocks may differ.
  const seconds = /^\d+$/.exec(headers['retry-after'] ?? '')?.[0];
  const retryAfterMs = seconds === undefined ? byDefault : Number(seconds) * 1000;
  return new ProviderError(
    failure ?? failureOfStatus(status),
    `${place} responded with ${status}${detail}`,
    retryAfterMs,
    requestId,
  );
}
