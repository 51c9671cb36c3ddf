// A VM that runs on two hosts. The agents and the service are real; see stand-in.ts for libvirt.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost } from './stand-in.ts';
import { uuidOf } from './xml.ts';

describe('a VM that was started by force while it runs on another host', () => {
  for (const isDeclaredDead of [true, false]) {
    it(`ippool why reports that a force-started VM runs on two hosts, until one copy stops (the original host is ${isDeclaredDead ? 'declared dead' : 'alive'})`, async (t) => {
      const { url, admin, tokenOf } = await startLan(t);
      const hostOf = async (name: string) => new LibvirtHost(t, name, url, await tokenOf(name)).startAgent();
      const hv1 = await hostOf('hv1');
      const hv2 = await hostOf('hv2');
      await hv2.start(1);
      await hv2.startAgent('unreachable');
      await hv1.hook('force', uuidOf(1));
      await hv1.start(1);
      if (isDeclaredDead) await admin.hosts.declareDead('hv2', { force: true });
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
