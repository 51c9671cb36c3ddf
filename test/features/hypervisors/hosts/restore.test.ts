import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { hookBody } from '../../../support/hook-body.ts';
import { machineOf, macOf, nicOf, startSite } from './site.ts';
import { cniBody } from '../../../support/cni-body.ts';

const RECOVERY = { reason: 'recover' as const, nics: [{ ...nicOf(1), ips: ['10.9.0.2'] }] };

/** The restored backup has `vm1` on `hv1`, at 10.9.0.2. Both hosts are awaited. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const { epoch = 0 } = await hv1.declare(1);
  return { ...site, hv1, hv2, epoch, done: site.restore() };
}

describe('after a restore', () => {
  it('after a backup is restored, no VM starts without force until all hosts of its network have reported their running guests', async (t) => {
    const { admin, register, hv1, hv2, done } = await start(t);
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
    const hv3 = await register(3, { identity: machineOf(3), networks: ['other'] });
    assert.equal((await hv3.declare(3, { nics: [nicOf(3, 'other')] })).awaited, undefined);
    assert.equal((await hv1.get(1)).awaited, 'this_host');
    await hv1.report(done);
    for (const reason of ['start', 'attach', 'migrate'] as const) {
      await assert.rejects(hv1.declare(1, { reason }), { code: 'agents_pending' }, reason);
    }
    assert.equal((await hv1.declare(1, { force: true })).awaited, 'other_hosts');
    await hv2.report(done);
    assert.equal((await hv1.declare(1)).awaited, undefined);
  });

  it('after a backup is restored, a drained network takes back the address that an agent registers', async (t) => {
    const { admin, hv2 } = await start(t);
    await admin.networks.update('lan', { drain: true });
    await hv2.declare(2, { reason: 'recover', nics: [{ ...nicOf(2), ips: ['10.9.0.5'] }] });
    assert.equal((await admin.ip.get('vm2', { network: 'lan' })).ip, '10.9.0.5');
  });

  it('after a backup is restored, an agent is made to reconnect for fresh state each time a host finishes registering its guests', async (t) => {
    const { hv1, hv2, done } = await start(t);
    const seen = [];
    for (const agent of [hv1, hv2]) {
      for await (const { vms, complete } of hv1.feed()) {
        if (complete) assert.equal(vms.length, 1, 'the feed has gone on until its heartbeat');
        seen.push(...vms.map(({ awaited }) => awaited));
        if (complete) await agent.report(done);
      }
    }
    assert.deepEqual(seen, ['this_host', 'other_hosts']);
  });

  it('after a backup is restored, a VM that two hosts report goes to the host that reports the higher epoch', async (t) => {
    const { admin, hv1, hv2, epoch, done } = await start(t);
    await admin.vms.delete('vm1');
    await hv1.declare(1, RECOVERY, epoch);
    await hv1.report(done);
    for (const sent of [epoch - 1, epoch, undefined]) {
      await assert.rejects(hv2.declare(1, RECOVERY, sent), { code: 'host_mismatch', message: /hv1/ });
    }
    const { vm, epoch: stored } = await hv2.declare(1, RECOVERY, epoch + 7);
    assert.deepEqual([vm.host, stored, (await hv1.held(1)).length], ['hv2', epoch + 7, 1]);
    await assert.rejects(hv1.declare(1, RECOVERY, epoch), { code: 'stale_request' });
  });

  it('after a backup is restored, another host can take over a VM only if it reports at least the epoch in the backup', async (t) => {
    const { hv2, epoch } = await start(t);
    const details = { field: 'host', vm_id: 'vm1', host: 'hv1' };
    await assert.rejects(hv2.declare(1, RECOVERY, epoch - 1), { code: 'host_mismatch', details });
    assert.equal((await hv2.declare(1, RECOVERY, epoch)).vm.host, 'hv2');
  });

  it('while re-registering its guests after a backup restore, a host can have ippool hold addresses that those guests may still use', async (t) => {
    const { hv1, hv2, holds, done } = await start(t);
    const hold = [{ vrf: 'default', ip: '10.9.0.3' }];
    const { held } = await hv1.update(2, { hold: [...hold, ...hold] }, 0);
    assert.deepEqual((await hv1.update(2, { hold }, 0)).held, held);
    await hv2.update(2, { hold });
    await hv2.update(1, { hold: [{ vrf: 'default', ip: '10.9.0.2' }] }, 0);
    assert.deepEqual(await holds(), ['10.9.0.2 hv2', '10.9.0.3 hv1 hv2']);
    await hv1.report(done);
    await hv2.report(done);
    assert.equal((await hv1.declare(3)).dhcp[0]?.ip, '10.9.0.4');
    await assert.rejects(hv1.update(4, { hold: [{ vrf: 'default', ip: '10.9.0.5' }] }), { code: 'stale_request' });
  });

  it("after a backup restore, a host can have ippool hold an address that its guest may still use, even inside a user's reservation", async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.networks.reserve('lan', { range: '10.9.0.3-10.9.0.4', reason: 'mail', vm_id: 'vm2' });
    const { held } = await hv1.update(2, { hold: [{ vrf: 'default', ip: '10.9.0.4' }] });
    assert.equal(held[0]?.ip, '10.9.0.4');
  });

  it("after a backup restore, a host's request to hold several addresses is refused entirely if any address is taken, unknown, or invalid", async (t) => {
    const { hv1, holds } = await start(t);
    const hold = (vm: number, ...ips: string[]) => hv1.update(vm, { hold: ips.map((ip) => ({ vrf: 'default', ip })) });
    await hold(2, '10.9.0.3');
    await assert.rejects(hold(3, '10.9.0.4', '10.9.0.2'), { code: 'address_taken' });
    await assert.rejects(hold(3, '10.9.0.4', '10.9.0.3'), { code: 'address_reserved' });
    await assert.rejects(hold(3, '10.9.0.4', '10.7.0.1'), { code: 'network_not_found' });
    await assert.rejects(hold(3, '10.9.0.4', 'ten'), { code: 'invalid_request', message: /hold\[1]/ });
    const both = { hold: [{ vrf: 'default', ip: '10.9.0.4' }], migration: 'aborted' as const };
    await assert.rejects(hv1.update(3, both), { code: 'invalid_request' });
    assert.deepEqual(await holds(), ['10.9.0.3 hv1']);
  });
});

describe('a report with a disputed address', () => {
  async function disputing(t: TestContext) {
    const site = await start(t);
    const addresses = [{ vm_id: 'vm3', vrf: 'default', ip: '10.9.0.2' }];
    const disputed = { restored_at: site.done.recovered_from, addresses };
    await site.hv1.report(site.done);
    await site.hv2.report({ disputed });
    return { ...site, disputed };
  }

  it('if two VMs claim one address after a backup is restored, only those two VMs need force to start', async (t) => {
    const { admin, hv1, hv2 } = await disputing(t);
    await hv2.report();
    assert.equal((await admin.hosts.get('hv2')).restored_at, null);
    assert.equal((await hv2.declare(4)).awaited, undefined);
    await assert.rejects(hv1.declare(1), { code: 'agents_pending' });
    await assert.rejects(hv2.declare(3), { code: 'agents_pending' });
    assert.equal((await hv1.declare(1, { force: true })).awaited, 'other_hosts');
    assert.equal((await hv2.declare(3, { force: true })).awaited, 'this_host');
  });

  it('a VM without an agent does not get its recorded address again while a host claims it for another guest', async (t) => {
    const { admin, register, restore } = await startSite(t);
    const hv1 = await register(1);
    const allocate = (vm_id: string) => admin.allocations.create({ network: 'lan', vm_id, ttl: 600 });
    const former = await allocate('former');
    const same = await allocate('vm2');
    const other = await allocate('other');
    const done = restore();
    const addresses = [
      { vm_id: 'vm1', vrf: 'default', ip: former.ip },
      { vm_id: 'vm2', vrf: 'default', ip: same.ip },
    ];
    await hv1.report({ disputed: { restored_at: done.recovered_from, addresses } });

    await assert.rejects(allocate('former'), { code: 'agents_pending', message: /10\.9\.0\.2 is disputed by hv1/ });
    assert.equal((await admin.allocations.renew(former.id)).ip, former.ip);
    assert.deepEqual([(await allocate('vm2')).ip, (await allocate('other')).ip], [same.ip, other.ip]);

    await hv1.report(done);
    assert.equal((await allocate('former')).ip, former.ip);
  });

  it('while a host claims a recorded address, a lookup is refused too, and the VM and why show the dispute', async (t) => {
    const { admin, register, restore } = await startSite(t);
    const hv1 = await register(1);
    const { ip } = await admin.allocations.create({ network: 'lan', vm_id: 'former' });
    const done = restore();
    const addresses = [ip, '10.9.0.3'].map((each) => ({ vm_id: 'vm1', vrf: 'default', ip: each }));
    await hv1.report({ disputed: { restored_at: done.recovered_from, addresses } });

    const reason = /10\.9\.0\.2 is disputed by hv1/;
    await assert.rejects(admin.ip.get('former'), { code: 'agents_pending', status: 503, message: reason });
    assert.deepEqual((await admin.vms.get('former')).disputed_ips, [ip]);
    assert.match(JSON.stringify(await admin.vms.why('former')), reason);
    assert.match((await admin.networks.address('lan', '10.9.0.3')).reason, /is disputed by hv1/);

    await hv1.report(done);
    assert.equal((await admin.ip.get('former')).ip, ip);
    assert.equal((await admin.vms.get('former')).disputed_ips, undefined);
  });

  it('a declaration does not return a recorded address that a host claims for another guest, but may keep or release it', async (t) => {
    const { admin, register, restore } = await startSite(t);
    const hv1 = await register(1);
    const nics = [{ name: 'eth0', networks: ['lan'] }];
    const declare = (body) => admin.vms.set('former', body);
    await declare({ nics });
    const addresses = [{ vm_id: 'vm1', vrf: 'default', ip: '10.9.0.2' }];
    await hv1.report({ disputed: { restored_at: restore().recovered_from, addresses } });

    const refusal = { code: 'agents_pending', message: /10\.9\.0\.2 is disputed by hv1/ };
    await assert.rejects(declare({ nics }), refusal);
    await assert.rejects(declare({ nic_changes: { set: nics } }), refusal);
    assert.equal((await declare({ nic_changes: {}, hostname: 'renamed' })).hostname, 'renamed');
    const { released } = await declare({ nic_changes: { remove: ['eth0'] } });
    assert.deepEqual(
      released.map(({ ip }) => ip),
      ['10.9.0.2'],
    );
  });

  it("a guest's configuration is refused while a host claims one of its addresses for another guest", async (t) => {
    const { admin, register, restore } = await startSite(t);
    const hv1 = await register(1);
    await admin.allocations.create({ network: 'lan', vm_id: 'former' });
    const done = restore();
    const addresses = [{ vm_id: 'vm1', vrf: 'default', ip: '10.9.0.2' }];
    await hv1.report({ disputed: { restored_at: done.recovered_from, addresses } });

    await assert.rejects(admin.vms.config('former', 'env'), { code: 'agents_pending' });
    await hv1.report(done);
    assert.match(await admin.vms.config('former', 'env'), /10\.9\.0\.2/);
  });

  it('a disputed allocation without a VM is not repeated, and only the guest that uses its address can claim it', async (t) => {
    const { admin, register, restore } = await startSite(t);
    const hv1 = await register(1);
    const { id, ip } = await admin.allocations.create({ network: 'lan' });
    const addresses = [{ vm_id: 'vm1', vrf: 'default', ip }];
    await hv1.report({ disputed: { restored_at: restore().recovered_from, addresses } });

    await assert.rejects(admin.allocations.create({ network: 'lan', id, ip }), { code: 'agents_pending' });
    const claim = (vm_id) => admin.allocations.create({ network: 'lan', vm_id, ip, claim: true });
    await assert.rejects(claim('other'), { code: 'agents_pending' });
    assert.equal((await claim('vm1')).ip, ip);
  });

  const HOOK_BODY = hookBody({ vm_id: 'former', host: 'plain', mac: '', networks: 'lan' });
  const CNI_BODY = cniBody({ cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network: 'lan' } });
  for (const [caller, path, type, body] of [
    ['the generic hook', '/api/v1/hook/start', 'application/x-www-form-urlencoded', HOOK_BODY],
    ['CNI', '/cni/v2/ADD', 'text/plain', CNI_BODY],
  ] as const) {
    it(`${caller} starts no guest with a recorded address that a host claims for another guest`, async (t) => {
      const { admin, url, register, restore } = await startSite(t);
      const hv1 = await register(1);
      const { secret } = await admin.tokens.create({ name: 'plain', role: 'allocator' });
      const headers = {
        Authorization: `Bearer ${secret}`,
        'Content-Type': type,
        'CNI-Host': 'plain',
        'CNI-ContainerID': 'c1',
        'CNI-Ifname': 'eth0',
      };
      const start = () => fetch(url + path, { method: 'POST', headers, body });
      assert.match(await (await start()).text(), /10\.9\.0\.2/);

      const addresses = [{ vm_id: 'vm1', vrf: 'default', ip: '10.9.0.2' }];
      await hv1.report({ disputed: { restored_at: restore().recovered_from, addresses } });
      const refusal = await start();
      assert.match(await refusal.text(), /10\.9\.0\.2 is disputed by hv1/);
      assert.equal(refusal.status, 503);
    });
  }

  const UUID = 'abcdef00-0000-4000-8000-000000000001';
  const OTHER_IP = '10.9.0.6';
  for (const [how, entered, dispute] of [
    ["the VM's MAC", { mac: macOf(5) }, { ip: OTHER_IP, mac: macOf(5) }],
    ["the VM's address, stored under an upper-case UUID", { vm_id: UUID.toUpperCase() }, { ip: '10.9.0.5' }],
    ["the VM's address, stored under a mixed-case UUID", { vm_id: UUID.replace('a', 'A') }, { ip: '10.9.0.5' }],
    [
      "the VM's address, stored under a user-entered VM ID",
      { vm_id: 'entered', linked_uuid: UUID },
      { ip: '10.9.0.5' },
    ],
    ["an address inside the VM's range", { end_ip: OTHER_IP }, { ip: OTHER_IP }],
    ["the VM's UUID in upper case", {}, { ip: OTHER_IP, vm_id: UUID.toUpperCase() }],
  ] as const) {
    it(`after a backup restore, a VM's start must wait if another host reports an address conflict that involves ${how}`, async (t) => {
      const { app, admin, hv1, hv2, done } = await start(t);
      const { id: network } = await admin.networks.get('lan');
      const origin = { at: app.clock.now, actor: '', request_id: '' };
      app.pool.apply({ type: 'ip_allocated', network, ip: '10.9.0.5', vm_id: UUID, nic: '', ...entered, ...origin });
      const addresses = [{ vm_id: 'vm3', vrf: 'default', ...dispute }];
      await hv1.report(done);
      await hv2.report({ disputed: { restored_at: done.recovered_from, addresses } });
      assert.equal((await hv1.client.hosts.getVm('hv1', UUID)).awaited, 'other_hosts');
      assert.equal((await hv1.get(1)).awaited, undefined);
    });
  }

  it('after a backup restore, an address that a host claims for its guest goes to no other VM, unless that host is declared dead', async (t) => {
    const { admin, hv1 } = await disputing(t);
    await admin.vms.delete('vm1');
    await hv1.confirm(1);
    const ask = () => admin.allocations.create({ network: 'lan', vm_id: 'other', ip: '10.9.0.2' });
    await assert.rejects(ask(), { code: 'address_reserved' });
    for (const vm of [1, 4, 5, 6]) assert.notEqual((await hv1.declare(vm)).dhcp[0]?.ip, '10.9.0.2');
    await assert.rejects(hv1.declare(7), { code: 'pool_exhausted' });
    await admin.hosts.declareDead('hv2', { force: true });
    await ask();
  });

  it('if a host reports an address conflict after a backup restore and later withdraws it, the address is held until the host confirms that no guest uses it', async (t) => {
    const { hv1, hv2, holds, done } = await start(t);
    const allocated = { vm_id: 'vm1', vrf: 'default', ip: '10.9.0.2' };
    const free = { vm_id: 'vm3', vrf: 'default', ip: '10.9.0.3' };
    await hv1.report(done);
    await hv2.report({ disputed: { restored_at: done.recovered_from, addresses: [allocated, free, free] } });
    await hv2.report();
    assert.deepEqual(await holds(), []);
    await hv2.report({ disputed: { restored_at: done.recovered_from, addresses: [allocated] } });
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
    await hv2.report(done);
    assert.deepEqual(await holds(), ['10.9.0.2 hv2', '10.9.0.3 hv2']);
    await hv2.confirm(1);
    await hv2.confirm(3);
    assert.deepEqual(await holds(), []);
  });

  it('after a backup restore, a host that was declared dead can withdraw its report of an address conflict without the address being held', async (t) => {
    const { admin, hv1, hv2, holds, done } = await disputing(t);
    await admin.vms.delete('vm1');
    await hv1.confirm(1);
    await admin.hosts.declareDead('hv2', { force: true });
    // The client repeats the report after its refusal.
    await hv2.report(done);
    assert.deepEqual(await holds(), []);
  });

  it('after a backup restore, if a host stops claiming an address that is allocated to a different VM, the address does not become held', async (t) => {
    const { hv2, holds, done } = await disputing(t);
    await hv2.report(done);
    assert.deepEqual(await holds(), []);
  });

  it('if two VMs claim one address after a backup restore, deleting one VM lets the other register the address', async (t) => {
    const { admin, hv1, hv2, holds, done } = await disputing(t);
    await admin.vms.delete('vm1');
    await hv1.confirm(1);
    await hv2.declare(3, RECOVERY);
    await hv2.report(done);
    assert.deepEqual(await holds(), []);
  });

  it("a host's report of an address conflict after one backup restore does not count as its report for a later restore", async (t) => {
    const { app, hv2, disputed } = await disputing(t);
    for (const event of app.reducers.afterRestore(app.clock.now + 1)) app.reducers.apply(event);
    await hv2.report({ disputed });
    assert.equal((await hv2.get(4)).awaited, 'this_host');
  });
});

describe('a guest that was linked after the backup', () => {
  it('after a backup restore, a running guest regains its manually assigned address, even if its agent first registers a NIC that the backup lacks', async (t) => {
    const { admin, register, restore } = await startSite(t);
    const { hosts } = (await register(1)).client;
    const uuid = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';
    await admin.allocations.create({ network: 'lan', vm_id: 'web', ip: '10.9.0.2', mac: nicOf(2).mac, host: 'hv1' });
    restore();
    for (const n of [3, 2]) {
      await hosts.declareVm('hv1', uuid, { reason: 'recover', nics: [{ ...nicOf(n), ips: [`10.9.0.${n}`] }] });
    }
    const { dhcp } = await hosts.getVm('hv1', uuid);
    assert.deepEqual(dhcp.map(({ ip }) => ip).sort(), ['10.9.0.2', '10.9.0.3']);
  });
});

describe('a disputed address that is held for a running guest of another host', () => {
  it("if a running guest's address is held for a different VM after a backup restore, ippool advises restarting that VM", async (t) => {
    const { admin, register, restore } = await startSite(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    const problems = async () => (await admin.hosts.get('hv1')).problems.join();
    await hv1.declare(1);
    const done = restore();
    await admin.vms.delete('vm1');
    await hv1.report({ ...done, kept: (await hv1.held(1)).map((id) => ({ id, by: 'running' })) });
    assert.equal(await problems(), '');

    const addresses = [{ vrf: 'default', ip: '10.9.0.2', vm_id: 'vm2', mac: macOf(2) }];
    await hv2.report({ disputed: { restored_at: done.recovered_from, addresses } });
    const recover = () => hv2.declare(2, { reason: 'recover', nics: [{ ...nicOf(2), ips: ['10.9.0.2'] }] });
    await assert.rejects(recover(), { code: 'address_reserved' });
    assert.match(await problems(), /hv2 cannot register 10\.9\.0\.2 .*Restart VM vm1 /);
    await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'saved' })) });
    assert.match(await problems(), /hv2 cannot register 10\.9\.0\.2 .*without any saved state/);
    await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'snapshot', name: 'before' })) });
    assert.match(await problems(), /hv2 cannot register 10\.9\.0\.2 .*Delete the snapshot "before" of VM vm1/);

    // An agent cannot check the images of a missing domain, so that hold does not end by itself.
    const kept = (await hv1.held(1)).map((id) => ({ id, by: 'unchecked' as const }));
    await hv1.report({ kept });
    assert.equal(await problems(), '');
    for (const by of ['unchecked', 'saved', 'snapshot'] as const) {
      const missing = [{ vm_id: 'vm1', remedy: 'Run forget vm1' }];
      await hv1.report({ kept: kept.map(({ id }) => ({ id, by })), missing });
      assert.match(await problems(), /hv2 cannot register 10\.9\.0\.2 .*held for VM vm1, .*missing.*Run forget vm1/);
    }

    // A Proxmox guest is not on another node just because its node also has a copy of it.
    const guest = { vm_id: 'vm1', kind: 'VM', name: 'web', host: 'hv1' } as const;
    await hv1.report({ kept, inventory: ['100', '101'].map((vmid) => ({ ...guest, vmid })) });
    assert.equal(await problems(), '');

    await hv1.confirm(1);
    assert.equal(await problems(), '');
    assert.equal((await recover()).dhcp[0]?.ip, '10.9.0.2');
    await hv2.report(done);
    assert.equal((await hv1.declare(1)).dhcp[0]?.ip, '10.9.0.3');
  });
});
