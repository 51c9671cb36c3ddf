import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { IP, ipsOf, OTHER, REFUSED, ROW, start, UUID } from './entered.ts';
import { macOf, nicOf } from './site.ts';

/** What `mac: auto` derives from {@link IP}. */
const DERIVED = '02:69:0a:09:00:05';
const THIRD = 'abcdef00-0000-4000-8000-000000000003';

describe('a domain that has had another VM ID', () => {
  for (const mac of [macOf(1), DERIVED]) {
    const nics = [{ mac, networks: ['lan'] }];

    it(`a restored VM is linked to its libvirt domain again, even if the domain ran as a separate VM after the deletion (MAC ${mac})`, async (t) => {
      const { admin, hv1 } = await start(t, [{ ...ROW, mac }]);
      for (const id of ['web1', UUID]) {
        await hv1.start({ nics });
        await admin.vms.delete(id);
        await hv1.confirm();
      }
      await admin.vms.restore('web1');
      assert.deepEqual(ipsOf(await hv1.start({ nics })), [IP]);
    });
  }

  async function startCorrected(t: TestContext, mac: string) {
    const { admin, hv1, enter } = await start(t, [{ ...ROW, vm_id: 'wbe2', mac }]);
    const boot = (force = false) => hv1.start({ nics: [{ mac, networks: ['lan'] }], force });
    await boot();
    await admin.vms.delete('wbe2');
    await hv1.confirm();
    await enter({ ...ROW, vm_id: 'web2', mac });
    return boot;
  }

  it('a libvirt domain that was linked to a misspelled VM ID is linked to the corrected ID at its next start', async (t) => {
    const boot = await startCorrected(t, macOf(1));
    assert.deepEqual(ipsOf(await boot()), [IP]);
  });

  it('after a misspelled VM ID is corrected, the guest needs one forced start if its MAC was generated from its address', async (t) => {
    const boot = await startCorrected(t, DERIVED);
    await assert.rejects(boot(), { ...REFUSED, message: /has had the VM ID wbe2/ });
    assert.deepEqual([ipsOf(await boot(true)), ipsOf(await boot())], [[IP], [IP]]);
  });
});

describe('a new domain with the MAC of a VM', () => {
  for (const id of ['web1', UUID]) {
    for (const then of ['stays', 'is moved', 'loses that host'] as const) {
      it(`after its host dies, the VM ${id} is linked to a new libvirt domain with the same MAC if the VM ${then}`, async (t) => {
        const { admin, hv1, hv2, holds } = await start(t, [{ ...ROW, vm_id: id }]);
        await hv1.start();
        await admin.hosts.declareDead('hv1', { force: true });
        if (then === 'is moved') await admin.vms.move(id, { host: 'hv2' });
        if (then === 'loses that host') await admin.hosts.remove('hv1');
        assert.deepEqual(ipsOf(await hv2.start({}, OTHER)), [IP]);
        const { linked_uuid, host } = await admin.vms.get(id);
        await hv2.confirm();
        assert.deepEqual([linked_uuid, host, await holds()], [OTHER, 'hv2', []]);
        await assert.rejects(hv2.start({}, THIRD), REFUSED);
        await hv1.report();
        await assert.rejects(hv1.start(), { status: 409 });
      });
    }
  }

  it("if a guest's IPs failed over to a libvirt domain on a second host, a forced start gets them back once that second host is dead", async (t) => {
    const { admin, hv1, hv2, list } = await start(t, []);
    const ips = ipsOf(await hv1.start());
    await admin.hosts.declareDead('hv1', { force: true });
    await hv2.start({}, OTHER);
    await hv1.report();
    await assert.rejects(hv1.start({ force: true }), { status: 409 });
    await admin.hosts.declareDead('hv2', { force: true });
    await assert.rejects(hv1.start({ force: true, nics: [nicOf(2)] }), { code: 'host_mismatch' });
    const nics = [nicOf(1), nicOf(2, 'dmz')];
    for (const force of [true, false]) assert.deepEqual(ipsOf(await hv1.start({ force, nics })), ['10.8.0.1', ...ips]);
    assert.deepEqual(
      (await list()).flatMap(({ linked_uuid }) => linked_uuid ?? []),
      [],
    );
    await hv2.report();
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
  });

  it("after a VM is moved off a live host by force, a different libvirt domain with the VM's MAC is refused unless its start is forced", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start();
    await admin.vms.move('web1', { host: 'hv2', force: true });
    await hv1.confirm();
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
    const addresses = [{ vrf: 'default', ip: IP, mac: macOf(1), guest: 'unknown' as const }];
    await hv2.reportGuests({ addresses });
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
    assert.deepEqual(ipsOf(await hv2.start({ force: true }, OTHER)), [IP]);
  });

  it("after a VM has migrated, a different libvirt domain with the VM's MAC is refused, even if the migration's source host is dead", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start();
    await hv2.start({ reason: 'migrate' });
    await hv1.remove();
    await admin.hosts.declareDead('hv1', { force: true });
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
  });

  it("a new libvirt domain with a VM's MAC is refused if the host reports that the VM's own domain is running there", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.move('web1', { host: 'hv2' });
    await hv2.reportGuests({ addresses: [{ vrf: 'default', ip: IP, mac: macOf(1), guest: 'running' }] });
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
  });
});

describe('a VM that was entered for a misspelled host', () => {
  it('a VM entered with a misspelled host name is refused a start without force, and the error names the command that fixes the name', async (t) => {
    const { hv2 } = await start(t, [{ ...ROW, host: 'HV2' }]);
    await assert.rejects(hv2.start(), { ...REFUSED, message: /ippool vm move web1 --to hv2 --force/ });
    assert.deepEqual(ipsOf(await hv2.start({ force: true })), [IP]);
  });
});

describe('an entered VM whose network is renumbered', () => {
  it("after a renumbering, the libvirt domain of a user-entered VM gets the VM's IP in the new network", async (t) => {
    const { app, admin, hv1, hv2, list } = await start(t);
    await admin.networks.add({ name: 'next', cidr: '10.10.0.0/24', unique_mac: true });
    await admin.renumberings.start('lan', { to: 'next' });
    await app.renumberingJob.run();
    for (const host of [hv1, hv2]) await host.report();
    await admin.renumberings.confirm('lan', ['web1']);
    const [before] = await list();
    assert.deepEqual(ipsOf(await hv1.start()), ['10.10.0.1']);
    assert.deepEqual(await list(), [{ ...before, host: 'hv1', linked_uuid: UUID }]);
  });
});

describe('the deletion of a dead host', () => {
  for (const [kind, vm_id, hasRun] of [
    ['linked to a libvirt domain', 'web1', true],
    ['declared but has never run', 'web1', false],
    ['known by its UUID', UUID, true],
  ] as const) {
    it(`after its dead host is deleted, a VM that is ${kind} can start on another host, but not on two hosts at once`, async (t) => {
      const { admin, hv1, hv2 } = await start(t, [{ ...ROW, vm_id, host: 'hv1' }]);
      if (hasRun) await hv1.start();
      await admin.hosts.declareDead('hv1', { force: true });
      await admin.hosts.remove('hv1');
      assert.deepEqual(ipsOf(await hv2.start()), [IP]);
      await hv1.report();
      await assert.rejects(hv1.start(), { code: 'host_mismatch' });
    });
  }

  for (const [host, restoredOn] of [
    ['hv1', null],
    ['no-agent', 'no-agent'],
  ] as const) {
    it(`after the dead host hv1 is deleted, restoring a deleted VM of the host "${host}" assigns the VM to ${restoredOn ?? 'no host'}`, async (t) => {
      const { admin } = await start(t, [{ ...ROW, host }]);
      await admin.vms.delete('web1');
      await admin.hosts.declareDead('hv1', { force: true });
      await admin.hosts.remove('hv1');
      await admin.vms.restore('web1');
      assert.equal((await admin.vms.get('web1')).host, restoredOn);
    });
  }

  it("when a dead host is deleted, a VM that was migrating away from it belongs to the migration's target", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start();
    await hv2.start({ reason: 'migrate' });
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.hosts.remove('hv1');
    const { host, migrating_to } = await admin.vms.get('web1');
    assert.deepEqual([host, migrating_to], ['hv2', null]);
  });
});
