import { STRATEGY_NAMES } from '../pool/space/strategy.ts';

export interface ServeSetting {
  /** Name of the flag and of the key in a file; IPPOOL_NAME in the environment. */
  readonly name: string;
  readonly short?: string;
  readonly kind: 'text' | 'switch' | 'list';
  /** Another program's variable with the same meaning, such as one of go-ipam. IPPOOL_NAME takes precedence. */
  readonly variable?: string;
  /** The default that the help text shows after `help`. If it is absent, `help` may describe the default itself. */
  readonly fallback?: string;
  readonly help: string;
}

/**
 * The settings of `serve`. Each is a flag, a variable, and a key of the settings file, and appears in the help text and in
 * docs/reference/settings.md.
 */
export const SERVE_SETTINGS: readonly ServeSetting[] = [
  {
    name: 'network',
    short: 'n',
    kind: 'text',
    fallback: '172.16.0.0/24',
    help: 'Network to allocate from: 172.16.0, or a CIDR from /8 to /30 (IPv6: /8 to /126)',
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
  {
    name: 'tls-auto',
    kind: 'switch',
    help: "Accept only HTTPS, with a self-renewing certificate from the service's own CA",
  },
  { name: 'tls-name', kind: 'list', help: "With --tls-auto: names and addresses to cover besides the machine's own" },
  { name: 'tls-dir', kind: 'text', help: 'With --tls-auto: folder of the CA (default: tls in the data folder)' },
  { name: 'tls-cert', kind: 'text', help: 'PEM file with the server certificate; the service then accepts only HTTPS' },
  { name: 'tls-key', kind: 'text', help: 'PEM file with the private key for --tls-cert' },
  {
    name: 'tls-client-ca',
    kind: 'text',
    help: 'PEM file with CA certificates; clients must present a certificate signed by one of them',
  },
  {
    name: 'admin-token-file',
    kind: 'text',
    help: 'File with the secret of an admin token to create at startup if no token exists',
  },
  {
    name: 'insecure-no-auth',
    kind: 'switch',
    help: 'Run without authentication: anyone who can connect can change everything',
  },
  {
    name: 'require-token',
    kind: 'switch',
    help: 'Refuse to serve other machines while no token exists, even with existing data',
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
    name: 'subnet-length',
    kind: 'text',
    help: 'Give each VM its own subnet of this prefix length, from 24 to 31, such as 30',
  },
  {
    name: 'exclude',
    kind: 'list',
    help: 'Addresses, ranges a-b, or CIDRs to never allocate, separated by commas; none clears the list',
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
    help: 'How long a released address is kept for a VM that returns; 0 turns it off',
  },
  {
    name: 'cooldown',
    kind: 'text',
    fallback: '0',
    help: 'How long a released address is withheld from everyone but its previous owner',
  },
  {
    name: 'console',
    kind: 'switch',
    fallback: 'on',
    help: 'Serve the web console at /; --no-console turns it off',
  },
  { name: 'netbox', kind: 'switch', help: 'Serve a NetBox-compatible API at /netbox/api' },
  { name: 'ovn', kind: 'switch', help: 'Serve the external IPAM API of OVN-Kubernetes at /ovn (experimental)' },
  { name: 'dnsmasq', kind: 'text', help: 'Folder in which to keep DHCP and DNS files for a dnsmasq on this host' },
  { name: 'dnsmasq-vrf', kind: 'text', fallback: 'default', help: 'VRF whose networks that dnsmasq serves' },
  {
    name: 'dns-server',
    kind: 'text',
    help: 'Primary DNS server to keep in step by RFC 2136 updates: HOST or HOST:PORT',
  },
  { name: 'dns-key-file', kind: 'text', help: 'BIND key file with the TSIG key for --dns-server' },
  { name: 'dns-zones', kind: 'list', help: 'Forward and reverse zones to update, separated by commas' },
  { name: 'dns-owner', kind: 'text', help: 'Name that marks the DNS records of this installation; unique at the site' },
  { name: 'dns-vrf', kind: 'text', fallback: 'default', help: 'VRF whose names go to --dns-server' },
  { name: 'require-existing', kind: 'switch', help: 'Refuse to start with an empty data folder' },
  {
    name: 'allow-host',
    kind: 'list',
    help: 'Additional host names that clients may use for this service, separated by commas',
  },
  {
    name: 'allow-origin',
    kind: 'list',
    help: 'Origins allowed to call the API from a browser (CORS), such as https://console.example.com',
  },
  {
    name: 'webhook-allow',
    kind: 'list',
    help: 'Hosts in private networks that webhooks may reach: names, addresses, ranges, or CIDRs',
  },
  { name: 'secrets', kind: 'text', help: 'Folder with provider credentials, one per file' },
  {
    name: 'checks',
    kind: 'list',
    help: 'Turn rules of ippool check off or on, optionally per tenant: naming=off,acme/naming=on',
  },
  {
    name: 'network-names',
    kind: 'text',
    help: 'Regular expression that ippool check expects network names to match',
  },
  {
    name: 'jobs',
    kind: 'text',
    help: "Schedules of background jobs: off, or 'utilization_report=0 6 * * 1; ip_conflicts=off'",
  },
  { name: 'templates', kind: 'text', help: 'JSON file with named network templates' },
  {
    name: 'limits',
    kind: 'text',
    help: 'Rate limit profile: off, dotmac, or shared (default: off on loopback, otherwise shared)',
  },
  {
    name: 'redis',
    kind: 'text',
    variable: 'IPAM_RATE_LIMITING_REDIS_URL',
    help: 'Redis URL for rate limit counters shared by all nodes (default: each node counts in memory)',
  },
  {
    name: 'trusted-proxy',
    kind: 'list',
    help: 'Addresses and CIDRs of proxies whose X-Forwarded-For is trusted, separated by commas',
  },
  {
    name: 'compact-bytes',
    kind: 'text',
    fallback: '16777216',
    help: 'Compact the journal when it exceeds this many bytes',
  },
  {
    name: 'audit-retention',
    kind: 'text',
    fallback: '400',
    help: 'Days to keep the history; the default is 30 in cluster mode',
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
    help: 'Cluster mode: endpoints of the shared etcd, separated by commas',
  },
  { name: 'etcd-binary', kind: 'text', fallback: 'etcd', help: 'The etcd program that --cluster runs' },
  { name: 'etcd-ca', kind: 'text', help: 'PEM file with the CA certificates for etcd' },
  { name: 'etcd-cert', kind: 'text', help: 'PEM file with the client certificate of this node for etcd' },
  { name: 'etcd-key', kind: 'text', help: 'PEM file with the private key for --etcd-cert' },
  { name: 'etcd-prefix', kind: 'text', fallback: '/ippool/v1/', help: 'Prefix of all keys in etcd' },
  {
    name: 'postgres',
    kind: 'text',
    help: 'Cluster mode: URL of the shared PostgreSQL database, postgresql://user@host/database',
  },
  {
    name: 'postgres-read',
    kind: 'text',
    help: 'Like --postgres, for a read-only node; the server may be a standby',
  },
  { name: 'postgres-schema', kind: 'text', fallback: 'ippool', help: 'Schema of all tables in PostgreSQL' },
  { name: 'node-id', kind: 'text', help: 'Unique name of this node (default: the host name)' },
  {
    name: 'advertise-url',
    kind: 'text',
    help: 'URL at which other nodes reach this node (default: the listen address)',
  },
  { name: 'oidc-issuer', kind: 'text', help: 'Issuer URL of the OpenID Connect provider that users sign in with' },
  { name: 'oidc-audience', kind: 'text', help: 'Audience of the access tokens for this service' },
  {
    name: 'oidc-role-claim',
    kind: 'text',
    fallback: 'roles',
    help: 'Claim that contains the role, such as realm_access.roles',
  },
  { name: 'oidc-roles', kind: 'list', help: 'Map the groups in the role claim to roles: netops=operator,noc=viewer' },
  { name: 'oidc-tenant-claim', kind: 'text', help: 'Claim that contains the tenant (default: users see all networks)' },
  {
    name: 'oidc-identity-claim',
    kind: 'list',
    help: 'Claims that identify a user in all tokens; the first one present counts (default: sub)',
  },
  { name: 'oidc-client-id', kind: 'text', help: 'OpenID Connect client ID for signing in with a browser' },
  {
    name: 'oidc-client-secret',
    kind: 'text',
    help: 'OpenID Connect client secret; prefer IPPOOL_OIDC_CLIENT_SECRET to this flag',
  },
  { name: 'public-url', kind: 'text', help: 'URL at which browsers reach this service' },
  {
    name: 'metrics-port',
    kind: 'text',
    help: 'Also serve GET /metrics on a separate port: 9464 or 10.0.0.5:9464; off disables metrics',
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
    help: 'Log level: error, warn, info, debug (logs each change), or trace (also logs each request)',
  },
  { name: 'log-format', kind: 'text', help: 'Log format: json or text (default: text on a terminal)' },
  { name: 'debug', short: 'd', kind: 'switch', help: 'Log every request; same as --log-level trace' },
];
