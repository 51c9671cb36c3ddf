import { SERVE_SETTINGS, type ServeSetting, type SettingName } from '../../src/config/settings.ts';

const ABOUT =
  'All settings with their defaults. Copy the ones that you change into a file of your own, and start with --config FILE. Flags and variables (IPPOOL_NETWORK) take precedence. null: not set. A list is an array, or a text with commas. A duration is seconds, or a text such as 90m, 12h, or 7d. Keys that begin with // are comments.';

/** Examples and details that follow a setting's line of help. */
const DETAILS: Readonly<Partial<Record<SettingName, string>>> = {
  network: 'null: the network in the data folder, if it has one.',
  gateway: 'null: the gateway in the data folder, if it has one.',
  host: 'Other machines also need a token.',
  exclude:
    'Example: ["172.16.0.2-172.16.0.9", "172.16.0.128/25"]. null: the list in the data folder. []: none, except those added through the API.',
  strategy: 'null: the strategy in the data folder, if it has one.',
  sticky: 'The VM gets it again if it is still free. null: the value in the data folder, if it has one.',
  cooldown: 'null: the value in the data folder, if it has one.',
  'subnet-length': 'IPv4 only. null: the value in the data folder, or a shared network if the folder is empty.',
  templates: 'Example of its content: {"vms": {"reserve_first": 10, "gateway": "first"}}.',
  'allow-origin': 'null: same origin only.',
  limits: 'A Unix socket counts as loopback.',
  redis: 'Example: redis://127.0.0.1:6379.',
  'tls-cert': 'A changed file is reloaded without a restart.',
  'admin-token-file': 'Generate a secret with openssl rand -hex 32.',
  'require-token': 'It overrides insecure-no-auth.',
  'oidc-issuer': 'Example: https://login.example.com/realms/site. null: only API tokens are accepted.',
  'oidc-roles': 'null: the claim contains role names.',
  'oidc-tenant-claim': 'Admins do not need it.',
  'oidc-client-id': 'null: no browser sign-in.',
  dnsmasq: 'It serves the networks that have unique_mac, which this setting turns on for the network default.',
  'dns-server': 'It also needs dns-key-file, dns-zones, and dns-owner.',
  'dns-key-file': 'tsig-keygen writes such a file.',
  'dns-zones': 'Example: ["vm.example.com", "10.in-addr.arpa"].',
  'dns-owner': 'It must be the same on all nodes of a cluster.',
  'require-existing': 'This keeps an unmounted volume from being mistaken for an empty pool.',
  'deleted-retention': '0: not at all.',
  etcd: 'Example: ["http://10.0.0.1:2379", "http://10.0.0.2:2379"].',
  'etcd-binary': 'It is a path, or a name on the PATH.',
  'etcd-ca': 'null: the CA certificates of the system.',
  'etcd-prefix': 'It must be the same on all nodes.',
  postgres:
    'PostgreSQL 13 to 18. Example: postgresql://ippool@db1:5432,db2:5432/ippool?sslmode=verify-full. Parts that the URL omits come from the PG… variables and the password file.',
  'postgres-schema': 'It must be the same on all nodes.',
  'webhook-allow': 'null: only the public internet.',
  checks: 'null: all are on.',
  'network-names': 'Example: ^[a-z]+-[a-z0-9]+$.',
  jobs: 'Times are in UTC. null: the defaults in docs/reference/health-checks.md.',
  'metrics-port': 'A port alone is on 127.0.0.1.',
  otlp: 'Example: http://127.0.0.1:4318.',
};

/** The text of config/default.json. */
export function defaultSettingsFile(): string {
  const entry = (key: string, value: unknown) => `  ${JSON.stringify(key)}: ${JSON.stringify(value)}`;
  const blocks = SERVE_SETTINGS.map(
    (setting) => `${entry(`// ${setting.name}`, commentOn(setting))},\n${entry(setting.name, valueOf(setting))}`,
  );
  return `{\n${[entry('//', ABOUT), ...blocks].join(',\n\n')}\n}\n`;
}

function commentOn(setting: ServeSetting): string {
  const { name, help, fallback } = setting;
  const isOmitted = fallback !== undefined && valueOf(setting) === null;
  return [`${help}${isOmitted ? ` (default: ${fallback})` : ''}.`, DETAILS[name]].filter(Boolean).join(' ');
}

/** A default that does not always apply is null, because a value in the file always does. */
function valueOf({ kind, fallback, isConditional }: ServeSetting): string | number | boolean | null {
  if (kind === 'switch') return fallback === 'on';
  if (fallback === undefined || isConditional) return null;
  return /^\d+$/.test(fallback) ? Number(fallback) : fallback;
}
