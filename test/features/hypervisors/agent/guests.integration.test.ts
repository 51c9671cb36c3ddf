// Ways in which two guests could get one address. The agents and the service are real; the tests play the hypervisor.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf } from './site.ts';

const IP = '10.9.0.2';
const SERVED = `${macOf(1)},id:*,${IP}`;
const ETH0 = { name: 'eth0', networks: ['lan'], mac: macOf(1) };
const SNAPSHOT = { kind: 'snapshot', name: 'before', created: '1' } as const;

/** A host on which `vm1` runs, at {@link IP}. */
async function start(t: TestContext, prepare?: (site: Awaited<ReturnType<typeof startLan>>) => Promise<unknown>) {
  const site = await startLan(t);
  const { admin } = site;
  await prepare?.(site);
  const tokens = { hv1: await site.tokenOf('hv1'), hv2: await site.tokenOf('hv2') };
  const hostOf = (name: 'hv1' | 'hv2', machine = 'dmi:00000001') =>
    new Hypervisor(t, name, site.url, { token: tokens[name], hasHypervisor: true, machine: [machine] });
  const hv = await hostOf('hv1').start();
  await hv.boot(1);
  await hv.inspect();
  /** Waits until the service knows what keeps each hold of a host. */
  const keptBy = (expected: string[], host = 'hv1') =>
    eventually(async () => {
      const { holds = [] } = await admin.hosts.get(host);
      assert.deepEqual(
        holds.map(({ kept_by }) => kept_by),
        expected,
      );
    });
  const nextAddress = async () => (await admin.allocations.create({ network: 'lan' })).ip;
  return { ...site, hv, hostOf, keptBy, nextAddress };
}

describe('the address of a guest that is not running', () => {
  it("a stopped VM's released address is not reused until the agent has confirmed that the VM has no saved memory state", async (t) => {
    const { admin, hv, keptBy, nextAddress } = await start(t);
    await hv.agent.vms.stopped('vm1');
    await admin.vms.delete('vm1');
    await keptBy(['unchecked']);
    await hv.inspect({ vm1: [{ kind: 'saved' }] });
    await keptBy(['saved']);
    assert.notEqual(await nextAddress(), IP);
    await hv.agent.starts.start(hv.vm(1), { resumes: true });
    assert.deepEqual(hv.lines('dhcp'), [SERVED]);
    await keptBy([]);
  });

  it('a released address is not reused while a VM snapshot contains it, or while a guest that may have reverted to the snapshot runs', async (t) => {
    const { admin, hv, keptBy } = await start(t);
    await hv.inspect({ vm1: [SNAPSHOT] });
    await hv.agent.vms.stopped('vm1');
    await hv.inspect({ vm1: [SNAPSHOT] });
    await admin.vms.delete('vm1');
    await admin.vms.set('vm1', { host: 'hv1', nics: [{ ...ETH0, ips: ['10.9.0.5'] }] });
    await keptBy(['snapshot']);
    await hv.boot(1);
    await hv.inspect();
    await keptBy(['running']);
    await hv.agent.vms.stopped('vm1');
    await hv.inspect();
    await keptBy([]);
  });

  for (const [image, resumes] of [
    [{ kind: 'saved' }, true],
    [{ kind: 'saved' }, undefined],
    [SNAPSHOT, false],
  ] as const) {
    it(`a guest with a ${image.kind} memory image starts only by force once its address belongs to another VM (hook's resume flag: ${resumes})`, async (t) => {
      const { admin, hv, nextAddress } = await start(t);
      await hv.agent.vms.stopped('vm1');
      await hv.inspect({ vm1: [image] });
      await hv.stop();
      await admin.hosts.declareDead('hv1', { force: true });
      await admin.vms.delete('vm1');
      assert.equal(await nextAddress(), IP);
      await hv.start();
      await assert.rejects(hv.agent.starts.start(hv.vm(1), { resumes }), {
        code: 'address_mismatch',
        message: /10\.9\.0\.2/,
      });
      assert.equal(hv.agent.vms.get('vm1')?.state, 'stopped');
      await hv.agent.starts.start(hv.vm(1), { resumes, force: true });
    });
  }

  it('an agent refuses to resume a guest from a save file if it has no record of the VM, and allocates nothing', async (t) => {
    const { admin, hv } = await start(t);
    await assert.rejects(hv.agent.starts.start(hv.vm(2), { resumes: true }), { code: 'address_mismatch' });
    await assert.rejects(admin.vms.get('vm2'), { code: 'allocation_not_found' });
  });
});

describe('the address of a running guest', () => {
  it("a running guest's old address is held until the guest has renewed its lease with the new one", async (t) => {
    const { admin, hv, keptBy } = await start(t);
    const lease = (expiry: number) =>
      writeFileSync(join(hv.settings.bindings[0]?.dnsmasq ?? '', 'leases'), `${expiry} ${macOf(1)} 10.9.0.5 * *\n`);
    lease(1);
    await admin.vms.delete('vm1');
    await admin.vms.set('vm1', { host: 'hv1', nics: [{ ...ETH0, ips: ['10.9.0.5'] }] });
    await keptBy(['running']);
    let expiry = 1;
    await eventually(() => {
      lease(++expiry);
      assert.equal(hv.agent.vms.get('vm1')?.needsCheck, true);
    });
    await hv.inspect();
    await keptBy([]);
  });

  it('a released address that a running guest may still use stays blocked when the guest migrates to another host', async (t) => {
    const { admin, hv, hostOf, keptBy } = await start(t);
    // Hypervisors report UUIDs. The token of hv2 could not take a VM that a user has entered under a name.
    const id = '0b2f4a0e-1c5d-4e7a-9f3b-6d8c2e1a7b90';
    await hv.agent.starts.start({ ...hv.vm(2), id });
    await hv.inspect();
    await admin.vms.delete(id);
    await admin.vms.set(id, { host: 'hv1', nics: [{ ...ETH0, mac: macOf(2), ips: ['10.9.0.5'] }] });
    const target = await hostOf('hv2', 'dmi:00000002').start();
    await target.agent.starts.receive({ ...target.vm(2), id });
    await target.agent.vms.running(id);
    await target.inspect();
    await hv.agent.vms.stopped(id);
    await hv.inspect();
    await keptBy([]);
    await keptBy(['running'], 'hv2');
  });

  it("an agent that has lost its cache keeps a running guest's released address blocked", async (t) => {
    const { admin, hv, keptBy } = await start(t);
    await admin.vms.delete('vm1');
    await hv.stop();
    rmSync(hv.settings.state_dir, { recursive: true });
    await hv.start();
    await keptBy(['unchecked']);
    await hv.agent.vms.running('vm1');
    await hv.inspect();
    await keptBy(['running']);
  });

  it("if a running VM's allocation expires while the agent is down, the address is held, and DHCP still offers it to the guest", async (t) => {
    const { app, admin, hv, keptBy } = await start(t);
    await admin.vms.set('vm1', { ttl: 6, nics: [ETH0] });
    await eventually(() => assert.deepEqual(hv.lines('dhcp'), [`${SERVED},2m`]));
    await hv.stop();
    app.pass(7000);
    await assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' });
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'vm2', ip: IP }), {
      code: 'address_reserved',
    });
    const now = Date.now;
    t.mock.method(Date, 'now', () => now() + 86_400_000);
    await hv.cutOff();
    assert.deepEqual(hv.lines('dhcp'), [`${SERVED},2m`]);
    await hv.reconnect();
    await hv.inspect();
    await keptBy(['running']);
  });

  it('a running guest keeps its address if an outdated release request arrives after the VM has restarted', async (t) => {
    const { admin, hv } = await start(t);
    const { epoch } = await admin.hosts.getVm('hv1', 'vm1');
    await hv.agent.vms.stopped('vm1');
    await hv.boot(1);
    await assert.rejects(admin.hosts.releaseVm('hv1', 'vm1', undefined, { epoch }), { code: 'stale_request' });
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
  });
});

describe('an agent that has not asked its hypervisor', () => {
  it("a restarted agent does not release a deleted VM's address until it has asked the hypervisor which guests exist", async (t) => {
    const { admin, hv } = await start(t);
    await hv.cutOff();
    await hv.agent.vms.release('vm1');
    await hv.reconnect();
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
    await hv.inspect();
    await eventually(() => assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' }));
  });
});

describe('a VM whose guest may have migrated away', () => {
  it('while the service is down, an agent starts a stopped VM only once it knows that the VM did not migrate away', async (t) => {
    const { hv } = await start(t);
    await hv.cutOff();
    await hv.agent.vms.stopped('vm1', { mayHaveLeft: true });
    await assert.rejects(hv.boot(1), { code: 'store_unavailable' });
    await hv.agent.vms.explain('vm1', 'ended');
    assert.equal(await hv.boot(1), IP);
  });
});

describe('a clone of a host', () => {
  it('a clone of a hypervisor starts no VM and frees no address until an operator accepts it with host replace', async (t) => {
    const { admin, hv, hostOf, keptBy } = await start(t);
    await hv.boot(2);
    const clone = hostOf('hv1', 'dmi:00000002');
    clone.copyState(hv.settings.state_dir);
    await admin.vms.delete('vm1');
    await clone.cutOff();
    await clone.agent.vms.stopped('vm1');
    await assert.rejects(clone.boot(1), { code: 'store_unavailable' });
    await clone.reconnect();
    await clone.inspect();
    await assert.rejects(clone.boot(1), { code: 'host_conflict' });
    assert.deepEqual(clone.lines('dhcp'), [`${macOf(2)},id:*,10.9.0.3`]);
    assert.match((await admin.hosts.get('hv1')).problems.join(), /host replace hv1/);
    await keptBy(['running']);

    await hv.agent.vms.stopped('vm2');
    await admin.hosts.replace('hv1', { force: true });
    await eventually(() => clone.boot(3));
    await assert.rejects(hv.boot(2), { code: 'host_conflict' });
    await hv.cutOff();
    await assert.rejects(hv.boot(2), { code: 'store_unavailable' });
  });
});

describe('a snapshot with an address in a network that its host no longer serves', () => {
  it('a VM starts although its snapshot has an address in a network that the host no longer serves', async (t) => {
    const other = { name: 'new', cidr: '10.8.0.0/24', unique_mac: true };
    const { admin, hv } = await start(t, (site) => site.admin.networks.add(other));
    await hv.agent.vms.stopped('vm1');
    await hv.inspect({ vm1: [SNAPSHOT] });
    await admin.vms.delete('vm1');
    await hv.stop();
    Object.assign(hv.settings.bindings[0] ?? assert.fail(), { networks: ['new'] });
    await hv.start();
    await hv.boot(1);
    assert.match(hv.lines('dhcp').join(), /10\.8\.0\./);
  });
});

describe('an agent whose report is too large for a proxy', () => {
  it('an agent resends its status report without details if a proxy rejects the report as too large', async (t) => {
    const { app, hv } = await start(t);
    const { handler } = app;
    const statuses: number[] = [];
    t.mock.method(app, 'handler', (request, response) => {
      if (request.method === 'PUT') response.on('finish', () => statuses.push(response.statusCode));
      if (Number(request.headers['content-length'] ?? 0) < 4000) return handler(request, response);
      const refusal = JSON.stringify({ error: 'The body is too large', code: 'body_too_large' });
      return response.writeHead(413, { 'content-type': 'application/json' }).end(refusal);
    });
    hv.agent.vms.inspect().complete([{ vm_id: 'vm1', remedy: 'x'.repeat(4000) }]);
    await eventually(() => assert.match(statuses.join(), /413,200/));
  });
});
