import { STRATEGY_NAMES } from '../core/pool/space/strategy.ts';
import { PARSERS, type SettingParser } from './setting-parsers.ts';

export interface SettingRow {
  readonly parser: SettingParser;
  readonly short?: string;
  /** Another program's variable with the same meaning, such as one of go-ipam. IPPOOL_NAME takes precedence. */
  readonly variable?: string;
  /** The default, as a user would write it, or `on` for a switch. If it is absent, `help` may describe the default. */
  readonly fallback?: string;
  /** Set if the reader of the setting decides whether `fallback` applies, as for a value that the data folder stores. */
  readonly isConditional?: true;
  /** The field of `Config` that gets the value. It is absent if `loadConfig` combines the setting with others. */
  readonly field?: string;
  /** The option of the library's `open`, if it has one. */
  readonly option?: string;
  readonly help: string;
}

/** The settings of `serve`, by their group in its help. A row's name is a flag, a key of the settings file, and the variable IPPOOL_NAME. */
const GROUPS = {
  Options: {
    network: {
      parser: PARSERS.network,
      short: 'n',
      fallback: '172.16.0.0/24',
      isConditional: true,
      field: 'network',
      option: 'network',
      help: 'Network to allocate from: 172.16.0, or a CIDR from /8 to /30 (IPv6: /8 to /126)',
    },
    gateway: {
      parser: PARSERS.address,
      short: 'g',
      field: 'gateway',
      option: 'gateway',
      help: 'Gateway for the VMs, never allocated (default: first host address)',
    },
    port: {
      parser: PARSERS.port,
      short: 'p',
      variable: 'IPAM_PORT',
      fallback: '8080',
      field: 'port',
      help: 'TCP port; 0 picks a free one and prints it',
    },
    host: {
      parser: PARSERS.host,
      short: 'H',
      variable: 'IPAM_HOST',
      fallback: '127.0.0.1',
      field: 'host',
      help: 'Address to listen on',
    },
    data: {
      parser: PARSERS.folder,
      variable: 'IPAM_DB_PATH',
      fallback: './ippool-data',
      option: 'data',
      help: 'Folder for all data',
    },
    memory: { parser: PARSERS.switch, option: 'memory', help: 'Store nothing: all allocations are lost at exit' },
  },
  Addresses: {
    exclude: {
      parser: PARSERS.exclusions,
      field: 'exclude',
      option: 'exclude',
      help: 'Addresses, ranges a-b, or CIDRs to never allocate, separated by commas; none lifts those of earlier starts',
    },
    strategy: {
      parser: PARSERS.strategy,
      fallback: 'round-robin',
      isConditional: true,
      field: 'strategy',
      option: 'strategy',
      help: `How an address is chosen: ${STRATEGY_NAMES.join(', ')}`,
    },
    sticky: {
      parser: PARSERS.seconds,
      fallback: '24h',
      isConditional: true,
      field: 'sticky',
      option: 'sticky',
      help: 'How long a released address is kept for a VM that returns; 0 turns it off',
    },
    cooldown: {
      parser: PARSERS.seconds,
      fallback: '0',
      isConditional: true,
      field: 'cooldown',
      option: 'cooldown',
      help: 'How long a released address is withheld from everyone but its previous owner',
    },
    'subnet-length': {
      parser: PARSERS.subnetLength,
      field: 'subnetLength',
      option: 'subnetLength',
      help: 'Give each VM its own subnet of this prefix length, from 24 to 31, such as 30',
    },
    'default-gateway': {
      parser: PARSERS.defaultGateway,
      fallback: 'none',
      field: 'defaultGateway',
      option: 'defaultGateway',
      help: 'Gateway of networks that are added without one: first, last, or none',
    },
    templates: {
      parser: PARSERS.templates,
      field: 'templates',
      option: 'templates',
      help: 'JSON file with named network templates',
    },
  },
  Listening: {
    socket: { parser: PARSERS.socket, field: 'socket', help: 'Unix socket to listen on, instead of host and port' },
    'allow-host': {
      parser: PARSERS.hostNames,
      help: 'Additional host names that clients may use for this service, separated by commas',
    },
    'allow-origin': {
      parser: PARSERS.origins,
      field: 'allowedOrigins',
      help: 'Origins allowed to call the API from a browser (CORS), such as https://console.example.com',
    },
    'trusted-proxy': {
      parser: PARSERS.proxies,
      help: 'Addresses and CIDRs of proxies whose X-Forwarded-For is trusted, separated by commas',
    },
    limits: {
      parser: PARSERS.limitProfile,
      help: 'Rate limit profile: off, dotmac, or shared (default: off on loopback, otherwise shared)',
    },
    redis: {
      parser: PARSERS.redis,
      variable: 'IPAM_RATE_LIMITING_REDIS_URL',
      help: 'Redis URL for rate limit counters shared by all nodes (default: each node counts in memory)',
    },
  },
  TLS: {
    'tls-auto': {
      parser: PARSERS.switch,
      help: "Accept only HTTPS, with a self-renewing certificate from the service's own CA",
    },
    'tls-name': {
      parser: PARSERS.tlsNames,
      help: "With --tls-auto: names and addresses to cover besides the machine's own",
    },
    'tls-dir': { parser: PARSERS.folder, help: 'With --tls-auto: folder of the CA (default: tls in the data folder)' },
    'tls-cert': {
      parser: PARSERS.file,
      help: 'PEM file with the server certificate; the service then accepts only HTTPS',
    },
    'tls-key': { parser: PARSERS.file, help: 'PEM file with the private key for --tls-cert' },
    'tls-client-ca': {
      parser: PARSERS.file,
      help: 'PEM file with CA certificates; clients must present a certificate signed by one of them',
    },
  },
  Tokens: {
    'admin-token-file': {
      parser: PARSERS.secretFile,
      field: 'adminToken',
      help: 'File with the secret of an admin token to create at startup if no token exists',
    },
    // It overrides --insecure-no-auth.
    'require-token': {
      parser: PARSERS.switch,
      field: 'requireToken',
      help: 'Refuse to start on another address than loopback while no token exists',
    },
    'insecure-no-auth': {
      parser: PARSERS.switch,
      field: 'insecureNoAuth',
      help: 'While no token exists, serve other machines too: anyone who can connect can change everything',
    },
  },
  'Single sign-on': {
    'oidc-issuer': {
      parser: PARSERS.secureUrl,
      help: 'Issuer URL of the OpenID Connect provider that users sign in with',
    },
    'oidc-audience': { parser: PARSERS.name, help: 'Audience of the access tokens for this service' },
    'oidc-role-claim': {
      parser: PARSERS.name,
      fallback: 'roles',
      help: 'Claim that contains the role, such as realm_access.roles',
    },
    'oidc-roles': {
      parser: PARSERS.roles,
      help: 'Map the groups in the role claim to roles: netops=operator,noc=viewer',
    },
    'oidc-tenant-claim': {
      parser: PARSERS.name,
      help: 'Claim that contains the tenant (default: users see all networks)',
    },
    'oidc-identity-claim': {
      parser: PARSERS.claims,
      help: 'Claims that identify a user in all tokens; the first one present counts (default: sub; uid for Okta, oid for Entra ID)',
    },
    'oidc-client-id': { parser: PARSERS.name, help: 'OpenID Connect client ID for signing in with a browser' },
    'oidc-client-secret': {
      parser: PARSERS.name,
      help: 'OpenID Connect client secret; prefer IPPOOL_OIDC_CLIENT_SECRET to this flag',
    },
    'oidc-scopes': {
      parser: PARSERS.scopes,
      help: 'Scopes to request besides openid, profile, and email, separated by commas; Dex needs groups',
    },
    'public-url': { parser: PARSERS.publicUrl, help: 'URL at which browsers reach this service' },
  },
  'DHCP and DNS': {
    dnsmasq: {
      parser: PARSERS.dnsmasqFolder,
      option: 'dnsmasq',
      help: 'Folder in which to keep DHCP and DNS files for a dnsmasq on this host',
    },
    'dnsmasq-vrf': {
      parser: PARSERS.vrf,
      fallback: 'default',
      isConditional: true,
      option: 'dnsmasqVrf',
      help: 'VRF whose networks that dnsmasq serves',
    },
    'dns-server': {
      parser: PARSERS.dnsServer,
      option: 'dnsServer',
      help: 'Primary DNS server to keep in step by RFC 2136 updates: HOST or HOST:PORT',
    },
    'dns-key-file': {
      parser: PARSERS.file,
      option: 'dnsKeyFile',
      help: 'BIND key file with the TSIG key for --dns-server',
    },
    'dns-zones': {
      parser: PARSERS.zones,
      option: 'dnsZones',
      help: 'Forward and reverse zones to update, separated by commas',
    },
    'dns-owner': {
      parser: PARSERS.dnsOwner,
      option: 'dnsOwner',
      help: 'Name that marks the DNS records of this installation; unique at the site',
    },
    'dns-vrf': {
      parser: PARSERS.vrf,
      fallback: 'default',
      isConditional: true,
      option: 'dnsVrf',
      help: 'VRF whose names go to --dns-server',
    },
  },
  Storage: {
    'require-existing': {
      parser: PARSERS.switch,
      field: 'requireExisting',
      option: 'requireExisting',
      help: 'Refuse to start with an empty data folder',
    },
    'wait-for': {
      parser: PARSERS.hypervisors,
      field: 'waitFor',
      help: 'Hosts to wait for with new data, and after a loss, besides those that ippool knows; separated by commas',
    },
    'compact-bytes': {
      parser: PARSERS.bytes,
      fallback: '16777216',
      field: 'compactBytes',
      option: 'compactBytes',
      help: 'Compact the journal when it exceeds this many bytes',
    },
    'audit-retention': {
      parser: PARSERS.days,
      fallback: '400',
      isConditional: true,
      field: 'auditRetention',
      option: 'auditRetention',
      help: 'Days to keep the history; the data remembers the value',
    },
    'deleted-retention': {
      parser: PARSERS.seconds,
      fallback: '30d',
      field: 'deletedRetention',
      option: 'deletedRetention',
      help: 'How long deleted networks can be restored',
    },
  },
  Cluster: {
    'node-id': { parser: PARSERS.nodeId, option: 'nodeId', help: 'Unique name of this node (default: the host name)' },
    'advertise-url': {
      parser: PARSERS.nodeUrl,
      help: 'URL at which other nodes reach this node (default: the listen address)',
    },
    etcd: {
      parser: PARSERS.endpoints,
      option: 'etcd',
      help: 'Cluster mode: endpoints of the shared etcd, separated by commas',
    },
    'etcd-binary': { parser: PARSERS.text, fallback: 'etcd', help: 'The etcd program that --cluster runs' },
    'etcd-ca': { parser: PARSERS.pemFile, option: 'etcdCa', help: 'PEM file with the CA certificates for etcd' },
    'etcd-cert': {
      parser: PARSERS.pemFile,
      option: 'etcdCert',
      help: 'PEM file with the client certificate of this node for etcd',
    },
    'etcd-key': { parser: PARSERS.pemFile, option: 'etcdKey', help: 'PEM file with the private key for --etcd-cert' },
    'etcd-prefix': {
      parser: PARSERS.etcdPrefix,
      fallback: '/ippool/v1/',
      field: 'etcdPrefix',
      option: 'etcdPrefix',
      help: 'Prefix of all keys in etcd',
    },
    postgres: {
      parser: PARSERS.postgres,
      option: 'postgres',
      help: 'Cluster mode: URL of the shared PostgreSQL database, postgresql://user@host/database',
    },
    'postgres-read': {
      parser: PARSERS.postgres,
      option: 'postgresRead',
      help: 'Like --postgres, for a read-only node; the server may be a standby',
    },
    'postgres-schema': {
      parser: PARSERS.schema,
      fallback: 'ippool',
      field: 'postgresSchema',
      option: 'postgresSchema',
      help: 'Schema of all tables in PostgreSQL',
    },
  },
  Integrations: {
    // oxlint-disable-next-line ippool/no-console -- the name of a setting
    console: {
      parser: PARSERS.switch,
      fallback: 'on',
      field: 'hasConsole',
      help: 'Serve the web console at /; --no-console turns it off',
    },
    netbox: { parser: PARSERS.switch, field: 'hasNetbox', help: 'Serve a NetBox-compatible API at /netbox/api' },
    ovn: {
      parser: PARSERS.switch,
      field: 'hasOvn',
      help: 'Serve the external IPAM API of OVN-Kubernetes at /ovn (experimental)',
    },
    'webhook-allow': {
      parser: PARSERS.targets,
      field: 'webhookAllow',
      option: 'webhookAllow',
      help: 'Hosts in private networks that webhooks may reach: names, addresses, ranges, or CIDRs',
    },
    secrets: {
      parser: PARSERS.folder,
      field: 'secrets',
      option: 'secrets',
      help: 'Folder with provider credentials, one per file',
    },
  },
  'Checks and jobs': {
    checks: {
      parser: PARSERS.checks,
      field: 'checks',
      option: 'checks',
      help: 'Turn rules of ippool check off or on, optionally per tenant: naming=off,acme/naming=on',
    },
    'network-names': {
      parser: PARSERS.pattern,
      field: 'networkNames',
      option: 'networkNames',
      help: 'Regular expression that ippool check expects network names to match',
    },
    jobs: {
      parser: PARSERS.schedules,
      field: 'schedules',
      option: 'jobs',
      help: "Schedules of background jobs: off, or 'utilization_report=0 6 * * 1; ip_conflicts=off'",
    },
  },
  Monitoring: {
    'metrics-port': {
      parser: PARSERS.metricsPort,
      help: 'Also serve GET /metrics on a separate port: 9464 or 10.0.0.5:9464; off disables metrics',
    },
    otlp: {
      parser: PARSERS.collectorUrl,
      variable: 'OTEL_EXPORTER_OTLP_ENDPOINT',
      help: 'URL of an OpenTelemetry collector that receives a span for each request',
    },
    'log-level': {
      parser: PARSERS.logLevel,
      fallback: 'info',
      help: 'Log level: error, warn, info (logs allocations and releases), debug (logs every change), or trace (also logs each request)',
    },
    'log-format': {
      parser: PARSERS.logFormat,
      field: 'logFormat',
      help: 'Log format: json or text (default: text on a terminal)',
    },
    debug: { parser: PARSERS.switch, short: 'd', help: 'Log every request; same as --log-level trace' },
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, SettingRow>>>>;

type Group = (typeof GROUPS)[keyof typeof GROUPS];
type NamesIn<Rows> = Rows extends unknown ? keyof Rows : never;
export type SettingName = NamesIn<Group>;
export type SettingRows = { readonly [Name in SettingName]: Extract<Group, Record<Name, unknown>>[Name] };

export const SETTING_ROWS = Object.assign({}, ...Object.values(GROUPS)) as SettingRows;

export interface ServeSetting extends SettingRow, Pick<SettingParser, 'kind' | 'completes'> {
  readonly name: SettingName;
  readonly group: string;
}

/** The rows in the order of the help. Each can serve as a flag of a command. */
export const SERVE_SETTINGS: readonly ServeSetting[] = Object.entries(GROUPS).flatMap(([group, rows]) =>
  Object.entries<SettingRow>(rows).map(([name, row]) => {
    const { kind, completes } = row.parser;
    return { ...row, name: name as SettingName, group, kind, ...(completes && { completes }) };
  }),
);

/** Returns some rows, for a command that shares their flags with `serve`. */
export function settingsNamed(...names: readonly SettingName[]): ServeSetting[] {
  return SERVE_SETTINGS.filter(({ name }) => names.includes(name));
}
