// The architecture of src/, which .dependency-cruiser.js turns into rules. Paths are relative to src/. A folder ends with a slash, and
// `*.ts` stands for the files that are directly in a folder.

/**
 * The entries of each folder, from the lowest to the highest. An entry imports only itself and the entries before it. The inside of any
 * other folder has no order.
 */
export const ORDER = {
  '': [
    'base/',
    'core/',
    'api/',
    'config/',
    'client/',
    'importer/',
    'web/',
    'features/',
    'server/',
    'library/',
    'cli/',
    'main.ts',
  ],
  'core/': [
    'claim.ts',
    'own-labels.ts',
    'access/',
    'installation/',
    'pool/',
    'renumbering/',
    'store/',
    'roster/',
    'engine/',
    'tokens.ts',
    'allocations/',
    'host-lists/',
    'hook/',
  ],
  'features/': ['cluster/', 'checks/', 'observed/', 'hypervisors/', 'ipam/', 'clouds/'],
  'features/cluster/': [
    'membership.ts',
    'replicated-store.ts',
    'log/',
    'etcd/',
    'postgres/',
    'etcd-member/',
    'members/',
  ],
  'features/checks/': ['*.ts', 'recommendations/'],
  'features/hypervisors/': [
    'guest/',
    'dnsmasq/',
    'agent/',
    'host-state/',
    'holds/',
    'sightings/',
    'vms/',
    'hosts/',
    'why/',
    'local-dhcp/',
    'site-dns/',
  ],
  'features/ipam/': ['plan/', 'transfer/', 'networks/', 'planning/', 'history/', 'reports/', 'search/', 'ovn/'],
  'features/clouds/': ['drift/', 'provider/', 'service/'],
  'server/': [
    'policies.ts',
    'obstacles.ts',
    'use-cases.ts',
    'event-view.ts',
    'webhooks/',
    'oidc/',
    'http/',
    'integration/',
    'succession/',
    'migration/',
    'auto-tls/',
    'wiring/',
  ],
};

/** The folders that may do I/O. All others import none of Node's modules, and of these folders only the {@link PORTS}. */
export const IO = [
  ...['base/linux/', 'base/process/', 'core/store/', 'config/', 'client/', 'library/', 'cli/', 'main.ts'],
  ...below('features/cluster/', 'log/', 'etcd/', 'postgres/', 'etcd-member/'),
  ...below('features/hypervisors/', 'dnsmasq/', 'agent/', 'local-dhcp/', 'site-dns/'),
  'features/clouds/provider/',
  ...below(
    'server/',
    'webhooks/',
    'oidc/',
    'http/',
    'integration/',
    'succession/',
    'migration/',
    'auto-tls/',
    'wiring/',
  ),
];

/** The interfaces of stores and providers, which the use cases are given, and the format of a backup. */
export const PORTS = ['core/store/*.ts', 'core/store/backup/', 'features/clouds/provider/*.ts'];

/**
 * What the browser may load. These folders import only each other and the client, which also has files for Node.js. The build of the
 * console fails if it reaches one of Node's modules through the client.
 */
export const BROWSER = [
  ...below('base/', '*.ts', 'collections/', 'input/', 'net/', 'timing/'),
  ...['core/claim.ts', 'core/own-labels.ts', 'core/access/', 'core/pool/owner/nic-name.ts'],
  ...['api/', 'importer/', 'web/'],
];

/** The programs that reach the service only through the client. */
export const CALLERS = ['cli/', 'features/hypervisors/agent/'];

/** What the {@link CALLERS} may import. It contains no use case, store, or route; wiring/ runs a service for the commands that need one. */
export const OUTSIDE_SERVICE = [
  ...BROWSER,
  ...CALLERS,
  ...['base/', 'features/observed/', 'core/pool/', 'config/', 'client/'],
  ...below('features/', 'cluster/etcd-member/', 'hypervisors/guest/', 'hypervisors/dnsmasq/', 'clouds/provider/*.ts'),
  ...below('server/', 'succession/', 'migration/', 'wiring/'),
];

/** The packages, or scopes of packages, that each folder may import. */
export const PACKAGES = {
  'base/collections/': ['flatqueue'],
  'base/input/': ['@exodus/bytes', 'jsonc-parser'],
  'base/linux/': ['@rgrove/parse-xml', 'async-mutex'],
  'base/process/': ['pino', 'pino-pretty'],
  'core/pool/': ['flatqueue'],
  'core/store/': ['async-mutex', 'lru-cache'],
  'core/engine/': ['async-mutex'],
  'api/': ['typebox'],
  'config/': ['croner'],
  'importer/': ['@rgrove/parse-xml', 'csv-parse', 'fflate', 'read-excel-file'],
  'web/': ['preact', 'uplot'],
  'features/cluster/log/': ['async-mutex'],
  'features/cluster/etcd/': ['@grpc', 'protobufjs'],
  'features/cluster/postgres/': ['async-mutex', 'pg'],
  'features/hypervisors/agent/': ['async-mutex', 'typebox'],
  'features/hypervisors/site-dns/': ['dns-packet'],
  'features/hypervisors/why/': ['lru-cache'],
  'features/ipam/': ['async-mutex', 'lru-cache'],
  'features/clouds/provider/': [
    '@aws-sdk',
    '@azure/identity',
    'async-mutex',
    'google-auth-library',
    'https-proxy-agent',
    'typebox',
  ],
  'features/clouds/service/': ['async-mutex'],
  'server/webhooks/': ['async-mutex'],
  'server/oidc/': ['jose', 'lru-cache', 'openid-client'],
  'server/http/': [
    '@hapi/bourne',
    '@koa/cors',
    '@koa/router',
    '@prometheus-io/client',
    'helmet',
    'koa',
    'koa-bodyparser',
    'lru-cache',
    'rate-limiter-flexible',
  ],
  'server/integration/': ['@koa/router', 'koa', 'typebox'],
  'server/succession/': ['async-mutex', 'pino'],
  'server/auto-tls/': ['@peculiar/x509', 'reflect-metadata'],
  'server/wiring/': ['@opentelemetry', 'ioredis', 'light-my-request', 'pino'],
  'cli/': ['@rgrove/parse-xml', 'cli-progress', 'csv-stringify', 'fast-string-truncated-width', 'sade', 'yaml'],
};

/**
 * @param {string} folder
 * @param {string[]} entries
 */
function below(folder, ...entries) {
  return entries.map((entry) => folder + entry);
}
