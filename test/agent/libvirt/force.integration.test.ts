// `ippool force`. The agents and the service are real; see stand-in.ts for libvirt.
import assert from 'node:assert/strict';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { auditText } from '../../../src/api/audit-text.ts';
import { startLan } from '../service.ts';
import { eventually, Hypervisor } from '../site.ts';
import { LibvirtHost } from './stand-in.ts';
import { macOf, portXml, uuidOf } from './xml.ts';

const IP = '10.9.0.2';

/** Two hosts. `vm1` has run on the first one, at {@link IP}. */
async function start(t: TestContext) {
  const site = await startLan(t);
  const hostOf = async (name: string) => new LibvirtHost(t, name, site.url, await site.tokenOf(name)).startAgent();
  const [hv1, hv2] = [await hostOf('hv1'), await hostOf('hv2')];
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

describe('a forced start without the service', () => {
  it('gets the address on record, once', async (t) => {
    const { hv1 } = await start(t);
    await hv1.startAgent('unreachable');
    await hv1.hv.agent.vms.explain(uuidOf(1), 'migrated');
    await assert.rejects(hv1.start(1), new RegExp(`ippool force ${uuidOf(1)}$`));
    assert.match(await hv1.hook('force', 'vm1'), /on record: 10\.9\.0\.2/);
    assert.equal(await hv1.start(1), IP);
    await hv1.destroy(1);
    await assert.rejects(hv1.start(1), /ippool force/);
  });

  it('happens once for a domain whose last NIC is in an unbound network', async (t) => {
    const { hv2 } = await start(t);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 1);
    await hv2.hook('port-created', portXml(uuidOf(1), 'vm1', macOf(9), 'other', 'virbr9'), true);
    await hv2.destroy(1);
    await assert.rejects(hv2.start(1), /ippool force/);
  });

  it('gets no address that the host has given up, and the command warns', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.vms.delete(uuidOf(1));
    await eventually(() => assert.deepEqual(servedBy(hv1), []));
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
    it(`gets no ${kind} address`, async (t) => {
      const { admin, hv2 } = await start(t);
      await admin.allocations.create({ network: 'lan', vm_id: uuidOf(2), mac: macOf(2), host: 'hv2', ...attributes });
      await eventually(() => assert.deepEqual(servedBy(hv2), ['10.9.0.3']));
      await admin.tokens.revoke('hv2');
      const { now } = Date;
      t.mock.method(Date, 'now', () => now() + 3_600_000);
      assert.equal(await forceStart(hv2, 2), undefined);
      assert.deepEqual(servedBy(hv2), []);
    });
  }
});

describe('a forced start', () => {
  it('keeps its addresses if the state folder cannot be written, and is reported later', async (t) => {
    const { admin, hv1, audited } = await start(t);
    const floating = { floating: true, ip: '10.9.0.3', nic: 'vip', mac: macOf(2) };
    await admin.allocations.create({ network: 'lan', vm_id: uuidOf(1), host: 'hv1', ...floating });
    await eventually(() => assert.deepEqual(servedBy(hv1), [IP, floating.ip]));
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

  it('succeeds in a full network', async (t) => {
    const { hv2 } = await start(t);
    for (const number of [2, 3, 4, 5]) await hv2.start(number);
    await assert.rejects(hv2.start(6), /is full.*may get no address by DHCP.*ippool force/);
    assert.equal(await forceStart(hv2, 6), undefined);
  });

  it('keeps its address from other VMs if the agent was down, and the address was released meanwhile', async (t) => {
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

describe('the report of a forced start', () => {
  it('reaches the audit log once for a guest that resumes', async (t) => {
    const { hv1, audited } = await start(t);
    await hv1.start(1);
    await hv1.managedSave(1);
    await forceStart(hv1, 1);
    await hv1.startAgent();
    await audited('Forced the start of vm1 on host hv1');
  });

  it('outlives the guest and a restart of the agent', async (t) => {
    const { hv2, audited } = await start(t);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 2);
    await hv2.reconciled();
    await hv2.destroy(2);
    await hv2.startAgent();
    await audited('Forced the start of vm2 on host hv2');
  });

  it('names the other host of the VM, and a remedy that gives the guest its address', async (t) => {
    const { admin, hv2, audited, reported } = await start(t);
    await hv2.startAgent('unreachable');
    await forceStart(hv2, 1);
    await hv2.startAgent();
    await audited('Forced the start of vm1 on host hv2; it belongs to host hv1');
    await reported('hv2', new RegExp(`host hv1.*ippool vm move ${uuidOf(1)} --to hv2 --force`));
    assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv1');
    await admin.vms.move(uuidOf(1), { host: 'hv2', force: true });
    await reported('hv2', /^$/);
    assert.deepEqual(servedBy(hv2), [IP]);
  });

  it('takes no address from another VM, and names the conflict until the guest restarts', async (t) => {
    const { admin, hv1, hv2, audited, reported } = await start(t);
    await hv1.startAgent('unreachable');
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete(uuidOf(1));
    assert.deepEqual([await hv2.start(2), await forceStart(hv1, 1)], [IP, IP]);
    await hv1.startAgent();
    await audited(`Forced the start of vm1 on host hv1; another owner has ${IP}`);
    await reported('hv1', /started by force, but it may use 10\.9\.0\.2/);
    assert.equal((await admin.vms.get(uuidOf(2))).nics[0]?.addresses[0]?.ip, IP);
    await hv1.destroy(1);
    assert.equal(await hv1.start(1), '10.9.0.3');
    await reported('hv1', /^$/);
  });
});

describe('a host whose only network card was replaced', () => {
  it('starts its known VMs once an operator has accepted it, but a clone of it does not', async (t) => {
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
    await hv.agent.gate.acceptHardware();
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
