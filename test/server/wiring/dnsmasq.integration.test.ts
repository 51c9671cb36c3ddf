// What `serve --dnsmasq` writes, without a dnsmasq. test/features/hypervisors/dnsmasq/ has the tests with one.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import request from 'supertest';
import { type Running, start } from '../../../src/server/wiring/compose.ts';
import { loadConfig, type Raw } from '../../../src/config/load.ts';
import { runAdvice } from '../../cli/remedies/advice.ts';
import { EVERY_TURN, until } from '../../support/until.ts';

const A = '52:54:00:00:00:0a';
const B = '52:54:00:00:00:0b';

/** A service on 10.0.0.0/24. Its intervals run only when the test advances them. */
async function serve(t: TestContext, flags: Raw = {}) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const folder = mkdtempSync(join(tmpdir(), 'ippool-dnsmasq-'));
  const dir = join(folder, 'dnsmasq');
  const settings = { network: '10.0.0.0/24', port: '0', jobs: 'off', 'log-level': 'error', dnsmasq: dir, ...flags };
  const run = (data = 'data') =>
    start(loadConfig({ ...settings, data: join(folder, data) }, undefined, {}), (error) => assert.fail(error));
  let running: Running = await run();
  t.after(async () => {
    await running.stop();
    rmSync(folder, { recursive: true });
  });
  const send = (method: 'post' | 'put' | 'patch' | 'delete' | 'get', path: string, body?: object) =>
    request(running.url)[method](`/api/v1/${path}`).send(body);
  const lines = (name: string) =>
    readdirSync(join(dir, name)).map((file) => readFileSync(join(dir, name, file), 'utf8').trim());
  return {
    dir,
    run,
    url: () => running.url,
    send,
    allocate: (body: object) => send('post', 'allocations', { network: 'default', ...body }),
    restart: async (meanwhile: () => void) => {
      await running.stop();
      meanwhile();
      running = await run();
    },
    /** Without the fields that all lines have. */
    dhcp: () => lines('dhcp').map((line) => line.replace(',id:*,', ' ')),
    hosts: () => lines('hosts'),
    /** Runs the background work until a condition holds. */
    tickUntil: (condition: () => boolean) => {
      const isMet = () => {
        if (condition()) return true;
        t.mock.timers.tick(1000);
        return false;
      };
      return until(String(condition), isMet, EVERY_TURN);
    },
  };
}

describe('serve --dnsmasq', () => {
  it('serve --dnsmasq writes its files before it responds, and warns that dnsmasq is not running', async (t) => {
    const { send, allocate, dhcp, hosts } = await serve(t);
    const { headers } = await send('post', 'ip/allocate', { vm_id: 'a', hostname: 'web' }).expect(201);
    assert.match(String(headers.warning), /dnsmasq is not running/);
    assert.deepEqual([dhcp(), hosts()], [[], ['10.0.0.2 web']]);
    await allocate({ vm_id: 'a', mac: A })
      .expect(200)
      .expect('Warning', /dnsmasq is not running.*Start it with --conf-file=/);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.2`]);
    const requests = Array.from({ length: 100 }, (_, index) => ({
      network: 'default',
      vm_id: `vm-${index}`,
      mac: 'auto',
    }));
    await send('post', 'allocations/bulk', { requests }).expect('Warning', /not running/);
    assert.equal(dhcp().length, 101);
    await send('patch', 'networks/default', { domain: 'vm.test' }).expect(200);
    assert.deepEqual(hosts(), ['10.0.0.2 web.vm.test']);
    await send('delete', 'ip/release/a').expect(200);
    assert.deepEqual([dhcp().length, hosts()], [100, []]);
  });

  it('serve --dnsmasq offers each MAC only one address by DHCP, and refuses a second VM with the same MAC', async (t) => {
    const { send, allocate, dhcp } = await serve(t);
    await allocate({ vm_id: 'a', nic: 'vip', mac: A, floating: true, ip: '10.0.0.2' }).expect(201);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.2,2m`]);
    await allocate({ vm_id: 'a', mac: A }).expect(201);
    await allocate({ vm_id: 'a', nic: '#1', mac: A }).expect(201);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.3`]);
    await allocate({ vm_id: 'b', mac: A }).expect(409, /mac_taken/);
    await allocate({ vm_id: 'a', mac: B }).expect(200);
    assert.deepEqual(dhcp(), [`${B} 10.0.0.3`, `${A} 10.0.0.4`]);
    await send('delete', 'ip/release/a?network=*').expect(200);
    assert.deepEqual(dhcp(), []);
  });

  it('"serve --dnsmasq" provides DHCP only for networks that require unique MACs and are in the VRF given by --dnsmasq-vrf', async (t) => {
    const { send, allocate, dhcp } = await serve(t, { 'dnsmasq-vrf': 'blue' });
    await send('patch', 'networks/default', { unique_mac: true }).expect(200);
    await send('post', 'networks', { name: 'twin', vrf: 'blue', cidr: '10.0.0.0/24', gateway: 'first' }).expect(201);
    await allocate({ vm_id: 'a', mac: A }).expect(201);
    for (const vm_id of ['b', 'clone']) await allocate({ network: 'twin', vm_id, mac: B }).expect(201);
    assert.deepEqual(dhcp(), []);
    await allocate({ network: 'twin', vm_id: 'c', mac: A }).expect(201);
    await send('patch', 'networks/twin', { unique_mac: true })
      .expect(200)
      .expect('Warning', /52:54:00:00:00:0b .*b, clone.*its own MAC/);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.4`]);
  });

  it('VMs that share a MAC get DHCP at their addresses after the advised command', async (t) => {
    const { send, allocate, dhcp, url } = await serve(t);
    await send('patch', 'networks/default', { unique_mac: false }).expect(200);
    await allocate({ vm_id: 'web', mac: A }).expect(201);
    await allocate({ vm_id: 'clone', nic: 'ens3', mac: A }).expect(201);
    const { headers } = await send('patch', 'networks/default', { unique_mac: true }).expect(200);
    assert.deepEqual(dhcp(), []);

    const advice = headers.warning.replace('edit VM --mac MAC', `edit clone --mac ${B}`);
    const { code, stderr } = await runAdvice(advice, 'allocation edit', ['--server', url()]);
    assert.equal(code, 0, stderr);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.2`, `${B} 10.0.0.3`]);
  });

  it('serve --dnsmasq warns when VMs are renumbered into a network that dnsmasq does not serve', async (t) => {
    const { send, allocate, dhcp } = await serve(t);
    const unserved = /10.1.0.0\/24, which dnsmasq does not serve.*--unique-mac/;
    await allocate({ vm_id: 'a', mac: A }).expect(201);
    await send('post', 'networks', { name: 'new', cidr: '10.1.0.0/24', gateway: 'first' }).expect(201);
    await send('post', 'networks/default/renumbering', { to: 'new' }).expect(200).expect('Warning', unserved);
    await allocate({ network: 'new', vm_id: 'a', mac: A }).expect(201);
    await send('post', 'networks/default/renumbering/confirm', { vm_ids: ['a'] })
      .expect(200)
      .expect('Warning', unserved);
    const { headers } = await send('patch', 'networks/new', { unique_mac: true }).expect(200);
    assert.doesNotMatch(String(headers.warning), unserved);
    assert.deepEqual(dhcp(), [`${A} 10.1.0.2`]);
  });

  it('with "serve --dnsmasq", a response warns about a stopped dnsmasq only if the request allocates in a network that dnsmasq serves', async (t) => {
    const { send, allocate } = await serve(t);
    const warns = async (sent: request.Test) => {
      const { ok, text, headers } = await sent;
      assert.ok(ok, text);
      return 'warning' in headers;
    };
    const twin = { name: 'twin', vrf: 'blue', cidr: '10.0.0.0/24', unique_mac: true };
    assert.equal(await warns(send('post', 'networks', twin)), false);
    for (const network of ['twin', 'default']) {
      const item = { network, vm_id: 'a' };
      const nics = [{ name: 'eth0', networks: [network] }];
      for (const round of ['new', 'repeated']) {
        const warned = [
          await warns(allocate(item)),
          await warns(send('post', 'ip/allocate', { network, vm_id: 'hook' })),
          await warns(send('post', `ip/allocate?network=${network}`, { vm_id: 'b' })),
          await warns(send('post', 'allocations/bulk', { requests: [{ ...item, vm_id: 'c' }] })),
          await warns(send('put', `vms/in-${network}`, { nics })),
        ];
        assert.deepEqual(warned, Array(5).fill(network === 'default'), `${round} in ${network}`);
      }
      assert.equal(await warns(send('put', `vms/in-${network}?dry_run=true`, { nics })), false);
    }
  });

  it('serve --dnsmasq reveals neither paths nor other VMs to a limited token', async (t) => {
    const { send, allocate } = await serve(t);
    await send('patch', 'networks/default', { unique_mac: false }).expect(200);
    for (const vm_id of ['b', 'clone']) await allocate({ vm_id, mac: B }).expect(201);
    await send('patch', 'networks/default', { unique_mac: true }).expect(200);
    const createToken = async (body: object, by?: string) => {
      const sent = send('post', 'tokens', body);
      const response = await (by === undefined ? sent : sent.auth(by, { type: 'bearer' })).expect(201);
      return (response.body as { secret: string }).secret;
    };
    const admin = await createToken({ name: 'admin', role: 'admin' });
    const limited = await createToken({ name: 'hook', role: 'operator', networks: ['default'] }, admin);
    for (const path of ['allocations', 'ip/allocate']) {
      const body = { vm_id: 'a', ...(path === 'allocations' && { network: 'default' }) };
      const { headers } = await send('post', path, body).auth(limited, { type: 'bearer' });
      assert.match(String(headers.warning), /^299 - "DHCP and DNS may be out of date. Ask the operator[^/]*"$/);
      assert.doesNotMatch(String(headers.warning), /clone/);
    }
  });

  it('serve --dnsmasq serves the old address of a renumbered VM until it is released', async (t) => {
    const { send, allocate, dhcp, hosts } = await serve(t);
    await allocate({ vm_id: 'a', mac: A, hostname: 'web' }).expect(201);
    await send('post', 'networks', { name: 'new', cidr: '10.1.0.0/24', gateway: 'first', unique_mac: true });
    await send('post', 'networks/default/renumbering', { to: 'new' }).expect(200);
    await allocate({ network: 'new', vm_id: 'a', mac: A, hostname: 'web' }).expect(201);
    assert.deepEqual([dhcp(), hosts()], [[`${A} 10.0.0.2`], ['10.0.0.2 web']]);
    await send('delete', 'ip/release-by-ip/10.0.0.2').expect(200);
    assert.deepEqual([dhcp(), hosts()], [[`${A} 10.1.0.2`], ['10.1.0.2 web']]);
  });

  it("serve --dnsmasq removes an address from dnsmasq's files when its allocation expires", async (t) => {
    const { allocate, dhcp, dir, tickUntil } = await serve(t);
    await allocate({ vm_id: 'a', mac: A, ttl: 60 }).expect(201);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.2,2m`]);
    const later = Date.now() + 61_000;
    const clock = t.mock.method(Date, 'now', () => later + performance.now());
    await tickUntil(() => readdirSync(join(dir, 'dhcp')).length === 0);
    clock.mock.restore();
  });

  it('serve --dnsmasq repairs the files that it generates at startup and periodically, and leaves other files in the folder alone', async (t) => {
    const umask = process.umask(0o077);
    t.after(() => process.umask(umask));
    const { allocate, dhcp, dir, restart, tickUntil } = await serve(t);
    await allocate({ vm_id: 'a', mac: A }).expect(201);
    const damage = () => {
      for (const name of ['ippool-10.0.0.2', 'ippool-10.0.0.9', 'ippool-notes', 'printer']) {
        writeFileSync(join(dir, 'dhcp', name), 'text');
      }
    };
    await restart(damage);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.2`, 'text', 'text']);
    damage();
    await tickUntil(() => dhcp().join() === `${A} 10.0.0.2,text,text`);
    const modes = ['', 'dhcp', 'dhcp/ippool-10.0.0.2'].map((name) => statSync(join(dir, name)).mode & 0o777);
    assert.deepEqual(modes, [0o755, 0o755, 0o644]);
  });

  it('"serve --dnsmasq" keeps a new allocation even if dnsmasq\'s files cannot be written, and writes the files when the request is repeated', async (t) => {
    const { allocate, dhcp, dir } = await serve(t);
    rmSync(join(dir, 'dhcp'), { recursive: true });
    writeFileSync(join(dir, 'dhcp'), '');
    await allocate({ vm_id: 'a', mac: A })
      .expect(201)
      .expect('Warning', /Cannot write the files.*can write to this folder/);
    rmSync(join(dir, 'dhcp'));
    mkdirSync(join(dir, 'dhcp'));
    await allocate({ vm_id: 'a', mac: A }).expect(200);
    assert.deepEqual(dhcp(), [`${A} 10.0.0.2`]);
  });

  it('serve --dnsmasq sends no signal if the pid file does not name a dnsmasq process, and locks its folder against a second server', async (t) => {
    const { allocate, dir, run } = await serve(t);
    const kill = t.mock.method(process, 'kill', () => true);
    for (const pid of [process.pid, 0, -1, '']) {
      writeFileSync(join(dir, 'pid'), `${pid}\n`);
      await allocate({ vm_id: 'a', mac: A }).expect('Warning', /does not name a dnsmasq process/);
    }
    assert.equal(kill.mock.callCount(), 0);
    await assert.rejects(run('other'), { code: 'data_locked' });
  });

  it('serve --dnsmasq does not start with a folder that it cannot create', async () => {
    const config = loadConfig({ dnsmasq: '/dev/null/dnsmasq', port: '0', data: '/dev/null/data' }, undefined, {});
    await assert.rejects(start(config, assert.ifError), {
      code: 'usage',
      message: /Cannot write the files for dnsmasq/,
    });
  });
});
