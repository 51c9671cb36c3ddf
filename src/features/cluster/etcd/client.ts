import { once } from 'node:events';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { TIME_LIMITS } from '../../../base/timing/time-limits.ts';
import { EngineError } from '../log/engine.ts';
import { EtcdEndpoint, type EtcdTls } from './endpoint.ts';
import { etcdFailureOf } from './failure.ts';
import type {
  EtcdLease,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  WatchRequest,
  WatchResponse,
  Written,
} from './messages.ts';

export interface EtcdClientOptions {
  /** The etcd URLs, each as http://host:port. When one fails, the client switches to the next. */
  readonly endpoints: readonly string[];
  readonly tls?: EtcdTls | undefined;
  /** Milliseconds for one attempt of one call. */
  readonly timeoutMs?: number;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

export type WatchStream = ClientDuplexStream<WatchRequest, WatchResponse>;

/**
 * An etcd client that uses one of several endpoints, and switches to the next when it fails. A read tries each endpoint at most once. A
 * write is never sent twice, because it may already have been applied, or may still be. A failed call rejects with an {@link EngineError}.
 */
export class EtcdClient {
  readonly #endpoints: readonly EtcdEndpoint[];
  readonly #timeoutMs: number;
  #current = 0;

  constructor({ endpoints, tls, timeoutMs = TIME_LIMITS.etcdCallMs, now }: EtcdClientOptions) {
    if (endpoints.length === 0) throw new Error('etcd needs an endpoint');
    this.#endpoints = endpoints.map((url) => new EtcdEndpoint(url, tls, now, 2 * timeoutMs));
    this.#timeoutMs = timeoutMs;
  }

  /** Reads keys. The read is linearizable unless the request sets `serializable`. */
  range(request: RangeRequest): Promise<RangeResponse> {
    return this.read('KV', 'Range', request);
  }

  txn(request: TxnRequest): Promise<TxnResponse> {
    return this.write('KV', 'Txn', request);
  }

  /** Opens a watch stream at the current endpoint. Call `leave` to switch endpoints if the stream fails or stalls. */
  watch(): { readonly stream: WatchStream; readonly leave: () => void } {
    const endpoint = this.#endpoint();
    return { stream: endpoint.stream('Watch', 'Watch'), leave: () => this.#leave(endpoint) };
  }

  grantLease(seconds: number): Promise<EtcdLease> {
    return this.write('Lease', 'LeaseGrant', { TTL: seconds });
  }

  revokeLease(id: string): Promise<Written> {
    return this.write('Lease', 'LeaseRevoke', { ID: id });
  }

  /** Renews a lease. @returns its remaining seconds, or 0 if it has expired */
  async keepLease(id: string): Promise<number> {
    const endpoint = this.#endpoint();
    const stream = endpoint.stream<object, EtcdLease>('Lease', 'LeaseKeepAlive');
    stream.on('error', () => undefined); // cancelling the stream also emits an error
    try {
      stream.write({ ID: id });
      const [lease] = (await once(stream, 'data', { signal: AbortSignal.timeout(this.#timeoutMs) })) as [EtcdLease];
      return Number(lease.TTL);
    } catch (error) {
      this.#leave(endpoint);
      throw etcdFailureOf(error as Error, endpoint.url);
    } finally {
      stream.cancel();
    }
  }

  close(): void {
    for (const endpoint of this.#endpoints) endpoint.close();
  }

  /** Makes a call without side effects, and retries it at the other endpoints if one fails. */
  async read<Response>(service: string, method: string, request: object): Promise<Response> {
    for (let left = this.#endpoints.length; ; left--) {
      try {
        return await this.write<Response>(service, method, request);
      } catch (error) {
        if (left <= 1 || !mayDoElsewhere(error)) throw error;
      }
    }
  }

  /** Makes a call exactly once, without retries. */
  async write<Response>(
    service: string,
    method: string,
    request: object,
    timeoutMs = this.#timeoutMs,
  ): Promise<Response> {
    const endpoint = this.#endpoint();
    try {
      return await endpoint.call<Response>(service, method, request, timeoutMs);
    } catch (error) {
      if (mayDoElsewhere(error)) this.#leave(endpoint);
      throw error;
    }
  }

  #endpoint(): EtcdEndpoint {
    const endpoint = this.#endpoints[this.#current];
    if (!endpoint) throw new Error('etcd needs an endpoint');
    return endpoint;
  }

  /** Switches to the next endpoint, unless another call already has. */
  #leave(endpoint: EtcdEndpoint): void {
    if (this.#endpoint() === endpoint) this.#current = (this.#current + 1) % this.#endpoints.length;
  }
}

/** Whether another endpoint might succeed. Other errors depend on the data or the request, so every endpoint would return them. */
function mayDoElsewhere(error: unknown): boolean {
  return error instanceof EngineError && (error.failure === 'unknown' || error.failure === 'distrusted');
}
