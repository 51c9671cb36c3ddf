/*
 * This folder turns flags, environment variables, and files into a validated `Config`, which the rest of the program receives as a
 * parameter. A row of settings.ts declares each setting. `loadConfig` in load.ts collects the raw values in `SettingValues`, which
 * picks each value by precedence: flag, variable, settings file, cluster file. An invalid value throws a `usage` error that names its
 * source. The `…-settings.ts` file of a feature combines the settings that depend on each other.
 */

import type { Cidr } from '../base/net/cidr.ts';
import { TIME_LIMITS, type TimeLimits } from '../base/timing/time-limits.ts';
import type { DnsmasqSettings } from './dnsmasq-settings.ts';
import type { LimitSettings } from './limit-settings.ts';
import type { MemberSettings } from './member-settings.ts';
import type { MonitoringSettings } from './monitoring-settings.ts';
import type { OidcSettings } from './oidc-settings.ts';
import type { AutoTlsSettings } from './auto-tls.ts';
import type { ServedTls } from './server-tls.ts';
import { defaultOf, type SettingFields, SettingValues } from './setting-values.ts';
import type { SharedSettings } from './cluster-backend.ts';
import type { SiteDnsSettings } from './site-dns-settings.ts';
import type { Tls } from './tls.ts';

/** The checked settings of a service: the `field` of each row in settings.ts, and the values that are derived from several sources. */
export interface Config extends SettingFields, SharedSettings, MonitoringSettings {
  /** The network for an empty data folder. If undefined, the folder starts without a network, as in go-ipam. */
  readonly initialNetwork: Cidr | undefined;
  /** The words that run this program in a shell, for advice. The default is `ippool`. */
  readonly program?: string;
  /** Whether only programs on this machine, or clients with a certificate, can connect. */
  readonly isLocal: boolean;
  /** Whether this is the container image, whose host counts as its own machine. */
  readonly isInImage?: boolean;
  /** If undefined, the service uses plain HTTP. */
  readonly tls: ServedTls | undefined;
  /** If set, the service issues the certificate for `tls` at startup. */
  readonly autoTls: AutoTlsSettings | undefined;
  /** If undefined, users can sign in only with ippool's own tokens. */
  readonly oidc: OidcSettings | undefined;
  readonly data: string;
  readonly memory: boolean;
  /** How long to wait while another process uses the data folder. Users cannot set it: a CLI command waits, and a server does not. */
  readonly lockWaitMs: number;
  /** Not a setting: only tests change them. */
  readonly timeLimits: TimeLimits;
  /** The sizes at which the service works in slices and batches. Not a setting: only tests change them. */
  readonly thresholds?: { readonly largeCommit: number; readonly batch: number };
  /** If set, the console says that its data is a made-up demo. */
  readonly isDemo?: true;
  /** The local dnsmasq to keep in sync with the pool, if any. */
  readonly dnsmasq: DnsmasqSettings | undefined;
  /** The DNS server to send updates to, if any. */
  readonly siteDns: SiteDnsSettings | undefined;
  readonly allowedHosts: readonly string[];
  readonly limits: LimitSettings;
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

export const DEFAULT_NETWORK: Cidr = defaultOf('network');

/** A network with more addresses is no trial, so nobody is advised to release them, and new flags do not replace it. */
export const MAX_TRIAL_ADDRESSES = 3;

/** The settings for a command that works on a data folder without a running server. */
export const OFFLINE: Config = {
  ...new SettingValues({ flags: {}, env: {} }).fields(),
  initialNetwork: DEFAULT_NETWORK,
  port: 0,
  tls: undefined,
  autoTls: undefined,
  oidc: undefined,
  isLocal: true,
  metrics: 'off',
  logLevel: defaultOf('log-level'),
  data: '',
  memory: false,
  lockWaitMs: 10_000,
  timeLimits: TIME_LIMITS,
  hasConsole: false,
  dnsmasq: undefined,
  siteDns: undefined,
  allowedHosts: [],
  schedules: 'off',
  limits: { profile: 'off', redis: undefined, proxies: [] },
  etcd: undefined,
  etcdTls: undefined,
  postgres: undefined,
  readsOnly: false,
  postgresFrom: undefined,
  member: undefined,
  nodeId: '',
  advertiseUrl: undefined,
  notifySocket: undefined,
  journalStream: undefined,
  withoutEffect: [],
};
