import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { scaledTimeLimits } from '../base/timing/time-limits.ts';
import { CA_FOLDER, isCertifiable } from './auto-tls.ts';
import { machineNames } from './machine-names.ts';
import { type Config, DEFAULT_NETWORK } from './config.ts';
import { dnsmasqSettings } from './dnsmasq-settings.ts';
import { siteDnsSettings } from './site-dns-settings.ts';
import { checkedTls } from './tls.ts';
import { ServerTls, certificateFiles } from './server-tls.ts';
import { environment, setIn, timeScaleIn, withoutEffect } from './environment.ts';
import { readClusterFile } from './cluster-file.ts';
import { apiUrlOf, hostsOf, memberEndpointOf, memberOf, settingsOfFile } from './cluster-settings.ts';
import { monitoringSettings, tracingWarnings, withoutUnusableCollector } from './monitoring-settings.ts';
import { oidcSettings } from './oidc-settings.ts';
import { PoolError } from '../base/errors.ts';
import { SERVE_SETTINGS } from './settings.ts';
import { completedUrl, platformUrl, refuseBlankUrl } from './postgres-url.ts';
import { backendSetting } from './cluster-backend.ts';
import { limitSettings } from './limit-settings.ts';
import { readSettingsFile } from './settings-file.ts';
import { type Raw, SettingValues } from './setting-values.ts';
import { isLoopback } from './setting-parsers.ts';
import { withoutBrackets } from '../base/net/host-name.ts';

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
    env: withoutUnusableCollector(env),
    file: path === undefined ? undefined : { path, values: readSettingsFile(path) },
    cluster: cluster && { path: String(flags.cluster), values: settingsOfFile(cluster) },
  });

  if (values.get('memory') && values.get('require-existing')) {
    const message = '--require-existing needs a data folder and cannot be combined with --memory: omit one of them';
    throw new PoolError('usage', message, { field: 'memory' });
  }

  const member = cluster && memberOf(String(flags.cluster), cluster, values);
  const own = member ? [['etcd', 0] as const] : [];
  const place = backendSetting([...own, ...values.ranked(['memory', 'etcd', 'postgres', 'postgres-read'])]);
  const endpoints = member ? [memberEndpointOf(member)] : place === 'etcd' ? values.get('etcd') : undefined;
  const files = { ca: values.get('etcd-ca'), cert: values.get('etcd-cert'), key: values.get('etcd-key') };
  const isOpen = place === undefined && values.valueOf('data') === undefined;
  const wantsPlatform = isOpen && values.given('postgres-schema') !== undefined;
  const platform = wantsPlatform ? platformUrl(env) : undefined;
  const url = place === 'postgres' || place === 'postgres-read' ? values.get(place) : platform;
  const postgres = url === undefined ? undefined : completedUrl(url, env);
  if (place === undefined && platform === undefined) refuseBlankUrl(env);
  const isPlatformIgnored = wantsPlatform && platform === undefined && setIn(env, 'DATABASE_URL') !== undefined;

  const fields = values.fields();

  const { host, socket } = fields;
  const isOnlyLocal = socket !== undefined || isLoopback(host);
  const served = certificateFiles(values);
  const data = basename(program ?? '') === 'ipam' ? (values.given('data') ?? './ipam-data') : values.get('data');
  const allowed = values.get('allow-host');
  const advertiseUrl = values.get('advertise-url') ?? (cluster && apiUrlOf(cluster, served ? 'https' : 'http'));
  const advertised = advertiseUrl === undefined ? [] : [withoutBrackets(new URL(advertiseUrl).hostname)];
  const autoTls = autoTlsSettings(values, member?.file.data_dir ?? data, [...advertised, ...allowed, host]);
  const oidc = oidcSettings(values);

  return {
    ...fields,
    initialNetwork: DEFAULT_NETWORK,
    tls: served && new ServerTls(served),
    autoTls,
    oidc,
    isLocal: isOnlyLocal || served?.clientCa !== undefined,
    isInImage: env.IPPOOL_IN_IMAGE === 'true',
    data,
    memory: place === 'memory',
    lockWaitMs: 0,
    timeLimits: scaledTimeLimits(timeScaleIn(env)),
    dnsmasq: dnsmasqSettings(values, postgres === undefined ? place : 'postgres'),
    siteDns: siteDnsSettings(values),
    allowedHosts: [
      hostname(),
      ...(oidc?.browser ? [new URL(oidc.browser.publicUrl).hostname] : []),
      ...(isLoopback(host) ? [] : KUBERNETES_NAMES),
      ...allowed,
      ...(autoTls ? [...autoTls.names, ...autoTls.machineNames] : []),
    ],
    limits: limitSettings(values, env, isOnlyLocal),
    etcd: endpoints,
    etcdTls: checkedTls(files, endpoints, member ? hostsOf(member) : []),
    postgres,
    readsOnly: place === 'postgres-read',
    postgresFrom: platform === undefined ? undefined : 'DATABASE_URL',
    member,
    nodeId: values.get('node-id') ?? hostname(),
    advertiseUrl,
    ...monitoringSettings(values, env, served),
    notifySocket: env.NOTIFY_SOCKET,
    journalStream: env.JOURNAL_STREAM,
    withoutEffect: [
      ...withoutEffect(env, SERVE_SETTINGS),
      ...tracingWarnings(values, env),
      ...(isPlatformIgnored ? [PLATFORM_IGNORED] : []),
    ],
  };
}

/** @param implied the names and addresses from other settings, such as --host, that the certificate should also cover */
function autoTlsSettings(values: SettingValues, data: string, implied: readonly string[]): Config['autoTls'] {
  const dir = values.get('tls-dir');
  const added = values.get('tls-name');
  if (!values.get('tls-auto')) return undefined;
  const names = [...added, ...implied.filter((name) => isCertifiable(name) && name !== '127.0.0.1')];
  return { dir: dir ?? join(data, CA_FOLDER), names, machineNames: machineNames() };
}

/** This is only a warning, because such a server may already have its allocations in the data folder. */
const PLATFORM_IGNORED =
  'DATABASE_URL is ignored because it is not a PostgreSQL URL, or has a line end: this server uses its own data folder, so do not run replicas of it';

/** The DNS suffixes of a Kubernetes Service. Only the cluster's DNS resolves them, so a web page cannot use them for DNS rebinding. */
const KUBERNETES_NAMES = ['.svc', '.cluster.local'] as const;
