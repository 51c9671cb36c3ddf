import type { FetchInit } from '../client/fetch.ts';

type Send = (url: string, init: FetchInit) => Promise<Response>;

/**
 * The changes whose responses were lost, so that a form can repeat one without making it twice. A repeated POST has the same idempotency
 * key as the first, and a repeated DELETE succeeds if its object is gone.
 */
export class UnansweredChanges {
  /** The idempotency key of each such request. */
  readonly #keys = new Map<string, string>();

  /** Sends a request that is not a dry run. */
  async send(send: Send, url: string, init: FetchInit): Promise<Response> {
    const request = JSON.stringify([init.method, url, init.body]);
    const earlier = this.#keys.get(request);
    const key = earlier ?? newKey();
    this.#keys.set(request, key);

    const headers = { ...init.headers, ...(init.method === 'POST' && { 'Idempotency-Key': key }) };
    const response = await send(url, { ...init, headers });
    await response.clone().arrayBuffer(); // The connection may still break within the body.

    // After a timeout, the service itself does not know whether it has made the change. A refused repetition does not tell either.
    if (response.ok || (earlier === undefined && response.status < 500)) this.#keys.delete(request);
    const isDeleted = earlier !== undefined && init.method === 'DELETE' && response.status === 404;
    return isDeleted ? new Response(null, { status: 204 }) : response;
  }

  /** Lets the next request be a new change, even if it equals an unanswered one. */
  forget(): void {
    this.#keys.clear();
  }
}

/** `crypto.randomUUID` is not available on a page that is served without TLS. */
function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(3)), (number) => number.toString(36)).join('-');
}
