import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OTHER, UUID } from '../hosts/entered.ts';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

describe('a VM that was moved from a dead host', () => {
  it("a clone with the same MAC cannot take a VM's addresses after that VM has failed over and started during a service outage", async (t) => {
    const { url, admin, tokenOf } = await startLan(t);
    const hostOf = async (name: string) => new Hypervisor(t, name, url, { token: await tokenOf(name) }).start();
    const boot = (host: Hypervisor, id: string) => host.agent.starts.start({ ...host.vm(1), id });
    const hv1 = await hostOf('hv1');
    const hv2 = await hostOf('hv2');
    await boot(hv1, UUID);
    await hv1.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.move(UUID, { host: 'hv2' });
    await hv2.agent.reconciler.reconcile(UUID);
    await hv2.cutOff();
    await boot(hv2, UUID);
    await hv2.reconnect();
    await assert.rejects(boot(hv2, OTHER), { code: 'mac_taken' });
    assert.notEqual((await admin.vms.get(UUID)).linked_uuid, OTHER);
  });
});
