import { apiErrorOf } from '../client/response.ts';

/** Like `fetch`, but it also fails if a proxy answers with an error page of its own, because the service has not answered then either. */
export async function fetchFromService(url: string, init?: RequestInit): Promise<Response> {
  const response = await fetch(url, init);
  if (response.status >= 500 && apiErrorOf(response, await response.clone().text()).code === 'unknown') {
    throw new Error(`a proxy answered ${response.status}`);
  }
  return response;
}
