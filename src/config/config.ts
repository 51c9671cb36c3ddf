import type { Address } from '../net/address.ts';
import type { Cidr } from '../net/cidr.ts';
import type { Range } from '../net/range.ts';
import type { StrategyName } from '../pool/space/strategy.ts';
import { type CallerSettings, LOCAL_CALLERS } from './callers.ts';
import type { DnsmasqSettings } from './dnsmasq-settings.ts';
import type { LimitSettings } from './limit-settings.ts';
import type { MemberSettings } from './member-settings.ts';
import { type MonitoringSettings, UNWATCHED } from './monitoring-settings.ts';
import type { OidcSettings } from './oidc-settings.ts';
import type { Schedules } from './schedule.ts';
import type { AutoTlsSettings } from './auto-tls.ts';
import type { ServedTls } from './server-tls.ts';
import type { DefaultGateway } from './setting-parsers.ts';
import type { SharedSettings } from './cluster-backend.ts';
import type { SiteDnsSettings } from './site-dns-settings.ts';
import type { Tls } from './tls.ts';

/** The checked settings of a service. */
export interface Config extends SharedSettings, CallerSettings, MonitoringSettings {
  /** Undefined: the network in the data folder, or `initialNetwork` for an empty one. */
  readonly network: Cidr | undefined;
  /** Undefined: an empty data folder stays without a network, as with go-ipam. */
  readonly initialNetwork: Cidr | undefined;
  readonly gateway: Address | undefined;
  /** See `subnet_length` of a network. */
  readonly subnetLength: number | undefined;
  /** Of networks that are added without a gateway. */
  readonly defaultGateway: DefaultGateway;
  readonly exclude: readonly Range[] | undefined;
  readonly strategy: StrategyName | undefined;
  /** Seconds; see `sticky_seconds` of a network. */
  readonly sticky: number | undefined;
  /** Seconds; see `cooldown_seconds` of a network. */
  readonly cooldown: number | undefined;
  readonly port: number;
  readonly host: string;
  /** Path of the Unix socket to listen on instead of host and port. */
  readonly socket: string | undefined;
  /** Undefined: plain HTTP. */
  readonly tls: ServedTls | undefined;
  /** If it is set, `tls` gets its certificate when the service starts. */
  readonly autoTls: AutoTlsSettings | undefined;
  /** Undefined: people sign in with tokens of this service only. */
  readonly oidc: OidcSettings | undefined;
  readonly data: string;
  readonly memory: boolean;
  readonly requireExisting: boolean;
  /** How long to wait while another process uses the data folder. Not a setting: a command waits, a server does not. */
  readonly lockWaitMs: number;
  /** The sizes at which the service works in slices and batches. Not a setting: only tests change them. */
  readonly thresholds?: { readonly largeCommit: number; readonly batch: number };
  /** Whether browsers get a page at `/`. */
  readonly hasConsole: boolean;
  /** The console says that the site is invented. */
  readonly isDemo?: true;
  /** Whether it serves the NetBox-compatible API. */
  readonly hasNetbox: boolean;
  /** Whether it serves the API that OVN-Kubernetes proposes for an external IPAM. */
  readonly hasOvn: boolean;
  /** Undefined: no dnsmasq is kept in step with the pool. */
  readonly dnsmasq: DnsmasqSettings | undefined;
  /** Undefined: no DNS server gets updates. */
  readonly siteDns: SiteDnsSettings | undefined;
  readonly allowedHosts: readonly string[];
  readonly allowedOrigins: readonly string[];
  /** Host names, addresses, and CIDRs outside the public internet that webhooks may reach. */
  readonly webhookAllow: readonly string[];
  /** The folder with the credentials of providers; undefined: none. */
  readonly secrets: string | undefined;
  /** Of new networks, by name; checked by http/requests/templates.ts. */
  readonly templates: Readonly<Record<string, unknown>>;
  /** Rules that are off or on, such as `naming=off`; checked by plan/check/switches.ts. */
  readonly checks: readonly string[];
  /** What the names of networks should match; undefined: anything. */
  readonly networkNames: RegExp | undefined;
  /** Of background jobs. Those that are missing run as service/reports/jobs.ts says, which checks the names. */
  readonly schedules: Schedules | 'off';
  readonly limits: LimitSettings;
  readonly compactBytes: number;
  /** Days. */
  readonly auditRetention: number;
  /** For how long deleted networks can be restored; seconds. */
  readonly deletedRetention: number;
  readonly etcdTls: Tls | undefined;
  /** The etcd member that this node runs; undefined: none. */
  readonly member: MemberSettings | undefined;
  readonly nodeId: string;
  /** Undefined: the address that the node listens on. */
  readonly advertiseUrl: string | undefined;
  /** Set when systemd waits for a notification that the service is ready (sd_notify(3)). */
  readonly notifySocket: string | undefined;
  /** Set when systemd sends the output to its journal. */
  readonly journalStream: string | undefined;
  /** Sentences about variables that look like settings and have no effect. */
  readonly withoutEffect: readonly string[];
}

export const DEFAULT_NETWORK: Cidr = { family: 4, base: 0xac100000n, prefixLength: 24 };

/** For a command on a data folder that no process serves. */
export const OFFLINE: Config = {
  network: undefined,
  initialNetwork: DEFAULT_NETWORK,
  gateway: undefined,
  subnetLength: undefined,
  defaultGateway: 'none',
  exclude: undefined,
  strategy: undefined,
  sticky: undefined,
  cooldown: undefined,
  port: 0,
  host: '127.0.0.1',
  socket: undefined,
  tls: undefined,
  autoTls: undefined,
  oidc: undefined,
  ...LOCAL_CALLERS,
  ...UNWATCHED,
  data: '',
  memory: false,
  requireExisting: false,
  lockWaitMs: 10_000,
  hasConsole: false,
  hasNetbox: false,
  hasOvn: false,
  dnsmasq: undefined,
  siteDns: undefined,
  allowedHosts: [],
  allowedOrigins: [],
  webhookAllow: [],
  secrets: undefined,
  templates: {},
  checks: [],
  networkNames: undefined,
  schedules: 'off',
  limits: { profile: 'off', redis: undefined, proxies: [] },
  compactBytes: 16 * 1024 * 1024,
  auditRetention: 400,
  deletedRetention: 30 * 86_400,
  etcd: undefined,
  etcdTls: undefined,
  etcdPrefix: '/ippool/v1/',
  postgres: undefined,
  readsOnly: false,
  postgresSchema: 'ippool',
  postgresFrom: undefined,
  member: undefined,
  nodeId: '',
  advertiseUrl: undefined,
  notifySocket: undefined,
  journalStream: undefined,
  withoutEffect: [],
};

export const DEFAULT_STRATEGY: StrategyName = 'round-robin';
/** Seconds. A VM that is stopped over night, or moved to another host, returns to its address. */
export const DEFAULT_STICKY = 86_400;
