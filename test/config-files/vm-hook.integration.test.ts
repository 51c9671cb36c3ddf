import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, afterEach, before, describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { copyShellExample } from '../docs/shell-example.ts';
import { runCli } from '../support/cli.ts';
import { type Server, startServer } from '../support/server.ts';
import { missingTools } from '../support/programs/tools.ts';
import { type Env, forward, freePort, ipIn, runHook, startHookSite } from './hook-run.ts';

describe('config/vm-hook.sh', { skip: missingTools({ curl: 'curl' }) }, () => {
  let folder: string;
  let server: Server;
  before(async () => {
    ({ folder, server } = await startHookSite());
  });
  after(async () => {
    await server.kill('SIGKILL');
    await rm(folder, { recursive: true, force: true });
  });

  // The hook would warn of the responses that a test has saved for a server of its own.
  afterEach(async () => {
    const paths = await readdir(folder, { recursive: true });
    const others = paths.filter((path) => /\/http[^/]*$/.test(path) && !path.endsWith(encodeURIComponent(server.url)));
    for (const path of others) await rm(join(folder, path), { recursive: true });
  });

  const hook = (...args: string[]) => runHook({ folder, url: server.url }, args);
  const hookWith = (env: Env, ...args: string[]) => runHook({ folder, url: server.url, env }, args);
  const call = (method: string, path: string, body?: object) => {
    const json = { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    return fetch(new URL(`/api/v1/ip/${path}`, server.url), { method, ...(body && json) });
  };
  const allocations = async () => (await (await call('GET', 'allocations')).json()) as unknown[];

  it('vm-hook.sh prints the address as shell variables, and the same address for a repeated start', async () => {
    const first = await hook('start', 'vm-1', 'web-1');
    assert.equal(first.stderr, '');
    assert.equal(first.code, 0);
    assert.equal(first.stdout, "IP='10.9.8.2'\nGATEWAY='10.9.8.1'\nPREFIX_LENGTH=29\nNETWORK='10.9.8.0/29'\n");
    assert.deepEqual(await hook('start', 'vm-1', 'web-1'), first);
    assert.deepEqual(await hook('start', 'vm-1'), first);
  });

  it('"vm-hook.sh start" records the VM\'s host name in the allocation', async () => {
    await hook('start', 'vm-1', 'web-1');
    const { hostname } = (await (await call('GET', 'vm-1')).json()) as { hostname: string };
    assert.equal(hostname, 'web-1');
  });

  it('vm-hook.sh keeps the address on stop and releases it on destroy, which may be repeated', async () => {
    const done = { code: 0, stdout: '', stderr: '' };
    assert.deepEqual(await hook('stop', 'vm-1'), done);
    assert.equal((await allocations()).length, 1);
    assert.deepEqual(await hookWith({ IPPOOL_RELEASE: 'never' }, 'destroy', 'vm-1'), done);
    assert.equal((await allocations()).length, 1);
    assert.deepEqual(await hook('destroy', 'vm-1'), done);
    assert.equal((await allocations()).length, 0);
    assert.deepEqual(await hook('destroy', 'vm-1'), done);
  });

  it("with IPPOOL_RELEASE=stop, vm-hook.sh releases a VM's address when the VM stops", async () => {
    await hook('start', 'vm-1');
    assert.equal((await hookWith({ IPPOOL_RELEASE: 'stop' }, 'stop', 'vm-1')).code, 0);
    assert.equal((await allocations()).length, 0);
    assert.equal((await hookWith({ IPPOOL_RELEASE: 'yes' }, 'stop', 'vm-1')).code, 2);
  });

  it("vm-hook.sh prints the server's warnings on standard error, and still succeeds", async () => {
    const env = { IPPOOL_MAC: '52:54:00:00:00:09' };
    await hookWith(env, 'start', 'a');
    const { code, stderr } = await hookWith(env, 'start', 'b');
    for (const vm of ['a', 'b']) await hook('destroy', vm);
    assert.equal(code, 0);
    assert.match(stderr, /^ippool: warning: MAC 52:54:00:00:00:09 of b is also used by a /);
  });

  it('vm-hook.sh prints a warning with quotes without backslashes', async (t) => {
    const client = new Client({ server: server.url });
    await client.networks.add({ name: 'back', cidr: '10.9.9.0/24', gateway: 'first', unique_mac: true });
    const nics = [
      { name: 'eth0', networks: ['default'], primary: true },
      { name: 'eth1', networks: ['back'], mac: '52:54:00:00:00:09' },
    ];
    await client.vms.set('a', { nics });
    t.after(() => hook('destroy', 'a').then(() => client.networks.remove('back')));
    assert.match((await hook('start', 'a')).stderr, /^ippool: warning: .* does not serve NIC "eth0": /);
  });

  it('vm-hook.sh warns if an imported address with its MAC was meant for the VM', async (t) => {
    const site = await startServer({ args: ['--memory', '--network', '10.0.1.0/24'] });
    t.after(() => site.stop());
    const file = join(folder, 'ethers');
    await writeFile(file, '52:54:00:00:01:50 10.0.1.50\n');
    assert.equal((await runCli(['import', file, '--server', site.url])).code, 0);
    await rm(file);
    const env = { IPPOOL_MAC: '52:54:00:00:01:50' };
    const { stdout, stderr } = await runHook({ folder, url: site.url, env }, ['start', 'alder']);
    assert.equal(ipIn(stdout), '10.0.1.2');
    assert.match(stderr, /^ippool: warning: .*10\.0\.1\.50.*\n$/);
  });

  it('vm-hook.sh derives a valid host name from any VM name', async () => {
    for (const [name, expected] of [
      ['My VM_1', 'My-VM-1'],
      ['web.example.', 'web.example'],
      ['-"$(id)"\\', 'id'],
      ['ü', undefined],
      [`${'a'.repeat(70)}.b`, `${'a'.repeat(63)}.b`],
    ]) {
      assert.equal((await hook('start', 'vm-name', name ?? '')).code, 0);
      const { hostname } = (await (await call('GET', 'vm-name')).json()) as { hostname?: string };
      assert.equal(hostname, expected);
      await hook('destroy', 'vm-name');
    }
  });

  it('vm-hook.sh allocates addresses in two networks for a NIC with a MAC, and releases all at once', async () => {
    const env = { IPPOOL_VM_NETWORK: 'default,six', IPPOOL_NIC: 'eth1', IPPOOL_MAC: '52:54:00:00:00:07' };
    const { stdout, stderr } = await hookWith(env, 'start', 'vm-dual');
    assert.match(
      stdout,
      /^IP='10\.9\.8\.\d'\nGATEWAY='10\.9\.8\.1'\nPREFIX_LENGTH=29\nNETWORK='10\.9\.8\.0\/29'\nIP_2='fd00:9::2'\nGATEWAY_2=''\nPREFIX_LENGTH_2=64\nNETWORK_2='fd00:9::\/64'\n$/,
      stderr,
    );
    const list = async () => (await fetch(`${server.url}/api/v1/allocations?vm_id=vm-dual`)).json();
    const found = (await list()) as { nic: string; mac: string }[];
    assert.deepEqual(
      found.map(({ nic, mac }) => [nic, mac]),
      [
        ['eth1', '52:54:00:00:00:07'],
        ['eth1', '52:54:00:00:00:07'],
      ],
    );
    assert.equal((await hook('destroy', 'vm-dual')).code, 0);
    assert.deepEqual(await list(), []);
  });

  it('vm-hook.sh refuses IPPOOL_NETWORK without its successor, instead of allocating in the default network', async () => {
    const before = await allocations();
    const { code, stderr } = await hookWith({ IPPOOL_NETWORK: 'six' }, 'start', 'vm-former');
    assert.equal(code, 2);
    assert.match(stderr, /rename it to IPPOOL_VM_NETWORK/);
    assert.deepEqual(await allocations(), before);
  });

  it('vm-hook.sh prefers IPPOOL_HYPERVISOR and IPPOOL_VM_NETWORK to the variables that the server reads too', async () => {
    const forServer = { IPPOOL_HOST: 'not a name', IPPOOL_NETWORK: '192.0.2.0/24' };
    const env = { ...forServer, IPPOOL_HYPERVISOR: 'hv1', IPPOOL_VM_NETWORK: 'six' };
    const { stdout, stderr } = await hookWith(env, 'start', 'vm-new');
    assert.equal(stderr, '');
    assert.match(ipIn(stdout), /^fd00:9::/);

    assert.match(
      (await hookWith({ IPPOOL_HYPERVISOR: 'hv2' }, 'destroy', 'vm-new')).stderr,
      /IPPOOL_HYPERVISOR to hv1 /,
    );
    assert.deepEqual(await hookWith(env, 'destroy', 'vm-new'), { code: 0, stdout: '', stderr: '' });
  });

  it('vm-hook.sh names the variable that has an invalid value', async () => {
    for (const [name, value] of Object.entries({
      IPPOOL_HYPERVISOR: 'a b',
      IPPOOL_NIC: 'eth 0',
      IPPOOL_MAC: 'none',
      IPPOOL_VM_NETWORK: 'default+',
    })) {
      const { code, stderr } = await hookWith({ [name]: value }, 'start', 'a');
      assert.equal(code, 1);
      assert.ok(stderr.startsWith(`ippool: ${name} is invalid: `), stderr);
    }
  });

  it('a migrated VM keeps its address when the source host runs "vm-hook.sh destroy" after the migration', async () => {
    const a = { IPPOOL_HYPERVISOR: 'a' };
    const b = { IPPOOL_HYPERVISOR: 'b' };
    const ip = ipIn((await hookWith(a, 'start', 'vm-m')).stdout);
    assert.equal(ipIn((await hookWith(b, 'migrate-begin', 'vm-m')).stdout), ip);
    assert.equal(ipIn((await hookWith(b, 'start', 'vm-m')).stdout), ip);
    assert.equal((await hookWith(a, 'destroy', 'vm-m')).code, 0);
    assert.equal((await call('GET', 'vm-m')).status, 200);
    assert.equal((await hookWith(b, 'destroy', 'vm-m')).code, 0);
    assert.equal((await call('GET', 'vm-m')).status, 404);
  });

  it('vm-hook.sh warns that it released nothing if ippool has the VM on another host or with another address', async () => {
    const ip = ipIn((await hookWith({ IPPOOL_HYPERVISOR: 'hv1' }, 'start', 'vm-h')).stdout);
    for (const verb of ['stop', 'destroy']) {
      const { code, stdout, stderr } = await hookWith(
        { IPPOOL_HYPERVISOR: 'hv1.example.test', IPPOOL_RELEASE: 'stop' },
        verb,
        'vm-h',
      );
      assert.deepEqual([code, stdout], [0, '']);
      assert.match(
        stderr,
        /^ippool: warning: Nothing was released: .* not on hv1\.example\.test\. .*IPPOOL_HYPERVISOR to hv1 /,
      );
    }
    const late = await hookWith({ IPPOOL_HYPERVISOR: 'hv1' }, 'destroy', 'vm-h', '10.9.8.1');
    assert.equal(late.code, 0);
    assert.match(late.stderr, /^ippool: warning: .*10\.9\.8\.1/);
    assert.equal((await hookWith({ IPPOOL_HYPERVISOR: 'hv1' }, 'destroy', 'vm-h', ip)).stderr, '');
    assert.deepEqual(await allocations(), []);
  });

  it('vm-hook.sh starts a VM with the address set by "vm set --replace", even if the VM\'s addresses are released on stop', async (t) => {
    const own = await startServer({ args: ['--memory', '--network', '10.9.7.0/24'] });
    t.after(() => own.kill('SIGKILL'));
    const run = async (verb: string) =>
      ipIn((await runHook({ folder, url: own.url, env: { IPPOOL_RELEASE: 'stop' } }, [verb, 'vm-r'])).stdout);
    await run('start');
    const replaced = await runCli(['vm', 'set', 'vm-r', '--ip', '10.9.7.200', '--replace', '--server', own.url]);
    assert.equal(replaced.code, 0, replaced.stderr);
    await run('stop');
    assert.equal(await run('start'), '10.9.7.200');
  });

  it('with IPPOOL_MAC=auto, vm-hook.sh prints the MAC that ippool has chosen for each address', async () => {
    const env = { IPPOOL_MAC: 'auto', IPPOOL_VM_NETWORK: 'default,six' };
    for (const verb of ['start', 'start', 'migrate-begin', 'migrate-end']) {
      const { stdout } = await hookWith(env, verb, 'vm-auto');
      const stored = (await (await fetch(`${server.url}/api/v1/allocations?vm_id=vm-auto`)).json()) as {
        mac: string;
      }[];
      assert.deepEqual(stdout.match(/^MAC.*/gm), [`MAC='${stored[0]?.mac}'`, `MAC_2='${stored[1]?.mac}'`]);
    }
    await hook('destroy', 'vm-auto');
  });

  it("vm-hook.sh prints the variable FIXED_MAC only if the network's settings require a specific MAC for the allocated address", async (t) => {
    const own = await startServer({ args: ['--memory'] });
    t.after(() => own.kill('SIGKILL'));
    const client = new Client({ server: own.url });
    await client.networks.add({
      name: 'rented',
      cidr: '10.7.0.0/29',
      fixed_macs: { '10.7.0.2': '00:50:56:00:00:01' },
    });
    await client.allocations.create({ network: 'default', vm_id: 'labeled', labels: { fixed_mac: 'aa' } });
    const start = async (vm: string, IPPOOL_VM_NETWORK: string) =>
      (await runHook({ folder, url: own.url, env: { IPPOOL_VM_NETWORK } }, ['start', vm])).stdout.match(/^.*MAC.*$/gm);
    assert.deepEqual(await start('a', 'rented'), ["FIXED_MAC='00:50:56:00:00:01'"]);
    assert.deepEqual(await start('a', 'default,rented'), ["FIXED_MAC_2='00:50:56:00:00:01'"]);
    assert.equal(await start('b', 'rented'), null);
    assert.equal(await start('labeled', 'default'), null);
  });

  it("vm-hook.sh records each VM's hypervisor, so that reclaiming one hypervisor's leaked addresses does not affect VMs on other hypervisors", async (t) => {
    const own = await startServer({ args: ['--memory'] });
    t.after(() => own.kill('SIGKILL'));
    for (const [vm, IPPOOL_HYPERVISOR] of Object.entries({ kept: 'h1', gone: 'h1', other: 'h2' })) {
      await runHook({ folder, url: own.url, env: { IPPOOL_HYPERVISOR } }, ['start', vm]);
    }
    const client = new Client({ server: own.url });
    for (let run = 0; run < 2; run++) {
      await client.reconcile({ host: 'h1', live: ['kept'], grace_seconds: 0, dry_run: false });
    }
    const left = [];
    for await (const { vm_id } of client.allocations.list()) left.push(vm_id);
    assert.deepEqual(left, ['kept', 'other']);
  });

  it('vm-hook.sh quotes an invalid VM ID in its error, and names the kind of character that is not allowed', async () => {
    for (const [id, fault] of [
      ['Windows 11', '"Windows 11" contains a space'],
      ['web\r', '"web\\r" contains a carriage return'],
      ['a\nb', '"a\\nb" contains a line feed'],
    ] as const) {
      const { stderr } = await hook('start', id);
      assert.ok(stderr.includes(fault), stderr);
    }
  });

  it('a late "vm-hook.sh destroy" for a VM\'s former address does not release the VM\'s newer address', async () => {
    const old = ipIn((await hook('start', 'vm-2')).stdout);
    await hook('destroy', 'vm-2', old);
    assert.equal((await call('POST', 'allocate', { vm_id: 'other' })).status, 201);
    await fetch(`${server.url}/api/v1/networks/default`, {
      method: 'PATCH',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ excluded: [old] }),
    });
    const newer = ipIn((await hook('start', 'vm-2')).stdout);
    await fetch(`${server.url}/api/v1/networks/default`, {
      method: 'PATCH',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ excluded: [] }),
    });
    assert.notEqual(newer, old);
    await call('DELETE', 'release/other');
    assert.equal((await hook('destroy', 'vm-2', old)).code, 0);
    assert.equal((await allocations()).length, 1);
    assert.equal((await hook('destroy', 'vm-2', newer)).code, 0);
    assert.equal((await allocations()).length, 0);
  });

  it("vm-hook.sh refuses to start a VM and prints the server's error if the network has no free address", async () => {
    for (const id of ['a', 'b', 'c', 'd', 'e']) {
      assert.equal((await call('POST', 'allocate', { vm_id: id })).status, 201);
    }
    const { code, stdout, stderr } = await hookWith({ IPPOOL_SECONDS: '1' }, 'start', 'f');
    const { error } = (await (await call('POST', 'allocate', { vm_id: 'f' })).json()) as { error: string };
    assert.deepEqual([code, stdout], [1, '']);
    assert.ok(stderr.startsWith(`ippool: ${error}. The network default is full`), stderr);
    for (const id of ['a', 'b', 'c', 'd', 'e']) assert.equal((await call('DELETE', `release/${id}`)).status, 200);
  });

  const nasty = [
    '../stats',
    '..',
    '-X',
    '@/etc/passwd',
    '"},{"',
    '$(touch harm)',
    "';touch harm;'",
    'a\nb',
    '%2F',
    '?ip=',
  ];
  for (const id of nasty) {
    it(`vm-hook.sh refuses the id ${JSON.stringify(id)} and changes nothing`, async () => {
      for (const { code, stdout, stderr } of await Promise.all([hook('start', id), hook('destroy', id)])) {
        assert.deepEqual([code, stdout], [1, ''], stderr);
        assert.match(stderr, /^ippool: \S/);
      }
      assert.equal((await allocations()).length, 0);
      assert.deepEqual(await readdir(folder), ['run']);
    });
  }

  for (const args of [
    [],
    ['start'],
    ['start', ''],
    ['restart', 'vm-1'],
    ['offer', 'vm-1'],
    ['start', 'vm-1', 'name', 'more'],
  ]) {
    it(`vm-hook.sh reports ${JSON.stringify(args)} as invalid usage`, async () => {
      assert.equal((await hook(...args)).code, 2);
    });
  }

  it('vm-hook.sh --help explains its commands and variables', async () => {
    const { code, stdout } = await hook('--help');
    assert.equal(code, 0);
    assert.match(stdout, /^Allocates an address.*migrate-begin VM_ID.*\nIPPOOL_RUN_DIR .*invalid usage\.\n$/s);
  });

  it('vm-hook.sh destroy fails on a 404 that comes from a wrong URL, not from a missing allocation', async () => {
    const { code } = await runHook({ folder, url: `${server.url}/elsewhere` }, ['destroy', 'vm-1']);
    assert.equal(code, 1);
  });

  it('vm-hook.sh retries after a connection failure or an HTTP 502 response, and succeeds once the server is up', async (t) => {
    const port = await freePort();
    const outcome = runHook({ folder, url: `http://127.0.0.1:${port}/`, seconds: '20' }, ['start', 'vm-late']);
    // The first attempt finds no listener, the next one a proxy without a service, and a later one the service.
    let attempts = 0;
    const proxy = createServer((request, response) => {
      if (attempts++ === 0) response.writeHead(502).end('<html>Bad Gateway</html>');
      else forward(server.url, request, response);
    });
    t.after(() => proxy.close());
    const late = setTimeout(() => proxy.listen(port, '127.0.0.1'), 500);
    t.after(() => clearTimeout(late));
    const { code, stdout, stderr } = await outcome;
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^IP='10\.9\.8\.\d'\nGATEWAY='10\.9\.8\.1'\n/);
    assert.equal(attempts, 2);
    assert.equal((await hook('destroy', 'vm-late')).code, 0);
  });

  it('vm-hook.sh refuses to start a VM if the server remains unreachable', async () => {
    const url = `http://127.0.0.1:${await freePort()}`;
    const { code, stdout, stderr } = await runHook({ folder, url, seconds: '1' }, ['start', 'vm-1']);
    assert.deepEqual([code, stdout], [1, '']);
    assert.ok(stderr.endsWith(`ippool: no response from ${url}\n`), stderr);
  });

  it('vm-hook.sh prints only the variables of addresses, and writes only responses, whatever the answer says', async (t) => {
    let body = '';
    const other = createServer((_, response) => response.end(body));
    await once(other.listen(0, '127.0.0.1'), 'listening');
    t.after(() => other.close());
    const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;

    const good = "ippool ok\nset IP='10.0.0.2'\n";
    for (body of ['{"ip":"10.0.0.2"}', `${good}set IP_2='';id;''`, `${good}set IP_2;id;X=1`, `${good}set IP='`]) {
      const { code, stdout } = await runHook({ folder, url }, ['start', 'vm-1']);
      assert.deepEqual([code, stdout], [1, ''], body);
    }

    body = `${good}set PATH='/'\nsay id\nsave ../harm.json x\nsave harm x\nfly away\n`;
    assert.deepEqual(await runHook({ folder, url }, ['start', 'vm-1']), {
      code: 0,
      stdout: "IP='10.0.0.2'\n",
      stderr: '',
    });
    assert.deepEqual(
      (await readdir(folder, { recursive: true })).filter((name) => name.includes('harm')),
      [],
    );
  });

  /** A port that leads to ippool until `answerWith` puts another program there, which answers every request with 200. */
  async function startSharedPort(t: TestContext) {
    let page: string | undefined;
    const port = createServer((request, response) => {
      if (page === undefined) forward(server.url, request, response);
      else response.end(page);
    });
    await once(port.listen(0, '127.0.0.1'), 'listening');
    t.after(() => port.close());
    const url = `http://127.0.0.1:${(port.address() as AddressInfo).port}`;
    return { url, answerWith: (text: string) => (page = text) };
  }
  const OTHER_PAGES = ['<h1>It works!</h1>', '{"results":[]}', ''];

  async function filesIn(path: string): Promise<Record<string, string>> {
    const names = (await readdir(path, { recursive: true })).filter((name) => name.endsWith('.json'));
    return Object.fromEntries(
      await Promise.all(names.map(async (name) => [name, await readFile(join(path, name), 'utf8')])),
    );
  }

  it('if another program answers with 200, vm-hook.sh fails, and leaves the saved responses as they are', async (t) => {
    const { url, answerWith } = await startSharedPort(t);
    const env = { IPPOOL_RUN_DIR: join(folder, 'other-program'), IPPOOL_VM_NETWORK: 'six' };
    const stdin = '<domain><uuid>3c9f6a0e-6f3c-4a6e-9d0e-6f1f7d1b2c3d</uuid></domain>';
    const attempt = (line: string) => runHook({ folder, url, env, stdin }, line.split(' '));
    assert.equal((await attempt('start running')).code, 0);
    t.after(() => hook('destroy', 'running'));
    const saved = await filesIn(env.IPPOOL_RUN_DIR);

    for (const page of OTHER_PAGES) {
      answerWith(page);
      for (const line of ['start running', 'start new', 'web prepare begin -', 'destroy running fd00:9::dead']) {
        const { code, stdout, stderr } = await attempt(line);
        assert.deepEqual(await filesIn(env.IPPOOL_RUN_DIR), saved, line);
        assert.deepEqual([code, stdout], [1, ''], line);
        assert.match(stderr, /is not from ippool: check IPPOOL_URL/);
      }
    }
  });

  it(
    "if another program answers with 200, the shell example keeps the VM's saved response",
    { skip: missingTools({ jq: 'jq' }) },
    async (t) => {
      const { url, answerWith } = await startSharedPort(t);
      const example = join(folder, 'example');
      copyShellExample(example);
      await mkdir(join(example, 'vms/web'), { recursive: true });
      await writeFile(join(example, 'vms/web/allocation.json'), '{"vm_id":"web","ip":"10.9.8.6"}\n');
      await writeFile(join(example, 'qemu-system-x86_64'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
      const saved = await filesIn(example);

      const surroundings = { folder, url, wrapper: join(example, 'start-vm.sh') };
      const env = { PATH: `${example}:${process.env.PATH}` };
      for (const page of OTHER_PAGES.toReversed()) {
        answerWith(page);
        const { code, stderr } = await runHook({ ...surroundings, env }, ['web']);
        assert.deepEqual([code, await filesIn(example)], [1, saved]);
        assert.match(stderr, /is not from ippool\. Check IPPOOL_URL/);
      }
    },
  );
});
