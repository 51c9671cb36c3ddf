/**
 * What each part of src/ may import, from the lowest layer to the highest. A part may always import itself.
 *
 * - `imports`: folders (with a slash) and files below src/; `../` leaves src/
 * - `packages`: names of packages, or a scope
 * - `node`: whether it may import Node's own modules
 */
export const LAYERS = {
  // layer 0
  'net/': { imports: [] },
  'errors.ts': { imports: [] },
  'claim.ts': { imports: [] },
  'marks.ts': { imports: [] },
  'plural.ts': { imports: [] },
  'remedy.ts': { imports: [] },
  'retry.ts': { imports: [] },
  'shell-quote.ts': { imports: [] },
  'time-limits.ts': { imports: [] },
  'time-units.ts': { imports: [] },
  'collections/': { imports: [], packages: ['flatqueue'] },
  // layer 1
  'time-slicer.ts': { imports: ['collections/', 'errors.ts'] },
  'pool/': {
    imports: ['net/', 'collections/', 'errors.ts', 'shell-quote.ts', 'marks.ts', 'claim.ts'],
    packages: ['flatqueue'],
  },
  'access/': { imports: ['errors.ts', 'claim.ts'] },
  'system/': { imports: ['net/address.ts', 'collections/set-map.ts', 'collections/span.ts', 'errors.ts', 'claim.ts'] },
  'guest/': { imports: ['net/', 'errors.ts', 'shell-quote.ts'] },
  'drift/': { imports: ['net/', 'collections/', 'errors.ts', 'marks.ts', 'claim.ts'] },
  'input/': {
    imports: ['net/', 'errors.ts'],
    packages: ['csv-parse', 'read-excel-file', 'fflate', '@rgrove/parse-xml'],
  },
  // the machine and its settings
  'process/': { imports: ['../package.json', 'shell-quote.ts'], packages: ['pino', 'pino-pretty'], node: true },
  'config/': {
    imports: ['errors.ts', 'net/', 'pool/', 'access/', 'input/', 'process/version.ts', 'time-limits.ts'],
    packages: ['croner'],
    node: true,
  },
  // layer 2
  'api/': {
    imports: [
      'net/',
      'shell-quote.ts',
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
      'shell-quote.ts',
      'claim.ts',
      'retry.ts',
      'time-limits.ts',
      'time-slicer.ts',
      'process/flock.ts',
      'process/folder.ts',
    ],
    packages: ['@grpc/grpc-js', '@grpc/proto-loader', 'protobufjs', 'pg'],
    node: true,
  },
  'plan/': { imports: ['net/', 'collections/', 'pool/', 'errors.ts', 'marks.ts', 'claim.ts', 'shell-quote.ts'] },
  'provider/': {
    imports: [
      'net/',
      'errors.ts',
      'retry.ts',
      'time-slicer.ts',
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
  'dnsmasq/': { imports: ['net/', 'guest/', 'errors.ts', 'retry.ts', 'process/folder.ts'], node: true },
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
      ...['store/position.ts', 'store/membership.ts', 'store/backlog.ts', 'claim.ts', 'retry.ts', 'time-slicer.ts'],
      ...['api/fields.ts', 'api/limits.ts', 'api/machine.ts', 'api/name-blocks.ts', 'api/edit-distance.ts', 'guest/'],
      'api/hidden-vm.ts',
      'api/lost-quorum.ts',
      'api/vm-id.ts',
      'api/reconnect-words.ts',
      'api/warning-limits.ts',
      'store/formats.ts',
      'shell-quote.ts',
      'time-limits.ts',
      'marks.ts',
    ],
    packages: ['async-mutex'],
  },
  'oidc/': { imports: ['access/', 'errors.ts', 'retry.ts'], packages: ['jose', 'openid-client'], node: true },
  // layer 4
  'http/': {
    imports: [
      ...['oidc/', 'net/', 'collections/', 'access/', 'api/', 'service/', 'errors.ts', 'retry.ts', 'process/flock.ts'],
      ...['pool/allocation/allocation-id.ts', 'pool/allocation/located-allocation.ts', 'pool/decide/mac.ts', 'guest/'],
      'pool/owner/uuid.ts',
      'pool/network/ranges.ts',
      'pool/reservation/reservation-kind.ts',
      'process/certificates.ts',
      'time-slicer.ts',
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
    imports: ['net/', 'api/', 'service/', 'errors.ts', 'retry.ts'],
    packages: ['async-mutex'],
    node: true,
  },
  'local-dhcp/': {
    imports: [
      ...['net/', 'access/tenant-table.ts', 'pool/', 'plan/', 'guest/', 'dnsmasq/', 'service/'],
      ...['api/warning-limits.ts', 'config/dnsmasq-settings.ts', 'store/delivered.ts', 'store/reducers.ts'],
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
      'retry.ts',
      'time-slicer.ts',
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
      'time-slicer.ts',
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
    imports: ['api/', 'net/host-name.ts', 'retry.ts', 'shell-quote.ts', 'process/replace-file.ts'],
    node: true,
  },
  'agent/': {
    imports: [
      ...['net/', 'errors.ts', 'retry.ts', 'api/', 'client/', 'dnsmasq/', 'guest/', 'process/', 'pool/owner/uuid.ts'],
      ...['provider/libvirt/definition.ts', 'provider/libvirt/ticket.ts', 'provider/libvirt/virsh.ts'],
      ...['pool/owner/nic-name.ts', 'collections/set-map.ts', 'provider/canonical.ts'],
      'provider/proxmox/properties.ts',
      'config/input-file.ts',
      'collections/keyed-hash.ts',
      'shell-quote.ts',
    ],
    packages: ['typebox', 'async-mutex', 'pino'],
    node: true,
  },
  'etcd-member/': {
    imports: ['errors.ts', 'retry.ts', 'time-limits.ts', 'api/lost-quorum.ts', 'config/', 'store/'],
    node: true,
  },
  'succession/': {
    imports: [
      'errors.ts',
      'retry.ts',
      'api/',
      'config/',
      'system/',
      'store/reducers.ts',
      'process/folder.ts',
      'process/replace-file.ts',
    ],
    packages: ['async-mutex'],
    node: true,
  },
  'migration/': { imports: ['errors.ts', 'retry.ts', 'pool/', 'store/'], node: true },
  // layer 5, and the wiring
  'importer/': {
    imports: ['net/', 'collections/', 'errors.ts', 'marks.ts', 'shell-quote.ts', 'input/', 'api/', 'client/'],
  },
  'web/': {
    imports: ['net/', 'access/', 'input/', 'api/', 'client/', 'importer/', 'shell-quote.ts'],
    packages: ['preact', 'uplot'],
  },
  'compose/': {
    imports: [
      ...['net/', 'errors.ts', 'collections/', 'pool/', 'access/', 'system/', 'plan/', 'drift/', 'provider/', 'api/'],
      ...['process/', 'config/', 'store/', 'service/', 'oidc/', 'http/', 'webhooks/', 'integration/', 'client/'],
      'web/',
      ...['etcd-member/', 'migration/', 'dnsmasq/', 'local-dhcp/', 'site-dns/', 'agent/', 'auto-tls/', 'retry.ts'],
      'succession/',
    ],
    packages: ['pino', 'ioredis', '@opentelemetry', 'light-my-request'],
    node: true,
  },
  'cli/': {
    imports: [
      ...['net/', 'client/', 'api/', 'etcd-member/', 'migration/', 'compose/', 'config/', 'process/', 'errors.ts'],
      ...[
        'agent/',
        'retry.ts',
        'shell-quote.ts',
        'drift/resource.ts',
        'provider/canonical.ts',
        'provider/present.ts',
        'input/',
        'importer/',
        'succession/',
        '../config/',
      ],
      // `ippool setup server` saves the secret of a token before it creates the token.
      'http/secret.ts',
      // `ippool setup` and `ippool doctor` work with the libvirt and dnsmasq of their own host.
      ...['provider/libvirt/', 'provider/program.ts', 'provider/error.ts', 'dnsmasq/process.ts', 'dnsmasq/discover.ts'],
      ...[
        'dnsmasq/configuration.ts',
        'dnsmasq/datagrams.ts',
        'dnsmasq/format.ts',
        'dnsmasq/interfaces.ts',
        'dnsmasq/lease-labels.ts',
        'dnsmasq/tags.ts',
        'pool/owner/uuid.ts',
        'pool/owner/nic-name.ts',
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
  'library/': { imports: ['errors.ts', 'api/suggestion.ts', 'client/', 'config/', 'compose/'] },
  'main.ts': { imports: ['cli/'], node: true },
};

/** The files that every part may import. They import nothing themselves. */
export const BASICS = ['plural.ts', 'remedy.ts', 'time-units.ts'];

/** The files that a part may import from a neighbor in its own layer. */
export const NEIGHBORS = {
  // The routes of webhooks show deliveries and check targets.
  'http/': ['webhooks/deliveries.ts', 'webhooks/target.ts'],
  // A webhook receives an event in the same form as the event stream.
  'webhooks/': ['http/streams/event-streams.ts', 'http/views/event-view.ts'],
};

/** The core knows no feature. Features reach it through service/policies.ts. */
export const CORE = ['pool/', 'service/core/'];
export const FEATURES = ['drift/', 'plan/', 'provider/', 'guest/', 'system/hosts/'];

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
  cloud: ['core', 'access', 'holds', 'allocations', 'networks'],
  planning: ['core', 'holds', 'allocations', 'networks', 'cloud'],
};
