import { suggestionFor } from '../api/unknown-names/suggestion.ts';
import type { Config } from '../config/config.ts';
import { loadConfig, type Raw } from '../config/load.ts';
import { PoolError } from '../errors.ts';
import type { Settings } from './types.ts';

/** The flag of `ippool serve` for each option. */
const FLAGS: Readonly<Record<keyof Settings, string>> = {
  data: 'data',
  memory: 'memory',
  requireExisting: 'require-existing',
  network: 'network',
  gateway: 'gateway',
  subnetLength: 'subnet-length',
  defaultGateway: 'default-gateway',
  exclude: 'exclude',
  strategy: 'strategy',
  sticky: 'sticky',
  cooldown: 'cooldown',
  etcd: 'etcd',
  etcdPrefix: 'etcd-prefix',
  etcdCa: 'etcd-ca',
  etcdCert: 'etcd-cert',
  etcdKey: 'etcd-key',
  postgres: 'postgres',
  postgresRead: 'postgres-read',
  postgresSchema: 'postgres-schema',
  nodeId: 'node-id',
  dnsmasq: 'dnsmasq',
  dnsmasqVrf: 'dnsmasq-vrf',
  dnsServer: 'dns-server',
  dnsKeyFile: 'dns-key-file',
  dnsZones: 'dns-zones',
  dnsOwner: 'dns-owner',
  dnsVrf: 'dns-vrf',
  webhookAllow: 'webhook-allow',
  secrets: 'secrets',
  templates: 'templates',
  checks: 'checks',
  networkNames: 'network-names',
  jobs: 'jobs',
  compactBytes: 'compact-bytes',
  auditRetention: 'audit-retention',
  deletedRetention: 'deleted-retention',
};

/** Checks the options as the server checks its flags. The environment belongs to the caller, and is not read. @throws PoolError `usage` */
export function libraryConfigOf(settings: Settings): Config {
  const flags = Object.fromEntries(Object.entries(settings).map(([name, value]) => [flagOf(name), value])) as Raw;
  return { ...loadConfig(flags, undefined, {}, ''), hasConsole: false, metrics: 'off' };
}

function flagOf(name: string): string {
  if (Object.hasOwn(FLAGS, name)) return FLAGS[name as keyof Settings];
  const similar = suggestionFor(name, Object.keys(FLAGS), () => false);
  const remedy = similar === undefined ? 'see docs/guides/library.md for all options' : `did you mean ${similar}?`;
  throw new PoolError('usage', `Unknown option ${JSON.stringify(name)}: ${remedy}`, { field: name });
}
