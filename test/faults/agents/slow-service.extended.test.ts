// How long a start waits for a service that is slow or silent, and what may change meanwhile. All times are virtual.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CATCH_UP_MS } from './contact.ts';
import * as lifecycle from './libvirt/lifecycle.ts';
import { enteredIdOf } from './profile.ts';
import { Site, type Spot } from './site.ts';
import { fencedMix } from './steps/fenced.ts';
import { launch } from './steps/users.ts';
import { assertSeedsPass } from './suite.ts';

interface Scene {
  readonly site: Site;
  /** The same VM on two hosts of a fenced group. It runs on the first. */
  readonly home: Spot;
  readonly away: Spot;
  readonly start: (spot: Spot) => Promise<{ outcome: unknown; ms: number }>;
}

function play(act: (scene: Scene) => Promise<void>) {
  return assertSeedsPass(1, 1, async (stage, routes) => {
    const site = new Site(stage, routes);
    await stage.wait(1);
    await site.open();
    await fencedMix(site);
    // A seed may import VMs, and their hosts would decide where they can start.
    for (const vm of site.profile.vms) await site.admin.vms.delete(enteredIdOf(vm)).catch(() => undefined);
    const [home, away] = site.spots.filter(({ domain }) => domain.vm === site.profile.vms[0]);
    assert.ok(home && away);
    for (const { domain } of [home, away]) domain.persistent = domain.vm.nics;
    const start = async (spot: Spot) => {
      const since = stage.time.now;
      const outcome = await launch(site, spot, lifecycle.start).run();
      return { outcome, ms: stage.time.now - since };
    };
    await stage.wait(CATCH_UP_MS);
    assert.equal((await start(home)).outcome, 'done');
    await stage.wait(CATCH_UP_MS);
    await act({ site, home, away, start });
  });
}

describe('a start that waits for the service', () => {
  it('the VM of a dead, fenced host starts elsewhere although each write takes a second and another caller keeps writing', () =>
    play(async ({ site, home, away, start }) => {
      const { stage, service, admin } = site;
      home.machine.powerOff();
      service.slowness = { until: Infinity, writeMs: 1000 };
      const started = start(away);
      let isOver = false;
      stage.spawn(started.then(() => (isOver = true)));
      const { uuid } = site.profile.vms[1]!;
      for (let write = 0; !isOver; write++) {
        await admin.fencedGroups.set(`other-${write}`, { hosts: ['hv1', 'hv2'], vms: [uuid] });
      }
      const { outcome, ms } = await started;
      assert.equal(outcome, 'done');
      assert.ok(ms > 15_000, `${ms} ms would be within the usual timeout`);
    }));

  it("a failover is refused while the service is storing the fenced host's own start, and succeeds at the next attempt", () =>
    play(async ({ site, home, away, start }) => {
      const { stage, service, admin } = site;
      await launch(site, home, lifecycle.stop).run();
      await admin.vms.delete(home.domain.vm.uuid);
      await stage.wait(CATCH_UP_MS);

      service.slowness = { until: Infinity, writeMs: 2000 };
      stage.spawn(start(home));
      await stage.wait(1000);
      home.machine.powerOff();
      assert.match(String((await start(away)).outcome), /^refused: .* belong to host/);
      assert.equal((await start(away)).outcome, 'done');
    }));

  it('a start that the service never answers is refused with the cause, before its hook gives up', () =>
    play(async ({ away, start }) => {
      away.machine.link.weather = 'silent';
      assert.match(String((await start(away)).outcome), /Cannot reach/);
    }));

  it('a start gets no extra time once the agent has lost its connection', () =>
    play(async ({ site, away, start }) => {
      away.machine.link.weather = 'silent';
      away.machine.link.closeFeeds();
      await site.stage.wait(60_000);
      const { outcome, ms } = await start(away);
      assert.match(String(outcome), /Cannot reach/);
      assert.ok(ms < 20_000, `${ms} ms`);
    }));

  it('a VM that can start from the cache waits only three seconds for a silent service', () =>
    play(async ({ site, home, start }) => {
      await lifecycle.stop(home.machine.libvirt.daemon!, home.domain);
      await site.stage.wait(CATCH_UP_MS);
      home.machine.link.weather = 'silent';
      const { outcome, ms } = await start(home);
      assert.equal(outcome, 'done');
      assert.ok(ms < 5000, `${ms} ms`);
    }));
});

describe('a start in a fenced group while the address of the VM is replaced', () => {
  function replaceAddress({ site, home }: Scene, wanted?: string) {
    const { uuid } = home.domain.vm;
    const { grants } = site.service.ledger;
    const { ip, mac } = site.service.ledger.grantsOf(uuid)[0]!;
    const free = [12, 11, 10].map((last) => ip.replace(/\d+$/, String(last))).find((each) => !grants.has(each))!;
    return site.admin.vms.replaceAddresses(uuid, { ips: [wanted ?? free], nic: mac });
  }

  it('takes the VM from a host that has rebooted, even while libvirt is down there', () =>
    play(async (scene) => {
      const { site, home, away, start } = scene;
      home.machine.powerOff();
      home.machine.boot();
      home.machine.libvirt.crash();
      await site.stage.wait(CATCH_UP_MS);
      site.service.slowness = { until: Infinity, writeMs: 1000 };
      const started = start(away);
      await site.stage.wait(500);
      await replaceAddress(scene);
      assert.equal((await started).outcome, 'done');
    }));

  it('is refused if the guest still runs, even before its host has reported a guest at the new address', () =>
    play(async (scene) => {
      const { away, start } = scene;
      await replaceAddress(scene);
      assert.match(String((await start(away)).outcome), /still running/);
    }));

  it("is refused if the guest still runs, even if its host has reported the new address's previous guest as stopped", () =>
    play(async (scene) => {
      const { site, home, away, start } = scene;
      const other = site.spots.find(
        ({ machine, domain }) =>
          machine === home.machine &&
          domain !== home.domain &&
          domain.vm.nics[0]?.network === home.domain.vm.nics[0]!.network,
      )!;
      other.domain.persistent = other.domain.vm.nics;
      assert.equal((await start(other)).outcome, 'done');
      const { ip } = site.service.ledger.grantsOf(other.domain.vm.uuid)[0]!;
      await site.stage.wait(CATCH_UP_MS);
      await launch(site, other, lifecycle.stop).run();
      await site.stage.wait(CATCH_UP_MS);
      await site.admin.vms.delete(other.domain.vm.uuid);
      await site.stage.wait(CATCH_UP_MS);

      const started = start(away);
      await site.stage.wait(500);
      await replaceAddress(scene, ip);
      assert.match(String((await started).outcome), /still running/);
    }));
});
