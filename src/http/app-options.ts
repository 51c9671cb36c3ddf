import type { Middleware } from 'koa';
import type { DnsStatus } from '../api/schemas/dns.ts';
import type { Cluster } from '../service/cluster/cluster.ts';
import type { ClusterLog } from '../service/cluster/cluster-log.ts';
import type { Deliveries } from '../webhooks/deliveries.ts';
import type { Health } from '../service/core/health.ts';
import type { UseCases } from '../service/use-cases.ts';
import type { Identify } from './access.ts';
import type { Log } from './error-handler.ts';
import type { IgnoredNames } from './ignored-names.ts';
import type { PageFile } from './routes/console.ts';
import type { BrowserLogin } from './routes/login.ts';
import type { LoadBounds } from './limits/load.ts';
import type { RateLimits } from './limits/rate-limits.ts';
import type { Metrics } from './metrics/metrics.ts';
import type { Requests } from './metrics/requests.ts';
import type { Revisions } from './revision.ts';
import type { Templates } from './requests/templates.ts';
import type { Scope } from '../service/core/scope.ts';

/** An API that shares our server but not our error format, such as one that imitates another product. */
export interface MountedApi {
  /** Such as `/NetworkDriver`. All paths below it belong to the API. */
  readonly prefix: string;
  /** Converts errors of the checks and of the routes to the API's format. */
  readonly errorHandler: Middleware;
  /** The routes, with complete paths. Requests that they pass on reach our own routes. */
  readonly routes: Middleware;
}

/** Waits a limited time until DHCP and DNS reflect the commits that were made with a scope. Resolves with a warning if they do not. */
export type Published = (scope: Scope) => Promise<string | undefined>;

/** The dependencies and settings of the application. */
export interface AppOptions {
  readonly useCases: UseCases;
  readonly deliveries: Deliveries;
  readonly health: Health;
  /** Absent: a single node. */
  readonly cluster?: Cluster | undefined;
  /** Absent as `cluster`. */
  readonly clusterLog?: ClusterLog | undefined;
  /** The URL at which other machines reach this node, if the operator has set one. */
  readonly advertiseUrl?: string | undefined;
  /** The certificate chain that this node presents; absent: no TLS. */
  readonly tls?: { readonly current: { readonly cert?: Buffer | undefined } } | undefined;
  readonly version: string;
  readonly isDemo?: true | undefined;
  /** Host names that clients may use, besides addresses and names without a dot; undefined: any, on a Unix socket. */
  readonly allowedHosts: readonly string[] | undefined;
  /** Origins of other sites whose pages may use the service. */
  readonly allowedOrigins?: readonly string[];
  /** Absent: none. */
  readonly templates?: Templates | undefined;
  readonly log: Log;
  /** Counts the unknown names in requests. */
  readonly ignoredNames: IgnoredNames;
  /** Whether to log every request. */
  readonly logRequests: boolean;
  /** How far this replica has caught up; absent: a single node. */
  readonly revisions?: Revisions | undefined;
  /** Absent: a change is complete when it is durable. */
  readonly published?: Published | undefined;
  /** Absent: no DNS server gets updates. */
  readonly dns?: (() => DnsStatus) | undefined;
  /** Absent: every caller may do everything. */
  readonly identify?: Identify | undefined;
  /** The pages that sign people in; absent: none. */
  readonly login?: BrowserLogin | undefined;
  /** The files of the console; absent: browsers get no page. */
  readonly consoleFiles?: (() => Promise<readonly PageFile[]>) | undefined;
  /** Absent: nobody is limited. */
  readonly limits?: RateLimits | undefined;
  /** Absent: as many requests at the same time as there are connections. */
  readonly load?: LoadBounds | undefined;
  /** Counts and traces requests; absent: nobody does. */
  readonly requests?: Requests | undefined;
  /** Absent: GET /metrics is 404. */
  readonly metrics?: Metrics | undefined;
  /** APIs with their own error format, each below its own prefix. */
  readonly apis?: readonly MountedApi[];
}
