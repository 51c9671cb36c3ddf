// Compiles and runs the orchestrator of the client's guide, in a project that depends on ippool.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { discard, evidenceFolder } from '../support/evidence.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { freePorts } from '../support/programs/etcd.ts';
import { startServer } from '../support/server.ts';
import { until } from '../support/until.ts';
import { scriptOf } from './guide-script.ts';

const PAGE = 'docs/guides/client.md';
const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const { content: ORCHESTRATOR } = scriptOf(PAGE).find(({ name }) => name === 'orchestrator.ts');
/** It has 61 addresses for VMs, so 50 VMs soon get each other's former addresses. */
const NETWORK = '10.7.0.0/26';

/** A VM is a symbolic link from its address to its ID, so two VMs cannot have one address, and VMs survive the orchestrator. */
const VMM = `
  import assert from 'node:assert/strict';
  import { readdirSync, readlinkSync, symlinkSync, unlinkSync } from 'node:fs';
  import type { Allocation } from 'ippool/client';

  const folder = process.env.VMS + '/';
  const addressOf = (id: string) => readdirSync(folder).find((ip) => readlinkSync(folder + ip) === id);

  export async function boot(id: string, { ip }: Allocation) {
    const before = addressOf(id);
    if (before === undefined) symlinkSync(id, folder + ip);
    else assert.equal(ip, before);
  }
  export const remove = async (id: string) => unlinkSync(folder + addressOf(id));
  export const list = async () => readdirSync(folder).map((ip) => readlinkSync(folder + ip));`;

const MAIN = `
  import assert from 'node:assert/strict';
  import { cleanUp, create, destroy, start } from './orchestrator.ts';
  import { list, remove } from './vmm.ts';

  const tasks: Record<string, () => Promise<unknown>> = {
    churn: () => Promise.all(Array.from({ length: 50 }, async () => {
      for (;;) {
        const id = (await create()) ?? assert.fail('the pool is full');
        await start(id);
        await destroy(id);
        process.stdout.write('.');
      }
    })),
    async fill() { while (await create()); },
    async crash() { for (const id of (await list()).slice(2)) await remove(id); },
    async cleanUp() { await cleanUp(0); await cleanUp(0); },
    async destroy() { await Promise.all((await list()).map(destroy)); },
  };
  for (const task of process.argv.slice(2)) await tasks[task]!();`;

function makeProject(t: TestContext, server = 'http://127.0.0.1:8080') {
  const folder = evidenceFolder('ippool-orchestrator-');
  t.after(() => discard(folder));
  const files = {
    'package.json': '{"type":"module"}',
    'orchestrator.ts': ORCHESTRATOR.replace('http://127.0.0.1:8080', server),
    'vmm.ts': VMM,
    'main.ts': MAIN,
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  for (const name of ['node_modules', 'vms']) mkdirSync(join(folder, name));
  return folder;
}

async function node(args: readonly string[], options: object) {
  await promisify(execFile)(process.execPath, args, { timeout: LIMIT_MS, ...options }).catch(({ message, stdout }) =>
    assert.fail(message + stdout),
  );
}

describe(PAGE, () => {
  it("the client guide's orchestrator has at most 40 lines", () => {
    assert.ok(ORCHESTRATOR.trimEnd().split('\n').length <= 40);
  });

  it("the client guide's orchestrator, and an import of ippool, compile without skipLibCheck", async (t) => {
    const folder = makeProject(t);
    const [tsc, installed] = [join(ROOT, 'node_modules/typescript/bin/tsc'), join(folder, 'node_modules/ippool')];
    await node([tsc, '-p', 'tsconfig.build.json', '--outDir', join(installed, 'dist')], { cwd: ROOT });
    cpSync(join(ROOT, 'package.json'), join(installed, 'package.json'));
    for (const name of ['typebox', '@types'])
      symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
    writeFileSync(join(folder, 'library.ts'), "export { open } from 'ippool';");
    const flags = '--noEmit --strict --module nodenext --allowImportingTsExtensions --types node'.split(' ');
    await node([join(ROOT, 'node_modules/typescript-7/bin/tsc'), ...flags, 'main.ts', 'library.ts'], { cwd: folder });
  });

  it("with 50 VMs in parallel and kill -9 of either side, the guide's orchestrator shares no address, and its clean-up leaves none", async (t) => {
    const [port] = await freePorts(1);
    const folder = makeProject(t, `http://127.0.0.1:${port}`);
    symlinkSync(ROOT, join(folder, 'node_modules/ippool'));
    const vms = join(folder, 'vms');
    const serve = () => startServer({ port, args: ['--data', join(folder, 'data'), '--network', NETWORK] });
    const main = ['--import', 'tsx', join(folder, 'main.ts')];
    const options = { cwd: ROOT, env: { ...process.env, VMS: vms } };
    let server = await serve();
    const restart = async () => {
      server.child.kill('SIGKILL');
      await server.exited;
      server = await serve();
    };
    const churn = spawn(process.execPath, [...main, 'churn'], options);
    try {
      let [lives, errors] = [0, ''];
      churn.stdout.on('data', ({ length }) => (lives += length));
      churn.stderr.on('data', (text) => (errors += text));
      const closed = once(churn, 'close');
      const progress = async () => {
        const goal = lives + 100;
        await until('100 more VMs have come and gone', () => lives >= goal || churn.exitCode !== null);
        assert.equal(churn.exitCode, null, errors);
      };
      for (let kills = 0; kills < 5; kills++) await progress().then(restart);
      await progress();
      churn.kill('SIGKILL');
      await closed;
      await restart();

      /** Runs tasks of main.ts. Then exactly the existing VMs must have allocations; returns their number. */
      const countAfter = async (...tasks: string[]) => {
        await node([...main, ...tasks], options);
        const allocations = await (await fetch(`${server.url}/api/v1/allocations`)).json();
        assert.deepEqual(
          allocations.map(({ ip, vm_id }) => `${ip} ${vm_id}`).sort(),
          readdirSync(vms)
            .map((ip) => `${ip} ${readlinkSync(join(vms, ip))}`)
            .sort(),
        );
        return allocations.length;
      };
      assert.equal(await countAfter('cleanUp', 'fill'), 61);
      assert.equal(await countAfter('crash', 'cleanUp'), 2);
      assert.equal(await countAfter('destroy'), 0);
    } finally {
      churn.kill('SIGKILL');
      await server.kill('SIGKILL');
    }
  });
});
