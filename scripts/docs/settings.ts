import { SERVE_SETTINGS, type ServeSetting, type SettingName } from '../../src/config/settings.ts';
import { flagName } from './cli.ts';
import { code, page, sentence, shell, table } from './markdown.ts';

/** What does not fit in a setting's line of help. */
const NOTES: Readonly<Partial<Record<SettingName, string>>> = {
  'default-gateway': 'Imported networks, and networks of one or two addresses, get none.',
  host: 'Other machines also need a [token](../operate/security.md).',
  socket: 'The socket has mode 0660. A stale socket is replaced; one in use is refused.',
  'tls-auto': 'See [Automatic certificates](../operate/certificates.md).',
  'tls-cert': 'See [TLS](../operate/security.md#tls).',
  'admin-token-file': 'The token is an admin named `admin`. Make a secret with `openssl rand -hex 32`.',
  data: 'See [Data folder](../operate/data-folder.md). The command `ipam` defaults to `./ipam-data`.',
  exclude: 'The network, broadcast, and gateway addresses are always excluded.',
  strategy: '`round-robin` reuses a released address as late as possible, so that stale ARP entries do no harm.',
  sticky: 'Applies to the network `default`.',
  'dns-server': 'See [Your own DNS server](../guides/site-dns.md).',
  'require-existing': 'This keeps an unmounted volume from looking like an empty network.',
  'allow-host':
    "`.example.net` allows all its subdomains. IP addresses, names without a dot, the machine's name, `host.docker.internal`, and `host.containers.internal` always work. So do Kubernetes Service names, unless `--host` is a loopback address.",
  checks: 'See [Health checks](health-checks.md).',
  jobs: 'See [Background jobs](health-checks.md#background-jobs).',
  templates: 'See [Templates](networks.md#templates).',
  limits: 'See [Rate limits](../operate/limits.md).',
  redis: 'With `--limits`, `REDIS_URL` also works.',
  'deleted-retention': '0 turns restoring off.',
  etcd: 'See [A cluster on etcd](../operate/etcd.md).',
  postgres: 'See [A cluster on PostgreSQL](../operate/postgres.md).',
  'oidc-issuer': 'See [Single sign-on](../operate/oidc.md).',
  'metrics-port': 'See [Monitoring](../operate/monitoring.md).',
  debug: '`RUST_LOG=debug` does the same.',
};

const STORED = `The network \`default\` is stored with its gateway, exclusions, strategy, \`--sticky\`, and \`--cooldown\`.

- A setting that you omit keeps its stored value.
- A setting that is unchanged since the last start does not override a change made through the API. The log shows both values.
- A setting that has changed since the last start replaces the stored value. \`--exclude\` only adds and removes the addresses that have
  changed in it, so exclusions from the API stay. A VM keeps an address that becomes excluded.
- A different \`--network\` or \`--gateway\` than at the last start is refused with exit code 78, unless it matches the stored network. The
  message has the commands that change the network.
- On a single server, another IPv4 \`--network\` or \`--gateway\` does replace the example network, 172.16.0.0/24 with the gateway .1,
  if that has default settings, at most three sticky addresses, and no allocation, reservation, or agent.
- If the data does not tell what \`--network\` was at the last start, a part of the stored network is accepted with a warning, and has no effect.
  That also applies to the nodes of a cluster after a resize, so you can update their flags one at a time.
- If you delete the network through the API, it stays deleted until \`--network\` names it again.
- You can then [name another network \`default\`](networks.md#how-hooks-name-a-network). These settings apply to it only if \`--network\` is its CIDR.`;

export function settingsPage(): string {
  return page(
    'Settings',
    'Each setting of `ippool serve` is a flag, an environment variable, or a key in the JSON file that `--config` names. These three are equivalent:',
    shell([
      'ippool serve --audit-retention 90',
      'IPPOOL_AUDIT_RETENTION=90 ippool serve',
      `echo '{"audit-retention": 90}' > config.json; ippool serve --config config.json`,
    ]),
    'A flag overrides a variable, which overrides the file. The same order decides between `--memory`, `--etcd`, and `--postgres`. Settings are read only at the start. [`config/default.json`](../../config/default.json) is a complete file, and [`ippool serve`](cli/service.md#ippool-serve) has a few more flags.',
    table(['flag', 'default', 'description'], SERVE_SETTINGS.map(row)),
    'Kubernetes and Docker set `IPPOOL_PORT=tcp://…` for a service named `ippool`. ippool ignores such a value.',
    '## Stored settings',
    STORED,
  );
}

function row(setting: ServeSetting): string[] {
  const { name, kind, fallback = kind === 'switch' ? 'off' : undefined, variable, help } = setting;
  const text = [sentence(help), NOTES[name], variable && `Also read from ${code(variable)}.`];
  return [flagName(setting), fallback === undefined ? '' : code(fallback), text.filter(Boolean).join(' ')];
}
