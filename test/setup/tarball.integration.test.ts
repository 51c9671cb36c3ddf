import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type Checkout, cloneCheckout, SOURCE } from './checkout.ts';
import { allocate, assertConsoleLoads, stop } from './serving.ts';

describe('the tarball of `npm pack`, installed globally', () => {
  let checkout: Checkout;
  let prefix: string;

  before(async () => {
    checkout = cloneCheckout();
    prefix = join(checkout.beside, 'prefix');
    // Saves installing the tools that pack it.
    symlinkSync(join(SOURCE, 'node_modules'), join(checkout.dir, 'node_modules'));
    await checkout.succeed('npm', ['pack', '--pack-destination', checkout.beside]);
    rmSync(checkout.dir, { recursive: true });
    const [tarball = ''] = readdirSync(checkout.beside);
    await checkout.succeed('npm', ['install', '--global', '--prefix', prefix, `./${tarball}`], checkout.beside);
  });
  after(() => checkout.remove());

  it('serves, allocates, and has the console', async () => {
    const run = checkout.spawnBeside(join(prefix, 'bin/ippool'), ['--port', '0']);
    assert.deepEqual(await allocate(run), { status: 201, ip: '172.16.0.2' });
    await assertConsoleLoads(run);
    await stop(run);
    assert.equal(run.stderr(), '', 'an installed package needs no setup');
  });

  it('has the packages that commands load on demand', async () => {
    const words = ['list', '--db', 'ippool-data', '--output', 'csv'];
    assert.match(await checkout.succeed(join(prefix, 'bin/ippool'), words, checkout.beside), /172\.16\.0\.2.*vm-1/);
  });

  it('shows koa to `npm ls`', async () => {
    const listed = await checkout.succeed('npm', ['ls', '--global', '--prefix', prefix, 'koa'], checkout.beside);
    assert.match(listed, /ippool@[^]* koa@3\./);
  });

  it('brings no tool and no optional peer along', () => {
    const names = ['koa', 'esbuild', 'typescript', 'preact', '@aws-sdk/client-ec2', 'google-auth-library'];
    const installed = names.filter((name) => existsSync(join(prefix, 'lib/node_modules/ippool/node_modules', name)));
    assert.deepEqual(installed, ['koa']);
  });
});
