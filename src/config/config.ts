/*
 * This folder turns flags, environment variables, and files into a validated `Config`, which the rest of the program receives as a
 * parameter. settings.ts lists every setting. `loadConfig` in load.ts collects the raw values in `SettingValues`, which picks each
 * value by precedence: flag, variable, settings file, cluster file. It then parses them with setting-parsers.ts and with the
 * `…-settings.ts` file of each feature. An invalid value throws a `usage` error that names its source.
 */

import type { Address } from '../net/address.ts';
import type { Cidr } from '../net/cidr.ts';
import type { Range } from '../net/range.ts';
import type { StrategyName } from '../pool/space/strategy.ts';
import { TIME_LIMITS, type TimeLimits } from '../timing/time-limits.ts';
import { DAY_SECONDS } from '../base/time-units.ts';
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
  /** If undefined, the service uses the stored network, or `initialNetwork` if the store is empty. */
  readonly network: Cidr | undefined;
  /** The network for an empty data folder. If undefined, the folder starts without a network, as in go-ipam. */
  readonly initialNetwork: Cidr | undefined;
  readonly gateway: Address | undefined;
  /** See `subnet_length` of a network. */
  readonly subnetLength: number | undefined;
  /** The gateway for new networks whose request does not specify one. */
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
  /** If undefined, the service uses plain HTTP. */
  readonly tls: ServedTls | undefined;
  /** If set, the service issues the certificate for `tls` at startup. */
  readonly autoTls: AutoTlsSettings | undefined;
  /** If undefined, users can sign in only with ippool's own tokens. */
  readonly oidc: OidcSettings | undefined;
  readonly data: string;
  readonly memory: boolean;
  readonly requireExisting: boolean;
  /** How long to wait while another process uses the data folder. Users cannot set it: a CLI command waits, and a server does not. */
  readonly lockWaitMs: number;
  /** Not a setting: only tests change them. */
  readonly timeLimits: TimeLimits;
  /** The sizes at which the service works in slices and batches. Not a setting: only tests change them. */
  readonly thresholds?: { readonly largeCommit: number; readonly batch: number };
  /** Whether browsers get a page at `/`. */
  readonly hasConsole: boolean;
  /** If set, the console says that its data is a made-up demo. */
  readonly isDemo?: true;
  /** Whether to serve the NetBox-compatible API. */
  readonly hasNetbox: boolean;
  /** Whether to serve the API that OVN-Kubernetes proposes for an external IPAM. */
  readonly hasOvn: boolean;
  /** The local dnsmasq to keep in sync with the pool, if any. */
  readonly dnsmasq: DnsmasqSettings | undefined;
  /** The DNS server to send updates to, if any. */
  readonly siteDns: SiteDnsSettings | undefined;
  readonly allowedHosts: readonly string[];
  readonly allowedOrigins: readonly string[];
  /** Host names, addresses, and CIDRs outside the public internet that webhooks may reach. */
  readonly webhookAllow: readonly string[];
  /** The folder with the credentials of providers, if any. */
  readonly secrets: string | undefined;
  /** The templates for new networks, by name. http/requests/templates.ts validates them. */
  readonly templates: Readonly<Record<string, unknown>>;
  /** The health check rules that are turned off or on, such as `naming=off`. health-checks/switches.ts validates them. */
  readonly checks: readonly string[];
  /** The pattern that network names should match. If undefined, any name is fine. */
  readonly networkNames: RegExp | undefined;
  /** The schedules of background jobs. Jobs that are not listed use the defaults in service/reports/jobs.ts. */
  readonly schedules: Schedules | 'off';
  readonly limits: LimitSettings;
  readonly compactBytes: number;
  /** How long the history is kept, in days. */
  readonly auditRetention: number;
  /** For how long deleted networks can be restored; seconds. */
  readonly deletedRetention: number;
  readonly etcdTls: Tls | undefined;
  /** The etcd member that this node runs, if any. */
  readonly member: MemberSettings | undefined;
  readonly nodeId: string;
  /** The URL at which other nodes reach this node. The default is the address that it listens on. */
  readonly advertiseUrl: string | undefined;
  /** Set when systemd waits for a notification that the service is ready (sd_notify(3)). */
  readonly notifySocket: string | undefined;
  /** Set when systemd sends the output to its journal. */
  readonly journalStream: string | undefined;
  /** Warnings about environment variables that look like settings but have no effect. */
  readonly withoutEffect: readonly string[];
}

export const DEFAULT_NETWORK: Cidr = { family: 4, base: 0xac100000n, prefixLength: 24 };

/** The settings for a command that works on a data folder without a running server. */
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
  timeLimits: TIME_LIMITS,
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
  deletedRetention: 30 * DAY_SECONDS,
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
/**
 * The default of --sticky, in seconds. It is a day, so that a VM that is stopped overnight or moved to another host gets its address back.
 */
export const DEFAULT_STICKY = DAY_SECONDS;
