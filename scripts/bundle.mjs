// @ts-check
// Runs esbuild on the sources, and describes the packages that end up in dist/.
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { builtinModules, createRequire } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { componentOf, writeBom } from './container/files.mjs';
import { bundleConsole } from './web/bundle.mjs';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** @typedef {{ name: string, version: string, license: string, folder: string }} Package */

/**
 * Gets Node's own modules from `process.getBuiltinModule`. Packages in CommonJS need that, because an ES module has no `require`.
 * It is also cheaper than `import`, which evaluates every lazy export: for node:http, that loads all of undici.
 *
 * @type {import('esbuild').Plugin}
 */
const builtins = {
  name: 'builtins',
  setup({ onResolve, onLoad }) {
    const filter = new RegExp(`^(node:|(${builtinModules.join('|')})$)`);
    onResolve({ filter }, ({ path, kind }) => (kind === 'dynamic-import' ? { path, external: true } : undefined));
    onResolve({ filter }, ({ path, importer, kind }) => ({
      namespace: 'builtin',
      path: path.replace(/^node:/, ''),
      // Each importer gets its own copy of the lines below. A shared one would be one more file to load.
      suffix: `?${importer.replace(ROOT, '')}`,
      sideEffects: false,
      pluginData: kind,
    }));
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path, pluginData: kind }) => {
      const builtin = `process.getBuiltinModule('node:${path}')`;
      if (kind === 'require-call') return { contents: `module.exports = ${builtin};` };
      const names = Object.keys(createRequire(import.meta.url)(`node:${path}`));
      // esbuild keeps only the exports that the importer uses.
      const lines = names.map((name) => `export const ${name} = /* @__PURE__ */ Reflect.get(builtin, '${name}');`);
      const head = `const builtin = ${builtin}; export { builtin as default };`;
      return { contents: [head, ...lines].join('\n') };
    });
  },
};

/** The core of the command line, and small modules that a server shares with various commands. Every command loads all of them. */
const COMMON = {
  '.': [
    'core/own-labels',
    'base/provider-error',
    'base/plural',
    'base/remedy',
    'base/shell-quote',
    'base/timing/time-slicer',
    'base/time-units',
  ],
  'core/access': ['roles'],
  api: [
    'values/config-formats',
    'values/csv-cell',
    'wording/drift-words',
    'unknown-names/established-names',
    'joining/join-secret',
    'values/limits',
    'metadata/metadata-fields',
    'wording/percent',
    'wording/plan-text',
    'wording/proposal-words',
    'values/proxmox-row',
    'wording/reconnect-words',
    'wording/room',
    'unknown-names/suggestion',
    'values/vm-id',
    'values/withheld',
  ],
  cli: ['views/allocation', 'cli', 'connect/connection', 'help/wrap', 'process/stop'],
  base: ['uuid'],
  'base/collections': ['bisect', 'span', 'steps'],
  config: ['auto-tls', 'cluster-backend', 'input-file', 'node-folder', 'succession'],
  'features/clouds/drift': ['action'],
  'base/net': ['cidr', 'hex', 'host-name', 'mac', 'netmask', 'placement', 'range', 'reverse-name', 'subnets', 'vrf'],
  'core/pool': [
    'allocation/allocation',
    'network/network-status',
    'network/ranges',
    'owner/hidden-vm',
    'owner/nic-name',
    'reservation/reservation-kind',
  ],
  'base/process': ['replace-file'],
  'features/clouds/provider': ['present', 'secret-setting', 'setting'],
};
/** Files whose `import()` calls run only in a process that has already loaded the whole service. */
const IN_SERVICE = /^src\/server\/(?:wiring\/(?:compose|http-options|limits|optional-parts|tracing)\.ts|http\/)/;

/**
 * Puts {@link COMMON} into a few files, because Node.js takes longer to find and link a small file than to run it. esbuild joins
 * only modules that the same `import()` calls lead to, so this makes all calls lead to them, except those of the client.
 * In the same way, it keeps the optional features of the service from splitting the service's code.
 *
 * @type {import('esbuild').Plugin}
 */
const commonCode = {
  name: 'common-code',
  setup({ onResolve, onLoad }) {
    const imports = Object.entries(COMMON).flatMap(([folder, names]) =>
      names.map((name) => `import "./src/${folder}/${name}.ts";`),
    );
    onResolve({ filter: /^\..*\.ts$/ }, ({ path, kind, importer, resolveDir }) =>
      kind === 'dynamic-import' && !resolveDir.startsWith(join(ROOT, 'src/client'))
        ? {
            namespace: 'on-demand',
            path: relative(ROOT, join(resolveDir, path)),
            suffix: IN_SERVICE.test(relative(ROOT, importer)) ? '?service' : '',
          }
        : undefined,
    );
    onLoad({ filter: /./, namespace: 'on-demand' }, ({ path, suffix }) => ({
      contents: [
        ...imports,
        suffix === '?service' ? 'import "./src/server/wiring/compose.ts";' : '',
        `export * from ${JSON.stringify(`./${path}`)};`,
      ].join('\n'),
      resolveDir: ROOT,
    }));
  },
};

/** Packages that build tables or compile patterns when they are loaded, with the functions that their importers call. */
const LAZY = {
  'fast-string-truncated-width': ['default'],
  'mime-types': ['contentType', 'lookup'],
  qs: ['parse'],
};

/**
 * The arguments with which Koa calls these functions while it loads. The build stores the results, so that these calls do not run the package.
 *
 * @type {Record<string, string[]>}
 */
const EARLY_CALLS = { 'mime-types.contentType': ['bin', 'html', 'json', 'text'] };

/**
 * Runs each package of {@link LAZY} at the first call of one of its functions, which many processes never make.
 *
 * @type {import('esbuild').Plugin}
 */
const lazyPackages = {
  name: 'lazy-packages',
  setup({ onResolve, onLoad }) {
    for (const [name, functions] of Object.entries(LAZY)) {
      const filter = new RegExp(`^${name}$`);
      onResolve({ filter, namespace: 'file' }, ({ importer }) => ({
        namespace: 'lazy',
        path: name,
        suffix: `?${relative(ROOT, importer)}`,
        pluginData: importer,
      }));
      onLoad({ filter, namespace: 'lazy' }, ({ pluginData: importer }) => {
        const file = firstCopyOf(name, importer);
        const lines = functions.map((each) => {
          const early = EARLY_CALLS[`${name}.${each}`] ?? [];
          const results = early.map((argument) => [argument, createRequire(importer)(file)[each](argument)]);
          return `const ${each}Results = /* @__PURE__ */ new Map(${JSON.stringify(results)});
            const _${each} = (...args) => ${each}Results.get(args[0]) ?? (real ??= require(${JSON.stringify(file)})).${each}(...args);
            export { _${each} as ${each} };`;
        });
        return { contents: ['let real;', ...lines].join('\n'), resolveDir: ROOT };
      });
    }
  },
};

/**
 * Resolves a package to the first copy of the importer's version. Koa's packages bring several copies of the table of media types.
 *
 * @param {string} name @param {string} importer @returns {string}
 */
function firstCopyOf(name, importer) {
  const file = relative(ROOT, createRequire(importer).resolve(name));
  const [own = ''] = PACKAGE.exec(file) ?? [];
  const locked = lockedPackages();
  const first = Object.keys(locked).find(
    (folder) => folder.endsWith(`node_modules/${name}`) && locked[folder]?.version === locked[own]?.version,
  );
  return join(ROOT, file.replace(own, first ?? own));
}

/**
 * Leaves the large tables of media types and character sets in files of their own, which are read when a package requires them.
 * As code, every start would compile them, and keep their text in memory.
 *
 * @type {import('esbuild').Plugin}
 */
const tables = {
  name: 'tables',
  setup({ onResolve, onLoad }) {
    onLoad({ filter: /(mime-db|iconv-lite.encodings.tables).[\w-]+\.json$/ }, ({ path, suffix }) =>
      suffix === '?file'
        ? { contents: readFileSync(path), loader: 'file' }
        : { contents: `module.exports = require('table-reader').read(require("./${basename(path)}?file"));` },
    );
    onResolve({ filter: /^table-reader$/ }, ({ path }) => ({ path, namespace: 'tables' }));
    onLoad({ filter: /./, namespace: 'tables' }, () => ({
      contents: `import { readFileSync } from 'node:fs';
        export const read = (file) => JSON.parse(readFileSync(new URL(file, import.meta.url), 'utf8'));`,
    }));
  },
};

/** @returns {Promise<Package[]>} the packages in dist/, sorted by name */
export async function bundle() {
  /** @type {string[]} */
  const inConsole = [];
  const { metafile } = await build({
    absWorkingDir: ROOT,
    bundle: true,
    platform: 'node',
    target: 'node26',
    metafile: true,
    entryPoints: {
      main: 'src/main.ts',
      'peer-gate': 'src/features/cluster/etcd-member/gate/thread.ts',
      'client/client': 'src/client/client.ts',
      'library/open': 'src/library/open.ts',
    },
    outdir: 'dist',
    format: 'esm',
    // A process loads the code behind an `import()` only when it gets there.
    splitting: true,
    // V8 keeps the text of every loaded file in memory. All names stay, so stack traces are readable without the source maps.
    minifyWhitespace: true,
    lineLimit: 200,
    sourcemap: 'linked',
    sourcesContent: false,
    // The package `debug` tries to load the first one, which only the development tools install.
    // gRPC loads the other one, with a second protobufjs, only to serve channelz or to read load reports. ippool does neither.
    external: ['supports-color', '@grpc/proto-loader'],
    // Its entry point for Node.js passes `require` on as a value, which esbuild cannot follow.
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    loader: { '.service': 'text', '.timer': 'text', '.sh': 'text' },
    // licenseTexts() has them all.
    legalComments: 'none',
    plugins: [
      builtins,
      commonCode,
      lazyPackages,
      tables,
      {
        name: 'console',
        setup: ({ onLoad }) =>
          onLoad({ filter: /src.web.files\.ts$/ }, async () => {
            const { source, inputs } = await bundleConsole();
            inConsole.push(...inputs);
            return { contents: source };
          }),
      },
    ],
    logLevel: 'warning',
  });
  dropRepeatedImports(metafile.outputs);
  const inputs = [...Object.keys(metafile.inputs).filter((path) => !/^(?:builtin|lazy):/.test(path)), ...inConsole];
  const folders = inputs.flatMap((path) => PACKAGE.exec(path)?.[0] ?? []);
  return [...new Set(folders)].map(packageIn).sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * esbuild lets an entry point import every file that it needs, even indirectly, and Node.js resolves each of those imports anew. This
 * removes the imports that bind no name, and whose file an earlier import has already run. Spaces keep the source maps valid.
 *
 * @param {import('esbuild').Metafile['outputs']} outputs
 */
function dropRepeatedImports(outputs) {
  /** @param {string} file @returns {string[]} */
  const importsOf = (file) =>
    (outputs[file]?.imports ?? []).flatMap(({ path, kind }) => (kind === 'import-statement' ? path : []));
  for (const file of Object.keys(outputs).filter((each) => outputs[each]?.entryPoint)) {
    /** @type {Set<string>} */
    const reached = new Set();
    let code = readFileSync(join(ROOT, file), 'utf8');
    for (const imported of importsOf(file)) {
      const statement = `import"./${relative(dirname(file), imported)}";`;
      if (reached.has(imported)) code = code.replace(statement, ' '.repeat(statement.length));
      else for (const each of reached.add(imported)) for (const next of importsOf(each)) reached.add(next);
    }
    writeFileSync(join(ROOT, file), code);
  }
}

/** The license of each package, which has to be wherever its code is. @param {readonly Package[]} packages */
export function licenseTexts(packages) {
  return packages
    .map(({ name, version, license, folder }) => {
      const files = readdirSync(join(ROOT, folder)).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
      const texts = files.map((file) => readFileSync(join(ROOT, folder, file), 'utf8').trim());
      return [`${name} ${version} (${license})`, ...texts, ...copiedNotices(folder)].join('\n\n');
    })
    .join(`\n\n${'-'.repeat(80)}\n\n`)
    .concat('\n');
}

/**
 * Returns the copyright notices of the packages that a package has copied into lib/node_modules. Koa's license file omits them.
 *
 * @param {string} folder @returns {string[]}
 */
function copiedNotices(folder) {
  const files = globSync('lib/node_modules/**/*.js', { cwd: join(ROOT, folder) }).sort();
  return files.flatMap((file) => readFileSync(join(ROOT, folder, file), 'utf8').match(/\/\*![^]*?\*\//g) ?? []);
}

/**
 * Writes a bill of materials for dist/, which has the code of these packages but no node_modules for a scanner to read.
 *
 * @param {readonly Package[]} packages @param {string} path
 */
export function writeBomOf(packages, path) {
  /** @type {{ name: string, version: string }} */
  const { name, version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const locked = lockedPackages();
  const components = packages.map(({ folder, ...described }) => {
    const [, digest = ''] = /^sha512-(\S+)/.exec(locked[folder]?.integrity ?? '') ?? [];
    const purl = `pkg:npm/${described.name.replace('@', '%40')}@${described.version}`;
    return componentOf({ ...described, purl, sha512: Buffer.from(digest, 'base64').toString('hex') });
  });
  // A package can be there twice, inside of others that do not share it.
  const unique = new Map(components.map((component) => [component.purl, component]));
  writeBom(path, { name, version }, [...unique.values()]);
}

/** @returns {Record<string, { version?: string, integrity?: string }>} by their folders */
function lockedPackages() {
  return JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')).packages;
}

/**
 * The folder of a package in the path of one of its files; it may be inside that of another. Code that a package has copied into its
 * own folders, such as koa/lib/node_modules/vary, has no package.json and counts as part of that package.
 */
const PACKAGE = /^.*?node_modules\/(?:@[^/]+\/)?[^/]+(?:\/node_modules\/(?:@[^/]+\/)?[^/]+)*/;

/** @param {string} folder @returns {Package} */
function packageIn(folder) {
  /** @type {{ name: string, version: string, license?: string }} */
  const { name, version, license = 'unknown' } = JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8'));
  return { name, version, license, folder };
}
