import { SESSION_KEY_HEADER } from '../api/values/session-key.ts';
import { apiErrorOf } from '../client/response.ts';
import { storedSessionKey } from './session-key.ts';

/**
 * Like `fetch`, but it sends the session's key. It also fails if a proxy answers with an error page of its own, because the service has not
 * answered then either.
 */
export async function fetchFromService(url: string, init?: RequestInit): Promise<Response> {
  const headers = new Headers(init?.headers);
  const key = storedSessionKey();
  if (key !== null && !headers.has(SESSION_KEY_HEADER)) headers.set(SESSION_KEY_HEADER, key);

  const response = await fetch(url, { ...init, headers });
  if (response.status >= 500 && apiErrorOf(response, await response.clone().text()).code === 'unknown') {
    throw new Error(`a proxy answered ${response.status}`);
  }
  return response;
}
