import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, nicOf, startSite } from './site.ts';

const UUID = '00000000-0000-4000-8000-000000000001';

async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hosts = hv1.client.hosts.as(machineOf(1));
  const hasKeptAll = async (id = 'vm1') => (await hosts.getVm('hv1', id, { history: true })).kept_all_addresses;
  return { ...site, hv1, hosts, hasKeptAll };
}

describe('whether a VM has kept all its addresses', () => {
  it("an agent's query whether a VM still has every address it ever had returns false once one of those addresses is freed", async (t) => {
    const { admin, hv1, hasKeptAll } = await start(t);
    await hv1.declare(1);
    assert.equal((await hv1.get(1)).kept_all_addresses, undefined);
    await admin.vms.replaceAddresses('vm1', { ips: ['10.9.0.5'] });
    assert.equal(await hasKeptAll(), true);
    await hv1.confirm(1);
    await hv1.declare(1);
    assert.equal(await hasKeptAll(), false);
  });

  it("an agent's query whether a VM still has every address it ever had returns false if the VM has never started", async (t) => {
    const { admin, hosts, hasKeptAll } = await start(t);
    await admin.vms.set('vm1', { host: 'hv1', nics: [{ name: 'eth0', ...nicOf(1) }] });
    assert.equal(await hasKeptAll(), false);
    await hosts.declareVm('hv1', UUID, { reason: 'start', nics: [nicOf(1)] });
    assert.equal(await hasKeptAll(UUID), true);
  });

  it("an agent's query whether a VM still has every address it ever had returns false for another host's VM", async (t) => {
    const { register, hasKeptAll } = await start(t);
    await (await register(2)).declare(1);
    assert.equal(await hasKeptAll(), false);
  });

  it("an agent's query whether a VM still has every address it ever had returns false if the VM's history is incomplete", async (t) => {
    const earlier = await start(t);
    const { app, hv1, hasKeptAll } = await start(t);
    await earlier.hv1.declare(1);
    for (const event of earlier.app.reducers.snapshot().events) {
      if (event.type === 'ip_allocated') app.reducers.apply(event);
    }
    await hv1.declare(1);
    assert.equal(await hasKeptAll(), false);
  });
});
