// A VM that runs on two hosts. The agents and the service are real; see stand-in.ts for libvirt.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseDomain } from '../../../../../src/base/linux/libvirt/definition.ts';
import { localVmOf } from '../../../../../src/features/hypervisors/agent/libvirt/nics.ts';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost } from './stand-in.ts';
import { uuidOf } from './xml.ts';

describe('a VM that was started by force while it runs on another host', () => {
  for (const isDeclaredDead of [true, false]) {
    it(`ippool why reports that a force-started VM runs on two hosts, until one copy stops (the original host is ${isDeclaredDead ? 'declared dead' : 'alive'})`, async (t) => {
      const { app, url, admin, tokenOf } = await startLan(t);
      const hostOf = async (name: string) => new LibvirtHost(t, name, url, await tokenOf(name)).startAgent();
      const hv1 = await hostOf('hv1');
      const hv2 = await hostOf('hv2');
      await hv2.start(1);
      await hv2.startAgent('unreachable');
      await hv1.hook('force', uuidOf(1));
      await hv1.start(1);
      if (isDeclaredDead) await admin.hosts.declareDead('hv2', { force: true });
      app.pass(10_000);
      await hv2.startAgent();
      const hostLink = async () => (await admin.vms.why(uuidOf(1))).links.find(({ link }) => link === 'host');
      await eventually(async () =>
        assert.equal((await hostLink())?.text, 'The VM belongs to hv1, but still runs on hv2'),
      );
      if (isDeclaredDead) assert.match(hv2.hv.agent.status().problems.join(), /runs on both hv2 and hv1.*Stop one/);
      assert.doesNotMatch(JSON.stringify(await hv2.status()), /epoch/);
      await hv2.destroy(1);
      await eventually(async () => assert.equal((await hostLink())?.status, 'ok'));
    });
  }
});

describe('a host that returns without a transient domain that now runs on another host', () => {
  it('running ippool forget on a recovered host does not release the address of a transient VM that now runs on another host', async (t) => {
    const { url, admin, tokenOf } = await startLan(t);
    const hostOf = async (name: string) => new LibvirtHost(t, name, url, await tokenOf(name)).startAgent();
    const hv1 = await hostOf('hv1');
    const hv2 = await hostOf('hv2');
    hv1.transient.add(1);
    const ip = await hv1.start(1);
    await hv1.reconciled();
    await hv1.stopAgent();
    await admin.hosts.declareDead('hv1', { force: true });
    await hv2.start(1);
    hv1.domains.delete(1);
    await hv1.startAgent();
    const missing = async () => (await admin.hosts.get('hv1')).missing_vms ?? [];
    await eventually(async () => assert.equal((await missing()).length, 1));
    assert.match((await missing())[0]!.remedy, /ippool forget \S+$/);
    await hv1.hook('forget', uuidOf(1));
    await eventually(async () => assert.deepEqual(await missing(), []));
    assert.equal((await admin.vms.get(uuidOf(1))).nics[0]?.addresses[0]?.ip, ip);
  });
});

describe('a migration that leaves the definition on the source', () => {
  /** Does what a plain `virsh migrate --live` does: the domain is transient on hv2. */
  async function migrate(t: TestContext) {
    const { url, admin, tokenOf } = await startLan(t);
    const hostOf = async (name: string) => new LibvirtHost(t, name, url, await tokenOf(name)).startAgent();
    const hv1 = await hostOf('hv1');
    const hv2 = await hostOf('hv2');
    const ip = await hv1.start(1);

    const { xml } = hv1.domain(1);
    hv2.transient.add(1);
    await hv2.hv.agent.starts.receive(localVmOf(parseDomain(xml), hv2.hv.agent));
    hv2.domains.set(1, { xml, state: 'running', snapshots: [] });
    await hv1.stop(1, 'Migrated', 'migrated');
    const placeOf = async () => (await admin.allocations.page({ vm_id: uuidOf(1) })).rows.map(({ host }) => host);
    for (const host of [hv2, hv1]) await host.reconciled();
    await eventually(async () => assert.deepEqual(await placeOf(), ['hv2']));
    await hv1.hv.agent.reporter.report();
    return { hv1, hv2, ip, placeOf };
  }

  it('a VM that shuts down on the target returns to the source with its address, until it is undefined there', async (t) => {
    const { hv1, hv2, ip, placeOf } = await migrate(t);
    await hv2.stop(1, 'Destroyed', undefined);
    await hv2.reconciled();
    await eventually(async () => assert.deepEqual(await placeOf(), ['hv1']));

    assert.equal(await hv1.start(1), ip);
    await hv1.destroy(1);
    hv1.undefine(1);
    await eventually(async () => assert.deepEqual(await placeOf(), []));
  });

  it('a VM that the source has undefined meanwhile is released when it shuts down on the target', async (t) => {
    const { hv1, hv2, placeOf } = await migrate(t);
    hv1.undefine(1);
    await hv1.reconciled();
    await hv1.hv.agent.reporter.report();

    await hv2.stop(1, 'Destroyed', undefined);
    await eventually(async () => assert.deepEqual(await placeOf(), []));
  });
});
