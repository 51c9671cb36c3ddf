/**
 * What each entry of src/ may import, from the lowest layer to the highest. A folder may always import itself.
 *
 * - `imports`: folders (with a slash) and files below src/; `../` leaves src/
 * - `packages`: names of packages, or a scope
 * - `node`: whether it may import Node's own modules
 */
export const LAYERS = {
  // layer 0
  'base/': { imports: [] },
  'net/': { imports: [] },
  'errors.ts': { imports: [] },
  'provider-error.ts': { imports: [] },
  'claim.ts': { imports: [] },
  'marks.ts': { imports: [] },
  'collections/': { imports: [], packages: ['flatqueue'] },
  // layer 1
  'timing/': { imports: ['collections/', 'errors.ts'] },
  'pool/': {
    imports: ['net/', 'collections/', 'errors.ts', 'marks.ts', 'claim.ts'],
    packages: ['flatqueue'],
  },
  'access/': { imports: ['errors.ts', 'claim.ts'] },
  'system/': { imports: ['net/address.ts', 'collections/set-map.ts', 'collections/span.ts', 'errors.ts', 'claim.ts'] },
  'guest/': { imports: ['net/', 'errors.ts'] },
  'drift/': { imports: ['net/', 'collections/', 'errors.ts', 'marks.ts', 'claim.ts'] },
  'input/': {
    imports: ['net/', 'errors.ts'],
    packages: ['csv-parse', 'read-excel-file', 'fflate', '@rgrove/parse-xml'],
  },
  // the machine and its settings
  'process/': { imports: ['../package.json'], packages: ['pino', 'pino-pretty'], node: true },
  'linux/': {
    imports: ['net/', 'provider-error.ts', 'timing/'],
    packages: ['@rgrove/parse-xml', 'async-mutex'],
    node: true,
  },
  'config/': {
    imports: ['errors.ts', 'net/', 'pool/', 'access/', 'input/', 'timing/'],
    packages: ['croner'],
    node: true,
  },
  // layer 2
  'api/': {
    imports: [
      'net/',
      'collections/steps.ts',
      'collections/keyed-hash.ts',
      'access/permissions.ts',
      'errors.ts',
      'marks.ts',
    ],
    packages: ['typebox'],
  },
  'store/': {
    imports: [
      'net/',
      'collections/',
      'pool/',
      'system/',
      'errors.ts',
      'claim.ts',
      'timing/',
      'process/flock.ts',
      'process/folder.ts',
    ],
    packages: ['@grpc/grpc-js', '@grpc/proto-loader', 'protobufjs', 'pg'],
    node: true,
  },
  'plan/': { imports: ['net/', 'collections/', 'pool/', 'errors.ts', 'claim.ts'] },
  'health-checks/': { imports: ['net/', 'collections/', 'pool/', 'errors.ts', 'marks.ts'] },
  'provider/': {
    imports: [
      'net/',
      'errors.ts',
      'provider-error.ts',
      'timing/',
      'linux/',
      'drift/resource.ts',
      'drift/action.ts',
      'input/decode.ts',
    ],
    packages: [
      'async-mutex',
      '@rgrove/parse-xml',
      'typebox',
      'https-proxy-agent',
      '@aws-sdk',
      '@azure/identity',
      'google-auth-library',
    ],
    node: true,
  },
  'dnsmasq/': { imports: ['net/', 'guest/', 'errors.ts', 'timing/', 'linux/', 'process/folder.ts'], node: true },
  'auto-tls/': {
    imports: ['errors.ts', 'config/', 'process/folder.ts', 'process/sealed-key.ts'],
    packages: ['@peculiar/x509', 'reflect-metadata'],
    node: true,
  },
  // layer 3
  'service/': {
    imports: [
      ...['net/', 'collections/', 'pool/', 'access/', 'system/', 'plan/', 'drift/', 'provider/', 'errors.ts'],
      ...['store/backup/write.ts', 'store/store.ts', 'store/delivered.ts', 'store/reducers.ts', 'store/history.ts'],
      ...['store/position.ts', 'store/membership.ts', 'store/backlog.ts', 'claim.ts', 'timing/'],
      ...['api/validation/fields.ts', 'api/values/', 'guest/', 'health-checks/', 'provider-error.ts'],
      'api/wording/lost-quorum.ts',
      'api/wording/reconnect-words.ts',
      'store/formats.ts',
      'marks.ts',
    ],
    packages: ['async-mutex'],
  },
  'oidc/': { imports: ['access/', 'errors.ts', 'timing/'], packages: ['jose', 'openid-client'], node: true },
  // layer 4
  'http/': {
    imports: [
      ...['oidc/', 'net/', 'collections/', 'access/', 'api/', 'service/', 'errors.ts', 'timing/', 'process/flock.ts'],
      ...['pool/allocation/allocation-id.ts', 'pool/allocation/located-allocation.ts', 'pool/decide/mac.ts', 'guest/'],
      'pool/owner/uuid.ts',
      'pool/network/ranges.ts',
      'pool/reservation/reservation-kind.ts',
      'process/certificates.ts',
      'marks.ts',
    ],
    packages: [
      'koa',
      '@koa/cors',
      '@koa/router',
      'koa-bodyparser',
      'helmet',
      '@hapi/bourne',
      'rate-limiter-flexible',
      'prom-client',
    ],
    node: true,
  },
  'webhooks/': {
    imports: ['net/', 'api/', 'service/', 'errors.ts', 'timing/', 'linux/own-addresses.ts'],
    packages: ['async-mutex'],
    node: true,
  },
  'local-dhcp/': {
    imports: [
      ...['access/tenant-table.ts', 'pool/', 'plan/', 'guest/', 'linux/', 'dnsmasq/', 'service/'],
      ...['api/values/warning-limits.ts', 'config/dnsmasq-settings.ts', 'store/delivered.ts', 'store/reducers.ts'],
    ],
    node: true,
  },
  'site-dns/': {
    imports: [
      'net/',
      'access/tenant-table.ts',
      'pool/',
      'plan/',
      'api/',
      'service/',
      'store/delivered.ts',
      'store/reducers.ts',
      'errors.ts',
      'timing/',
    ],
    packages: ['dns-packet'],
    node: true,
  },
  'integration/': {
    imports: [
      'net/',
      'access/',
      'api/',
      'service/',
      'errors.ts',
      'marks.ts',
      'timing/',
      'collections/steps.ts',
      'pool/allocation/allocation-id.ts',
      'guest/',
      'pool/allocation/attachment.ts',
      'pool/allocation/located-allocation.ts',
      'pool/reservation/reservation-kind.ts',
    ],
    packages: ['koa', '@koa/router', 'typebox'],
    node: true,
  },
  // Only nodes-file.ts, which browsers never load, writes a file.
  'client/': {
    imports: ['api/', 'net/host-name.ts', 'timing/retry.ts', 'process/replace-file.ts'],
    node: true,
  },
  'agent/': {
    imports: [
      ...['net/', 'errors.ts', 'timing/', 'api/', 'client/', 'dnsmasq/', 'guest/', 'process/', 'pool/owner/uuid.ts'],
      'linux/',
      ...['pool/owner/nic-name.ts', 'collections/set-map.ts'],
      'config/input-file.ts',
      'collections/keyed-hash.ts',
    ],
    packages: ['typebox', 'async-mutex', 'pino'],
    node: true,
  },
  'etcd-member/': {
    imports: ['errors.ts', 'timing/', 'api/wording/lost-quorum.ts', 'config/', 'store/'],
    node: true,
  },
  'migration/': { imports: ['errors.ts', 'timing/', 'store/'], node: true },
  // layer 5, and the wiring
  'succession/': {
    imports: [
      'errors.ts',
      'timing/',
      'api/',
      'config/',
      'system/',
      'service/',
      'http/',
      'store/reducers.ts',
      'store/store.ts',
      'process/folder.ts',
      'process/replace-file.ts',
    ],
    packages: ['async-mutex', 'pino'],
    node: true,
  },
  'importer/': {
    imports: ['net/', 'collections/', 'errors.ts', 'marks.ts', 'input/', 'api/', 'client/'],
  },
  'web/': {
    imports: ['net/', 'access/', 'input/', 'api/', 'client/', 'importer/', 'marks.ts'],
    packages: ['preact', 'uplot'],
  },
  'compose/': {
    imports: [
      ...['net/', 'errors.ts', 'collections/', 'pool/', 'access/', 'system/', 'plan/', 'drift/', 'provider/', 'api/'],
      ...['process/', 'config/', 'store/', 'service/', 'oidc/', 'http/', 'webhooks/', 'integration/', 'client/'],
      'web/',
      ...['etcd-member/', 'migration/', 'local-dhcp/', 'site-dns/', 'agent/', 'auto-tls/', 'timing/'],
      ...['succession/', 'linux/', 'provider-error.ts'],
    ],
    packages: ['pino', 'ioredis', '@opentelemetry', 'light-my-request'],
    node: true,
  },
  'cli/': {
    imports: [
      ...['net/', 'client/', 'api/', 'etcd-member/', 'migration/', 'compose/', 'config/', 'process/', 'errors.ts'],
      ...[
        'agent/',
        'timing/',
        'drift/resource.ts',
        'provider/present.ts',
        'input/',
        'importer/',
        'succession/',
        '../config/',
      ],
      // `ippool setup server` saves the secret of a token before it creates the token.
      'http/secret.ts',
      // `ippool setup` and `ippool doctor` work with the libvirt and dnsmasq of their own host.
      ...['linux/', 'provider-error.ts', 'dnsmasq/process.ts', 'dnsmasq/discover.ts'],
      ...[
        'dnsmasq/configuration.ts',
        'dnsmasq/datagrams.ts',
        'dnsmasq/format.ts',
        'dnsmasq/lease-labels.ts',
        'dnsmasq/tags.ts',
        'pool/owner/uuid.ts',
        'pool/owner/nic-name.ts',
        'pool/owner/normalize.ts',
        'pool/network/pins.ts',
        'pool/network/ranges.ts',
        'pool/reservation/reservation-kind.ts',
      ],
      'marks.ts',
    ],
    packages: [
      '@rgrove/parse-xml',
      'sade',
      'fast-string-truncated-width',
      'picocolors',
      'cli-progress',
      'csv-stringify',
      'yaml',
    ],
    node: true,
  },
  'library/': { imports: ['errors.ts', 'api/unknown-names/suggestion.ts', 'client/', 'config/', 'compose/'] },
  'main.ts': { imports: ['cli/'], node: true },
};

/** The folder that every other may import. */
export const BASE = 'base/';

/** The files that a folder may import from a neighbor in its own layer. */
export const NEIGHBORS = {
  // The routes of webhooks show deliveries and check targets.
  'http/': ['webhooks/deliveries.ts', 'webhooks/target.ts'],
  // A webhook receives an event in the same form as the event stream.
  'webhooks/': ['http/streams/event-streams.ts', 'http/views/event-view.ts'],
};

/** The files that connect the rooms of src/service/, and may import all of them. */
export const WIRING = ['service/use-cases.ts', 'service/policies.ts'];

/** Which other rooms of src/service/ each room may import, from the lowest to the highest. */
export const ROOMS = {
  core: [],
  access: ['core'],
  holds: ['core'],
  allocations: ['core', 'access', 'holds'],
  cluster: ['core'],
  transfer: ['core', 'access'],
  history: ['core', 'allocations'],
  vms: ['core', 'holds', 'allocations'],
  hosts: ['core', 'holds', 'vms'],
  why: ['core', 'holds', 'vms', 'hosts'],
  ovn: ['core', 'allocations'],
  networks: ['core', 'access', 'transfer'],
  reports: ['core', 'vms', 'networks'],
  search: ['core', 'allocations', 'networks'],
  sightings: ['core', 'holds'],
  cloud: ['core', 'access', 'holds', 'allocations', 'networks', 'sightings'],
  planning: ['core', 'holds', 'allocations', 'networks', 'cloud'],
};

/**
 * The folders and files of each part of the product. The longest path that matches a file gives its part. test/architecture.test.ts compares
 * the table in ARCHITECTURE.md with this one.
 */
export const PARTS = {
  Core: ['net/', 'collections/', 'claim.ts', 'pool/', 'store/', 'service/core/', 'service/allocations/'],
  Hypervisors: [
    ...['guest/', 'system/hosts/', 'dnsmasq/', 'local-dhcp/', 'site-dns/', 'integration/cni/', 'agent/', 'succession/'],
    ...['service/vms/', 'service/hosts/', 'service/holds/', 'service/sightings/', 'service/why/'],
  ],
  IPAM: [
    ...['plan/', 'health-checks/', 'webhooks/', 'integration/', 'importer/'],
    ...['service/networks/', 'service/history/', 'service/reports/', 'service/search/', 'service/transfer/'],
    ...['service/planning/', 'service/ovn/'],
  ],
  Clouds: ['drift/', 'provider/', 'service/cloud/', 'service/access/destructions.ts'],
  Cluster: [
    ...['store/replicated/', 'store/etcd/', 'store/postgres/', 'store/replicated-store.ts', 'store/membership.ts'],
    ...['service/cluster/', 'etcd-member/'],
  ],
  Console: ['web/'],
  // What several parts build on.
  Shared: [
    ...['base/', 'errors.ts', 'provider-error.ts', 'marks.ts', 'timing/', 'access/', 'system/', 'input/'],
    ...['drift/observed/', 'drift/resource.ts', 'drift/digest.ts'],
    ...['process/', 'linux/', 'config/', 'api/', 'auto-tls/', 'service/access/', 'oidc/', 'client/'],
  ],
  // What offers the parts to users, or connects them.
  All: ['service/', 'http/', 'migration/', 'compose/', 'library/', 'cli/', 'main.ts', 'bin.cjs'],
};

const BEYOND_CORE = Object.keys(PARTS).filter((part) => part !== 'Core' && part !== 'Shared');

/**
 * The parts that a part must not import. Features reach the core through service/policies.ts. Shared code has the same limit as the
 * core, which could otherwise reach a feature through it.
 */
export const FORBIDDEN_PARTS = { Core: BEYOND_CORE, Shared: BEYOND_CORE, Hypervisors: ['Clouds'] };

/** The imports that still break these limits. This list may only shrink: add nothing, and the linter reports an import that is gone. */
export const PART_EXCEPTIONS = {
  'service/allocations/forwarding.ts': [
    'plan/renumbering/addresses.ts',
    'plan/renumbering/events.ts',
    'plan/renumbering/table.ts',
  ],
  'service/allocations/reclaim.ts': ['service/access/destructions.ts', 'system/hosts/table.ts'],
  'service/allocations/reclaim-doubts.ts': ['system/hosts/table.ts'],
  'service/sightings/options.ts': ['drift/records/records.ts'],
  'service/sightings/sightings.ts': [
    'drift/diff/desired.ts',
    'drift/diff/diff.ts',
    'drift/diff/drift.ts',
    'drift/records/events.ts',
  ],
  'service/sightings/strangers.ts': ['drift/diff/domain.ts'],
  'service/why/conflicts.ts': ['drift/diff/problem.ts'],
};

/**
 * @param {string} path a file or folder below src/
 * @returns {string | undefined} its part
 */
export function partOf(path) {
  const matches = Object.entries(PARTS).flatMap(([part, starts]) =>
    starts.filter((start) => path.startsWith(start)).map((start) => ({ part, start })),
  );
  return matches.sort((a, b) => b.start.length - a.start.length)[0]?.part;
}
