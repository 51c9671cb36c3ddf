import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { scaledTimeLimits } from '../timing/time-limits.ts';
import { DAY_SECONDS } from '../base/time-units.ts';
import { CA_FOLDER, isCertifiable, parseTlsNames, TLS_NAMES_RULE } from './auto-tls.ts';
import { machineNames } from './machine-names.ts';
import { callerSettings } from './callers.ts';
import { type Config, DEFAULT_NETWORK } from './config.ts';
import { dnsmasqSettings } from './dnsmasq-settings.ts';
import { siteDnsSettings } from './site-dns-settings.ts';
import { checkedTls } from './tls.ts';
import { ServerTls, certificateFiles } from './server-tls.ts';
import { environment, setIn, timeScaleIn, withoutEffect } from './environment.ts';
import { parseAddress } from '../net/address.ts';
import { readClusterFile } from './cluster-file.ts';
import { apiUrlOf, hostsOf, memberEndpointOf, memberOf, settingsOfFile } from './cluster-settings.ts';
import { monitoringSettings } from './monitoring-settings.ts';
import { oidcSettings } from './oidc-settings.ts';
import { PoolError } from '../errors.ts';
import { STRATEGY_NAMES } from '../pool/space/strategy.ts';
import { SERVE_SETTINGS } from './settings.ts';
import { completedUrl, parsePostgres, platformUrl, POSTGRES_RULE } from './postgres-url.ts';
import { parseSchema, backendSetting, SCHEMA_RULE } from './cluster-backend.ts';
import { limitSettings } from './limit-settings.ts';
import { parseSchedules, SCHEDULES_RULE } from './schedule.ts';
import { readSettingsFile } from './settings-file.ts';
import { type Raw, SettingValues } from './setting-values.ts';
import {
  isLoopback,
  ETCD_PREFIX_RULE,
  networkRule,
  parseDefaultGateway,
  parseEndpoints,
  parseEtcdPrefix,
  parseExclusions,
  parseHost,
  parseHosts,
  parseListSetting,
  parseNetworkSetting,
  ORIGINS_RULE,
  parseNodeId,
  parseOrigins,
  parseTargets,
  TARGETS_RULE,
  parsePath,
  parsePattern,
  parseSocketPath,
  parseSpan,
  parseStrategy,
  parseSubnetLength,
  parseUrl,
  readObject,
  readPem,
  SOCKET_RULE,
  SPAN_RULE,
  wholeNumber,
} from './setting-parsers.ts';

export { type Raw, SERVE_SETTINGS };

/**
 * Combines the settings from all sources and checks each of them.
 *
 * @param flags      from the command line; `cluster` names the cluster file of a node that runs its own etcd member
 * @param configFile file named by --config, or by IPPOOL_CONFIG when undefined
 * @param program    path of the command; if it is named `ipam`, the default data folder is go-ipam's
 * @throws PoolError `usage`; the message names the setting, its source, and the remedy
 */
export function loadConfig(
  flags: Raw,
  configFile: string | undefined,
  env = environment(),
  program = process.argv[1],
): Config {
  if (configFile === '') throw new PoolError('usage', '--config "" must be a file', { field: '--config' });
  const path = configFile ?? setIn(env, 'IPPOOL_CONFIG');
  const cluster = typeof flags.cluster === 'string' ? readClusterFile(flags.cluster) : undefined;
  const values = new SettingValues({
    flags,
    env,
    file: path === undefined ? undefined : { path, values: readSettingsFile(path) },
    cluster: cluster && { path: String(flags.cluster), values: settingsOfFile(cluster) },
  });
  const text = <T>(name: string, parse: (text: string) => T | undefined, rule: string) =>
    values.text(name, parse, rule);
  const flag = (name: string) => values.flag(name);
  if (flag('memory') && flag('require-existing')) {
    throw new PoolError(
      'usage',
      '--require-existing needs a data folder and cannot be combined with --memory: omit one of them',
      {
        field: 'memory',
      },
    );
  }
  const written = (name: string) => text(name, (value) => value, 'must be a single string');
  const member = cluster && memberOf(String(flags.cluster), cluster, written);
  const own = member ? [['etcd', 0] as const] : [];
  const place = backendSetting([...own, ...values.ranked(['memory', 'etcd', 'postgres', 'postgres-read'])]);
  const endpoints = member
    ? [memberEndpointOf(member)]
    : place === 'etcd'
      ? text('etcd', parseEndpoints, 'must be URLs such as http://127.0.0.1:2379, separated by commas')
      : undefined;
  const pem = (name: string) => text(name, readPem, 'must be a readable file in PEM format');
  const files = { ca: pem('etcd-ca'), cert: pem('etcd-cert'), key: pem('etcd-key') };
  const schema = text('postgres-schema', parseSchema, SCHEMA_RULE);
  const isOpen = place === undefined && values.valueOf('data') === undefined;
  const platform = isOpen && schema !== undefined ? platformUrl(env) : undefined;
  const isNamed = place === 'postgres' || place === 'postgres-read';
  const url = isNamed ? text(place, parsePostgres, POSTGRES_RULE) : platform;
  const postgres = url === undefined ? undefined : completedUrl(url, env);
  const host = text('host', parseHost, 'must be an address or a host name') ?? '127.0.0.1';
  const socket = text('socket', parseSocketPath, SOCKET_RULE);
  const served = certificateFiles((name) => text(name, parsePath, 'must be a file'), {
    socket,
    isAuto: flag('tls-auto'),
  });
  const data = text('data', parsePath, 'must be a folder') ?? defaultFolder(program);
  const allowed = text('allow-host', parseHosts, 'must be host names, separated by commas, or none') ?? [];
  const advertiseUrl =
    text('advertise-url', parseUrl, 'must be a URL such as http://10.0.0.1:8080') ??
    (cluster && apiUrlOf(cluster, served ? 'https' : 'http'));
  const advertised = advertiseUrl === undefined ? [] : [new URL(advertiseUrl).hostname.replace(/^\[|\]$/g, '')];
  const autoTls = autoTlsSettings(values, member?.file.data_dir ?? data, [...advertised, ...allowed, host]);
  const oidc = oidcSettings(text);
  return {
    network: text('network', parseNetworkSetting, networkRule(values.valueOf('network'))),
    initialNetwork: DEFAULT_NETWORK,
    gateway: text('gateway', parseAddress, 'must be an address such as 172.16.0.1 or fd00::1'),
    subnetLength: text('subnet-length', parseSubnetLength, 'must be a prefix length from 24 to 31, such as 30'),
    defaultGateway: text('default-gateway', parseDefaultGateway, 'must be first, last, or none') ?? 'none',
    exclude: text('exclude', parseExclusions, 'must be addresses, ranges a-b or CIDRs, separated by commas, or none'),
    strategy: text('strategy', parseStrategy, `must be one of ${STRATEGY_NAMES.join(', ')}`),
    sticky: text('sticky', parseSpan, SPAN_RULE),
    cooldown: text('cooldown', parseSpan, SPAN_RULE),
    port: text('port', (digits) => wholeNumber(digits, 65_535), 'must be a port from 0 to 65535') ?? 8080,
    host,
    socket,
    tls: served && new ServerTls(served),
    autoTls,
    oidc,
    ...callerSettings(values, { host, socket, tls: served }),
    data,
    memory: place === 'memory',
    requireExisting: flag('require-existing'),
    lockWaitMs: 0,
    timeLimits: scaledTimeLimits(timeScaleIn(env)),
    hasConsole: values.valueOf('console') === undefined || flag('console'),
    hasNetbox: flag('netbox'),
    hasOvn: flag('ovn'),
    dnsmasq: dnsmasqSettings(values, postgres === undefined ? place : 'postgres'),
    siteDns: siteDnsSettings(values),
    allowedHosts: [
      hostname(),
      ...(oidc?.browser ? [new URL(oidc.browser.publicUrl).hostname] : []),
      ...(isLoopback(host) ? [] : KUBERNETES_NAMES),
      ...allowed,
      ...(autoTls ? [...autoTls.names, ...autoTls.machineNames] : []),
    ],
    webhookAllow: text('webhook-allow', parseTargets, TARGETS_RULE) ?? [],
    secrets: text('secrets', parsePath, 'must be a folder'),
    templates: text('templates', readObject, 'must be a readable file with a JSON object') ?? {},
    checks: text('checks', parseListSetting, 'must be RULE=off or TENANT/RULE=on, separated by commas, or none') ?? [],
    networkNames: text('network-names', parsePattern, 'must be a regular expression such as ^[a-z]+-[a-z0-9]+$'),
    schedules: text('jobs', parseSchedules, SCHEDULES_RULE) ?? new Map<string, undefined>(),
    allowedOrigins: text('allow-origin', parseOrigins, ORIGINS_RULE) ?? [],
    limits: limitSettings(text, env, socket !== undefined || isLoopback(host)),
    compactBytes:
      text('compact-bytes', (digits) => wholeNumber(digits, 2 ** 40), 'must be a number of bytes') ?? 16 * 1024 * 1024,
    auditRetention:
      text('audit-retention', (digits) => wholeNumber(digits, 36_500), 'must be a number of days up to 36500') ??
      ((endpoints ?? postgres) ? 30 : 400),
    deletedRetention: text('deleted-retention', parseSpan, SPAN_RULE) ?? 30 * DAY_SECONDS,
    etcd: endpoints,
    etcdTls: checkedTls(files, endpoints, member ? hostsOf(member) : []),
    etcdPrefix: text('etcd-prefix', parseEtcdPrefix, ETCD_PREFIX_RULE) ?? '/ippool/v1/',
    postgres,
    readsOnly: place === 'postgres-read',
    postgresSchema: schema ?? 'ippool',
    postgresFrom: platform === undefined ? undefined : 'DATABASE_URL',
    member,
    nodeId: text('node-id', parseNodeId, 'must be 1 to 64 letters, digits, -, _ and .') ?? hostname(),
    advertiseUrl,
    ...monitoringSettings(values, env, served),
    notifySocket: env.NOTIFY_SOCKET,
    journalStream: env.JOURNAL_STREAM,
    withoutEffect: withoutEffect(env, SERVE_SETTINGS),
  };
}

/** @param implied the names and addresses from other settings, such as --host, that the certificate should also cover */
function autoTlsSettings(values: SettingValues, data: string, implied: readonly string[]): Config['autoTls'] {
  const dir = values.text('tls-dir', parsePath, 'must be a folder');
  const added = values.text('tls-name', parseTlsNames, TLS_NAMES_RULE) ?? [];
  if (!values.flag('tls-auto')) return undefined;
  const names = [...added, ...implied.filter((name) => isCertifiable(name) && name !== '127.0.0.1')];
  return { dir: dir ?? join(data, CA_FOLDER), names, machineNames: machineNames() };
}

/** The DNS suffixes of a Kubernetes Service. Only the cluster's DNS resolves them, so a web page cannot use them for DNS rebinding. */
const KUBERNETES_NAMES = ['.svc', '.cluster.local'] as const;

function defaultFolder(program = ''): string {
  return basename(program) === 'ipam' ? './ipam-data' : './ippool-data';
}
