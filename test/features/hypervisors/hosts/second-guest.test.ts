import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { ApiError } from '../../../../src/client/client.ts';
import { macOf, startSite } from './site.ts';

/** vm1 has started on hv1, whose agent is silent from then on. */
async function startRunning(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const hv3 = await site.register(3);
  const { epoch } = await hv1.declare(1);
  const declare = (more = {}) =>
    site.admin.vms.set('vm1', { nics: [{ name: 'eth0', mac: macOf(1), networks: ['lan'] }], ...more });
  return { ...site, hv1, hv2, hv3, epoch, declare };
}

describe('a VM that was deleted while it may be running', () => {
  it('a deleted VM that is recreated with its old address cannot start on another host until the old host confirms that it stopped', async (t) => {
    const { admin, hv1, hv2, declare } = await startRunning(t);
    await admin.vms.delete('vm1');
    await declare({ host: 'hv2' });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch', message: /may be running on host hv1/ });
    // An agent starts a VM from its cache only if it is the VM's host.
    assert.equal((await hv2.get(1)).vm.host, 'hv1');
    await hv1.confirm(1);
    assert.equal((await hv2.get(1)).vm.host, 'hv2');
    assert.equal((await hv2.declare(1)).dhcp.length, 1);
  });

  it("when a deleted VM cannot start on a new host, the error says whether ippool is still waiting for the old host's report", async (t) => {
    const { admin, hv1, hv2 } = await startRunning(t);
    const awaited = () => hv2.declare(1).catch(({ details }: ApiError) => details.awaited);
    await admin.vms.delete('vm1');
    assert.deepEqual(await awaited(), ['hv1']);
    await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'running' as const })) });
    assert.equal(await awaited(), undefined);
  });

  it("while a deleted VM's guest may still be running on one host, another host's token cannot allocate an address for that VM", async (t) => {
    const { admin, hv1, hv2 } = await startRunning(t);
    await admin.vms.delete('vm1');
    const request = { network: 'lan', vm_id: 'vm1', nic: 'eth0', mac: macOf(9), host: 'hv2' };
    await assert.rejects(hv2.client.allocations.create(request), { code: 'host_mismatch' });
    await hv1.confirm(1);
    assert.equal((await hv2.client.allocations.create(request)).host, 'hv2');
  });

  it('a deleted VM can start on another host once its old host has reported that the libvirt domain is missing', async (t) => {
    const { admin, hv1, hv2 } = await startRunning(t);
    await admin.vms.delete('vm1');
    const kept = (await hv1.held(1)).map((id) => ({ id, by: 'unchecked' as const }));
    await hv1.report({ kept });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
    await hv1.report({ kept, missing: [{ vm_id: 'vm1', remedy: 'wait' }] });
    assert.equal((await hv2.declare(1)).vm.host, 'hv2');
  });

  it('a VM that a user deletes and recreates on a new host moves there when the old host reports the guest as suspended to disk', async (t) => {
    const { admin, hv1, hv2, declare } = await startRunning(t);
    await admin.vms.delete('vm1');
    await declare({ host: 'hv2' });
    const hosts = [];
    for await (const { vms } of hv2.feed()) {
      if (vms.length === 0) continue;
      if (hosts.push(vms[0]?.vm.host) === 2) break;
      await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'saved' as const })) });
    }
    assert.deepEqual(hosts, ['hv1', 'hv2']);
  });

  it('a VM that a user deletes and recreates on a new host moves there when the old host confirms that the guest is gone', async (t) => {
    const { admin, hv1, hv2, declare } = await startRunning(t);
    await admin.vms.delete('vm1');
    await declare({ host: 'hv2' });
    const hosts = [];
    for await (const { vms } of hv2.feed()) {
      if (hosts.push(vms[0]?.vm.host) === 3) break;
      if (vms.length > 0) await hv1.confirm(1);
    }
    assert.deepEqual(hosts, [undefined, 'hv1', 'hv2']);
  });

  it('if the guest of a deleted VM starts to migrate and the migration is aborted, the VM still belongs to the source host', async (t) => {
    const { admin, hv2 } = await startRunning(t);
    await admin.vms.delete('vm1');
    const { vm, epoch } = await hv2.declare(1, { reason: 'migrate' }, 0);
    assert.deepEqual([vm.host, vm.migrating_to], ['hv1', 'hv2']);
    await hv2.update(1, { migration: 'aborted' }, epoch);
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch', message: /runs on host hv1/ });
  });
});

describe('a VM that a user has moved by force', () => {
  it('a VM that a user has moved by force starts on its new host at once', async (t) => {
    const { hv2, declare } = await startRunning(t);
    await declare({ host: 'hv2', force: true });
    assert.equal((await hv2.declare(1)).vm.host, 'hv2');
  });
});

describe('a VM whose migration has not been reported', () => {
  it('a VM cannot migrate again until the target host of its last migration has reported the arrival', async (t) => {
    const { hv1, hv2, hv3, epoch: started } = await startRunning(t);
    const { epoch } = await hv2.declare(1, { reason: 'migrate' }, started);
    for (const agent of [hv3, hv1]) {
      await assert.rejects(agent.declare(1, { reason: 'migrate' }, epoch), {
        message: /the agent on hv2 has reported/,
      });
    }
    const arrived = await hv2.update(1, { migration: 'completed' }, epoch);
    const { vm } = await hv3.declare(1, { reason: 'migrate' }, arrived.epoch);
    assert.deepEqual([vm.host, vm.migrating_to], ['hv2', 'hv3']);
  });

  it("a caller without a version or an epoch cannot receive a VM before the VM's previous migration is reported as complete", async (t) => {
    const { hv2, epoch, register } = await startRunning(t);
    await hv2.declare(1, { reason: 'migrate' }, epoch);
    const plain = await register(4, {});
    await assert.rejects(plain.declare(1, { reason: 'migrate' }), { code: 'host_mismatch', message: /not known yet/ });
  });
});

describe('a VM that was started by force while its former host is off', () => {
  it('a VM that was forced onto a new host can restart there with a new address while the old host still holds the old address', async (t) => {
    const { admin, hv2, hv3, holds } = await startRunning(t);
    await hv2.declare(1, { force: true });
    await admin.vms.replaceAddresses('vm1', { ips: ['10.9.0.5'] });
    assert.equal((await hv2.declare(1)).dhcp[0]?.ip, '10.9.0.5');
    await assert.rejects(hv3.declare(1), { code: 'host_mismatch' });
    await admin.hosts.declareDead('hv2', { force: true });
    assert.equal((await hv3.declare(1)).vm.host, 'hv3');
    assert.deepEqual(await holds(), ['10.9.0.2 hv1']);
  });
});

describe('a VM that was forced away from a silent host, and then deleted', () => {
  async function start(t: TestContext) {
    const site = await startRunning(t);
    site.app.pass(1000);
    await site.hv2.declare(1, { force: true });
    await site.admin.vms.delete('vm1');
    return site;
  }

  it('a VM that was forced off an unresponsive host and then deleted starts without force only on the host where it ran last', async (t) => {
    const { hv2, hv3 } = await start(t);
    await assert.rejects(hv3.declare(1), { code: 'host_mismatch' });
    assert.equal((await hv2.declare(1)).vm.host, 'hv2');
  });

  it("after a backup restore, a VM's former host cannot re-register the VM if it was force-started on another host and then deleted", async (t) => {
    const { hv1, hv2, epoch, restore } = await start(t);
    await hv2.report(restore());
    const nics = [{ mac: macOf(1), networks: ['lan'], ips: ['10.9.0.2'] }];
    await assert.rejects(hv1.declare(1, { reason: 'recover', nics }, epoch), /has started on host hv2 since/);
  });

  it('a deleted VM that had been forced onto a new host is refused a start there if the old host reports that it still runs', async (t) => {
    const { hv1, hv2 } = await start(t);
    await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'running' })) });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
  });

  it('a VM that was forced from host A to host B, reassigned to A, and then deleted is refused a start on B', async (t) => {
    const { admin, hv2, declare } = await start(t);
    await declare({ host: 'hv1' });
    await admin.vms.delete('vm1');
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
  });
});

describe('a VM that has just migrated', () => {
  it('is not said to run twice while its former host has yet to report the stop', async (t) => {
    const { app, admin, hv1, hv2, epoch } = await startRunning(t);
    const hostLink = async () => (await admin.vms.why('vm1')).links.find(({ link }) => link === 'host')?.status;
    await hv2.declare(1, { reason: 'migrate' }, epoch);
    await hv2.client.hosts.updateVm('hv2', 'vm1', { migration: 'completed' }, { epoch: (await hv2.get(1)).epoch });
    await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'running' })) });
    assert.equal(await hostLink(), 'ok');

    app.pass(10_000);
    assert.equal(await hostLink(), 'broken');
  });
});
