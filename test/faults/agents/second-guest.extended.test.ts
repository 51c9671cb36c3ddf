import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Checks } from './checks.ts';
import { CATCH_UP_MS } from './contact.ts';
import * as lifecycle from './libvirt/lifecycle.ts';
import { enteredIdOf, UNBOUND } from './profile.ts';
import { attendToHosts } from './remedies.ts';
import { runGuests } from './run.ts';
import { Site } from './site.ts';
import { alarmsIn, falseAlarmsIn } from './status.ts';
import { restore } from './steps/faults.ts';
import { force } from './steps/force.ts';
import { allocate, nicsOf } from './steps/operator.ts';
import type { Action } from './steps/step.ts';
import { launch, virsh } from './steps/users.ts';
import { assertSeedsPass } from './suite.ts';

it('status rightly reports a second guest that has started on an unserved NIC, if its host still has a hold for the VM', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const site = new Site(stage, routes);
    const { profile } = site;
    const vm = profile.vms[0]!;
    profile.ttl = undefined;
    Object.assign(vm, { isStatic: false, isTransient: false, nics: vm.nics.slice(0, 1) });
    await stage.wait(1);
    await site.open();
    for (const each of profile.vms) await site.admin.vms.delete(enteredIdOf(each)).catch(() => undefined);
    stage.spawn(runGuests(site, new Checks(site)));

    const act = async ({ run }: Action) => {
      assert.equal(await run(), 'done');
      await stage.wait(CATCH_UP_MS);
    };
    const [former, home] = site.spots.filter(({ domain }) => domain.vm === vm);
    former!.domain.persistent = vm.nics;
    home!.domain.persistent = vm.nics;
    await stage.wait(CATCH_UP_MS);

    // The saved guest keeps a hold for the address, which the VM then gets again on another host.
    await act(launch(site, former!, lifecycle.start));
    await act(virsh(former!, (daemon, domain) => lifecycle.save(daemon, domain, 'managed')));
    await site.admin.vms.delete(vm.uuid);
    await stage.wait(CATCH_UP_MS);
    await act(launch(site, home!, lifecycle.start));
    assert.deepEqual(await alarmsIn(site), []);

    // libvirt has no event for the removal of a managed save, so the agent must assume that the guest resumes from it.
    former!.domain.managed = undefined;
    former!.domain.persistent = vm.nics.map((nic) => ({ ...nic, network: UNBOUND }));
    await act(launch(site, former!, lifecycle.start));
    assert.deepEqual(
      (await alarmsIn(site)).map(({ kind }) => kind),
      ['runs_twice'],
    );
    assert.deepEqual(await falseAlarmsIn(site), []);

    await act(virsh(former!, lifecycle.stop));
    assert.deepEqual(await alarmsIn(site), []);
  }));

it('after a restore, the guest that has the address wins its VM against a second guest without a served NIC', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const site = new Site(stage, routes);
    const { profile, service, admin } = site;
    const vm = profile.vms[0]!;
    profile.ttl = undefined;
    Object.assign(vm, { isStatic: false, isTransient: false, nics: vm.nics.slice(0, 1) });
    await stage.wait(1);
    await site.open();
    for (const each of profile.vms) await admin.vms.delete(enteredIdOf(each)).catch(() => undefined);
    stage.spawn(runGuests(site, new Checks(site)));
    const [first, second] = site.spots.filter(({ domain }) => domain.vm === vm);
    assert.ok(first && second);
    first.domain.persistent = vm.nics;
    second.domain.persistent = vm.nics;
    await stage.wait(CATCH_UP_MS);
    site.backup = service.backUp();

    assert.equal(await launch(site, first, lifecycle.start).run(), 'done');
    await stage.wait(CATCH_UP_MS);
    first.machine.link.weather = 'refusing';
    first.machine.link.closeFeeds();
    site.exceptions.movedByForce(vm);
    await admin.vms.move(vm.uuid, { host: second.machine.host, force: true });
    await stage.wait(CATCH_UP_MS);

    // The hook ignores this start, and libvirt crashes before it can show the guest to the agent.
    second.domain.persistent = vm.nics.map((nic) => ({ ...nic, network: UNBOUND }));
    assert.equal(await launch(site, second, lifecycle.start).run(), 'done');
    second.machine.libvirt.crash();
    await restore(site).run();
    first.machine.link.weather = 'fine';
    assert.ok(await stage.until(() => service.ledger.awaited.length === 0, 60_000));
    await stage.wait(CATCH_UP_MS);

    assert.deepEqual(
      service.ledger.grantsOf(vm.uuid).map(({ ip, host }) => [ip, host]),
      [[first.domain.qemu?.guest?.addresses[0], first.machine.host]],
    );
  }));

it('a VM without an agent gets the address of a guest from a backup only until the host has reported, and the remedies end the dispute', () =>
  assertSeedsPass(1, 1, async (stage, routes) => {
    const site = new Site(stage, routes);
    const { profile, service, admin, outsiders } = site;
    const vm = profile.vms[0]!;
    profile.ttl = undefined;
    Object.assign(vm, { isStatic: false, isTransient: false, nics: vm.nics.slice(0, 1) });
    await stage.wait(1);
    await site.open();
    for (const each of profile.vms) await admin.vms.delete(enteredIdOf(each)).catch(() => undefined);
    stage.spawn(runGuests(site, new Checks(site)));
    const home = site.spots.find(({ domain }) => domain.vm === vm)!;
    home.domain.persistent = vm.nics;
    await stage.wait(CATCH_UP_MS);

    const allocation = allocate(vm.nics[0]!.network.name, site);
    await allocation.run();
    const [ip, id] = [...outsiders][0]!;
    site.backup = service.backUp();
    await admin.vms.delete(id);
    await launch(site, home, lifecycle.start).run();
    await stage.wait(CATCH_UP_MS);
    assert.deepEqual(home.domain.qemu?.guest?.addresses, [ip]);

    home.machine.link.weather = 'refusing';
    await restore(site).run();
    assert.equal(await allocation.run(), 'done');
    await stage.wait(CATCH_UP_MS);

    home.machine.link.weather = 'fine';
    await stage.until(() => service.ledger.awaited.length === 0, 60_000);
    assert.match(String(await allocation.run()), /^agents_pending/);

    // The operator stops the former owner, and then releases its address.
    await attendToHosts(site);
    await attendToHosts(site);
    assert.ok(await stage.until(() => service.ledger.disputes.length === 0, 60_000));
    assert.equal(service.ledger.grants.get(ip)?.vmId, vm.uuid);
  }));

for (const moment of ['before', 'after'] as const) {
  it(`a forced start gets its address from a backup ${moment} another host has reported a guest with that address`, () =>
    assertSeedsPass(1, 1, async (stage, routes) => {
      const site = new Site(stage, routes);
      const { profile, service, admin } = site;
      const nics = profile.vms[0]!.nics.slice(0, 1);
      const vms = profile.vms.slice(0, 2);
      profile.ttl = undefined;
      for (const vm of vms) {
        Object.assign(vm, { isStatic: false, isTransient: false, nics: [{ ...nics[0]!, mac: vm.nics[0]!.mac }] });
      }
      await stage.wait(1);
      await site.open();
      for (const each of profile.vms) await admin.vms.delete(enteredIdOf(each)).catch(() => undefined);
      stage.spawn(runGuests(site, new Checks(site)));

      const act = async ({ run }: Action) => {
        assert.equal(await run(), 'done');
        await stage.wait(CATCH_UP_MS);
      };
      const former = site.spots.find(({ domain }) => domain.vm === vms[0])!;
      const current = site.spots.find(({ machine, domain }) => domain.vm === vms[1] && machine !== former.machine)!;
      for (const { domain } of [former, current]) domain.persistent = domain.vm.nics;
      await stage.wait(CATCH_UP_MS);

      await act(launch(site, former, lifecycle.start));
      const addresses = former.domain.qemu!.guest!.addresses;
      await act(virsh(former, lifecycle.stop));
      site.backup = service.backUp();
      await admin.vms.delete(former.domain.vm.uuid);
      await stage.wait(CATCH_UP_MS);
      await act(launch(site, current, lifecycle.start));
      assert.deepEqual(current.domain.qemu?.guest?.addresses, addresses);

      if (moment === 'before') current.machine.link.weather = 'refusing';
      await restore(site).run();
      await stage.wait(CATCH_UP_MS);
      assert.match(String(await launch(site, former, lifecycle.start).run()), /use one that another guest has/);

      await act(force(site, former));
      assert.deepEqual(former.domain.qemu?.guest?.addresses, addresses);

      current.machine.link.weather = 'fine';
      assert.ok(await stage.until(() => service.ledger.disputes.length > 0, 60_000));
      assert.notDeepEqual(await alarmsIn(site), []);
    }));
}

for (const guest of ['runs', 'has stopped'] as const) {
  it(`after a restore, a VM that a user has entered for another host waits for its former host, where the guest ${guest}`, () =>
    assertSeedsPass(1, 1, async (stage, routes) => {
      const site = new Site(stage, routes);
      const { profile, service, admin } = site;
      const vm = profile.vms[0]!;
      profile.ttl = undefined;
      Object.assign(vm, { isStatic: false, isTransient: false, nics: vm.nics.slice(0, 1) });
      await stage.wait(1);
      await site.open();
      for (const each of profile.vms) await admin.vms.delete(enteredIdOf(each)).catch(() => undefined);
      stage.spawn(runGuests(site, new Checks(site)));
      const [former, home] = site.spots.filter(({ domain }) => domain.vm === vm);
      assert.ok(former && home);
      former.domain.persistent = vm.nics;
      home.domain.persistent = vm.nics;
      await stage.wait(CATCH_UP_MS);
      site.backup = service.backUp();

      // The new host serves the address, but only the hold shows that the guest may run, and the backup lacks that hold.
      assert.equal(await launch(site, former, lifecycle.start).run(), 'done');
      await admin.vms.delete(vm.uuid);
      await stage.wait(CATCH_UP_MS);
      await admin.vms.set(vm.uuid, { host: home.machine.host, nics: nicsOf(vm) });
      await stage.wait(CATCH_UP_MS);

      former.machine.link.weather = 'refusing';
      await restore(site).run();
      await stage.wait(CATCH_UP_MS);
      if (guest === 'has stopped') await virsh(former, lifecycle.stop).run();
      assert.match(await launch(site, home, lifecycle.start).run(), /^refused/);

      former.machine.link.weather = 'fine';
      assert.ok(await stage.until(() => service.ledger.awaited.length === 0, 60_000));
      await stage.wait(CATCH_UP_MS);
      home.machine.link.weather = 'refusing';
      assert.match(await launch(site, home, lifecycle.start).run(), guest === 'runs' ? /^refused/ : /^done/);
    }));
}
