import assert from 'node:assert/strict';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { brokenReferences } from '../docs/references.ts';
import { unwrappedText } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { type Checkout, cloneCheckout, SOURCE } from './checkout.ts';
import { assertLockedDependencies } from './locked.ts';
import { allocate, assertConsoleLoads, stop } from './serving.ts';

const oldNode = () => join(cached('nodejs-conda-18'), 'bin');

describe('the tarball of `npm pack`, installed globally', () => {
  let checkout: Checkout;
  let prefix: string;

  before(async () => {
    checkout = cloneCheckout();
    prefix = join(checkout.beside, 'prefix');
    // Saves an installation. npm does not bundle the right files through a symbolic link.
    await checkout.succeed('cp', ['--archive', join(SOURCE, 'node_modules'), checkout.dir]);
    // Saves a build if it is current. git-url.integration.test.ts lets npm pack a clone without dist/.
    const filter = (path: string) => basename(path) !== '.cache';
    cpSync(join(SOURCE, 'dist'), join(checkout.dir, 'dist'), { recursive: true, filter });
    await checkout.succeed('npm', ['pack', '--pack-destination', checkout.beside]);
    rmSync(checkout.dir, { recursive: true });
    const [tarball = ''] = readdirSync(checkout.beside);
    // Fails if it needs a registry, or would warn about the version of Node.js.
    const strict = ['--offline', '--cache', join(checkout.beside, 'empty-cache'), '--engine-strict'];
    await checkout.succeed(
      'npm',
      ['install', '--global', '--prefix', prefix, ...strict, `./${tarball}`],
      checkout.beside,
    );
  });
  after(() => checkout.remove());

  it('the installed npm tarball serves, allocates, and includes the console', async () => {
    const run = checkout.spawnBeside(join(prefix, 'bin/ippool'), ['--port', '0']);
    assert.deepEqual(await allocate(run), { status: 201, ip: '172.16.0.2' });
    await assertConsoleLoads(run);
    await stop(run);
    assert.equal(run.stderr(), '', 'an installed package needs no setup');
  });

  it(
    "on an old Node.js, the manual's npm command says which version it needs, and replaces no file",
    { skip: missingProgram(oldNode) },
    async () => {
      const [, flags = ''] =
        /^sudo npm install (.*) \/usr\/local "/m.exec(unwrappedText('docs/start/install.md')) ?? [];
      const marker = join(prefix, 'lib/node_modules/ippool/earlier');
      writeFileSync(marker, '');
      const line = `PATH="$0:$PATH" npm install --offline ${flags} "$1" ./ippool-*.tgz`;
      const run = checkout.spawnBeside('sh', ['-c', line, oldNode(), prefix]);
      assert.equal((await run.exited).code, 1, run.stderr());
      assert.match(run.stderr(), /Required: \{"node":">=26"\}/);
      assert.ok(existsSync(marker));
    },
  );

  it('the installed npm tarball has the scripts for hosts, ready to run', async () => {
    const config = join(prefix, 'lib/node_modules/ippool/config');
    for (const name of ['hook-host.sh', 'libvirt/wrapper.sh', 'vm-clone.sh', 'vm-hook.sh']) {
      await checkout.succeed('test', ['-x', join(config, name)], checkout.beside);
    }
  });

  it('the installed npm tarball has the packages that commands load on demand', async () => {
    const words = ['list', '--db', 'ippool-data', '--output', 'csv'];
    assert.match(await checkout.succeed(join(prefix, 'bin/ippool'), words, checkout.beside), /172\.16\.0\.2.*vm-1/);
  });

  it('the installed npm tarball works as a library with types', async () => {
    // Node and the compiler find the package in lib/node_modules.
    const project = join(prefix, 'lib');
    const program = `import { open } from 'ippool';
      const pool = await open({ memory: true, network: '10.5.0.0/24' });
      const { ip } = await pool.ip.allocate({ vm_id: 'vm-1' });
      await pool.close();
      console.log(ip);
      // @ts-expect-error
      export const misspelled = () => open({ netwrok: ip });`;
    writeFileSync(join(project, 'program.mjs'), program);
    assert.equal(await checkout.succeed(process.execPath, ['program.mjs'], project), '10.5.0.2\n');
    const flags = ['--noEmit', '--strict', '--checkJs', '--module', 'nodenext'];
    const tsc = join(SOURCE, 'node_modules/typescript/bin/tsc');
    const files = await checkout.succeed(tsc, [...flags, '--listFiles', 'program.mjs'], project);
    assert.match(files, /dist\/client\/transport\.d\.ts/);
    assert.doesNotMatch(
      files,
      /dist\/api\/endpoints\.d\.ts/,
      'the table of operations is four times as large as the rest',
    );
  });

  it('the npm tarball has every page and section that its messages and alerts refer to', () => {
    assert.deepEqual(brokenReferences(join(prefix, 'lib/node_modules/ippool'), ['dist', 'config']), []);
  });

  it('the runbook URL of each monitoring alert points to a file that exists once the npm tarball is installed in /usr/local', () => {
    const alerts = readFileSync(join(prefix, 'lib/node_modules/ippool/config/monitoring/alerts.yaml'), 'utf8');
    const links = Array.from(alerts.matchAll(/runbook_url: (\S+)/g), ([, link = '']) => link);
    assert.notDeepEqual(links, []);
    assert.deepEqual(
      links.filter((link) => !existsSync(new URL(link.replace(/^file:\/\/\/usr\/local\//, `file://${prefix}/`)))),
      [],
    );
  });

  it('`npm ls` shows koa after an installation from the npm tarball', async () => {
    const listed = await checkout.succeed('npm', ['ls', '--global', '--prefix', prefix, 'koa'], checkout.beside);
    assert.match(listed, /ippool@[^]* koa@4\./);
  });

  it('the npm tarball has exactly the locked dependencies, without tools and optional peers', () => {
    assertLockedDependencies(join(prefix, 'lib/node_modules/ippool'));
  });
});
