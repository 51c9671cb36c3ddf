import assert from 'node:assert/strict';
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { cloneCheckout } from './checkout.ts';
import { allocate, stop } from './serving.ts';

// All tests use one checkout and depend on each other, because an install takes long.

const INSTALL = /ippool: install/;
const COMPILE = /ippool: compile/;

const checkout = cloneCheckout();
after(() => checkout.remove());

const data = join(checkout.beside, 'data');
const serving = (folder = data) => ['--port', '0', '--data', folder];
const npmStart = (folder = data) => checkout.spawn('npm', ['start', '--', ...serving(folder)]);

/** Changes with every install: npm writes this file last, into an emptied folder. */
function installed(): { inode: number; written: number } {
  const { ino, mtimeMs } = statSync(join(checkout.dir, 'node_modules', '.package-lock.json'));
  return { inode: ino, written: mtimeMs };
}

describe('npm start', () => {
  it('npm start can run twice at once in a fresh checkout: one run installs and compiles, and both serve', async () => {
    const runs = [npmStart(), npmStart(join(checkout.beside, 'other-data'))];
    for (const response of await Promise.all(runs.map(allocate))) {
      assert.deepEqual(response, { status: 201, ip: '172.16.0.2' });
    }
    for (const stage of [INSTALL, COMPILE]) {
      assert.equal(runs.filter((run) => stage.test(run.stderr())).length, 1, stage.source);
    }
    assert.equal(existsSync(join(checkout.dir, 'node_modules', 'typescript')), false, 'a start needs no test tools');
    assert.equal(
      existsSync(join(checkout.dir, 'node_modules', '@aws-sdk/client-ec2')),
      false,
      'nor the optional peers',
    );
    assert.equal(
      await checkout.succeed('git', ['status', '--short']),
      '',
      'package.json and the lock file stay as they are',
    );
    await Promise.all(runs.map(stop));
  });

  it('a second npm start neither installs nor compiles again, and keeps the allocation from the first run', async () => {
    const before = installed();
    const run = npmStart();
    assert.deepEqual(await allocate(run), { status: 200, ip: '172.16.0.2' });
    assert.doesNotMatch(run.stderr(), INSTALL);
    assert.doesNotMatch(run.stderr(), COMPILE);
    assert.deepEqual(installed(), before);
    await stop(run);
  });

  it('if npm start refuses a new --network, the commands in its message work as printed in a shell without ippool', async () => {
    const args = ['start', '--', ...serving(join(checkout.beside, 'other-data')), '--network', '10.10.0.0/24'];
    const refused = checkout.spawn('npm', args);
    assert.equal((await refused.exited).code, 78);

    const [, commands = ''] = /run: (.*)/.exec(refused.stderr()) ?? [];
    await checkout.succeed('sh', ['-c', commands], checkout.beside);
    const run = checkout.spawn('npm', args);
    assert.deepEqual(await allocate(run), { status: 201, ip: '10.10.0.2' });
    await stop(run);
  });
});

describe('ippool in a checkout', () => {
  it('`npx .` runs ippool in a checkout', async () => {
    // npx leaves a link to the checkout in its cache: in one beside it, which has the downloads of the usual one.
    const usual = checkout.spawn('npm', ['config', 'get', 'cache']);
    await usual.exited;
    const cache = mkdtempSync(join(checkout.beside, 'cache-'));
    symlinkSync(join(usual.stdout().trim(), '_cacache'), join(cache, '_cacache'));
    const run = checkout.spawn('npx', ['.', ...serving()], { npm_config_cache: cache });
    assert.equal((await allocate(run)).status, 200);
    await stop(run);
  });

  it('`npm install -g .` installs ippool globally from a checkout', async () => {
    const prefix = join(checkout.beside, 'prefix');
    const install = checkout.spawn('npm', ['install', '-g', '--prefix', prefix, '.']);
    assert.equal((await install.exited).code, 0, install.stderr());
    const ippool = join(prefix, 'bin', 'ippool');
    const version = checkout.spawn(ippool, ['--version']);
    assert.deepEqual(await version.exited, { code: 0, signal: null });
    assert.equal(version.stdout(), `ippool, ${packageVersion()}\n`);
    const run = checkout.spawn(ippool, serving());
    assert.equal((await allocate(run)).status, 200);
    await stop(run);
    assert.deepEqual(await run.exited, { code: 0, signal: null });
  });
});

describe('npm start, again', () => {
  it('npm start compiles again when a source file has changed', async () => {
    appendFileSync(join(checkout.dir, 'src/main.ts'), '\n');
    const run = npmStart();
    assert.equal((await allocate(run)).status, 200);
    assert.match(run.stderr(), COMPILE);
    assert.doesNotMatch(run.stderr(), INSTALL);
    await stop(run);
  });

  it("npm start reinstalls when a package's version differs from the lock file", async () => {
    const path = join(checkout.dir, 'node_modules', '.package-lock.json');
    const { packages } = JSON.parse(readFileSync(path, 'utf8')) as { packages: object };
    writeFileSync(path, JSON.stringify({ packages: { ...packages, 'node_modules/koa': { version: '2.0.0' } } }));
    const run = npmStart();
    assert.match(await run.printed(/ippool: install|ready on/), INSTALL);
    // Leaves a partial install and the lock of a killed process. The next test installs again.
    await run.end('SIGKILL');
  });
});

describe('npm ci --omit=dev', () => {
  const hasTools = () => existsSync(join(checkout.dir, 'node_modules', 'esbuild'));

  it('after npm ci --omit=dev, npm start serves from the existing dist/ without devDependencies', async () => {
    // Also fails if a dependency asks for a newer Node.js.
    await checkout.succeed('npm', ['ci', '--omit=dev', '--engine-strict']);
    const run = npmStart();
    assert.equal((await allocate(run)).status, 200);
    await stop(run);
    assert.equal(hasTools(), false);
  });

  it('after npm ci --omit=dev, npm start refuses a dist/ that is older than the sources', async () => {
    appendFileSync(join(checkout.dir, 'src/main.ts'), '\n');
    const run = npmStart();
    assert.equal((await run.exited).code, 1);
    assert.match(run.stderr(), /dist\/ is out of date.*Run `npm ci --include=dev`/);
  });

  it('npm ci --omit=dev succeeds without a dist/, and npm start says how to build it', async () => {
    rmSync(join(checkout.dir, 'dist'), { recursive: true });
    await checkout.succeed('npm', ['ci', '--omit=dev']);
    const run = npmStart();
    assert.equal((await run.exited).code, 1);
    assert.match(run.stderr(), /dist\/ is missing.*Run `npm ci --include=dev`/);
    assert.equal(hasTools(), false);
  });
});

function packageVersion(): string {
  const text = readFileSync(join(checkout.dir, 'package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}
