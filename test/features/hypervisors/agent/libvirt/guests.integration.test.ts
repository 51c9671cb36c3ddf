// Ways in which two guests of libvirt could get one address. The agents and the service are real; see stand-in.ts for libvirt.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { macOf, uuidOf } from './xml.ts';

const IP = '10.9.0.2';
const GONE = { code: 'allocation_not_found' };

/** Two hosts. `vm1` runs on the first one, at {@link IP}. */
async function start(t: TestContext, xml = xmlOf(1)) {
  const site = await startLan(t);
  const { admin } = site;
  const hostOf = async (name: string) => new LibvirtHost(t, name, site.url, await site.tokenOf(name)).startAgent();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  assert.equal(await hv1.start(1, xml), IP);
  await hv1.reconciled();
  /** Waits until the service knows what keeps each hold of hv1. */
  const keptBy = (...expected: string[]) =>
    eventually(async () => {
      const { holds = [] } = await admin.hosts.get('hv1');
      assert.deepEqual(
        holds.map(({ kept_by, snapshot }) => (snapshot === null ? kept_by : `${kept_by} ${snapshot}`)),
        expected,
      );
    });
  const ipsOf = async (number: number) =>
    (await admin.vms.get(uuidOf(number))).nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  /** Waits until the service lists missing VMs of hv1. */
  const missingVms = async () => {
    await eventually(async () => assert.notDeepEqual((await admin.hosts.get('hv1')).missing_vms, []));
    return (await admin.hosts.get('hv1')).missing_vms ?? [];
  };
  return { ...site, hv1, hv2, keptBy, ipsOf, missingVms };
}

describe('a saved guest', () => {
  it('a saved guest resumes with its address even if its VM was deleted in ippool', async (t) => {
    const { admin, hv1, hv2, keptBy } = await start(t);
    await hv1.managedSave(1);
    await admin.vms.delete(uuidOf(1));
    await keptBy('saved');
    assert.equal(await hv2.start(2), '10.9.0.3');
    assert.equal(await hv1.start(1), IP);
    await keptBy();
  });

  it('a saved guest resumes with its address even if the address was reclaimed as a leak in the meantime', async (t) => {
    const { admin, hv1, hv2, keptBy, ipsOf } = await start(t);
    await hv1.managedSave(1);
    for (let round = 0; round < 2; round++) {
      await admin.reconcile({ live: ['other'], grace_seconds: 0, dry_run: false, force: true });
    }
    await assert.rejects(ipsOf(1), GONE);
    await keptBy('saved');
    assert.equal(await hv2.start(2), '10.9.0.3');
    assert.equal(await hv1.start(1), IP);
  });

  it("a deleted VM's held address is freed when the guest's libvirt managed save is removed", async (t) => {
    const { admin, hv1, hv2, keptBy } = await start(t);
    await hv1.managedSave(1);
    await admin.vms.delete(uuidOf(1));
    await keptBy('saved');
    hv1.domain(1).state = 'saved'; // managedsave-remove sends no event, and leaves the reason
    await hv1.startAgent();
    await keptBy();
    assert.equal(await hv2.start(2), IP);
  });

  it("virsh restore is refused if another VM has the saved guest's address, unless it is forced", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.managedSave(1);
    await hv1.reconciled();
    await hv1.stopAgent();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete(uuidOf(1));
    assert.equal(await hv2.start(2), IP);
    await hv1.startAgent();
    await assert.rejects(hv1.start(1), new RegExp(`would resume with ${IP}.*ippool force ${uuidOf(1)}`));
    await hv1.hook('force', 'vm1\n');
    assert.equal(await hv1.start(1), '10.9.0.3');
  });
});

describe('a snapshot with memory', () => {
  it('the address of an unplugged NIC stays allocated until the memory snapshot that contains the NIC is deleted', async (t) => {
    const both = xmlOf(1, [1, 101]);
    const { hv1, hv2, ipsOf } = await start(t, both);
    const unplug = async () => {
      hv1.domain(1).xml = xmlOf(1);
      hv1.event(1, 'device-removed');
      await hv1.reconciled();
    };
    hv1.domain(1).snapshots = [{ name: 'before', created: '1' }];
    await unplug();
    assert.equal(await hv2.start(2), '10.9.0.4');
    await hv1.destroy(1);
    await hv1.start(1, both);
    assert.deepEqual(await ipsOf(1), [IP, '10.9.0.3']);
    hv1.domain(1).snapshots = [];
    await unplug();
    assert.deepEqual(await ipsOf(1), [IP]);
  });

  it("a host's status names the memory snapshot that keeps a released address blocked", async (t) => {
    const { admin, hv1, keptBy } = await start(t);
    hv1.domain(1).snapshots = [{ name: 'before', created: '1' }];
    await hv1.destroy(1);
    await admin.vms.delete(uuidOf(1));
    await keptBy('snapshot before');
  });
});

describe('a domain that libvirt lacks', () => {
  it('if all libvirt domains are missing after libvirtd restarts, each keeps its address until an operator runs ippool forget', async (t) => {
    const { hv1, hv2, ipsOf, keptBy, missingVms } = await start(t);
    await hv1.start(2);
    for (const number of [1, 2]) await hv1.destroy(number);
    hv1.stopLibvirtd();
    hv1.domains.clear();
    hv1.startLibvirtd();
    const missing = await missingVms();
    assert.deepEqual(
      missing.map(({ vm_id }) => vm_id),
      [uuidOf(1), uuidOf(2)],
    );
    assert.match(missing[0]?.remedy ?? '', /most domains of its host are missing.*To release it, run/);
    assert.deepEqual([await ipsOf(1), await ipsOf(2)], [[IP], ['10.9.0.3']]);

    assert.match(await hv1.hook('forget', `${uuidOf(1)}\n`), /are released/);
    await keptBy();
    assert.deepEqual([await hv2.start(3), await ipsOf(2)], [IP, ['10.9.0.3']]);
  });

  it('ippool forget refuses a domain that libvirt still has, or that the agent does not know', async (t) => {
    const { hv1, ipsOf } = await start(t);
    await hv1.destroy(1);
    await assert.rejects(hv1.hook('forget', 'vm1\n'), /libvirt still has the domain vm1/);
    await assert.rejects(hv1.hook('forget', `${uuidOf(2)}\n`), /keeps nothing for/);
    await assert.rejects(hv1.hook('forget', 'vm2\n'), /no domain named "vm2"/);
    assert.deepEqual(await ipsOf(1), [IP]);
  });

  it("the agent releases a VM's address at once when libvirt undefines the VM, or when a transient libvirt domain stops", async (t) => {
    const { hv1, ipsOf, keptBy } = await start(t);
    await hv1.start(2);
    await hv1.destroy(1);
    hv1.undefine(1);
    await hv1.stop(2, 'Destroyed', undefined);
    for (const number of [1, 2]) await eventually(() => assert.rejects(ipsOf(number), GONE));
    await keptBy();
  });

  it('a transient domain keeps its address if it has been saved to a file', async (t) => {
    const { hv1, ipsOf, missingVms } = await start(t);
    await hv1.stop(1, 'Saved', undefined);
    // A pass may report the domain before the agent has recorded the save.
    await eventually(async () => {
      await hv1.reconciled();
      assert.match((await missingVms())[0]?.remedy ?? '', new RegExp(`saved guest.*ippool forget ${uuidOf(1)}`));
    });
    assert.deepEqual(await ipsOf(1), [IP]);
    await hv1.hook('restore', xmlOf(1));
    assert.equal(await hv1.start(1), IP);
  });
});

describe('an agent of libvirt', () => {
  it('an agent that has lost its state frees no released address before it has queried libvirt, nor while the guest runs', async (t) => {
    const { admin, hv1, hv2, keptBy } = await start(t);
    await admin.vms.delete(uuidOf(1));
    await hv1.stopAgent();
    rmSync(hv1.hv.settings.state_dir, { recursive: true });
    hv1.stopLibvirtd();
    await hv1.startAgent();
    await keptBy('unchecked');
    assert.equal(await hv2.start(2), '10.9.0.3');
    hv1.startLibvirtd();
    await hv1.reconciled();
    assert.equal(await hv2.start(3), '10.9.0.4');
    assert.deepEqual(hv1.hv.lines('dhcp'), [`${macOf(1)},id:*,${IP}`]);
  });

  it('a delayed request to delete a VM frees nothing if the libvirt domain has since been redefined and started', async (t) => {
    const { app, url, hv1, hv2, ipsOf } = await start(t);
    const { handler } = app;
    const delayed: IncomingMessage[] = [];
    const proxy = t.mock.method(app, 'handler', (request, response) =>
      request.method === 'DELETE' ? (delayed.push(request), response.destroy()) : handler(request, response),
    );
    await hv1.destroy(1);
    hv1.undefine(1);
    await eventually(() => assert.notEqual(delayed.length, 0));
    assert.equal(await hv1.start(1), IP);
    proxy.mock.restore();
    for (const request of delayed) {
      const response = await fetch(url + request.url, { method: 'DELETE', headers: request.headers });
      assert.match(await response.text(), /"stale_request"/);
    }
    assert.deepEqual([await ipsOf(1), await hv2.start(2)], [[IP], '10.9.0.3']);
  });

  it("the agent lets another host's VM start only if the domain XML has the marker that the agent added for the current migration", async (t) => {
    const { admin, hv2 } = await start(t);
    const failed = await hv2.hook('migrate', xmlOf(1));
    await assert.rejects(hv2.start(1), /belong to host hv1/);
    await assert.rejects(hv2.start(1, failed), /belong to host hv1/);
    assert.equal(await hv2.start(1, await hv2.hook('migrate', xmlOf(1))), IP);
    await eventually(async () => assert.equal((await admin.vms.get(uuidOf(1))).host, 'hv2'));
  });

  it('while the service is down, an agent starts a VM that a host crash stopped, but not a VM that was stopped while the agent was down', async (t) => {
    const { hv1 } = await start(t);
    await hv1.start(2);
    await hv1.stopAgent();
    for (const number of [1, 2]) hv1.domain(number).state = 'unknown';
    const markers = join(hv1.hv.settings.state_dir, 'stopped');
    mkdirSync(markers);
    writeFileSync(join(markers, uuidOf(2)), '');
    await hv1.startAgent('unreachable');
    assert.equal(await hv1.start(1), IP);
    await assert.rejects(hv1.start(2), { code: 'store_unavailable' });
    assert.deepEqual(readdirSync(markers), []);
    await hv1.startAgent();
    assert.equal(await hv1.start(2), '10.9.0.3');
  });

  it("the agent's status output is backward compatible with the first version of ippool", async (t) => {
    const { url, hv1 } = await start(t);
    const { agent, libvirt } = await hv1.status();
    const { dnsmasq } = hv1.hv.settings.bindings[0] ?? assert.fail();
    const bindings = [{ dnsmasq, bridge: 'br0', networks: ['10.9.0.0/29'], problem: null }];
    const released = { host: 'hv1', server: url, is_connected: true, problems: [], vms: 1, bindings };
    assert.deepEqual(agent, { ...agent, ...released });
    assert.deepEqual({ ...libvirt, passes: typeof libvirt.passes }, { watching: true, passes: 'number', error: null });
  });
});
