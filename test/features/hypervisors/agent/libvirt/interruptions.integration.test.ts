// An answer is lost, or a host reboots without its libvirt.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { UnansweredStarts } from '../../../../../src/features/hypervisors/agent/attempts.ts';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { macOf, uuidOf } from './xml.ts';

const IP = '10.9.0.2';

async function start(t: TestContext) {
  const site = await startLan(t);
  const hostOf = async (name: string) => new LibvirtHost(t, name, site.url, await site.tokenOf(name)).startAgent();
  const hv1 = await hostOf('hv1');
  await hv1.reconciled();
  return { ...site, hv1, hostOf };
}

describe('a new transient domain whose start gets no answer', () => {
  for (const when of ['at once', 'after a restart'] as const) {
    it(`if a transient libvirt domain fails to start because the service's response is lost, the agent releases its address and MAC ${when}`, async (t) => {
      const { app, admin, hv1 } = await start(t);
      const { handler } = app;
      app.handler = (request, response) => {
        if (!request.url?.includes('/hosts/hv1/vms/')) return handler(request, response);
        // The service stores the VM, but the agent learns nothing about it.
        return handler(request, Object.assign(response, { end: () => response.destroy() }));
      };
      await assert.rejects(hv1.hook('prepare', xmlOf(1)), { code: 'store_unavailable' });
      await hv1.hook('release', xmlOf(1));
      await hv1.reconciled();
      assert.equal((await admin.vms.get(uuidOf(1))).nics[0]?.addresses[0]?.ip, IP);
      if (when === 'after a restart') await hv1.startAgent();
      app.handler = handler;
      await eventually(() => assert.rejects(admin.vms.get(uuidOf(1)), { code: 'allocation_not_found' }));
      await eventually(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 0));
      assert.equal(await hv1.start(2, xmlOf(2, [1])), IP);
    });
  }

  it('if a MAC stays allocated because the agent was killed during a VM start, a new VM with that MAC is refused with advice to run ippool forget', async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.hv.agent.records.beginAttempt(uuidOf(1));
    await hv1.stopAgent();
    await admin.hosts.declareVm('hv1', uuidOf(1), { reason: 'start', nics: [{ mac: macOf(1), networks: ['lan'] }] });
    await hv1.startAgent();
    await hv1.reconciled();
    await assert.rejects(hv1.start(2, xmlOf(2, [1])), new RegExp(`ippool forget ${uuidOf(1)}`));
    await hv1.hook('forget', uuidOf(1));
    assert.equal(await hv1.start(2, xmlOf(2, [1])), IP);
  });

  for (const stop of ['seen', 'missed'] as const) {
    it(`an agent that was killed during a start releases the VM, even if the service stores it only after its last hold has ended (the former guest's stop was ${stop})`, async (t) => {
      const { admin, hv1 } = await start(t);
      const heldCount = async () => (await admin.hosts.get('hv1')).held_addresses;
      hv1.transient.add(1);
      await hv1.start(1);
      await hv1.reconciled();
      hv1.stopLibvirtd();
      await admin.vms.delete(uuidOf(1));
      await eventually(() => assert.equal(hv1.hv.agent.vms.get(uuidOf(1))?.isReleased, true));
      await hv1.stop(1, 'Destroyed', undefined);
      if (stop === 'missed') await hv1.hv.agent.vms.running(uuidOf(1));
      await hv1.hv.agent.records.beginAttempt(uuidOf(1));
      await hv1.stopAgent();
      assert.equal(await heldCount(), 1);

      hv1.startLibvirtd();
      await hv1.startAgent();
      await hv1.reconciled();
      await eventually(async () => assert.equal(await heldCount(), 0));
      await hv1.reconciled();
      await admin.hosts.declareVm('hv1', uuidOf(1), { reason: 'start', nics: [{ mac: macOf(1), networks: ['lan'] }] });
      await eventually(() => assert.rejects(admin.vms.get(uuidOf(1)), { code: 'allocation_not_found' }));
    });
  }

  it('the agent keeps no record of a new transient libvirt domain whose start the service has refused', async (t) => {
    const { hv1 } = await start(t);
    await hv1.start(1);
    await hv1.reconciled(); // the pass after a start rewrites the record through a temporary file
    await assert.rejects(hv1.hook('prepare', xmlOf(2, [1])), { code: 'mac_taken', message: /delete that guest/ });
    assert.deepEqual(readdirSync(`${hv1.hv.settings.state_dir}/vms`), [`${uuidOf(1)}.json`]);
  });

  it("if a new VM's allocation request gets no response, the agent forgets the VM only after a full minute of connection to the service", () => {
    const attempts = new UnansweredStarts();
    const pass = (rounds: number, isConnected: boolean) =>
      Array.from({ length: rounds }, () => attempts.countRound(isConnected)).flat();
    attempts.add('vm1');
    assert.deepEqual([...pass(29, true), ...pass(100, false), ...pass(29, true)], []);
    assert.deepEqual(pass(1, true), ['vm1']);
  });
});

describe('a host whose libvirt is down', () => {
  it('an agent that cannot reach libvirt treats its VMs as stopped after a host reboot, but not after a restart of the agent alone', async (t) => {
    const { admin, hv1, hostOf } = await start(t);
    const hv2 = await hostOf('hv2');
    await hv1.start(1);
    await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: [uuidOf(1)] });
    hv1.stopLibvirtd();
    await hv1.startAgent();
    await hv1.start(2); // waits until the agent has looked at the boot ID
    assert.equal(hv1.hv.agent.vms.get(uuidOf(1))?.state, 'running');
    hv1.bootId = 'second';
    await hv1.startAgent();
    assert.equal(await hv2.start(1), IP);
  });

  it('after a reboot, an agent that reaches neither libvirt nor the service lets a VM start, unless the VM may have migrated away', async (t) => {
    const { hv1 } = await start(t);
    for (const number of [1, 2]) await hv1.start(number);
    await hv1.stopAgent();
    mkdirSync(`${hv1.hv.settings.state_dir}/stopped`);
    writeFileSync(`${hv1.hv.settings.state_dir}/stopped/${uuidOf(2)}`, '');
    hv1.stopLibvirtd();
    hv1.bootId = 'second';
    await hv1.startAgent('unreachable');
    assert.equal(await hv1.start(1), IP);
    await assert.rejects(hv1.start(2), { code: 'store_unavailable' });
  });
});
