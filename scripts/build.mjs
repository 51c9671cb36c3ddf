// @ts-check
// Bundles src/ into dist/: a start reads a few files instead of a thousand. The commands are one file of CommonJS, which Node
// loads in half the time of modules. What only a server or a data folder needs is in modules, which `await import` in the
// sources loads on demand.
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { bundle, licenseTexts, ROOT, writeBomOf } from './bundle.mjs';

/** What the commands import on demand from outside of their file, as `dist/NAME.js`. */
const PARTS = {
  'cli/backup/write': 'src/cli/backup/write.ts',
  'cli/check-row': 'src/cli/check-row.ts',
  'cli/doctor/examine': 'src/cli/doctor/examine.ts',
  'cli/connect/in-process': 'src/cli/connect/in-process.ts',
  'cli/observe/files': 'src/cli/observe/files.ts',
  'cli/plan-file': 'src/cli/plan-file.ts',
  'cli/server': 'src/cli/server.ts',
  'compose/compose': 'src/compose/compose.ts',
  'compose/local-provider': 'src/compose/local-provider.ts',
  'compose/offline': 'src/compose/offline.ts',
  'compose/postgres-node': 'src/compose/postgres-node.ts',
  'config/load': 'src/config/load.ts',
  'migration/backup': 'src/migration/backup.ts',
  'migration/migrate': 'src/migration/migrate.ts',
  'migration/restore': 'src/migration/restore.ts',
  'web/files': 'src/web/files.ts',
  'packages/cli-progress': 'cli-progress',
  'packages/csv-parse': 'csv-parse/sync',
  'packages/csv-stringify': 'csv-stringify/sync',
};

rmSync(`${ROOT}dist`, { recursive: true, force: true });
const inCommands = await bundle({
  entryPoints: ['src/main.ts'],
  outfile: 'dist/main.cjs',
  format: 'cjs',
  sourcemap: 'linked',
  sourcesContent: false,
  plugins: [{ name: 'parts', setup: ({ onResolve }) => onResolve({ filter: /^/ }, partOf) }],
});
// Code from a cache cannot call `import` itself: https://nodejs.org/api/vm.html#support-of-dynamic-import-in-compilation-apis
const commands = readFileSync(`${ROOT}dist/main.cjs`, 'utf8');
writeFileSync(`${ROOT}dist/main.cjs`, commands.replaceAll(/(?<![.\w])import\("/g, 'require("./import.cjs")("'));
writeFileSync(`${ROOT}dist/import.cjs`, 'module.exports = (specifier) => import(specifier);\n');
writeFileSync(
  `${ROOT}dist/main.js`,
  `#!/usr/bin/env node
import { createRequire } from 'node:module';
createRequire(import.meta.url)('./main.cjs'); // \`import\` would first look for its exports
`,
  { mode: 0o755 },
);
const inParts = await bundle({
  entryPoints: { ...PARTS, 'client/client': 'src/client/client.ts' },
  outdir: 'dist',
  splitting: true,
  format: 'esm',
  // Bundled CommonJS packages load Node's own modules with `require`.
  banner: {
    js: `import { createRequire as createRequireOf } from 'node:module'; const require = createRequireOf(import.meta.url);`,
  },
  // For `node --enable-source-maps`. The bundle is not minified, so stack traces are readable without it.
  sourcemap: 'linked',
  sourcesContent: false,
});
const packages = new Map([...inCommands, ...inParts].map((found) => [found.folder, found]));
writeFileSync(`${ROOT}dist/LICENSES.txt`, licenseTexts([...packages.values()]));
writeBomOf([...packages.values()], `${ROOT}dist/ippool.cdx.json`);
// Nothing listens there, so this fails; what it has run until then is cached.
const typical = ['allocate', '--vm', 'vm-1', '--server', 'unix:/dev/null'];
spawnSync(process.execPath, [`${ROOT}src/code-cache.cjs`, ...typical], { env: {}, stdio: 'ignore' });

/** @param {import('esbuild').OnResolveArgs} imported */
function partOf({ kind, path, resolveDir }) {
  if (kind !== 'dynamic-import') return undefined;
  const source = path.startsWith('.') ? relative(ROOT, resolve(resolveDir, path)) : path;
  const [name] = Object.entries(PARTS).find(([, each]) => each === source) ?? [];
  return name === undefined ? undefined : { path: `./${name}.js`, external: true };
}
