// Enforces the lists of scripts/lint/layers.js. Imports of types and dynamic imports count, too.
import { BROWSER, CALLERS, IO, ORDER, OUTSIDE_SERVICE, PACKAGES, PORTS } from './scripts/lint/layers.js';

const MODULES = 'node_modules/';
/** @param {string[]} paths */
const inSrc = (...paths) => paths.map((path) => `^src/${path.replaceAll('.', '[.]').replace('*', '[^/]*')}`);
/**
 * An import of types may resolve to the declarations in `@types`.
 *
 * @param {string} name
 */
const packageNamed = (name) => `${MODULES}(?:${name}|@types/${name.replace(/^@(.*)\//, '$1__')})/`;
/** @type {(name: string, comment: string, from: object, to: object) => object} */
const forbid = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to });
/** @param {string} list */
const see = (list) => `See ${list} in scripts/lint/layers.js.`;

const orderRules = Object.entries(ORDER).flatMap(([folder, entries]) => {
  const whole = inSrc(folder);
  const paths = inSrc(...entries.map((entry) => folder + entry));
  return [
    forbid(
      'unlisted',
      `Add this entry of src/${folder} to its list. ${see('ORDER')}`,
      { path: whole, pathNot: paths },
      {},
    ),
    ...paths.map((path, index) =>
      forbid(
        'order',
        `Imports point one way. ${see('ORDER')}`,
        { path },
        { path: whole, pathNot: paths.slice(0, index + 1) },
      ),
    ),
  ];
});

const packageRules = [
  forbid('packages', see('PACKAGES'), { pathNot: inSrc(...Object.keys(PACKAGES)) }, { path: MODULES }),
  ...Object.entries(PACKAGES).map(([folder, names]) =>
    forbid('packages', see('PACKAGES'), { path: inSrc(folder) }, { path: MODULES, pathNot: names.map(packageNamed) }),
  ),
];

export default {
  forbidden: [
    ...orderRules,
    ...packageRules,
    forbid('no-io', see('IO'), { pathNot: inSrc(...IO) }, { dependencyTypes: ['core'] }),
    forbid('no-io', see('IO'), { pathNot: inSrc(...IO, ...BROWSER) }, { path: inSrc(...IO), pathNot: inSrc(...PORTS) }),
    forbid(
      'browser',
      see('BROWSER'),
      { path: inSrc(...BROWSER) },
      { path: '^src/', pathNot: inSrc(...BROWSER, 'client/') },
    ),
    forbid(
      'through-client',
      see('OUTSIDE_SERVICE'),
      { path: inSrc(...CALLERS) },
      { path: '^src/', pathNot: inSrc(...OUTSIDE_SERVICE) },
    ),
    forbid(
      'client-without-core',
      'The client loads nothing of the core.',
      { path: inSrc('client/') },
      { path: inSrc('core/') },
    ),
    forbid(
      'outside-src',
      'Of the rest of the repository, src/ imports only package.json and the files in config/.',
      {},
      { pathNot: ['^src/', '^config/', '^package[.]json$', MODULES], dependencyTypesNot: ['core'] },
    ),
    forbid('no-cycle', 'Files must not import each other in a cycle.', {}, { circular: true }),
  ],
  options: {
    doNotFollow: { path: MODULES },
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
