// Failures and changes of the pool that could give two guests one address, or take it from a running guest.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf } from './site.ts';

const IP = '10.9.0.2';
const ETH0 = [{ name: 'eth0', networks: ['lan'] }];

/** Two hosts. `vm1` runs on the first one, at {@link IP}. */
async function start(t: TestContext, lan: object = {}) {
  const site = await startLan(t);
  if (Object.keys(lan).length > 0) await site.admin.networks.update('lan', lan);
  const hostOf = async (name: string) => new Hypervisor(t, name, site.url, { token: await site.tokenOf(name) }).start();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  await hv1.boot(1);
  return { ...site, hv1, hv2 };
}

describe('a VM that may be running on another host', () => {
  it('a VM cannot start again on its old host while the service still lists its migration as unfinished', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv2.agent.starts.receive(hv2.vm(1));
    await hv2.agent.starts.addNic(hv2.vm(1, 11));
    await hv2.stop();
    await eventually(() => assert.equal(hv1.agent.vms.get('vm1')?.vm.migrating_to, 'hv2'));
    await hv1.agent.vms.stopped('vm1');
    await hv1.cutOff();
    await assert.rejects(hv1.boot(1), { code: 'store_unavailable' });
    await hv1.reconnect();
    await assert.rejects(hv1.boot(1), { code: 'host_mismatch', message: /hv2/ });
    await assert.rejects(hv1.agent.starts.addNic(hv1.vm(1)), { code: 'host_mismatch' }); // a start, NIC by NIC
    await hv1.agent.starts.start(hv1.vm(1), { force: true });
    const { host, migrating_to } = await admin.vms.get('vm1');
    assert.deepEqual([host, migrating_to], ['hv1', null]);
  });

  it("a VM that migrated away while the service was unreachable does not start again from the old host's cache", async (t) => {
    const { hv1 } = await start(t);
    await hv1.cutOff();
    await hv1.agent.vms.stopped('vm1');
    await hv1.agent.vms.explain('vm1', 'migrated');
    await hv1.cutOff();
    await assert.rejects(hv1.boot(1), { code: 'store_unavailable' });
    await hv1.reconnect();
    await hv1.boot(1);
    await hv1.cutOff();
    assert.equal(await hv1.boot(1), IP);
  });

  it('a deleted VM whose address is still held for one host may migrate to a second host, but may not boot there', async (t) => {
    const { admin, hv2 } = await start(t);
    await admin.vms.delete('vm1');
    await assert.rejects(hv2.boot(1), { code: 'host_mismatch', message: /hv1/ });
    assert.equal((await hv2.agent.starts.receive(hv2.vm(1))).vm.nics[0]?.addresses[0]?.ip, IP);
  });
});

describe('an address that an agent may be serving', () => {
  it("an agent does not start a VM from its cache after releasing the VM's address, even if the response to the release was lost", async (t) => {
    const { app, admin, hv1 } = await start(t);
    const { handler } = app;
    let isCut = false;
    const cut = t.mock.method(app, 'handler', (request, response) => {
      if (isCut) return response.destroy();
      isCut = request.method === 'DELETE';
      if (isCut) response.end = () => response.destroy();
      return handler(request, response);
    });
    await hv1.agent.vms.release('vm1');
    await hv1.cutOff();
    cut.mock.restore();
    await assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' });
    await hv1.agent.vms.stopped('vm1'); // it has been defined again
    await assert.rejects(hv1.boot(1), { code: 'store_unavailable' });
  });

  it('a leased address that is released early stays blocked while an offline agent may still be serving it', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await admin.vms.set('vm1', { ttl: 86_400, nics: ETH0 });
    await hv1.caughtUp();
    assert.deepEqual(hv1.lines('dhcp'), [`${macOf(1)},id:*,${IP},2m`]);
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 0));
    await hv1.stop();
    await admin.vms.delete('vm1');
    assert.equal(await hv2.boot(2), '10.9.0.3');
    await hv1.start();
    assert.deepEqual(hv1.lines('dhcp'), [`${macOf(1)},id:*,${IP},2m`]);
    await hv1.agent.vms.stopped('vm1');
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 0));
  });

  it("if an allocation's TTL is shortened while the agent is down, the address is not reused when it expires", async (t) => {
    const { app, admin, hv1 } = await start(t);
    await admin.vms.set('vm1', { ttl: 86_400, nics: ETH0 });
    await hv1.caughtUp();
    assert.deepEqual(hv1.lines('dhcp'), [`${macOf(1)},id:*,${IP},2m`]);
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 0));
    await hv1.stop();
    await admin.vms.set('vm1', { ttl: 60, nics: ETH0 });
    app.pass(61_000);
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'vm2', ip: IP }), {
      code: 'address_reserved',
    });
  });

  it('importing an old export does not return an address to its former VM while a host still serves it to another guest', async (t) => {
    const { admin, hv1 } = await start(t);
    const exported = JSON.parse(await text(admin.export()));
    await hv1.agent.vms.release('vm1');
    assert.equal(await hv1.boot(2), IP);
    await admin.vms.delete('vm2');
    await assert.rejects(admin.import(exported), { code: 'address_reserved', message: /hv1/ });
  });

  it('a network cannot be split, moved, or deleted while a host may serve one of its addresses, until that host is declared dead', async (t) => {
    const { admin, hv1 } = await start(t, { cidr: '10.9.0.0/24' });
    await hv1.stop();
    const inUse = { code: 'network_in_use', message: /hv1/ };
    await assert.rejects(admin.networks.split('lan', { prefix_length: 25, gateway: 'first' }), inUse);
    await assert.rejects(admin.networks.move('lan', { vrf: 'blue' }), inUse);
    await admin.networks.update('lan', { status: 'deprecated' });
    await assert.rejects(admin.networks.remove('lan', { force: true }), inUse);
    await admin.vms.delete('vm1');
    await assert.rejects(admin.networks.remove('lan', { force: true }), inUse);
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.networks.remove('lan', { force: true });
  });
});

describe('a known VM', () => {
  it('the agent renews the expiring address of a running VM, but not that of a stopped VM', async (t) => {
    const { app, admin, hv1 } = await start(t, { pools: [{ name: 'short', range: '10.9.0.2-10.9.0.6', ttl: 3600 }] });
    await hv1.boot(2);
    await hv1.agent.vms.stopped('vm2');
    const endOf = async (id: string) => Date.parse((await admin.vms.get(id)).nics[0]?.addresses[0]?.expires_at ?? '');
    const end = await endOf('vm1');
    const { now } = Date;
    t.mock.method(Date, 'now', () => now() + 2_000_000);
    app.pass(2_000_000);
    await eventually(async () => assert.equal(await endOf('vm1'), end + 2_000_000));
    assert.equal(await endOf('vm2'), end);
  });

  it('a VM that the agent already knows still starts after its network has been renamed', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.networks.update('lan', { name: 'other' });
    assert.equal(await hv1.boot(1), IP);
    await assert.rejects(hv1.boot(2), { code: 'network_not_found' });
    await admin.vms.delete('vm1');
    assert.equal((await admin.hosts.get('hv1')).held_addresses, 1);
  });

  it('an agent whose token has been revoked still starts a VM from its cache, but no new VM', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.tokens.revoke('hv1');
    assert.equal((await hv1.agent.starts.start(hv1.vm(1))).isCached, true);
    await assert.rejects(hv1.boot(2), { code: 'unauthorized' });
  });
});
