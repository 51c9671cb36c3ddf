import type { Middleware } from 'koa';
import type { DnsStatus } from '../../api/schemas/dns.ts';
import type { Cluster } from '../../features/cluster/members/cluster.ts';
import type { ClusterLog } from '../../features/cluster/members/cluster-log.ts';
import type { Invitations } from '../../features/cluster/members/invitations.ts';
import type { Deliveries } from '../webhooks/deliveries.ts';
import type { Health } from '../../core/engine/health.ts';
import type { Network } from '../../core/pool/network/network.ts';
import type { UseCases } from '../use-cases.ts';
import type { Identify } from './access.ts';
import type { HttpLog } from './error-handler.ts';
import type { PageFile } from './routes/console.ts';
import type { BrowserLogin } from './routes/login.ts';
import type { LoadBounds } from './limits/load.ts';
import type { RateLimits } from './limits/rate-limits.ts';
import type { Metrics } from './metrics/metrics.ts';
import type { Requests } from './metrics/requests.ts';
import type { RefusedAgents } from './refused-agents.ts';
import type { Revisions } from './revision.ts';
import type { StallWatch } from './stalls.ts';
import type { Templates } from './requests/templates.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';

/** An API that shares our server but not our error format, such as one that imitates another product. */
export interface MountedApi {
  /** A path such as `/NetworkDriver`. All paths below it belong to the API. */
  readonly prefix: string;
  /** Converts errors of the checks and of the routes to the API's format. */
  readonly errorHandler: Middleware;
  /** The API's routes, with full paths. A request that none of them handles goes on to our own routes. */
  readonly routes: Middleware;
}

/**
 * Waits a limited time until DHCP and DNS reflect the changes of the request that has this scope. Resolves with a warning if they do
 * not.
 */
export type Published = (scope: Scope) => Promise<string | undefined>;

/** The dependencies and settings of the application. */
export interface AppOptions {
  readonly useCases: UseCases;
  readonly deliveries: Deliveries;
  readonly health: Health;
  /** Absent on a single node. */
  readonly cluster?: Cluster | undefined;
  /** Absent on a single node. */
  readonly clusterLog?: ClusterLog | undefined;
  /** Absent unless this node has its own etcd member and CA. */
  readonly invitations?: Invitations | undefined;
  /** The URL at which other machines reach this node, if the operator has set one. */
  readonly advertiseUrl?: string | undefined;
  /** Whether the server listens on an address that no other machine can reach. */
  readonly isLoopbackOnly?: boolean | undefined;
  /** The certificate chain that this node presents, and the CAs of client certificates if it requires one. Absent without TLS. */
  readonly tls?:
    { readonly current: { readonly cert?: Buffer | undefined; readonly ca?: Buffer | undefined } } | undefined;
  readonly version: string;
  readonly isDemo?: true | undefined;
  /** Host names that clients may use, besides IP addresses and local names (see origin.ts). Undefined allows any, for a Unix socket. */
  readonly allowedHosts: readonly string[] | undefined;
  /** Origins of other sites whose pages may use the service. */
  readonly allowedOrigins?: readonly string[];
  /** The network templates from `--templates`, if any. */
  readonly templates?: Templates | undefined;
  /** Whether a network is still the example with which a new server starts. */
  readonly isExample?: (network: Network) => boolean;
  readonly log: HttpLog;
  /** Whether to log every request. */
  readonly logRequests: boolean;
  /** Reports how far this node's replica has caught up. Absent on a single node. */
  readonly revisions?: Revisions | undefined;
  /** Delays the response to a change until DHCP and DNS reflect it. If absent, the response is sent once the change is durable. */
  readonly published?: Published | undefined;
  /** Returns the status of DNS updates. Absent if no DNS server is configured. */
  readonly dns?: (() => DnsStatus) | undefined;
  /** Authenticates requests. If absent, every caller may do everything. */
  readonly identify?: Identify | undefined;
  /** The dependencies of the OIDC sign-in pages. Absent without OIDC. */
  readonly login?: BrowserLogin | undefined;
  /** Loads the files of the console. If absent, the console is not served. */
  readonly consoleFiles?: (() => Promise<readonly PageFile[]>) | undefined;
  /** The rate limits. If absent, no caller is rate-limited. */
  readonly limits?: RateLimits | undefined;
  /** Limits the number of concurrent requests. If absent, only the number of connections limits them. */
  readonly load?: LoadBounds | undefined;
  /** Lets the engine drop a release whose sender has left during a stall. Absent if requests do not come over connections. */
  readonly stalls?: StallWatch | undefined;
  /** Counts and traces requests. If absent, requests are neither counted nor traced. */
  readonly requests?: Requests | undefined;
  /** The application records the agents without a valid token here, so that the metrics know them too. */
  readonly refusedAgents?: RefusedAgents;
  /** If absent, GET /metrics responds with 404. */
  readonly metrics?: Metrics | undefined;
  /** APIs with their own error format, each below its own prefix. */
  readonly apis?: readonly MountedApi[];
}
