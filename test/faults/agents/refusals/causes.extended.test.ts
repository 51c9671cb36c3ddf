// Fixed scenes with rare refusals that the manual documents. The judge must find their causes. All times are virtual.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Checks } from '../checks.ts';
import { CATCH_UP_MS } from '../contact.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import { type End, migrate, migrateOffline } from '../libvirt/migration.ts';
import { enteredIdOf } from '../profile.ts';
import { runGuests } from '../run.ts';
import { Site, type Spot } from '../site.ts';
import { replaceHost, restore } from '../steps/faults.ts';
import { force } from '../steps/force.ts';
import type { Action } from '../steps/step.ts';
import { launch, resume, virsh } from '../steps/users.ts';
import { assertSeedsPass } from '../suite.ts';

interface Scene {
  readonly site: Site;
  /** The same VM on two hosts. Only the first defines it, and it has never started. */
  readonly home: Spot;
  readonly away: Spot;
  /** Runs an action, and lets the agents catch up. @returns its outcome */
  readonly act: (action: Action) => Promise<string>;
}

function play(script: (scene: Scene) => Promise<void>): Promise<unknown> {
  return assertSeedsPass(1, 1, async (stage, routes) => {
    const site = new Site(stage, routes);
    const { profile } = site;
    const vm = profile.vms[0]!;
    profile.ttl = undefined;
    Object.assign(vm, { isStatic: false, isTransient: false, nics: vm.nics.slice(0, 1) });
    await stage.wait(1);
    await site.open();
    for (const each of profile.vms) await site.admin.vms.delete(enteredIdOf(each)).catch(() => undefined);
    stage.spawn(runGuests(site, new Checks(site)));

    const [home, away] = site.spots.filter(({ domain }) => domain.vm === vm);
    assert.ok(home && away);
    home.domain.persistent = vm.nics;
    away.domain.persistent = undefined;
    await stage.wait(CATCH_UP_MS);
    site.backup = site.service.backUp();

    const act = async ({ run }: Action): Promise<string> => {
      const outcome = String(await run());
      await stage.wait(CATCH_UP_MS);
      return outcome;
    };
    await script({ site, home, away, act });
  });
}

const endOf = ({ machine, domain }: Spot): End => ({ daemon: machine.libvirt.daemon!, domain });

describe('a start after an offline migration', () => {
  it('a VM that is released after an offline migration starts on the source once the target has stopped expecting it', () =>
    play(async ({ site, home, away, act }) => {
      await migrateOffline({ source: endOf(home), target: endOf(away), isPersistent: true, undefinesSource: false });
      await site.admin.vms.delete(home.domain.vm.uuid);
      await site.stage.wait(20_000);

      assert.match(await act(launch(site, home, lifecycle.start)), /^refused: .* belong to host/);
      assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
    }));
});

describe('a start on a host from which the guest has migrated away', () => {
  /** Leaves the service down. */
  async function returnByForce({ site, home, away, act }: Scene): Promise<void> {
    const { service, stage, admin } = site;
    await act(launch(site, home, lifecycle.start));
    await migrate(stage, { source: endOf(home), target: endOf(away), isPersistent: true, undefinesSource: false });
    await stage.wait(CATCH_UP_MS);
    await act(virsh(away, lifecycle.stop));
    await admin.vms.move(home.domain.vm.uuid, { host: home.machine.host, force: true });
    await stage.wait(CATCH_UP_MS);

    await service.crash();
    assert.match(await act(launch(site, home, lifecycle.start)), /^refused: .* known to have run here last/);
    assert.equal(await act(force(site, home)), 'done');
  }

  it('a VM that was forced to start without the service can start from the cache once the service has been back', () =>
    play(async (scene) => {
      const { site, home, act } = scene;
      await returnByForce(scene);
      await site.service.start();
      await site.stage.wait(CATCH_UP_MS);

      await site.service.crash();
      await act(virsh(home, lifecycle.stop));
      assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
    }));

  it('the agent does not keep asking about a forced guest whose NIC is unplugged', () =>
    play(async (scene) => {
      const { service, stage } = scene.site;
      const { machine, domain } = scene.home;
      await returnByForce(scene);
      await lifecycle.unplug(machine.libvirt.daemon!, domain, domain.vm.nics[0]!);
      await service.start();
      await stage.wait(CATCH_UP_MS);

      const since = stage.lines.length;
      await stage.wait(CATCH_UP_MS);
      const requests = stage.lines.slice(since).filter(({ text }) => text.includes(`/vms/${domain.vm.uuid}`));
      assert.deepEqual(requests, []);
    }));
});

describe('a save file that neither libvirt nor the agent remembers', () => {
  async function saveAndForget({ site, home, act }: Scene): Promise<void> {
    const { machine, domain } = home;
    assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
    await act(virsh(home, (daemon) => lifecycle.takeSnapshot(daemon, domain, 's1', '1')));
    assert.equal(await act(virsh(home, (daemon) => lifecycle.save(daemon, domain, 'file'))), 'done');

    machine.powerOff();
    machine.loseCache();
    site.exceptions.cacheLost(machine);
    machine.boot();
    await site.stage.wait(CATCH_UP_MS);
  }

  const resumeFile = ({ site, home, act }: Scene): Promise<string> => act(resume(site, home, home.domain.file!)!);

  it('a forgotten save file resumes if the history shows that the VM has kept its only address', () =>
    play(async (scene) => {
      await saveAndForget(scene);
      assert.equal(await resumeFile(scene), 'done');
    }));

  it('a forgotten save file is refused if a restored backup lacks the history of its address', () =>
    play(async (scene) => {
      await saveAndForget(scene);
      // The snapshot keeps the address held, so the agent brings back only a hold, and no allocation.
      await scene.site.admin.vms.delete(scene.home.domain.vm.uuid);
      await scene.site.stage.wait(CATCH_UP_MS);
      await scene.act(restore(scene.site));
      assert.match(await resumeFile(scene), /^refused: .* cannot tell which one that was/);
    }));

  it('a forgotten save file is refused if the VM had another address before the save', () =>
    play(async (scene) => {
      const { site, home, act } = scene;
      await act(launch(site, home, lifecycle.start));
      await act(virsh(home, lifecycle.stop));
      const [first] = site.service.ledger.grantsOf(home.domain.vm.uuid);
      await site.admin.vms.replaceAddresses(home.domain.vm.uuid, { ips: [first!.ip.replace(/\d+$/, '9')] });
      await site.stage.wait(CATCH_UP_MS);

      await saveAndForget(scene);
      assert.match(await resumeFile(scene), /^refused: .* cannot tell which one that was/);
    }));
});

describe('a start on new hardware', () => {
  it('the agent refuses it until it has learned that the service accepts the machine', () =>
    play(async ({ site, home, act }) => {
      const { machine } = home;
      assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
      machine.powerOff();
      machine.replaceHardware();
      machine.boot();
      await site.stage.wait(CATCH_UP_MS);

      assert.equal(await replaceHost(machine, site)?.run(), 'done');
      await site.service.crash();
      assert.match(await act(launch(site, home, lifecycle.start)), /^refused: .*ippool force --new-hardware/);

      await site.service.start();
      assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
    }));
});

describe('a start without the service on a host that is still registering its VMs after a restore', () => {
  /** Leaves a stopped VM with two NICs registered again. Its host stays awaited, because the answers about another VM get lost. */
  async function registerInPart({ site, home, act }: Scene): Promise<void> {
    const { machine, domain } = home;
    const first = domain.vm.nics[0]!;
    const nics = [first, { ...first, mac: first.mac.replace(/0$/, '1') }];
    Object.assign(domain.vm, { nics });
    domain.persistent = nics;
    assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
    await act(virsh(home, lifecycle.stop));

    const other = site.spots.find((each) => each.machine === machine && each.domain !== domain)!;
    other.domain.persistent = other.domain.vm.nics;
    assert.equal(await act(launch(site, other, lifecycle.start)), 'done');
    machine.link.unanswered = other.domain.vm.uuid;

    await act(restore(site));
    assert.deepEqual(site.service.ledger.awaited, [machine.host]);
  }

  it('a VM starts from the cache if it has kept its addresses', () =>
    play(async (scene) => {
      const { site, home, act } = scene;
      await registerInPart(scene);

      await site.service.crash();
      assert.equal(await act(launch(site, home, lifecycle.start)), 'done');
    }));

  it('a VM is refused if one of its addresses was released after the restore', () =>
    play(async (scene) => {
      const { site, home, act } = scene;
      await registerInPart(scene);
      const { nics } = await site.admin.vms.get(home.domain.vm.uuid);
      await site.admin.allocations.release(nics[1]!.addresses[0]!.allocation_id);
      await site.stage.wait(CATCH_UP_MS);

      await site.service.crash();
      assert.match(await act(launch(site, home, lifecycle.start)), /^refused: .* addresses that it already has/);
    }));
});
