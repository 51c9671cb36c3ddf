// Chooses the node of a cluster for a caller whose changes must not be repeated, such as a command.
import type { Readiness } from '../api/schema.ts';
import { tryParseJson } from '../base/try-parse-json.ts';
import { sleep } from '../base/timing/retry.ts';
import type { Fetch, FetchInit, FetchResponse } from './fetch.ts';

/** How long the preferred URL has to answer before the others are asked too; milliseconds. */
const HEAD_START_MS = 500;
const PROBE_MS = 5000;
/** How long the other nodes may take to show that they run, once a node has reported a lost quorum. Milliseconds. */
export const SIGN_OF_LIFE_MS = 1500;
const UNAVAILABLE = 503;

/**
 * Sends requests to a node that is ready. It moves to another node only until the first change is sent: a change without a response may
 * have taken effect, and so must not be sent again.
 */
export class NodeChoice {
  readonly #urls: readonly string[];
  readonly #fetch: Fetch;
  #choosing: Promise<void> | undefined;
  #server: string;
  #hasSentChange = false;
  /** Whether the first probe has found no ready node, and no request has failed since. */
  #isNoneReady = false;

  /** @param urls the URLs of the nodes, with the preferred one first */
  constructor(urls: readonly string[], fetch: Fetch) {
    this.#urls = urls;
    this.#fetch = fetch;
    this.#server = urls[0] ?? '';
  }

  /** The node in use. */
  get server(): string {
    return this.#server;
  }

  async fetch(path: string, init: FetchInit): Promise<FetchResponse> {
    await (this.#choosing ??= this.#choose());
    const server = this.#server;
    if (init.method !== 'GET') this.#hasSentChange = true;
    const attempt = this.#fetch(`${server}${path}`, init);
    const response = await attempt.catch(() => undefined);
    if ((response && response.status !== UNAVAILABLE) || this.#hasSentChange) return attempt;
    if (response && this.#isNoneReady) {
      // This refusal was expected, and probing again would make the caller wait twice for the nodes that are off.
      this.#isNoneReady = false;
      return attempt;
    }
    await (this.#choosing = this.#choose(server));
    if (this.#server === server || init.signal?.aborted) return attempt;
    await response?.text().catch(() => undefined); // frees the connection
    return this.#fetch(`${this.#server}${path}`, init);
  }

  /**
   * Switches to a node that is ready. If none is ready, the first choice takes any node that answers, and a choice after a failure keeps
   * the current node.
   */
  async #choose(failed?: string): Promise<void> {
    const others = this.#urls.filter((url) => url !== failed);
    const { ready, answering } = await probeUrls(others, this.#fetch);
    this.#isNoneReady = failed === undefined && ready === undefined;
    if (!this.#hasSentChange) this.#server = ready ?? (failed === undefined ? answering : undefined) ?? this.#server;
  }
}

/** Returns a node that is ready, or else one that can say why it is not. */
export async function bestNode(urls: readonly string[], fetch: Fetch): Promise<string | undefined> {
  const { ready, answering } = await probeUrls(urls, fetch);
  return ready ?? answering;
}

interface Probed {
  /** A URL whose node is ready. */
  readonly ready?: string;
  /** If no node is ready, the first URL that has answered. */
  readonly answering?: string | undefined;
}

/** Looks for a node that is ready. The first URL has a head start. */
export async function probeUrls(urls: readonly string[], fetch: Fetch): Promise<Probed> {
  const done = new AbortController();
  const firstFailed = new AbortController();
  const timer = setTimeout(() => done.abort(), PROBE_MS);

  const answering = new Set<string>();
  const probe = async (url: string, index: number) => {
    if (index > 0) await sleep(HEAD_START_MS, AbortSignal.any([done.signal, firstFailed.signal]));
    done.signal.throwIfAborted();
    try {
      const response = await fetch(`${url}/readyz`, { method: 'GET', headers: {}, signal: done.signal });
      const readiness = tryParseJson(await response.text()) as Readiness | undefined;
      answering.add(url);
      if (readiness?.lost_quorum) void sleep(SIGN_OF_LIFE_MS, done.signal).then(() => done.abort());
      if (!response.ok) throw new Error(`${url} is not ready`);
      return url;
    } catch (error) {
      firstFailed.abort();
      throw error;
    }
  };

  try {
    return { ready: await Promise.any(urls.map(probe)) };
  } catch {
    return { answering: urls.find((url) => answering.has(url)) };
  } finally {
    clearTimeout(timer);
    done.abort();
  }
}
