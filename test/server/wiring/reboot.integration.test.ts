import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { type Server, startServer } from '../../support/server.ts';

interface Allocated {
  readonly ip: string;
}

async function serve(t: TestContext, ...args: string[]) {
  const server = await startServer({ args });
  t.after(() => server.kill('SIGKILL'));
  return { server, ...client(server) };
}

function client({ url }: Server) {
  const call = async (method: string, path: string, body?: object) => {
    const headers = { 'Content-Type': 'application/json' };
    const init = body === undefined ? {} : { headers, body: JSON.stringify(body) };
    const response = await fetch(`${url}/api/v1/${path}`, { method, ...init });
    return { status: response.status, body: (await response.json()) as Record<string, unknown> };
  };
  /** Starts VMs one after the other, and returns their addresses. */
  const start = async (vms: readonly string[]) => {
    const ips: string[] = [];
    for (const vm_id of vms) {
      const { status, body } = await call('POST', 'ip/allocate', { vm_id });
      assert.equal(status, 201, JSON.stringify(body));
      ips.push((body as unknown as Allocated).ip);
    }
    return ips;
  };
  const stop = async (vms: readonly string[]) => {
    for (const vm of vms) assert.equal((await call('DELETE', `ip/release/${vm}`)).status, 200);
  };
  return { call, start, stop };
}

const named = (name: string, count: number) => Array.from({ length: count }, (_, at) => `${name}-${at}`);
const shuffled = (vms: readonly string[]) => vms.toSorted((a, b) => (a.at(-1) ?? '').localeCompare(b.at(-1) ?? ''));

describe('a VM that stops and starts again', () => {
  it('a stopped VM keeps its address across a reboot of the host, and a restart of ippool', async (t) => {
    const data = mkdtempSync(join(tmpdir(), 'ippool-reboot-'));
    t.after(() => rmSync(data, { recursive: true, force: true }));
    const vms = named('vm', 200); // of 253
    const first = await serve(t, '--data', data);
    const before = new Map((await first.start(vms)).map((ip, at) => [vms[at], ip]));
    await first.stop(vms);
    await first.server.kill('SIGKILL');
    const second = await serve(t, '--data', data);
    const back = shuffled(vms);
    assert.deepEqual(
      await second.start(back),
      back.map((vm) => before.get(vm)),
    );
  });

  it('60 VMs that released their addresses get the same addresses back, even though 60 new VMs have started in the meantime', async (t) => {
    const { start, stop, call } = await serve(t, '--memory', '--strategy', 'lowest');
    const old = named('old', 60);
    const next = named('next', 60);
    const before = await start(old);
    await stop(old);
    const { body } = await call('GET', 'ip/stats');
    assert.deepEqual([body.allocated, body.available], [0, 253], 'sticky addresses are free');
    const others = await start(next);
    assert.deepEqual(
      others.filter((ip) => before.includes(ip)),
      [],
    );
    assert.deepEqual(await start(old), before, 'a rollback');
  });

  it('when only sticky addresses are left in a network, a new VM gets the address that was released longest ago', async (t) => {
    const { start, stop, call } = await serve(t, '--memory', '--network', '10.0.0.0/28');
    const vms = named('vm', 13);
    const before = await start(vms);
    await stop(['vm-4', 'vm-2', 'vm-7']);
    assert.deepEqual(await start(['new-1', 'new-2']), [before[4], before[2]]);
    assert.deepEqual(await start(['vm-7']), [before[7]]);
    assert.equal((await call('POST', 'ip/allocate', { vm_id: 'vm-4' })).status, 503);
  });

  it('"serve --sticky 0" turns sticky addresses off, and "serve --cooldown" keeps a released address from going to a different VM', async (t) => {
    const off = await serve(t, '--memory', '--sticky', '0');
    const [first] = await off.start(['a']);
    await off.stop(['a']);
    assert.notDeepEqual(await off.start(['a']), [first]);
    const { call, start, stop } = await serve(t, '--memory', '--cooldown', '1h');
    const [ip] = await start(['a']);
    await stop(['a']);
    assert.equal((await call('POST', 'allocations', { network: 'default', vm_id: 'b', ip })).status, 409);
    assert.deepEqual(await start(['a']), [ip]);
  });
});
