// What an agent of libvirt does when it has missed something: its cache is lost, it was down, or libvirt has sent no event.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { macOf, uuidOf } from './xml.ts';

const IP = '10.9.0.2';
const SERVED = [`${macOf(1)},id:*,${IP}`];

/** Two hosts. `vm1` runs on the first one, at {@link IP}. */
async function start(t: TestContext, xml = xmlOf(1)) {
  const site = await startLan(t);
  const hostOf = async (name: string) => new LibvirtHost(t, name, site.url, await site.tokenOf(name)).startAgent();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  assert.equal(await hv1.start(1, xml), IP);
  await hv1.reconciled();
  const loseCache = async () => {
    await hv1.stopAgent();
    rmSync(hv1.hv.settings.state_dir, { recursive: true });
  };
  const keptBy = (...expected: string[]) =>
    eventually(async () => {
      const { holds = [] } = await site.admin.hosts.get('hv1');
      assert.deepEqual(
        holds.map(({ kept_by }) => kept_by),
        expected,
      );
    });
  return { ...site, hv1, hv2, loseCache, keptBy };
}

describe('an agent that has lost its cache', () => {
  it("an agent that has lost its cache does not change dnsmasq's files until it has fetched all of its VMs from the service", async (t) => {
    const { app, hv1, loseCache } = await start(t);
    await loseCache();
    hv1.stopLibvirtd();
    const { handler } = app;
    const proxy = t.mock.method(app, 'handler', (request, response) =>
      request.url?.includes('/vms/') ? response.destroy() : handler(request, response),
    );
    await hv1.startAgent();
    await hv1.startAgent('unreachable');
    assert.deepEqual(hv1.hv.lines('dhcp'), SERVED);
    proxy.mock.restore();
    await hv1.startAgent();
    assert.deepEqual([hv1.hv.agent.vms.list().length, hv1.hv.lines('dhcp')], [1, SERVED]);
  });

  it("an agent that has lost its cache lets a guest resume from a libvirt managed save, even if the VM's address changed before the save", async (t) => {
    const { admin, hv1, loseCache, keptBy } = await start(t);
    await hv1.destroy(1);
    await admin.vms.replaceAddresses(uuidOf(1), { ips: ['10.9.0.3'] });
    await keptBy();
    await hv1.start(1);
    await hv1.managedSave(1);
    await loseCache();
    await admin.vms.delete(uuidOf(1));
    hv1.stopLibvirtd();
    await hv1.startAgent();
    assert.equal(await hv1.start(1), '10.9.0.3');
  });

  it('an agent that has lost its cache lets a guest resume from a libvirt managed save, even if the VM was once deleted and restored', async (t) => {
    const { admin, hv1, loseCache } = await start(t);
    await admin.vms.delete(uuidOf(1));
    await admin.vms.restore(uuidOf(1));
    await hv1.managedSave(1);
    await loseCache();
    hv1.stopLibvirtd();
    await hv1.startAgent();
    assert.equal(await hv1.start(1), IP);
  });

  it('an agent that has lost its cache refuses to resume a saved guest whose VM was created through the API and never started by an agent', async (t) => {
    const { admin, hv1, loseCache } = await start(t);
    await admin.vms.set(uuidOf(2), { host: 'hv1', nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(2) }] });
    await loseCache();
    hv1.stopLibvirtd();
    await hv1.startAgent();
    await assert.rejects(hv1.hook('restore', xmlOf(2)), /cannot tell which one that was/);
  });

  it('an agent that has lost its cache frees the address of a deleted VM that never existed in libvirt', async (t) => {
    const { admin, hv1, loseCache, keptBy } = await start(t);
    await admin.vms.set('entered', { host: 'hv1', nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(2) }] });
    await loseCache();
    await admin.vms.delete('entered');
    await hv1.startAgent();
    await keptBy();
  });

  it("an agent that has lost its cache keeps a deleted VM's address blocked if the VM's libvirt domain has vanished too", async (t) => {
    const { admin, hv1, hv2, loseCache, keptBy } = await start(t);
    await hv1.managedSave(1);
    await loseCache();
    await admin.vms.delete(uuidOf(1));
    hv1.domains.clear();
    await hv1.startAgent();
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).missing_vms?.length, 1));
    await keptBy('unchecked');
    assert.equal(await hv2.start(2), '10.9.0.3');
  });
});

describe('a save file that the agent has never seen', () => {
  /** The guest is saved while the agent is down, and a reboot erases the reason. */
  async function save(t: TestContext) {
    const site = await start(t);
    await site.hv1.stopAgent();
    site.hv1.domain(1).state = 'unknown';
    await site.hv1.startAgent();
    await site.hv1.reconciled();
    return site;
  }

  it("if a VM's address is unchanged, its guest may resume from a save file of which the agent has no record", async (t) => {
    const { hv1 } = await save(t);
    await hv1.hook('restore', xmlOf(1));
    assert.equal(await hv1.start(1), IP);
  });

  it("if a VM's address has changed, the agent refuses to resume its guest from a save file of which it has no record", async (t) => {
    const { admin, hv1, hv2, keptBy } = await save(t);
    await admin.vms.delete(uuidOf(1));
    await keptBy();
    assert.equal(await hv2.start(2), IP);
    await admin.vms.set(uuidOf(1), { host: 'hv1', nics: [{ name: 'eth0', mac: macOf(1), networks: ['lan'] }] });
    await hv1.hv.caughtUp();
    assert.deepEqual(hv1.hv.lines('dhcp'), [`${macOf(1)},id:*,10.9.0.3`]);
    await assert.rejects(hv1.hook('restore', xmlOf(1)), /cannot tell which one that was.*ippool force/);
  });

  it('after the agent has lost its cache, a guest resumes from a save file if its VM has never lost an address', async (t) => {
    const { hv1, loseCache } = await save(t);
    await loseCache();
    await hv1.startAgent();
    await hv1.reconciled();
    await hv1.hook('restore', xmlOf(1));
    assert.equal(await hv1.start(1), IP);
  });

  it("an agent with neither its cache nor a connection to libvirt refuses to resume a save file if the VM's address was replaced", async (t) => {
    const { admin, hv1, hv2, loseCache, keptBy } = await save(t);
    await admin.vms.replaceAddresses(uuidOf(1), { ips: ['10.9.0.3'] });
    await keptBy();
    assert.equal(await hv2.start(2), IP);
    await loseCache();
    hv1.stopLibvirtd();
    await hv1.startAgent();
    await assert.rejects(hv1.hook('restore', xmlOf(1)), /cannot tell which one that was/);
  });

  for (const fate of ['allocated', 'held']) {
    it(`an agent that has lost its cache refuses to resume a saved guest whose address has been changed (the new address is ${fate})`, async (t) => {
      const { admin, hv1, hv2, loseCache, keptBy } = await save(t);
      await admin.vms.replaceAddresses(uuidOf(1), { ips: ['10.9.0.3'] });
      await keptBy();
      assert.equal(await hv2.start(2), IP);
      await loseCache();
      if (fate === 'held') {
        await admin.vms.delete(uuidOf(1));
        hv1.domains.clear();
      }
      await hv1.startAgent();
      await eventually(() => assert.equal(hv1.hv.agent.vms.get(uuidOf(1))?.state, 'stopped'));
      await assert.rejects(hv1.hook('restore', xmlOf(1)), /cannot tell which one that was/);
    });
  }
});

describe('a running domain that is undefined and then saved at once', () => {
  it('a running domain that is undefined and then saved at once keeps its address', async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.hook('release', xmlOf(1));
    hv1.undefine(1);
    hv1.event(1, 'Stopped', 'Saved');
    await hv1.reconciled();
    assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv1');
  });
});

describe('an Undefined event that arrives several passes after its domain has gone', () => {
  async function vanish(t: TestContext) {
    const { hv1 } = await start(t);
    await hv1.destroy(1);
    await hv1.reconciled();
    hv1.domains.clear();
    await hv1.reconciled();
    await hv1.reconciled();
    return hv1;
  }

  it("the agent releases a VM on libvirt's Undefined event, even if the event arrives long after the libvirt domain has vanished", async (t) => {
    const hv1 = await vanish(t);
    hv1.event(1, 'Undefined');
    await hv1.reconciled();
    assert.notEqual(hv1.hv.agent.vms.get(uuidOf(1))?.state, 'stopped');
    await eventually(() => assert.deepEqual(hv1.hv.lines('dhcp'), []));
  });

  it('a delayed libvirt Undefined event does not release a VM whose name was reused by another libvirt domain in the meantime', async (t) => {
    const hv1 = await vanish(t);
    hv1.domains.set(2, { xml: xmlOf(2).replace('vm2', 'vm1'), state: 'unknown', snapshots: [] });
    await hv1.reconciled();
    hv1.domains.clear();
    hv1.event(1, 'Undefined');
    await hv1.reconciled();
    assert.equal(hv1.hv.agent.vms.get(uuidOf(1))?.state, 'stopped');
  });
});

describe('a NIC that returns while the agent is down', () => {
  it('an agent that restarts without reaching libvirt restores the DHCP entry of an unplugged NIC, in case the NIC was plugged back in', async (t) => {
    const { hv1 } = await start(t, xmlOf(1, [1, 101]));
    await hv1.startAgent('unreachable');
    hv1.domain(1).xml = xmlOf(1);
    await eventually(() => {
      hv1.event(1, 'device-removed');
      assert.deepEqual(hv1.hv.lines('dhcp'), SERVED);
    });
    hv1.stopLibvirtd();
    await hv1.startAgent('unreachable');
    assert.deepEqual(hv1.hv.lines('dhcp'), [...SERVED, `${macOf(101)},id:*,10.9.0.3`]);
  });
});

describe('an offline migration that undefines its source', () => {
  it('after an offline migration that undefines the libvirt domain on the source, the VM can start on the target at once', async (t) => {
    const { hv1, hv2 } = await start(t);
    await hv1.destroy(1);
    await hv1.reconciled();
    await hv2.hook('migrate', xmlOf(1));
    hv2.domains.set(1, { xml: xmlOf(1), state: 'unknown', snapshots: [] });
    hv2.event(1, 'Defined');
    hv1.domains.clear();
    assert.equal(await hv2.start(1), IP);
  });
});

describe('a Defined event between the two hooks of a migration', () => {
  async function announce(t: TestContext, versionBefore?: string, versionAfter?: string) {
    const { hv2 } = await start(t);
    hv2.domains.set(1, { xml: xmlOf(1), state: 'unknown', snapshots: [] });
    hv2.storedVersion = versionBefore;
    const incoming = await hv2.hook('migrate', xmlOf(1));
    hv2.storedVersion = versionAfter;
    hv2.event(1, 'Defined');
    return { hv2, incoming };
  }

  it("a late libvirt Defined event does not stop an incoming live migration if the domain's definition is unchanged", async (t) => {
    const { hv2, incoming } = await announce(t, 'first', 'first');
    assert.match(await hv2.hook('prepare', incoming), new RegExp(`VM_NIC0_IP='${IP}'`));
  });

  it('the target host of a migration does not let the VM start if the libvirt domain is redefined there, as in an offline migration', async (t) => {
    const { hv2, incoming } = await announce(t, 'first', 'second');
    await assert.rejects(hv2.start(1, incoming), /belong to host hv1/);
  });

  it('the target host of a migration does not let the VM start if libvirt reports a new definition that the agent cannot find', async (t) => {
    const { hv2, incoming } = await announce(t);
    await assert.rejects(hv2.start(1, incoming), /belong to host hv1/);
  });
});

describe('a managed save of a new VM, before any event has reached the agent', () => {
  it('a new VM resumes from a libvirt managed save without a search of the address history', async (t) => {
    const { app, hv2 } = await start(t);
    const { handler } = app;
    t.mock.method(app, 'handler', (request, response) =>
      request.url?.includes('history') ? response.writeHead(400).end() : handler(request, response),
    );
    hv2.stopLibvirtd();
    await hv2.startAgent();
    const ip = await hv2.start(2);
    await hv2.managedSave(2);
    assert.deepEqual([ip, await hv2.start(2)], ['10.9.0.3', '10.9.0.3']);
  });
});

describe('a hold that only a restored backup has', () => {
  it('after a restore from backup, a held address is freed if the agent has no record that the running guest ever used it', async (t) => {
    const { app, admin, hv1, keptBy } = await start(t);
    await hv1.stopAgent();
    // The agent never sees this address, just as it no longer remembers a hold that it has confirmed.
    const { id } = await admin.allocations.create({
      network: 'lan',
      vm_id: uuidOf(1),
      nic: 'old',
      mac: macOf(101),
      host: 'hv1',
    });
    await admin.allocations.release(id);
    assert.equal((await admin.hosts.get('hv1')).holds?.length, 1);
    app.pass(1000);
    for (const event of [...app.reducers.snapshot().events]) {
      if (event.type === 'host_reported') app.reducers.apply({ ...event, restored_at: app.clock.now });
    }
    await hv1.startAgent();
    await keptBy();
  });
});

describe('a NIC that is plugged into a running VM which was deleted in the pool', () => {
  it("a NIC that is plugged into a deleted but running VM does not get the released address of the VM's other NIC", async (t) => {
    const { admin, hv1, keptBy } = await start(t);
    await admin.vms.delete(uuidOf(1));
    await keptBy('running');
    hv1.domain(1).xml = xmlOf(1, [1, 2]);
    hv1.event(1, 'Defined');
    await hv1.reconciled();
    assert.deepEqual(hv1.hv.lines('dhcp'), [...SERVED, `${macOf(2)},id:*,10.9.0.3`]);
  });
});

describe('a NIC that is plugged into a bridge with the MAC of an entered VM', () => {
  for (const host of ['hv1', 'hv2']) {
    it(`a deleted VM's address is held while a guest on hv1 runs with a hot-plugged NIC that has the same MAC (the VM was on ${host})`, async (t) => {
      const { app, admin, hv1, keptBy } = await start(t);
      await admin.vms.set('entered', { host, nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(2) }] });
      hv1.domain(1).xml = xmlOf(1, [1, 2]);
      hv1.event(1, 'Defined');
      await eventually(() => assert.ok([...app.reducers.snapshot().events].some((event) => 'unserved' in event)));
      await admin.vms.delete('entered');
      await keptBy('running');
      const [hold] = (await admin.hosts.get('hv1')).holds ?? [];
      assert.deepEqual([hold?.ip, hold?.vm_id], ['10.9.0.3', uuidOf(1)]);
      await hv1.destroy(1);
      await keptBy();
    });
  }
});

describe('a transient domain that vanishes while the agent is down', () => {
  /** The network is full. `vm1` is persistent, and `vm2` has been saved. */
  async function vanish(t: TestContext, bootId: string) {
    const site = await start(t);
    const { admin, hv1 } = site;
    for (const number of [2, 3, 4, 5]) {
      hv1.transient.add(number);
      await hv1.start(number);
    }
    await hv1.reconciled();
    await hv1.stop(2, 'Saved', undefined);
    await hv1.stopAgent();
    hv1.domains.clear();
    hv1.bootId = bootId;
    await hv1.startAgent();
    const missing = (...numbers: number[]) =>
      eventually(async () => {
        const { missing_vms = [] } = await admin.hosts.get('hv1');
        assert.deepEqual(missing_vms.map(({ vm_id }) => vm_id).sort(), numbers.map(uuidOf));
      });
    return { ...site, missing };
  }

  it('after a host loses power, the agent releases the addresses of its transient libvirt domains, except those with saved state', async (t) => {
    const { hv2, missing, keptBy } = await vanish(t, 'second');
    await missing(1, 2);
    await keptBy();
    assert.equal(await hv2.start(6), '10.9.0.4');
  });

  it("a transient libvirt domain that was saved without the agent's knowledge cannot resume after its address was released", async (t) => {
    const { hv1, missing, keptBy } = await vanish(t, 'second');
    await missing(1, 2);
    await keptBy();
    hv1.domains.set(3, { xml: xmlOf(3), state: 'managed', snapshots: [] });
    await assert.rejects(hv1.start(3), /would resume with/);
  });

  it('a transient libvirt domain that vanishes without a host reboot keeps its address until a user deletes the VM in ippool', async (t) => {
    const { admin, hv2, missing } = await vanish(t, 'first');
    await missing(1, 2, 3, 4, 5);
    for (const number of [2, 4]) await admin.vms.delete(uuidOf(number));
    await missing(1, 2, 3, 5);
    assert.equal(await hv2.start(6), '10.9.0.5');
  });
});

describe('a deleted VM that a restored backup brings back', () => {
  it('a deleted VM that reappears when ippool is restored from a backup is reported as missing, and deleting it again frees its address', async (t) => {
    const { app, admin, hv1, hv2, keptBy } = await start(t);
    const backup = [...app.reducers.snapshot().events].filter(({ type }) => type === 'ip_allocated');
    await hv1.destroy(1);
    hv1.undefine(1);
    await eventually(() => assert.deepEqual(hv1.hv.agent.vms.list(), []));
    for (const host of [hv1, hv2]) await host.stopAgent();
    for (const event of [...backup, ...app.reducers.afterRestore(app.clock.now)]) app.reducers.apply(event);
    for (const host of [hv1, hv2]) await host.startAgent();
    await eventually(async () => {
      const { missing_vms = [] } = await admin.hosts.get('hv1');
      assert.match(missing_vms[0]?.remedy ?? '', new RegExp(`backup.*ippool vm delete ${uuidOf(1)}`));
    });
    await admin.vms.delete(uuidOf(1));
    await keptBy();
    assert.equal(await hv2.start(2), IP);
  });
});
