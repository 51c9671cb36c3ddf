// `ippool force`. The agents and the service are real; see stand-in.ts for libvirt.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { serveSocket } from '../../../../../src/features/hypervisors/agent/hooks/socket.ts';
import { findLocalVms } from '../../../../../src/features/hypervisors/agent/vm-facts.ts';
import { auditText } from '../../../../../src/api/wording/audit-text.ts';
import { eventually } from '../../../../support/until.ts';
import { awaitHosts, startLan } from '../service.ts';
import { Hypervisor } from '../site.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { macOf, portXml, uuidOf } from './xml.ts';

const IP = '10.9.0.2';
/** The service's clock stands still. Advancing it by this much puts all earlier starts before that of any running guest. */
const LATER_MS = 3_600_000;

/** Two hosts. `vm1` has run on the first one, at {@link IP}. */
async function start(t: TestContext) {
  const site = await startLan(t);
  const hostOf = async (name: string) => new LibvirtHost(t, name, site.url, await site.tokenOf(name)).startAgent();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  assert.equal(await hv1.start(1), IP);
  await hv1.destroy(1);
  await hv1.reconciled();
  const audited = (...expected: string[]) =>
    eventually(async () => {
      const texts = [];
      for await (const entry of site.admin.audit({ action: 'start_forced' })) {
        assert.match(String(entry.details.started_at), /^\d{4}-.*Z$/);
        texts.push(auditText(entry));
      }
      assert.deepEqual(texts, expected);
    });
  const reported = (host: string, pattern: RegExp) =>
    eventually(async () => assert.match((await site.admin.hosts.get(host)).problems.join(), pattern));
  return { ...site, hv1, hv2, audited, reported };
}

async function forceStart(host: LibvirtHost, number: number): Promise<string | undefined> {
  await host.hook('force', uuidOf(number));
  return host.start(number);
}

const servedBy = ({ hv }: LibvirtHost) => hv.lines('dhcp').map((line) => line.split(',')[2]);

describe('a permit that the hook has used while the agent was paused', () => {
  for (const when of ['before', 'after'] as const) {
    it(`after a forced start that only the hook has recorded, a second start of the VM fails ${when} the agent reads that record`, async (t) => {
      const { hv1, hv2 } = await start(t);
      await hv2.hook('force', uuidOf(1));
      await hv1.start(1);
      const note = join(hv2.hv.settings.state_dir, 'forced', uuidOf(1));
      mkdirSync(dirname(note), { recursive: true });
      writeFileSync(note, '');
      if (when === 'after') await eventually(() => assert.ok(!existsSync(note)));
      await assert.rejects(hv2.start(1), { code: 'host_mismatch' });
    });
  }

  it('if the libvirt hook tracks the single start that ippool force permits, the agent does not permit an additional start', async (t) => {
    const { hv2 } = await start(t);
    await hv2.hook('force', uuidOf(1), true);
    await assert.rejects(hv2.start(1), { code: 'host_mismatch' });
  });
});

describe('a forced start without the service', () => {
  it("while the service is down, ippool force lets a VM start once with the address in the agent's cache", async (t) => {
    const { hv1 } = await start(t);
    await hv1.startAgent('unreachable');
    await hv1.hv.agent.vms.explain(uuidOf(1), 'migrated');
    await assert.rejects(hv1.start(1), new RegExp(`ippool force ${uuidOf(1)}$`));
    assert.match(await hv1.hook('force', 'vm1'), /on record: 10\.9\.0\.2/);
    assert.equal(await hv1.start(1), IP);
    await hv1.destroy(1);
    await assert.rejects(hv1.start(1), /ippool force/);
  });

  it('ippool force permits only one start of a libvirt VM, even if one of its NICs is in a network that ippool does not manage', async (t) => {
    const { hv2 } = await start(t);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 1);
    await hv2.hook('port-created', portXml(uuidOf(1), 'vm1', macOf(9), 'other', 'virbr9'), true);
    await hv2.destroy(1);
    await assert.rejects(hv2.start(1), /ippool force/);
  });

  it('a deleted VM that is force-started while the service is down does not get its former address, and ippool force warns of that', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.vms.delete(uuidOf(1));
    await hv1.hv.caughtUp();
    assert.deepEqual(servedBy(hv1), []);
    await hv1.startAgent('unreachable');
    assert.match(await hv1.hook('force', 'vm1'), /without DHCP, and a static or saved guest/);
    assert.equal(await hv1.start(1), undefined);
    await hv1.hook('port-created', portXml(uuidOf(1), 'vm1', macOf(1), 'forwarded', 'br0'));
    assert.deepEqual(servedBy(hv1), []);
  });

  for (const [kind, attributes] of [
    ['floating', { floating: true, ip: '10.9.0.3', nic: 'vip' }],
    ['expired', { ttl: 600 }],
  ] as const) {
    it(`a VM that is force-started while the agent cannot use the service does not get its ${kind} address`, async (t) => {
      const { admin, hv2 } = await start(t);
      await admin.allocations.create({ network: 'lan', vm_id: uuidOf(2), mac: macOf(2), host: 'hv2', ...attributes });
      await hv2.hv.caughtUp();
      assert.deepEqual(servedBy(hv2), ['10.9.0.3']);
      await admin.tokens.revoke('hv2');
      const { now } = Date;
      t.mock.method(Date, 'now', () => now() + 3_600_000);
      assert.equal(await forceStart(hv2, 2), undefined);
      assert.deepEqual(servedBy(hv2), []);
    });
  }
});

describe('a forced start', () => {
  it('a force-started VM keeps its addresses even if the agent cannot write to its state folder', async (t) => {
    const { admin, hv1, audited } = await start(t);
    const floating = { floating: true, ip: '10.9.0.3', nic: 'vip', mac: macOf(2) };
    await admin.allocations.create({ network: 'lan', vm_id: uuidOf(1), host: 'hv1', ...floating });
    await hv1.hv.caughtUp();
    assert.deepEqual(servedBy(hv1), [IP, floating.ip]);
    const folder = join(hv1.hv.settings.state_dir, 'vms');
    renameSync(folder, `${folder}.away`);
    writeFileSync(folder, '');
    await forceStart(hv1, 1);
    assert.deepEqual(servedBy(hv1), [IP, floating.ip]);
    rmSync(folder);
    renameSync(`${folder}.away`, folder);
    await hv1.hv.agent.reconciler.reconcile(uuidOf(1));
    await hv1.startAgent();
    await audited('Forced the start of vm1 on host hv1');
  });

  it("ippool force starts a VM without an address if the VM's network is full", async (t) => {
    const { hv2 } = await start(t);
    for (const number of [2, 3, 4, 5]) await hv2.start(number);
    await assert.rejects(hv2.start(6), /is full.*may get no address by DHCP.*ippool force/);
    assert.equal(await forceStart(hv2, 6), undefined);
  });

  it('no other VM gets the address of a force-started guest, even if the address was released while the agent was down', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.stopAgent();
    await admin.vms.delete(uuidOf(1));
    const notes = join(hv1.hv.settings.state_dir, 'forced');
    mkdirSync(notes);
    writeFileSync(join(notes, uuidOf(1)), '');
    hv1.domain(1).state = 'running';
    hv1.stopLibvirtd();
    await hv1.startAgent();
    assert.deepEqual(servedBy(hv1), [IP]);
    hv1.startLibvirtd();
    await hv1.reconciled();
    assert.equal(await hv2.start(2), '10.9.0.3');
  });
});

describe('a guest that was forced without the service', { concurrency: true }, () => {
  for (const former of ['has returned', 'is still off']) {
    it(`a VM that is force-started on a new host during a service outage gets its address after the outage if its old host ${former}`, async (t) => {
      const { app, hv1, hv2, audited } = await start(t);
      await hv1.start(1);
      await hv1.hv.agent.guests.reportNow();
      await hv1.stopAgent();
      hv1.domain(1).state = 'unknown';
      app.pass(LATER_MS);
      await hv2.startAgent('unreachable');
      assert.equal(await forceStart(hv2, 1), undefined);

      if (former === 'has returned') {
        await hv1.startAgent();
        await hv1.reconciled();
        await hv1.hv.agent.guests.reportNow();
      }
      await hv2.startAgent();
      await audited('Forced the start of vm1 on host hv2');
      await eventually(() => assert.deepEqual(servedBy(hv2), [IP]));
      await hv1.startAgent();
      await assert.rejects(hv1.start(1), /belong to host hv2/);
    });
  }

  it('a VM that is force-started on a second host during a service outage stays assigned to the first host if it still runs there', async (t) => {
    const { app, admin, hv1, hv2, audited, reported } = await start(t);
    await hv1.start(1);
    await hv1.hv.agent.guests.reportNow();
    app.pass(LATER_MS);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 1);
    await hv2.startAgent();
    await audited('Forced the start of vm1 on host hv2; it belongs to host hv1');
    await reported('hv2', /belong to host hv1/);
    assert.deepEqual([(await admin.vms.get(uuidOf(1))).host, servedBy(hv2)], ['hv1', []]);
  });

  it("after a restore from backup, a host cannot claim a running VM while another host's guest may be using the same address", async (t) => {
    const { app, admin, hv1, hv2 } = await start(t);
    for (const host of [hv1, hv2]) await host.stopAgent();
    app.pass(LATER_MS);
    const nics = [{ mac: macOf(1), networks: ['lan'] }];
    const claim = () => admin.hosts.declareVm('hv2', uuidOf(1), { reason: 'attach', running_for: 1, nics });
    awaitHosts(app, 'hv1', 'hv3');
    await assert.rejects(claim(), { code: 'agents_pending', message: /has not heard from hv3 \(agent\)/ });

    const bindings = [{ networks: ['lan'] }];
    const restored_at = (await admin.hosts.get('hv3')).restored_at ?? assert.fail();
    const addresses = [{ vm_id: uuidOf(3), vrf: 'default', ip: IP, mac: macOf(3) }];
    await admin.hosts.report('hv3', { bindings, disputed: { restored_at, addresses } });
    await assert.rejects(claim(), { code: 'agents_pending', message: /10\.9\.0\.2 is disputed by hv3/ });

    await admin.hosts.report('hv3', { bindings, recovered_from: restored_at });
    assert.equal((await claim()).vm.host, 'hv2');
  });

  it('a VM stays assigned to its original host if it is force-started elsewhere during a service outage and stops before the outage ends', async (t) => {
    const { app, admin, hv2, audited } = await start(t);
    app.pass(LATER_MS);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 1);
    hv2.domain(1).state = 'unknown';
    await hv2.startAgent();
    await audited('Forced the start of vm1 on host hv2; it belongs to host hv1');
    assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv1');
  });
});

describe('a forced start whose hook has stopped waiting', () => {
  it('the agent does not take a VM from another host if a request for a forced start arrives after the hook has timed out', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start(1);
    const path = join(hv2.hv.settings.state_dir, 'agent.sock');
    const calls: Promise<string>[] = [];
    const socket = await serveSocket(path, {
      'POST /prepare': (xml, { isForced }) => calls[calls.push(hv2.hook('prepare', xml, isForced)) - 1]!,
      'GET /ready': () => '',
    });
    t.after(() => socket.close());
    // This process serves the socket, so the agent stands still until curl has given up.
    const forced = ['--max-time', '1', '--header', 'X-Forced: yes', '--data-binary', xmlOf(1), 'http://agent/prepare'];
    const curl = ['--disable', '--noproxy', '*', '--unix-socket', path];
    assert.equal(spawnSync('curl', [...curl, ...forced]).status, 28);
    await promisify(execFile)('curl', [...curl, 'http://agent/ready']);
    await Promise.all(calls);
    assert.deepEqual([(await admin.vms.get(uuidOf(1))).host, servedBy(hv2)], ['hv1', []]);
  });

  it('the agent refuses a start through a hook that states no version, names the remedy, and allocates nothing', async (t) => {
    const { admin, hv1 } = await start(t);
    hv1.hasOutdatedHook = true;
    for (const operation of ['prepare', 'migrate']) {
      await assert.rejects(hv1.hook(operation, xmlOf(7)), /from ippool 0\.1\.0.*ippool setup libvirt/);
    }
    await assert.rejects(admin.vms.get(uuidOf(7)), { status: 404 });
  });

  it('the agent does not take a VM from another host if the hook times out while the agent is processing a forced start', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start(1);
    const { now } = Date;
    t.mock.method(hv2.hv.agent.reporter, 'reportNewAddresses', async () => {
      t.mock.method(Date, 'now', () => now() + 61_000);
    });
    await hv2.hook('prepare', xmlOf(1), true);
    assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv1');
  });
});

describe('after a restore, a guest that has started without the service', { concurrency: true }, () => {
  /** Lets both agents register, in this order, with a pool that is older than `vm1` or that has it on hv1. */
  async function restore(site: Awaited<ReturnType<typeof start>>, hasVm: boolean, order: readonly LibvirtHost[]) {
    const { app, admin } = site;
    for (const host of order) await host.stopAgent();
    // No host is left to hold the address, so the pool forgets it as a backup would.
    if (hasVm) await admin.vms.move(uuidOf(1), { host: 'hv1', force: true });
    for (const name of ['hv1', 'hv2']) await admin.hosts.declareDead(name, { force: true });
    if (!hasVm) await admin.vms.delete(uuidOf(1));
    awaitHosts(app, 'hv1', 'hv2');
    for (const host of order) {
      await host.startAgent();
      await eventually(async () => assert.equal((await admin.hosts.get(host.hv.settings.host)).restored_at, null));
    }
  }

  for (const [hasVm, first] of [
    [true, 'hv1'],
    [true, 'hv2'],
    [false, 'hv1'],
    [false, 'hv2'],
  ] as const) {
    it(`a VM that started on its new host hv2 during an outage keeps that host after a restore (the backup ${hasVm ? 'has' : 'lacks'} the VM, ${first} reconnects first)`, async (t) => {
      const site = await start(t);
      const { admin, hv1, hv2 } = site;
      await hv1.stopAgent();
      await admin.vms.move(uuidOf(1), { host: 'hv2', force: true });
      await hv2.hv.caughtUp();
      assert.deepEqual(servedBy(hv2), [IP]);
      await hv2.startAgent('unreachable');
      assert.equal(await hv2.start(1), IP);

      await restore(site, hasVm, first === 'hv1' ? [hv1, hv2] : [hv2, hv1]);
      assert.deepEqual([(await admin.vms.get(uuidOf(1))).host, servedBy(hv2)], ['hv2', [IP]]);
      await assert.rejects(hv1.start(1), /belong to host hv2/);
    });
  }

  it('after a restore from backup, the service reassigns a VM to the host that started it during the outage', async (t) => {
    const { app, admin, hv1, hv2 } = await start(t);
    await hv1.startAgent('unreachable');
    await forceStart(hv2, 1);
    await hv2.destroy(1);
    // If this report failed during the outage, the service could not ask hv2 whether it runs the VM.
    await hv2.hv.agent.guests.reportNow();
    app.pass(LATER_MS);
    // This agent must keep running, because only its process knows when the guest has started.
    const { handler } = app;
    app.handler = (_, response) => void response.writeHead(502).end();
    await hv1.startAgent();
    assert.equal(await hv1.start(1), IP);
    await hv1.reconciled();
    awaitHosts(app, 'hv1');
    app.handler = handler;
    await eventually(async () => assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv1'));
    await assert.rejects(hv2.start(1), /belong to host hv1/);
  });

  it('after a restore from backup, the service keeps a host that started a VM during the outage in recovery until its agent can query libvirt', async (t) => {
    const { app, admin, hv1 } = await start(t);
    await hv1.startAgent('unreachable');
    await hv1.start(1);
    await hv1.stopAgent();
    awaitHosts(app, 'hv1');
    hv1.stopLibvirtd();
    await hv1.startAgent();
    assert.notEqual((await hv1.hv.agent.reporter.report()).restored_at, null);
    hv1.startLibvirtd();
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
  });
});

describe('the report of a forced start', () => {
  it('the audit log gets one entry when ippool force is used to resume a saved guest', async (t) => {
    const { hv1, audited } = await start(t);
    await hv1.start(1);
    await hv1.managedSave(1);
    await forceStart(hv1, 1);
    await hv1.startAgent();
    await audited('Forced the start of vm1 on host hv1');
  });

  it('a forced start during a service outage reaches the audit log later, even if the guest has stopped and the agent has restarted', async (t) => {
    const { hv2, audited } = await start(t);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 2);
    await hv2.reconciled();
    await hv2.destroy(2);
    await hv2.startAgent();
    await audited('Forced the start of vm2 on host hv2');
  });

  it('if a force-started VM turns out to belong to another host, the agent suggests ippool vm move to transfer the address', async (t) => {
    const { admin, hv1, hv2, audited, reported } = await start(t);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 1);
    await hv1.start(1);
    await hv1.destroy(1);
    await hv2.startAgent();
    await audited('Forced the start of vm1 on host hv2; it belongs to host hv1');
    await reported('hv2', new RegExp(`host hv1.*ippool vm move ${uuidOf(1)} --to hv2 --force`));
    assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv1');
    await admin.vms.move(uuidOf(1), { host: 'hv2', force: true });
    await reported('hv2', /^$/);
    await hv2.hv.caughtUp();
    assert.deepEqual(servedBy(hv2), [IP]);
  });

  it("if a force-started guest uses another VM's address, the owner keeps the allocation, and the agent reports the conflict", async (t) => {
    const { admin, hv1, hv2, audited, reported } = await start(t);
    await hv1.startAgent('unreachable');
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete(uuidOf(1));
    assert.deepEqual([await hv2.start(2), await forceStart(hv1, 1)], [IP, IP]);
    await hv1.startAgent();
    await audited(`Forced the start of vm1 on host hv1; another owner has ${IP}`);
    await reported('hv1', /has lost the address 10\.9\.0\.2, .* its guest may still use it/);
    assert.equal((await admin.vms.get(uuidOf(2))).nics[0]?.addresses[0]?.ip, IP);
    await hv1.destroy(1);
    assert.equal(await hv1.start(1), '10.9.0.3');
    await reported('hv1', /^VM \S+ \(vm1\) has lost the address 10\.9\.0\.2, .* 10\.9\.0\.3 instead\. [^,]*$/);
  });
});

describe('a host whose only network card was replaced', () => {
  it("once ippool host replace accepts a host's new hardware, the host can start cached VMs, even during recovery from a backup", async (t) => {
    const { app, url, admin, tokenOf } = await startLan(t);
    const token = await tokenOf('hv1');
    const before = await new Hypervisor(t, 'hv1', url, { token, machine: ['mac:aaaaaaaa'] }).start();
    await before.boot(1);
    await before.stop();
    const hv = new Hypervisor(t, 'hv1', url, { token, machine: ['mac:bbbbbbbb'] });
    hv.copyState(before.settings.state_dir);
    await hv.start();
    await admin.hosts.replace('hv1', { force: true });
    awaitHosts(app, 'hv1', 'hv2');
    const { isCached } = await hv.agent.starts.start(hv.vm(1));
    assert.equal(isCached, true);
  });

  it("after an operator approves a host's new network card, the host starts VMs during a service outage, but a clone of the host does not", async (t) => {
    const { url, admin, tokenOf } = await startLan(t);
    const token = await tokenOf('hv1');
    const withCard = (card: string, disk?: Hypervisor) => {
      const hv = new Hypervisor(t, 'hv1', url, { token, machine: ['dmi:11111111', `mac:${card.repeat(8)}`] });
      if (disk) hv.copyState(disk.settings.state_dir);
      return hv;
    };
    const before = await withCard('a').start();
    const ips = [await before.boot(1), await before.boot(2)];
    await before.stop();

    const hv = withCard('b', before);
    await hv.cutOff();
    await assert.rejects(hv.boot(1), { code: 'store_unavailable' });
    assert.equal(findLocalVms(hv.agent, 'vm1')[0].starts_without_service, false);
    await hv.agent.gate.acceptHardware();
    assert.equal(findLocalVms(hv.agent, 'vm1')[0].starts_without_service, true);
    assert.deepEqual([await hv.boot(1), await hv.boot(2)], ips);

    const clone = withCard('c', hv);
    await clone.cutOff();
    await assert.rejects(clone.boot(1), { code: 'store_unavailable' });

    await hv.reconnect();
    assert.equal(await hv.boot(1), ips[0]);
    await assert.rejects(hv.boot(3), { code: 'host_conflict' });
    await admin.hosts.replace('hv1', { force: true });
    await hv.reconnect();
    assert.equal(await hv.boot(3), '10.9.0.4');

    // The operator's word has ended, so the service can replace this machine too.
    await clone.reconnect();
    await admin.hosts.replace('hv1', { force: true });
    await assert.rejects(hv.boot(1), { code: 'host_conflict' });
  });
});
