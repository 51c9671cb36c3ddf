import type { Cidr } from '../../../net/cidr.ts';
import type { Command, Context } from '../../command.ts';
import type { Flag } from '../../parse/flag.ts';
import { SETTING_FLAGS } from '../../flags/setting-flags.ts';

/** The flags of `serve` that do not correspond to a setting of the same name. */
const OTHER_FLAGS: readonly Flag[] = [
  { name: 'config', short: 'c', kind: 'text', completes: 'file', help: 'JSON file with settings' },
  { name: 'address', short: 'a', kind: 'text', help: 'Address to listen on, as host:port' },
  { name: 'db', kind: 'text', completes: 'folder', help: 'Same as --data' },
  {
    name: 'cluster',
    kind: 'switch',
    help: 'Run as a cluster node with its own etcd member; --config names its cluster.json',
  },
];

export const serve: Command = {
  words: 'serve',
  group: 'Service',
  help: 'Run the service; this is the default command',
  flags: [...SETTING_FLAGS, ...OTHER_FLAGS],
  flagGroups: {
    Addresses: ['exclude', 'strategy', 'sticky', 'cooldown', 'subnet-length', 'default-gateway', 'templates'],
    Listening: ['address', 'socket', 'allow-host', 'allow-origin', 'trusted-proxy', 'limits', 'redis'],
    TLS: ['tls-auto', 'tls-name', 'tls-dir', 'tls-cert', 'tls-key', 'tls-client-ca'],
    Tokens: ['admin-token-file', 'require-token', 'insecure-no-auth'],
    'Single sign-on': [
      'oidc-issuer',
      'oidc-audience',
      'oidc-role-claim',
      'oidc-roles',
      'oidc-tenant-claim',
      'oidc-identity-claim',
      'oidc-client-id',
      'oidc-client-secret',
      'public-url',
    ],
    'DHCP and DNS': ['dnsmasq', 'dnsmasq-vrf', 'dns-server', 'dns-key-file', 'dns-zones', 'dns-owner', 'dns-vrf'],
    Storage: ['db', 'require-existing', 'compact-bytes', 'audit-retention', 'deleted-retention'],
    Cluster: [
      'cluster',
      'node-id',
      'advertise-url',
      'etcd',
      'etcd-binary',
      'etcd-ca',
      'etcd-cert',
      'etcd-key',
      'etcd-prefix',
      'postgres',
      'postgres-read',
      'postgres-schema',
    ],
    Integrations: ['console', 'netbox', 'ovn', 'webhook-allow', 'secrets'],
    'Checks and jobs': ['checks', 'network-names', 'jobs'],
    Monitoring: ['metrics-port', 'otlp', 'log-level', 'log-format', 'debug'],
  },
  examples: [
    'serve --network 10.1.0.0/16 --gateway 10.1.0.1 --port 8080',
    'serve --network 10.1.0.0/16 --data /var/lib/ippool',
    'serve --memory',
  ],
  isLocal: true,
  run: async (context) => {
    const { DEFAULT_NETWORK } = await import('../../../config/config.ts');
    return runWith(context, DEFAULT_NETWORK);
  },
};

/** go-ipam's name for `serve`. It creates no default network, because go-ipam's users add all networks themselves. */
export const server: Command = {
  ...serve,
  words: 'server',
  help: 'Run the service without creating a default network',
  examples: ['server --host 0.0.0.0 --port 8080 --db ipam-data', 'server --cluster --config node1-data/cluster.json'],
  run: (context) => runWith(context, undefined),
};

async function runWith(context: Context, initialNetwork: Cidr | undefined): Promise<number> {
  const [{ serveFlags }, { runServer }] = await Promise.all([
    import('../../flags/serve-flags.ts'),
    import('../../process/server.ts'),
  ]);
  const { config, ...settings } = serveFlags(context.input.flags, context.env);
  return runServer(context, settings, config, initialNetwork);
}
