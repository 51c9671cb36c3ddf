// Compiles and runs examples/typescript in a project that depends on ippool. sidecar.integration.test.ts runs it with QEMU.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../src/client/client.ts';
import { forward } from '../config-files/hook-run.ts';
import { discard, evidenceFolder } from '../support/evidence.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { freePorts } from '../support/programs/etcd.ts';
import { startServer } from '../support/server.ts';
import { sized } from '../support/size.ts';
import { until } from '../support/until.ts';

const PAGE = 'docs/guides/client.md';
const ROOT = fileURLToPath(new URL('../../', import.meta.url));
/** It has 61 addresses for VMs, so 50 VMs soon get each other's former addresses. */
const NETWORK = '10.7.0.0/26';

/** A VM is a symbolic link from its address to its allocation, so two VMs cannot have one address, and VMs survive the orchestrator. */
const VMM = `
  import assert from 'node:assert/strict';
  import { readdirSync, readlinkSync, symlinkSync, unlinkSync } from 'node:fs';

  export const FOLDER = import.meta.dirname + '/state';
  const folder = import.meta.dirname + '/vms/';
  export const list = () => readdirSync(folder).map((ip) => JSON.parse(readlinkSync(folder + ip)));
  export const find = (id) => list().find(({ vm_id }) => vm_id === id);

  export function boot(id, allocation) {
    const before = find(id);
    if (before === undefined) symlinkSync(JSON.stringify(allocation), folder + allocation.ip);
    else assert.equal(allocation.ip, before.ip);
  }
  export function remove(id) {
    const vm = find(id);
    if (vm) unlinkSync(folder + vm.ip);
  }`;

const TASKS = `
  import assert from 'node:assert/strict';
  import { cleanUp, create, destroy, start } from './orchestrator.ts';
  import { list, remove } from './vmm.ts';

  const tasks = {
    churn: () => Promise.all(Array.from({ length: 50 }, async () => {
      for (;;) {
        const id = (await create()) ?? assert.fail('the pool is full');
        await start(id);
        await destroy(id);
        process.stdout.write('.');
      }
    })),
    async fill() { while (await create()); },
    async crash() { for (const { vm_id } of list().slice(2)) remove(vm_id); },
    async cleanUp() { await cleanUp(0); await cleanUp(0); },
    async destroy() { await Promise.all(list().map(({ vm_id }) => destroy(vm_id))); },
  };
  for (const task of process.argv.slice(2)) await tasks[task]!();`;

/** @param files are added to those of the example, or replace them */
function makeProject(t: TestContext, files: Record<string, string> = {}) {
  const folder = evidenceFolder('ippool-orchestrator-');
  t.after(() => discard(folder));
  cpSync(join(ROOT, 'examples/typescript'), folder, { recursive: true });
  for (const [name, content] of Object.entries({ 'package.json': '{"type":"module"}', ...files })) {
    writeFileSync(join(folder, name), content);
  }
  for (const name of ['node_modules', 'vms']) mkdirSync(join(folder, name));
  return folder;
}

/** A copy of the example whose VMs are symbolic links. */
function makeHost(t: TestContext, url: string) {
  const folder = makeProject(t, { 'vmm.ts': VMM, 'tasks.ts': TASKS });
  symlinkSync(ROOT, join(folder, 'node_modules/ippool'));
  const options = { cwd: ROOT, env: { ...process.env, IPPOOL_URL: url } };
  const main = (...args: string[]) => node([join(folder, 'main.ts'), ...args], options);
  return { folder, options, main };
}

async function node(args: readonly string[], options: object) {
  await promisify(execFile)(process.execPath, args, { timeout: LIMIT_MS, ...options }).catch(({ message, stdout }) =>
    assert.fail(message + stdout),
  );
}

describe(PAGE, () => {
  it("the client guide's orchestrator, and an import of ippool, compile without skipLibCheck", async (t) => {
    const folder = makeProject(t);
    const tsc = join(ROOT, 'node_modules/typescript-7/bin/tsc');
    const installed = join(folder, 'node_modules/ippool');
    await node([tsc, '-p', 'tsconfig.build.json', '--outDir', join(installed, 'dist')], { cwd: ROOT });
    cpSync(join(ROOT, 'package.json'), join(installed, 'package.json'));
    for (const name of ['typebox', '@types']) {
      symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
    }
    writeFileSync(join(folder, 'library.ts'), "export { open } from 'ippool';");
    const flags = '--noEmit --strict --module nodenext --allowImportingTsExtensions --types node'.split(' ');
    await node([tsc, ...flags, 'main.ts', 'library.ts'], { cwd: folder });
  });

  it("with 50 VMs in parallel and kill -9 of either side, the guide's orchestrator shares no address, and its clean-up leaves none", async (t) => {
    const [port] = await freePorts(1);
    const { folder, options } = makeHost(t, `http://127.0.0.1:${port}`);
    const vms = join(folder, 'vms');
    const serve = () => startServer({ port, args: ['--data', join(folder, 'data'), '--network', NETWORK] });
    const main = [join(folder, 'tasks.ts')];
    let server = await serve();
    const restart = async () => {
      server.child.kill('SIGKILL');
      await server.exited;
      server = await serve();
    };
    const churn = spawn(process.execPath, [...main, 'churn'], options);
    try {
      let lives = 0;
      let errors = '';
      churn.stdout.on('data', ({ length }) => (lives += length));
      churn.stderr.on('data', (text) => (errors += text));
      const closed = once(churn, 'close');
      const progress = async () => {
        const goal = lives + sized(50, 100);
        await until('more VMs have come and gone', () => lives >= goal || churn.exitCode !== null);
        assert.equal(churn.exitCode, null, errors);
      };
      for (let kills = 0; kills < 5; kills++) await progress().then(restart);
      await progress();
      churn.kill('SIGKILL');
      await closed;
      await restart();

      /** Runs tasks of tasks.ts. Then exactly the existing VMs must have allocations; returns their number. */
      const countAfter = async (...tasks: string[]) => {
        await node([...main, ...tasks], options);
        const allocations = await (await fetch(`${server.url}/api/v1/allocations`)).json();
        assert.deepEqual(
          allocations.map(({ ip, vm_id }) => `${ip} ${vm_id}`).sort(),
          readdirSync(vms)
            .map((ip) => `${ip} ${JSON.parse(readlinkSync(join(vms, ip))).vm_id}`)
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

  it('a copy of the orchestrator refuses a VM of another host until it takes it over, and the clean-up fails on a shared address', async (t) => {
    const [port] = await freePorts(1);
    const [hv1, hv2] = [1, 2].map(() => makeHost(t, `http://127.0.0.1:${port}`));
    const serve = (data: string) => startServer({ port, args: ['--data', join(hv1.folder, data)] });
    let server = await serve('data');
    try {
      await hv1.main('start', 'web1');
      await assert.rejects(hv2.main('start', 'web1'), /web1 runs on host/);
      await hv2.main('take-over', 'web1');
      await hv1.main('destroy', 'web1');
      assert.equal((await (await fetch(`${server.url}/api/v1/ip/web1`)).json()).ip, '172.16.0.2');

      await server.kill('SIGKILL');
      server = await serve('empty');
      await hv1.main('start', 'early');
      await assert.rejects(hv2.main('clean-up'), /^(?=.*web1)(?=.*early).*172\.16\.0\.2/m);
    } finally {
      await server.kill('SIGKILL');
    }
  });

  it('the orchestrator sends its list before each attempt to allocate, and starts a VM although the list is refused', async (t) => {
    const ippool = await startServer({ args: ['--memory'] });
    t.after(() => ippool.kill('SIGKILL'));
    const calls: string[] = [];
    const failures = [503, undefined, 503, 403];
    const proxy = createServer((request, response) => {
      calls.push(basename(request.url!));
      const status = failures.shift();
      if (status) response.writeHead(status).end();
      else forward(ippool.url, request, response);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    t.after(() => proxy.close().closeAllConnections());

    // ippool has lost this VM.
    const { folder, main } = makeHost(t, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
    symlinkSync(JSON.stringify({ vm_id: 'web1', ip: '172.16.0.2' }), join(folder, 'vms/172.16.0.2'));
    await main('start', 'web2');
    assert.deepEqual(calls, ['reconcile', 'reconcile', 'allocate', 'reconcile', 'allocate']);
    assert.deepEqual(readdirSync(join(folder, 'vms')), ['172.16.0.2', '172.16.0.3']);
  });

  it('the orchestrator boots no VM on the address of a running guest, even if a restore has given it that address', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.kill('SIGKILL'));
    const { folder, main } = makeHost(t, server.url);
    const { ip } = await new Client({ server: server.url }).ip.allocate({ vm_id: 'old' });
    symlinkSync(JSON.stringify({ vm_id: 'new', ip, running: true }), join(folder, 'vms', ip));

    await assert.rejects(main('start', 'old'), /ippool release 172\.16\.0\.2/);

    // ippool now refuses the list, because its only known VM is recorded for another host.
    const client = new Client({ server: server.url });
    await client.ip.allocate({ vm_id: 'old', host: readFileSync(join(folder, 'state/.host'), 'utf8').trim() });
    const moved = await client.ip.allocate({ vm_id: 'moved', host: 'hv2' });
    symlinkSync(JSON.stringify(moved), join(folder, 'vms', moved.ip));
    await assert.rejects(main('start', 'old'), /Cannot start old/);
  });

  it('in an empty folder, the orchestrator takes IPPOOL_HYPERVISOR only if that host has no VMs', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.kill('SIGKILL'));
    const mounted = makeHost(t, server.url);
    const unmounted = makeHost(t, server.url);
    Object.assign(mounted.options.env, { IPPOOL_HYPERVISOR: 'hv1', IPPOOL_HOST: '0.0.0.0' });
    Object.assign(unmounted.options.env, { IPPOOL_HYPERVISOR: 'hv1' });

    await mounted.main('create');
    await assert.rejects(unmounted.main('create'), /ippool has VMs of hv1/);
    await assert.rejects(unmounted.main('clean-up'), /\.host is missing/);
  });

  it('the orchestrator advises NODE_EXTRA_CA_CERTS for an unknown CA, but not for a certificate for another host name', async (t) => {
    const { ca, cert, key } = makeCertificates(join(makeProject(t), 'tls'), { names: 'DNS:other.example' });
    const server = createTlsServer({ cert: readFileSync(cert), key: readFileSync(key) });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    const { options, main } = makeHost(t, `https://127.0.0.1:${(server.address() as AddressInfo).port}`);

    await assert.rejects(main('clean-up'), /set NODE_EXTRA_CA_CERTS/);

    // The error has another code if the server sends its CA too.
    server.setSecureContext({ cert: Buffer.concat([readFileSync(cert), readFileSync(ca)]), key: readFileSync(key) });
    await assert.rejects(main('clean-up'), /self-signed.*set NODE_EXTRA_CA_CERTS/s);

    Object.assign(options.env, { NODE_EXTRA_CA_CERTS: ca });
    await assert.rejects(main('clean-up'), /^(?!.*NODE_EXTRA_CA_CERTS).*does not match/s);
  });

  it('the orchestrator repeats a request that the server accepts but never answers', async (t) => {
    let requests = 0;
    const server = createServer((_, response) => {
      if (++requests > 1) response.setHeader('Content-Type', 'application/json').end('{}');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    await makeHost(t, `http://127.0.0.1:${(server.address() as AddressInfo).port}`).main('destroy', 'web1');
    assert.equal(requests, 2);
  });
});
