// Enforces the tables of scripts/lint/layers.js. Imports of types and dynamic imports count, too.
import { posix } from 'node:path';
import {
  BASE,
  FORBIDDEN_PARTS,
  LAYERS,
  NEIGHBORS,
  PART_EXCEPTIONS,
  partOf,
  PARTS,
  ROOMS,
  WIRING,
} from './scripts/lint/layers.js';

const PACKAGES = 'node_modules/';
const below = (path) => `^${posix.join('src', path).replaceAll('.', '[.]')}`;
const room = (name) => below(`service/${name}/`);
/** An import of types may resolve to the declarations in @types. */
const packageNamed = (name) => `${PACKAGES}(?:${name}|@types/${name.replace(/^@(.*)\//, '$1__')})/`;
const forbid = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to });

const layerRules = Object.entries(LAYERS).map(([folder, { imports, packages = [], node = false }]) => {
  const from = { path: below(folder) };
  const allowed = [
    ...[folder, BASE, ...imports, ...(NEIGHBORS[folder] ?? [])].map(below),
    ...packages.map(packageNamed),
  ];
  const to = { pathNot: allowed, ...(node && { dependencyTypesNot: ['core'] }) };
  return forbid(
    `layer-${folder.replace(/[/.].*/, '')}`,
    `See what ${folder} may import in scripts/lint/layers.js.`,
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

/**
 * Returns patterns for the files below each path of some parts, without those below a longer path.
 *
 * @param {string[]} parts
 */
function filesOf(parts) {
  const all = Object.values(PARTS).flat();
  return parts
    .flatMap((part) => PARTS[part])
    .map((path) => {
      const inner = all.filter((other) => other !== path && other.startsWith(path));
      return `^${inner.map((other) => `(?!${below(other)})`).join('')}${below(path)}`;
    });
}

const partRule = (part, from, exceptions = []) =>
  forbid(
    `part-${part.toLowerCase()}`,
    `${part} must not import ${FORBIDDEN_PARTS[part].join(', ')}. See PARTS in scripts/lint/layers.js.`,
    from,
    { path: filesOf(FORBIDDEN_PARTS[part]), ...(exceptions.length > 0 && { pathNot: exceptions.map(below) }) },
  );

const partRules = [
  ...Object.keys(FORBIDDEN_PARTS).map((part) =>
    partRule(part, { path: filesOf([part]), pathNot: Object.keys(PART_EXCEPTIONS).map(below) }),
  ),
  ...Object.entries(PART_EXCEPTIONS).map(([file, exceptions]) =>
    partRule(partOf(file), { path: below(file) }, exceptions),
  ),
];

const staleExceptionRules = Object.entries(PART_EXCEPTIONS).flatMap(([file, exceptions]) =>
  exceptions.map((exception) => ({
    name: `stale-exception-${exception}`,
    comment: 'This import is gone. Delete it from PART_EXCEPTIONS in scripts/lint/layers.js.',
    severity: 'error',
    module: { path: below(file) },
    to: { path: below(exception) },
  })),
);

export default {
  required: staleExceptionRules,
  forbidden: [
    ...layerRules,
    ...roomRules,
    ...partRules,
    forbid(
      'unknown-layer',
      'Add the new folder of src/ to LAYERS in scripts/lint/layers.js.',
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
