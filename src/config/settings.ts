import { STRATEGY_NAMES } from '../pool/space/strategy.ts';

export interface Setting {
  /** Name of the flag and of the key in a file; IPPOOL_NAME in the environment. */
  readonly name: string;
  readonly short?: string;
  readonly kind: 'text' | 'switch' | 'list';
  /** The variable of go-ipam with the same meaning; IPPOOL_NAME takes precedence. */
  readonly variable?: string;
  /** The default for the help text; undefined when it depends on other things. */
  readonly fallback?: string;
  readonly help: string;
}

/** Every setting of `serve`: the only source for flags, environment, file, help, and docs/reference/settings.md. */
export const SETTINGS: readonly Setting[] = [
  {
    name: 'network',
    short: 'n',
    kind: 'text',
    fallback: '172.16.0.0/24',
    help: 'Network to allocate: 172.16.0, or a CIDR /8 to /30, IPv6 /8 to /126',
  },
  {
    name: 'gateway',
    short: 'g',
    kind: 'text',
    help: 'Gateway for the VMs, never allocated (default: first host address)',
  },
  {
    name: 'default-gateway',
    kind: 'text',
    fallback: 'none',
    help: 'Gateway of networks that are added without one: first, last, or none',
  },
  {
    name: 'port',
    short: 'p',
    kind: 'text',
    variable: 'IPAM_PORT',
    fallback: '8080',
    help: 'TCP port; 0 picks a free one and prints it',
  },
  {
    name: 'host',
    short: 'H',
    kind: 'text',
    variable: 'IPAM_HOST',
    fallback: '127.0.0.1',
    help: 'Address to listen on',
  },
  { name: 'socket', kind: 'text', help: 'Unix socket to listen on, instead of host and port' },
  { name: 'tls-cert', kind: 'text', help: 'PEM file with the certificate of this service: it then uses https only' },
  { name: 'tls-key', kind: 'text', help: 'PEM file with the key of that certificate' },
  { name: 'tls-client-ca', kind: 'text', help: 'PEM file with the CA certificates that clients must have one of' },
  { name: 'admin-token-file', kind: 'text', help: 'File with the secret of the first token, which the start creates' },
  {
    name: 'insecure-no-auth',
    kind: 'switch',
    help: 'Let everybody who can connect change everything, without a token',
  },
  {
    name: 'data',
    kind: 'text',
    variable: 'IPAM_DB_PATH',
    fallback: './ippool-data',
    help: 'Folder for all data',
  },
  { name: 'memory', kind: 'switch', help: 'Store nothing: all allocations are lost at exit' },
  {
    name: 'exclude',
    kind: 'list',
    help: 'Never allocate: addresses, ranges a-b, CIDRs, separated by commas; none clears',
  },
  {
    name: 'strategy',
    kind: 'text',
    fallback: 'round-robin',
    help: `How an address is chosen: ${STRATEGY_NAMES.join(', ')}`,
  },
  {
    name: 'sticky',
    kind: 'text',
    fallback: '24h',
    help: 'How long a returning VM gets its previous address back; 0 turns it off',
  },
  {
    name: 'cooldown',
    kind: 'text',
    fallback: '0',
    help: 'How long only its previous owner gets a released address',
  },
  {
    name: 'console',
    kind: 'switch',
    fallback: 'on',
    help: 'Serve the console, a page for browsers, at /; --no-console turns it off',
  },
  { name: 'ovn', kind: 'switch', help: 'Serve the external IPAM API of OVN-Kubernetes at /ovn (experimental)' },
  { name: 'require-existing', kind: 'switch', help: 'Refuse to start with an empty data folder' },
  {
    name: 'allow-host',
    kind: 'list',
    help: 'Further host names that clients may use for this service, separated by commas',
  },
  {
    name: 'allow-origin',
    kind: 'list',
    help: 'Web pages of these origins may use this service (CORS), such as https://console.example.com',
  },
  {
    name: 'webhook-allow',
    kind: 'list',
    help: 'Webhooks may reach these hosts in private networks: names, addresses, CIDRs',
  },
  { name: 'secrets', kind: 'text', help: 'Folder with the credentials of providers, one file each' },
  {
    name: 'checks',
    kind: 'list',
    help: 'Rules of ippool check that are off, or on for a tenant: naming=off,acme/naming=on',
  },
  {
    name: 'network-names',
    kind: 'text',
    help: 'Regular expression that ippool check expects names of networks to match',
  },
  {
    name: 'jobs',
    kind: 'text',
    help: "When background jobs run: off, or 'utilization_report=0 6 * * 1; ip_conflicts=off'",
  },
  { name: 'templates', kind: 'text', help: 'JSON file with templates of networks, by name' },
  {
    name: 'limits',
    kind: 'text',
    help: 'Limits on requests: off, dotmac, or shared (default: off on loopback, otherwise shared)',
  },
  {
    name: 'redis',
    kind: 'text',
    variable: 'IPAM_RATE_LIMITING_REDIS_URL',
    help: 'URL of the Redis in which all nodes count requests (default: each in its memory)',
  },
  {
    name: 'trusted-proxy',
    kind: 'list',
    help: 'Addresses and CIDRs of proxies whose X-Forwarded-For names the client, separated by commas',
  },
  {
    name: 'compact-bytes',
    kind: 'text',
    fallback: '16777216',
    help: 'Compact the journal when it is larger than this',
  },
  {
    name: 'audit-retention',
    kind: 'text',
    fallback: '400',
    help: 'Days for which the history is kept; 30 in cluster mode',
  },
  {
    name: 'deleted-retention',
    kind: 'text',
    fallback: '30d',
    help: 'How long deleted networks can be restored',
  },
  {
    name: 'etcd',
    kind: 'list',
    help: 'Cluster mode: endpoints of the etcd that the nodes share, separated by commas',
  },
  { name: 'etcd-binary', kind: 'text', fallback: 'etcd', help: 'The etcd program that --cluster runs' },
  { name: 'etcd-ca', kind: 'text', help: 'PEM file with the CA certificates for etcd' },
  { name: 'etcd-cert', kind: 'text', help: 'PEM file with the client certificate of this node for etcd' },
  { name: 'etcd-key', kind: 'text', help: 'PEM file with the key of that certificate' },
  { name: 'etcd-prefix', kind: 'text', fallback: '/ippool/v1/', help: 'Prefix of all keys in etcd' },
  {
    name: 'postgres',
    kind: 'text',
    help: 'Cluster mode: URL of the PostgreSQL that the nodes share, postgresql://user@host/database',
  },
  {
    name: 'postgres-read',
    kind: 'text',
    help: 'As --postgres, for a node that answers reads only: its server may be a standby',
  },
  { name: 'postgres-schema', kind: 'text', fallback: 'ippool', help: 'Schema of all tables in PostgreSQL' },
  { name: 'node-id', kind: 'text', help: 'Unique name of this node (default: the host name)' },
  { name: 'advertise-url', kind: 'text', help: 'URL at which other nodes reach this one (default: where it listens)' },
  { name: 'oidc-issuer', kind: 'text', help: 'OpenID Connect provider with which people sign in: its issuer URL' },
  { name: 'oidc-audience', kind: 'text', help: 'Audience of the access tokens for this service' },
  { name: 'oidc-role-claim', kind: 'text', fallback: 'roles', help: 'Claim with the role, such as realm_access.roles' },
  { name: 'oidc-roles', kind: 'list', help: 'Roles of the groups in that claim: netops=operator,noc=viewer' },
  { name: 'oidc-tenant-claim', kind: 'text', help: 'Claim with the tenant (default: people see all networks)' },
  { name: 'oidc-client-id', kind: 'text', help: 'Client with which people sign in with a browser' },
  { name: 'oidc-client-secret', kind: 'text', help: 'Its secret; better in IPPOOL_OIDC_CLIENT_SECRET' },
  { name: 'public-url', kind: 'text', help: 'URL at which browsers find this service' },
  {
    name: 'metrics-port',
    kind: 'text',
    help: 'Serve GET /metrics on a port of its own, too: 9464, or 10.0.0.5:9464; off counts nothing',
  },
  {
    name: 'otlp',
    kind: 'text',
    variable: 'OTEL_EXPORTER_OTLP_ENDPOINT',
    help: 'URL of an OpenTelemetry collector that receives a span for each request',
  },
  {
    name: 'log-level',
    kind: 'text',
    fallback: 'info',
    help: 'error, warn, info, debug (a line per change), or trace (also per request)',
  },
  { name: 'log-format', kind: 'text', help: 'json or text (default: text on a terminal)' },
  { name: 'debug', short: 'd', kind: 'switch', help: 'Log every request: --log-level trace' },
];
