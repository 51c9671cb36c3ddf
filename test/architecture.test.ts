import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { importCycles } from './support/architecture/import-cycles.ts';
import { type ImportTable, misplacedRules, wrongImports } from './support/architecture/import-table.ts';
import { moduleState } from './support/architecture/module-state.ts';
import { outsideAccess } from './support/architecture/outside-access.ts';
import { lineCount, sourcesBelow } from './support/architecture/sources.ts';
import { tableRows } from './support/page.ts';

/**
 * Who may import what, from the lowest layer to the highest. A folder may import itself and folders above it in the
 * table, never folders below it.
 */
const TABLE: ImportTable = {
  // layer 0
  net: { imports: [] },
  'errors.ts': { imports: [] },
  'claim.ts': { imports: [] },
  collections: { imports: [], packages: ['flatqueue'] },
  // layer 1
  pool: { imports: ['net/', 'collections/', 'errors.ts', 'claim.ts'], packages: ['flatqueue'] },
  access: { imports: ['errors.ts', 'claim.ts'] },
  system: { imports: ['errors.ts', 'claim.ts'] },
  drift: { imports: ['net/', 'collections/', 'errors.ts', 'claim.ts'] },
  api: { imports: ['net/', 'errors.ts'], packages: ['typebox'] },
  // the machine and its settings
  host: { imports: ['../package.json'], packages: ['pino', 'pino-pretty'], node: '' },
  config: {
    imports: ['errors.ts', 'net/', 'pool/', 'access/', 'host/version.ts'],
    packages: ['croner'],
    node: '',
  },
  // layer 2
  store: {
    imports: ['net/', 'collections/', 'pool/', 'system/', 'errors.ts', 'claim.ts', 'host/flock.ts'],
    packages: ['@grpc/grpc-js', '@grpc/proto-loader', 'protobufjs', 'pg'],
    packagesIn: ['store/etcd/', 'store/postgres/'],
    node: 'store/',
  },
  plan: { imports: ['net/', 'collections/', 'pool/', 'errors.ts', 'claim.ts'] },
  provider: {
    imports: ['net/', 'errors.ts', 'drift/resource.ts', 'drift/action.ts'],
    packages: ['@rgrove/parse-xml', 'typebox', '@aws-sdk', 'google-auth-library'],
    node: 'provider/',
  },
  // layer 3
  service: {
    imports: [
      'net/',
      'collections/',
      'pool/',
      'access/',
      'system/',
      'plan/',
      'drift/',
      'provider/',
      'errors.ts',
      'store/backup/write.ts',
      'store/store.ts',
      'store/delivered.ts',
      'store/reducers.ts',
      'store/history.ts',
      'store/position.ts',
      'store/membership.ts',
    ],
    packages: ['async-mutex'],
  },
  oidc: { imports: ['access/', 'errors.ts'], packages: ['jose', 'openid-client'], node: '' },
  // layer 4
  http: {
    imports: ['oidc/', 'net/', 'collections/', 'access/', 'api/', 'service/', 'errors.ts', 'host/flock.ts'],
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
    node: '',
  },
  integration: {
    imports: ['net/', 'access/', 'api/', 'service/', 'errors.ts'],
    packages: ['koa', '@koa/router', 'typebox'],
    node: '',
  },
  client: { imports: ['api/'], node: 'client/node-fetch.ts' },
  'etcd-member': { imports: ['errors.ts', 'config/', 'store/'], node: '' },
  migration: { imports: ['errors.ts', 'pool/', 'store/'], node: '' },
  web: { imports: ['net/', 'access/', 'api/', 'client/'], packages: ['preact', 'uplot'] },
  // the wiring, and layer 5
  compose: {
    imports: [
      ...[
        'net/',
        'errors.ts',
        'collections/',
        'pool/',
        'access/',
        'system/',
        'plan/',
        'drift/',
        'provider/',
        'api/',
        'host/',
        'config/',
        'store/',
        'service/',
        'oidc/',
        'http/',
      ],
      ...['integration/', 'client/', 'web/', 'etcd-member/', 'migration/'],
    ],
    packages: ['pino', 'ioredis'],
    node: '',
  },
  cli: {
    imports: [
      ...['net/', 'client/', 'api/', 'etcd-member/', 'migration/', 'compose/', 'config/', 'host/', 'errors.ts'],
      ...['drift/resource.ts', 'provider/canonical.ts', 'provider/present.ts'],
      '../config/ippool.service',
    ],
    packages: [
      'sade',
      'fast-string-truncated-width',
      'picocolors',
      'cli-progress',
      'csv-parse',
      'csv-stringify',
      'light-my-request',
      'yaml',
    ],
    node: '',
  },
  'main.ts': { imports: ['cli/'] },
};

/** What is passed in as a parameter elsewhere (clock, random source, environment), and the files that may read it. */
const OUTSIDE: ReadonlyMap<string, RegExp> = new Map([
  ['process.env', /^config\/environment\.ts$/],
  ['Date.now', /^(compose\/|cli\/)/],
  ['new Date()', /^(cli|web)\//],
  ['Math.random', /^compose\//],
  ['performance', /^(http|compose|web)\//],
  ['console', /^$/],
]);

/** Lookups of networks and allocations that ignore the scope, and the only files that may use them. */
const UNFILTERED: ReadonlyMap<string, RegExp> = new Map([
  ['labelled', /^(pool\/|service\/visibility\.ts$)/],
  ['inVrf', /^(pool\/|service\/own-blocks\.ts$)/],
  ['networksAt', /^(pool\/|service\/visibility\.ts$)/],
  ['findById', /^(pool\/|service\/visibility\.ts$)/],
  ['timed', /^(pool\/|service\/visibility\.ts$)/],
]);

/** Errors of the command line and of a start, which the core does not know. */
const START_ERROR = /'(?:usage|data_\w+|listen_failed|member_ended|node_removed)'/;
const CORE = /^(?:net|collections|pool|api|service)\//;

const MAX_LINES = 250;

/** Files that are still too long. Remove a file from this list with the commit that splits it. */
const TOO_LONG: readonly string[] = [];

/** Module state that stays, with the reason. */
const STATE_THAT_STAYS: ReadonlyMap<string, string> = new Map([
  [
    'net/ipv6.ts: memory can be written to',
    'a scratch buffer, written before each read; shifts take 1.5 to 3 times as long',
  ],
]);

describe('architecture', () => {
  const sources = sourcesBelow(fileURLToPath(new URL('../src/', import.meta.url)));

  it('finds the sources', () => {
    for (const part of ['net', 'pool', 'api', 'store', 'service', 'http', 'cli']) {
      assert.ok(
        sources.some(({ path }) => path.startsWith(`${part}/`)),
        part,
      );
    }
  });

  it('has a table in the order of the layers', () => {
    assert.deepEqual(misplacedRules(TABLE), []);
  });

  it('has the layers of ARCHITECTURE.md, whose folders import only from lower layers', () => {
    const rows = tableRows('ARCHITECTURE.md', 'in `src/`', 'layer');
    const layers = new Map(
      rows.flatMap(([names = '', layer]) =>
        [...names.matchAll(/`([^`]+?)\/?`/g)].map(([, name = '']) => [name, Number(layer)] as const),
      ),
    );
    const wrong = Object.entries(TABLE).flatMap(([part, { imports }]) => {
      const targets = imports.map((path) => path.replace(/\/.*$/, ''));
      return targets
        .filter((target) => Number(layers.get(target)) >= Number(layers.get(part)))
        .map((target) => `${part}: ${target}`);
    });
    assert.deepEqual(wrong, []);
    const order = Object.keys(TABLE).flatMap((part) => layers.get(part) ?? []);
    const numbered = order.filter((layer) => !Number.isNaN(layer));
    assert.deepEqual(
      numbered,
      [...numbered].sort((a, b) => a - b),
    );
  });

  it('has no upward import', () => {
    assert.deepEqual(
      sources.flatMap((source) => wrongImports(TABLE, source)),
      [],
    );
  });

  it('has no import cycle between files', () => {
    assert.deepEqual(importCycles(sources), []);
  });

  it('passes clock, random source, and environment as parameters', () => {
    assert.deepEqual(
      sources.flatMap((source) => outsideAccess(OUTSIDE, source)),
      [],
    );
  });

  it('finds networks and allocations only through the resolver that filters by scope', () => {
    assert.deepEqual(
      sources.flatMap((source) => outsideAccess(UNFILTERED, source)),
      [],
    );
  });

  it('throws no error of the command line in the core', () => {
    const core = sources.filter(({ path }) => CORE.test(path));
    assert.deepEqual(
      core.filter(({ text }) => START_ERROR.test(text)).map(({ path }) => path),
      [],
    );
  });

  it('has no module state', () => {
    const found = moduleState(sources).filter((state) => !STATE_THAT_STAYS.has(state));
    assert.deepEqual(found, []);
  });

  it('has no file of more than ' + `${MAX_LINES} lines`, () => {
    const long = sources.filter((source) => lineCount(source) > MAX_LINES).map(({ path }) => path);
    assert.deepEqual(long, [...TOO_LONG].sort());
  });
});
