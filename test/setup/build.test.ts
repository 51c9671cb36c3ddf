import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { MAIN, startServer } from '../support/server.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** Prints the URL of every module that is loaded. */
const HOOK = `import { writeSync } from 'node:fs';
  export const load = (url, context, next) => { writeSync(2, url + '\\n'); return next(url, context); };`;
const HOOKED = `import { register } from 'node:module'; register("${dataUrl(HOOK)}");`;
const { dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { dependencies: object };

describe('dist/', () => {
  const code = readdirSync(dirname(MAIN), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js'))
    .map((file) => readFileSync(join(dirname(MAIN), file), 'utf8'))
    .join('\n');

  it('contains the code of no package', () => {
    // esbuild names each source above its code.
    assert.match(code, /^\/\/ src\/main\.ts$/m);
    assert.deepEqual(code.match(/^\/\/ .*node_modules\/.*/gm), null);
  });

  it('imports only packages that are in `dependencies`', () => {
    const imports = code.matchAll(
      /(?:^import |^import .* from |^\} from |\bimport\()"(?!node:|\.)((?:@[^/"]+\/)?[^/"]+)/gm,
    );
    const names = new Set([...imports].map(([, name = '']) => name));
    assert.ok(names.has('koa') && names.has('pino-pretty'));
    assert.deepEqual(
      [...names].filter((name) => !(name in dependencies)),
      [],
    );
  });
});

describe('the compiled server', () => {
  it('loads koa from node_modules, and no package of a feature that is off', async () => {
    const command = [process.execPath, '--import', dataUrl(HOOKED), MAIN] as const;
    const server = await startServer({ command, args: ['--memory'] });
    const { status } = await fetch(`${server.url}/api/v1/ip/allocate`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', connection: 'close' },
      body: '{"vm_id":"vm-1"}',
    });
    assert.equal(status, 201);
    assert.deepEqual(await server.stop(), { code: 0, signal: null });
    const loaded = packagesIn(server.stderr());
    assert.ok(loaded.includes('koa'), server.stderr());
    assert.deepEqual(
      loaded.filter((name) =>
        /^(@grpc|@opentelemetry|pg$|ioredis|prom-client|pino-pretty|yaml|jose|openid-client)/.test(name),
      ),
      [],
    );
  });

  it('maps the stack of an error to the sources with --enable-source-maps', () => {
    const script = `import { Client } from 'ippool/client';
      await new Client({ server: 'http://127.0.0.1:1' }).health().catch(({ stack }) => console.log(stack));`;
    const args = ['--enable-source-maps', '--input-type=module', '--eval', script];
    const stack = execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' });
    assert.match(stack, /Unreachable[^]* at .*\/src\/client\/transport\.ts:\d+/);
  });
});

describe('the compiled client', () => {
  it('loads no package and no code of the server', () => {
    const args = ['--import', dataUrl(HOOKED), '--input-type=module', '--eval', "import 'ippool/client'"];
    const { stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' });
    assert.deepEqual(packagesIn(stderr), []);
    const code = (stderr.match(/^file:.*\.js$/gm) ?? []).map((url) => readFileSync(new URL(url), 'utf8')).join('\n');
    const parts = new Set(code.match(/(?<=^\/\/ src\/)[^/\n]+/gm));
    assert.deepEqual([...parts].sort(), ['client', 'retry.ts']);
  });
});

describe('a compiled command that calls a server', () => {
  it('loads no package but its parser', () => {
    const words = ['allocate', '--vm', 'vm-1', '--server', 'unix:/dev/null'];
    const { stderr } = spawnSync(process.execPath, ['--import', dataUrl(HOOKED), MAIN, ...words], { encoding: 'utf8' });
    assert.deepEqual(packagesIn(stderr), ['sade']);
  });
});

/** The names of the packages in the output of {@link HOOK}. */
function packagesIn(output: string): string[] {
  const names = [...output.matchAll(/^file:.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/gm)].map(([, name = '']) => name);
  return [...new Set(names)].sort();
}

function dataUrl(script: string): string {
  return `data:text/javascript,${encodeURIComponent(script)}`;
}
