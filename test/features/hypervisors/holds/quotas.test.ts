import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { macOf, nicOf, startSite } from '../hosts/site.ts';

/** `vm1` runs on `hv1`. @param limited what has a quota of 3 */
async function start(t: TestContext, limited: string) {
  const site = await startSite(t);
  const { admin } = site;
  await admin.networks.update('lan', { cidr: '10.9.0.0/24', ...(limited === 'network' && { max_addresses: 3 }) });
  if (limited === 'pool') {
    await admin.networks.update('lan', { pools: [{ name: 'vms', range: '10.9.0.2-10.9.0.254', max_addresses: 3 }] });
  }
  if (limited === 'tenant') {
    const origin = { at: site.app.clock.now, actor: 'test', request_id: 'tenant' };
    site.app.reducers.apply({
      type: 'tenant_set',
      name: 'acme',
      vrfs: [],
      networks: [['default', 0]],
      addresses: 3,
      ...origin,
    });
  }
  const hv1 = await site.register(1);
  await hv1.declare(1);
  const { secret } = await admin.tokens.create({
    name: 'ci',
    role: 'allocator',
    ...(limited === 'token' && { addresses: 3 }),
  });
  return { ...site, hv1, caller: site.clientWith(secret) };
}

for (const limited of ['token', 'tenant', 'network', 'pool']) {
  describe(`the quota of a ${limited}`, () => {
    it('replaced addresses that a guest may still use count against a quota until the host confirms that they are unused', async (t) => {
      const { hv1, caller } = await start(t, limited);
      const replace = (last: number) => caller.vms.replaceAddresses('vm1', { ips: [`10.9.0.${last}`] });
      for (const last of [11, 12, 13]) await replace(last);
      await assert.rejects(replace(14), { code: 'quota_exceeded' });
      assert.equal((await hv1.held(1)).length, 3);
      await replace(12);
      await hv1.confirm(1);
      await replace(14);
    });

    it('held addresses count against a quota, but a full quota does not keep an agent from registering a guest that is already running', async (t) => {
      const { hv1, caller } = await start(t, limited);
      const create = (vm: number) =>
        caller.allocations.create({ network: 'lan', vm_id: `vm${vm}`, mac: macOf(vm), host: 'hv1' });
      for (const vm of [2, 3, 4, 5]) {
        await create(vm);
        await caller.vms.delete(`vm${vm}`);
      }
      await assert.rejects(create(6), { code: 'quota_exceeded' });
      if (limited === 'token') await hv1.declare(7);
      await hv1.declare(8, { reason: 'recover', nics: [{ ...nicOf(8), ips: ['10.9.0.80'] }] });
      await caller.vms.delete('vm8');
      assert.equal((await create(2)).ip, '10.9.0.3');
    });
  });
}
