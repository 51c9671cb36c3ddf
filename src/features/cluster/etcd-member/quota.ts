import { nodeFetch } from '../../../client/node-fetch.ts';
import type { EtcdTls } from '../etcd/endpoint.ts';

const METRIC = /^etcd_server_quota_backend_bytes (\S+)$/m;
/** How long a quota is cached. It must expire, because an operator may restart a member with another quota. */
const KEEP_MS = 60_000;

interface Known {
  readonly at: number;
  readonly bytes: Promise<number | undefined>;
}

/** Reads and caches the database size limits of members. Before etcd 3.6, the limit is available only from a member's metrics. */
export class MemberQuotas {
  readonly #tls: EtcdTls | undefined;
  readonly #now: () => number;
  readonly #timeoutMs: number;
  readonly #known = new Map<string, Known>();

  /** @param now milliseconds since 1970 */
  constructor(tls: EtcdTls | undefined, now: () => number, timeoutMs: number) {
    this.#tls = tls;
    this.#now = now;
    this.#timeoutMs = timeoutMs;
  }

  /** Returns the quota in bytes of the member at a client URL, or undefined if it cannot be read. The result is cached for a minute. */
  async of(url: string): Promise<number | undefined> {
    const known = this.#known.get(url);
    if (known && this.#now() - known.at < KEEP_MS) return known.bytes;
    const bytes = this.#read(url).catch(() => undefined);
    this.#known.set(url, { at: this.#now(), bytes });
    return bytes;
  }

  async #read(url: string): Promise<number | undefined> {
    const place = new URL('/metrics', url.includes('://') ? url : `http://${url}`);
    const signal = AbortSignal.timeout(this.#timeoutMs);
    const response = await nodeFetch(undefined, this.#tls)(place.href, { method: 'GET', headers: {}, signal });
    const bytes = Number(METRIC.exec(await response.text())?.[1]);
    return bytes > 0 ? bytes : undefined;
  }
}
