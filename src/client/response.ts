import type { ErrorBody } from '../api/schema.ts';
import { tryParseJson } from '../base/try-parse-json.ts';
import { ApiError } from './errors.ts';
import type { FetchResponse } from './fetch.ts';

// Parses the errors, warnings, and page links of a response.

/** Converts an error response to an ApiError. */
export function apiErrorOf(response: FetchResponse, text: string): ApiError {
  return new ApiError(errorOf(tryParseJson(text), response, text));
}

/**
 * The texts in the header `Warning` (RFC 7234, section 5.5), such as `299 - "…", 110 - "…"`.
 *
 * @param hasData false leaves out warning 110, which says that the data is stale
 */
export function warningsOf({ headers }: FetchResponse, hasData = true): string[] {
  const found = (headers.get('warning') ?? '').matchAll(/\b\d{3} \S+ "((?:[^"\\]|\\.)*)"/g);
  return [...found]
    .filter(([all]) => hasData || !all.startsWith('110'))
    .map(([, text = '']) => text.replaceAll(/\\(.)/g, '$1'));
}

/** The next page, from the header `Link` (RFC 8288). */
export function nextOf(link: string): URL | undefined {
  const next = /<([^>]*)>\s*;[^,]*rel="?next"?/.exec(link)?.[1];
  return next === undefined ? undefined : new URL(next, 'http://localhost');
}

/** An error response may come from a proxy, and then has none of our fields. */
function errorOf(value: unknown, { status, statusText }: FetchResponse, text: string): ErrorBody {
  const body = (typeof value === 'object' && value !== null ? value : {}) as Partial<ErrorBody>;
  return {
    error: typeof body.error === 'string' ? body.error : text.trim().slice(0, 200) || statusText || `status ${status}`,
    code: typeof body.code === 'string' ? body.code : 'unknown',
    status,
    details: body.details ?? {},
    request_id: body.request_id ?? '',
  };
}
