import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { type ChannelCredentials, Client, type ClientDuplexStream, credentials, Metadata } from '@grpc/grpc-js';
import { etcdFailureOf } from './failure.ts';
import { methodOf } from './proto.ts';

/** The certificates and the key for mutual TLS with etcd, in PEM format. */
export interface EtcdTls {
  /** The CA certificates to trust. If absent, the system's CAs are used. */
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

/** The keepalive interval. etcd closes connections that repeatedly ping more often than every 5 s. */
const KEEPALIVE_MS = 6000;
const OPTIONS = {
  'grpc.keepalive_time_ms': KEEPALIVE_MS,
  'grpc.keepalive_permit_without_calls': 0,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.min_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Disable the message size limits: a page of keys can be large, and etcd enforces its own limit on requests.
  'grpc.max_receive_message_length': -1,
  'grpc.max_send_message_length': -1,
  // Use a large receive window, because a page of keys has several megabytes.
  'grpc-node.flow_control_window': 8 * 1024 * 1024,
  // Disable gRPC's own retries, because only the caller knows which calls are safe to repeat.
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  // Ignore proxies set in the environment, which are meant for external traffic.
  'grpc.enable_http_proxy': 0,
  // Otherwise, channels with the same target and credentials would share one connection, and fail together.
  'grpc.use_local_subchannel_pool': 1,
} as const;

/** One address where etcd answers. */
export class EtcdEndpoint {
  /** The URL exactly as it was configured. */
  readonly url: string;
  readonly #client: Client;
  readonly #now: () => number;
  readonly #metadata = new Metadata();

  /**
   * @param url http://host:port, https://host:port or host:port
   * @param now milliseconds since 1970
   * @param pingMs how long the server may take to answer a keepalive ping before the connection counts as broken
   */
  constructor(url: string, tls: EtcdTls | undefined, now: () => number, pingMs: number) {
    this.url = url;
    this.#now = now;
    const { protocol, host, hostname } = new URL(url.includes('://') ? url : `http://${url}`);
    const name = hostname.replaceAll(/[[\]]/g, '');
    const isSecure = protocol === 'https:' || tls !== undefined;
    this.#client = new Client(host, isSecure ? credentialsFor(name, tls) : credentials.createInsecure(), {
      ...OPTIONS,
      'grpc.keepalive_timeout_ms': pingMs,
      // gRPC would send an IP address as the TLS server name, which Node.js 26 refuses.
      ...(isSecure && isIP(name) !== 0 && { 'grpc.ssl_target_name_override': 'etcd.invalid' }),
    });
  }

  /** Makes a call without retries. @param timeoutMs the deadline, after which it is unknown whether the call took effect */
  call<Response>(service: string, method: string, request: object, timeoutMs: number): Promise<Response> {
    const { path, requestSerialize, responseDeserialize } = methodOf(service, method);
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest<object, object>(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        this.#metadata,
        { deadline: this.#now() + timeoutMs },
        (error, response) => {
          if (response && !error) resolve(response as Response);
          else reject(etcdFailureOf(error ?? {}, this.url));
        },
      );
    });
  }

  /** Opens a bidirectional stream, which ends with an `error` or `end` event, or when it is cancelled. */
  stream<Request, Response>(service: string, method: string): ClientDuplexStream<Request, Response> {
    const { path, requestSerialize, responseDeserialize } = methodOf(service, method);
    const stream = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, requiringLeader());
    return stream as unknown as ClientDuplexStream<Request, Response>;
  }

  close(): void {
    this.#client.close();
  }
}

/** Returns metadata that makes a member end the stream when it loses its leader, instead of stalling. */
function requiringLeader(): Metadata {
  const metadata = new Metadata();
  metadata.set('hasleader', 'true');
  return metadata;
}

/** @param name the host name or IP address that etcd's certificate must have, whichever server name is sent */
function credentialsFor(name: string, tls: EtcdTls | undefined): ChannelCredentials {
  return credentials.createSsl(tls?.ca ?? null, tls?.key ?? null, tls?.cert ?? null, {
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
  });
}
