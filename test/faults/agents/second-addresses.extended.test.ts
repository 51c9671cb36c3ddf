// A user configures a second address in a guest, and releases it too early. DHCP renewals say nothing about that address.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Checks } from './checks.ts';
import { CATCH_UP_MS } from './contact.ts';
import { job } from './libvirt/libvirt.ts';
import * as lifecycle from './libvirt/lifecycle.ts';
import { migrate } from './libvirt/migration.ts';
import { enteredIdOf } from './profile.ts';
import { runGuests } from './run.ts';
import { Site, type Spot } from './site.ts';
import type { Action } from './steps/step.ts';
import { launch, virsh } from './steps/users.ts';
import { assertSeedsPass } from './suite.ts';

const LEASE_MS = 20_000;

type Scene = ReturnType<typeof sceneOf>;

function sceneOf(site: Site, home: Spot, away: Spot) {
  const { stage, admin, service } = site;
  const { uuid, nics } = home.domain.vm;
  const { mac, network } = nics[0]!;
  const settle = async <T>(pending: Promise<T>) => {
    const result = await pending;
    await stage.wait(CATCH_UP_MS + 2 * LEASE_MS);
    return result;
  };
  const act = async ({ run }: Pick<Action, 'run'>) => assert.equal(await settle(Promise.resolve(run())), 'done');
  const endOf = ({ machine, domain }: Spot) => ({ daemon: machine.libvirt.daemon!, domain });
  const migration = () => ({ source: endOf(home), target: endOf(away), isPersistent: true, undefinesSource: true });

  return {
    first: () => service.ledger.grantsOf(uuid)[0]!.ip,
    add: async (nic: string, ip: string) => {
      await settle(admin.allocations.create({ network: network.name, vm_id: uuid, nic, mac, ip }));
      return ip;
    },
    second: `${network.prefix}13`,
    third: `${network.prefix}14`,
    release: async (ip: string) => {
      const vm = await admin.vms.get(uuid);
      const address = vm.nics.flatMap(({ addresses }) => addresses).find((each) => each.ip === ip)!;
      await settle(admin.allocations.release(address.allocation_id));
    },
    start: () => act(launch(site, home, lifecycle.start)),
    save: () => act(virsh(home, (daemon, domain) => lifecycle.save(daemon, domain, 'managed'))),
    migrate: () => act({ run: () => job([home.domain, away.domain], () => migrate(stage, migration(), undefined)) }),
    stop: () => act(virsh(site.guests[0]!, lifecycle.stop)),
  };
}

function play(steps: (scene: Scene) => Promise<unknown>) {
  return assertSeedsPass(1, 1, async (stage, routes) => {
    const site = new Site(stage, routes);
    const { profile, service } = site;
    Object.assign(profile, { leaseMs: LEASE_MS, ttl: undefined });
    Object.assign(profile.vms[0]!, { isStatic: false, isTransient: false, nics: profile.vms[0]!.nics.slice(0, 1) });
    await stage.wait(1);
    await site.open();
    for (const vm of profile.vms) await site.admin.vms.delete(enteredIdOf(vm)).catch(() => undefined);
    stage.spawn(runGuests(site, new Checks(site)));

    const [home, away] = site.spots.filter(({ domain }) => domain.vm === profile.vms[0]);
    home!.domain.persistent = home!.domain.vm.nics;
    const scene = sceneOf(site, home!, away!);
    await stage.wait(CATCH_UP_MS);
    await scene.start();
    home!.domain.qemu!.guest!.configured.push(await scene.add('eth0#1', scene.second));

    await steps(scene);
    const heldOf = () => service.ledger.holds.map(({ ip }) => ip);
    assert.deepEqual(heldOf(), [scene.second]);
    await scene.stop();
    assert.deepEqual(heldOf(), []);
  });
}

describe("a NIC's second address", () => {
  it('a released second address stays held until its guest stops', () =>
    play(({ release, second }) => release(second)));

  it('a second address that is released while its guest is saved stays held after the resume', () =>
    play(async ({ save, release, start, second }) => {
      await save();
      await release(second);
      await start();
    }));

  it('a released second address stays held after its guest has migrated', () =>
    play(async ({ release, migrate, second }) => {
      await release(second);
      await migrate();
    }));

  it('a second address stays held even if DHCP has served it in the meantime', () =>
    play(async ({ release, add, first, second, third }) => {
      await release(first());
      await add('eth0#2', third);
      await release(second);
    }));

  it('a second address stays held even if DHCP has served it only while its guest was saved', () =>
    play(async ({ save, release, add, start, first, second, third }) => {
      await save();
      await release(first());
      await add('eth0#2', third);
      await release(second);
      await start();
    }));
});
