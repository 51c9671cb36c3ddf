// Enforces the tables of scripts/lint/layers.js. Imports of types and dynamic imports count, too.
import { posix } from 'node:path';
import { BASE, CORE, FEATURES, LAYERS, NEIGHBORS, ROOMS, WIRING } from './scripts/lint/layers.js';

const PACKAGES = 'node_modules/';
const below = (path) => `^${posix.join('src', path).replaceAll('.', '[.]')}`;
const room = (name) => below(`service/${name}/`);
/** An import of types may resolve to the declarations in @types. */
const packageNamed = (name) => `${PACKAGES}(?:${name}|@types/${name.replace(/^@(.*)\//, '$1__')})/`;
const forbid = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to });

const layerRules = Object.entries(LAYERS).map(([part, { imports, packages = [], node = false }]) => {
  const from = { path: below(part) };
  const allowed = [...[part, BASE, ...imports, ...(NEIGHBORS[part] ?? [])].map(below), ...packages.map(packageNamed)];
  const to = { pathNot: allowed, ...(node && { dependencyTypesNot: ['core'] }) };
  return forbid(
    `layer-${part.replace(/[/.].*/, '')}`,
    `See what ${part} may import in scripts/lint/layers.js.`,
    from,
    to,
  );
});

const roomRules = Object.entries(ROOMS).map(([name, others]) =>
  forbid(
    `room-${name}`,
    `See which rooms service/${name}/ may import in scripts/lint/layers.js.`,
    { path: room(name) },
    { path: below('service/'), pathNot: [name, ...others].map(room) },
  ),
);

export default {
  forbidden: [
    ...layerRules,
    ...roomRules,
    forbid(
      'core-without-features',
      "Put the code in the feature's room, and add its check to src/service/policies.ts.",
      { path: CORE.map(below) },
      { path: FEATURES.map(below) },
    ),
    forbid(
      'unknown-layer',
      'Add the new part of src/ to LAYERS in scripts/lint/layers.js.',
      { path: '^src/', pathNot: Object.keys(LAYERS).map(below) },
      {},
    ),
    forbid(
      'unknown-room',
      'Move the file into a room, or add its room to ROOMS in scripts/lint/layers.js.',
      { path: below('service/'), pathNot: [...Object.keys(ROOMS).map(room), ...WIRING.map(below)] },
      {},
    ),
    forbid(
      'database-clients',
      'Of store/, only etcd/ and postgres/ import packages.',
      { path: below('store/'), pathNot: ['store/etcd/', 'store/postgres/'].map(below) },
      { path: PACKAGES },
    ),
    forbid(
      'client-in-browsers',
      "The client also runs in browsers: only node-fetch.ts, its TLS errors, and nodes-file.ts import Node's own modules.",
      {
        path: below('client/'),
        pathNot: ['node-fetch.ts', 'tls-error.ts', 'nodes-file.ts'].map((file) => below(`client/${file}`)),
      },
      { dependencyTypes: ['core'] },
    ),
    forbid('no-cycle', 'Files must not import each other in a cycle.', {}, { circular: true }),
  ],
  options: {
    doNotFollow: { path: PACKAGES },
    exclude: { path: '^src/bin[.]cjs$' },
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
      mainFields: ['main', 'module', 'types'],
    },
  },
};
