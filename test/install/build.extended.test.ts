import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { loadedBy, loadedByPlainStart } from '../support/loaded.ts';
import { MAIN, startServer } from '../support/server.ts';
import { copyProgram } from './copy-program.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

describe('dist/', () => {
  const { components } = JSON.parse(read('dist/ippool.cdx.json')) as {
    components: { name: string; version: string }[];
  };

  it('the build bundles only production dependencies in their locked versions, plus preact and uplot for the console', () => {
    const { packages } = JSON.parse(read('package-lock.json')) as {
      packages: Record<string, { version: string; dev?: boolean }>;
    };
    const locked = Object.entries(packages)
      .filter(([, { dev }]) => dev !== true)
      .map(([path, { version }]) => `${path.split('node_modules/').at(-1)} ${version}`);
    const others = components.filter(({ name, version }) => !locked.includes(`${name} ${version}`));
    assert.deepEqual(
      others.map(({ name }) => name),
      ['preact', 'uplot'],
    );
  });

  it('dist/ includes the license of each bundled package', () => {
    const licenses = read('dist/LICENSES.txt');
    for (const { name, version } of components) assert.ok(licenses.includes(`${name} ${version} (`), name);
    assert.match(licenses, /^koa 4.*\n\n.*MIT License/m);
    for (const copied of ['encodeurl', 'fresh', 'vary']) {
      assert.ok(licenses.includes(`* ${copied}\n* Copyright`), copied);
    }
  });

  // esbuild gives such a file only a default export, so any other name would work in the sources and be undefined here.
  it("the build dynamically imports a CommonJS package only if ippool needs nothing but the package's default export", () => {
    const wrapped = readdirSync(join(ROOT, 'dist')).filter(
      (file) => file.endsWith('.js') && /export default\s+require_/.test(read(`dist/${file}`)),
    );
    assert.deepEqual(
      // Only OpenTelemetry's host detector imports getMachineId, and ippool does not use that detector.
      wrapped.filter((file) => !file.startsWith('getMachineId')).map((file) => file.replace(/-\w+\.js$/, '')),
      ['cli-progress', 'pino-pretty'],
    );
  });

  // One use of `Type` as a value, as in `const { Optional } = Type`, makes every start load the whole package.
  it('dist/ has only the parts of TypeBox that the schemas use', () => {
    const files = readdirSync(join(ROOT, 'dist')).filter((file) => file.endsWith('.js'));
    assert.deepEqual(
      files.filter((file) => read(`dist/${file}`).includes('typebox_exports')),
      [],
    );
  });

  it('dist/ has no file that needs node_modules to load', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-dist-'));
    t.after(() => rmSync(folder, { recursive: true }));
    copyProgram(folder);
    const script = `import { readdirSync } from 'node:fs';
      const files = readdirSync('dist').filter((file) => /-.*js$/.test(file) && !file.startsWith('chunk-'));
      for (const file of files) await import('./dist/' + file);
      console.log(files.join());`;
    const args = ['--input-type=module', '--eval', script];
    assert.match(execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8' }), /postgres-node/);
  });
});

describe('the compiled server', () => {
  it('the compiled server loads neither the code of CLI commands other than "serve" nor the packages of disabled features', async () => {
    const { packages, sources, builtins } = await loadedByPlainStart();
    assert.deepEqual(
      builtins.filter((name) => /^node:tls$|undici/.test(name)),
      [],
    );
    assert.ok(packages.includes('koa'));
    const optional = /^(@grpc|@opentelemetry|@peculiar|pg$|ioredis|@prometheus-io|pino-pretty|yaml|jose|openid-client)/;
    assert.deepEqual(
      packages.filter((name) => optional.test(name)),
      [],
    );
    assert.deepEqual(
      sources.filter((path) => path.startsWith('cli/commands')),
      ['cli/commands/operate/serve.ts'],
    );
    assert.ok(
      !sources.includes('server/wiring/offline.ts'),
      'the tools that verify and repair a data folder are loaded',
    );
  });

  it('the compiled server does not preload packages that only some requests need', async () => {
    const { started } = await loadedByPlainStart();
    assert.deepEqual(
      started.filter((name) => ['koa', 'mime-types', 'qs'].includes(name)),
      ['koa'],
    );
  });

  it('the compiled server loads the rate limiter, but no Redis client, with --limits shared', async () => {
    const { packages } = await loadedByPlainStart('--limits', 'shared');
    assert.ok(packages.includes('rate-limiter-flexible'));
    assert.ok(!packages.includes('ioredis'));
  });
});

describe('a compiled command', () => {
  it('the compiled "ippool list" loads at most 18 JavaScript files', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const args = [MAIN, 'list', '--server', server.url];
    const { files } = await loadedBy((env) => execFileSync(process.execPath, args, { env, stdio: 'pipe' }));
    assert.ok(files.length <= 18, `${files.length} files; see COMMON in scripts/bundle.mjs`);
  });
});

describe('the compiled client', () => {
  it("the compiled client's stack traces have names, and source lines with --enable-source-maps", () => {
    const script = `import { Client } from 'ippool/client';
      await new Client({ server: 'unix:/dev/null' }).health().catch(({ stack }) => console.log(stack));`;
    const stackWith = (...flags: string[]): string =>
      execFileSync(process.execPath, [...flags, '--input-type=module', '--eval', script], {
        cwd: ROOT,
        encoding: 'utf8',
      });
    assert.match(stackWith(), /Unreachable[^]* at .*Transport\.\w{3}/);
    assert.match(stackWith('--enable-source-maps'), /Unreachable[^]* at .*\/src\/client\/transport\.ts:\d+/);
  });

  it('the compiled client loads no package and no server code', async () => {
    const args = ['--input-type=module', '--eval', "import 'ippool/client'"];
    const { packages, sources } = await loadedBy((env) => execFileSync(process.execPath, args, { cwd: ROOT, env }));
    assert.deepEqual(packages, []);
    assert.deepEqual(sources.filter((path) => !path.startsWith('client/')).sort(), [
      'api/values/limits.ts',
      'api/values/notes.ts',
      'base/lost-quorum.ts',
      'base/timing/retry.ts',
      'base/try-parse-json.ts',
    ]);
  });
});
