import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../support/size.ts';
import { type Checkout, cloneCheckout } from './checkout.ts';
import { assertLockedDependencies } from './locked.ts';
import { allocate, assertConsoleLoads, stop } from './serving.ts';

describe('a git URL, installed as a dependency', () => {
  // npm installs every package, and builds. The quick size has the tarball, which npm packs in the same way.
  if (!IS_FULL_SIZE) return;

  let checkout: Checkout;
  /** The folder of the project that depends on ippool. */
  let project: string;

  before(async () => {
    checkout = cloneCheckout();
    project = checkout.beside;
    writeFileSync(join(project, 'package.json'), '{ "name": "project", "type": "module" }');
    await checkout.succeed('npm', ['install', `git+file://${checkout.dir}`], project);
    rmSync(checkout.dir, { recursive: true });
  });
  after(() => checkout.remove());

  it('ippool installed from a git URL serves, allocates, and includes the console', async () => {
    const run = checkout.spawnBeside(join(project, 'node_modules/.bin/ippool'), ['--port', '0']);
    assert.deepEqual(await allocate(run), { status: 201, ip: '172.16.0.2' });
    await assertConsoleLoads(run);
    await stop(run);
  });

  it('`npm ls` shows koa after an installation from a git URL', async () => {
    assert.match(await checkout.succeed('npm', ['ls', 'koa'], project), /ippool@[^]* koa@4\./);
  });

  it('ippool installed from a git URL has exactly the locked dependencies', () => {
    assertLockedDependencies(join(project, 'node_modules/ippool'));
  });

  it('ippool installed from a git URL exports ippool/client', async () => {
    const script = `import { Client } from 'ippool/client'; console.log(Client.name);`;
    const printed = await checkout.succeed(process.execPath, ['--input-type=module', '--eval', script], project);
    assert.equal(printed, 'Client\n');
  });

  it('ippool installed from a git URL has type declarations for ippool/client', async () => {
    const { default: ts } = await import('typescript');
    const uses = [
      `import { Client } from 'ippool/client';`,
      `export const client = new Client({ server: 'http://127.0.0.1:8080' });`,
      `export const address = async (): Promise<string> => (await client.health()).version;`,
      `export const wrong = async (): Promise<number> => (await client.health()).version;`,
    ];
    const path = join(project, 'uses.ts');
    writeFileSync(path, uses.join('\n'));
    const options = { strict: true, noEmit: true, skipLibCheck: true, types: [] };
    const modules = { module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ES2023 };
    const problems = ts.getPreEmitDiagnostics(ts.createProgram([path], { ...options, ...modules }));
    assert.deepEqual(
      problems.map(({ code, start = 0, file }) => [code, file?.getLineAndCharacterOfPosition(start).line]),
      [[2322, 3]],
    );
  });
});
