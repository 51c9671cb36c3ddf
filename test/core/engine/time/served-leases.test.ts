import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { SCOPE } from '../../../support/service.ts';
import { nicOf, startSite } from '../../../features/hypervisors/hosts/site.ts';

const IP = '10.9.0.2';

/** `vm1` has started on `hv1` with a lease of six seconds, which its pool requires. Nobody has renewed it, and it has expired. */
async function start(t: TestContext) {
  const site = await startSite(t);
  await site.admin.networks.update('lan', { pools: [{ name: 'vms', range: '10.9.0.2-10.9.0.6', ttl: 6 }] });
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const started = await hv1.declare(1);
  site.app.pass(7000);
  await site.app.networks.sweep(SCOPE);
  return { ...site, hv1, hv2, started };
}

describe('the lease of a VM in a pool with a TTL', () => {
  it("an expired lease's address goes to no other VM until the host's agent confirms that the guest no longer uses it", async (t) => {
    const { app, admin, hv1, hv2, holds } = await start(t);
    app.pass(86_400_000);
    await app.networks.sweep(SCOPE);
    assert.deepEqual(await holds(), [`${IP} hv1`]);
    assert.equal((await hv2.declare(2)).dhcp[0]?.ip, '10.9.0.3');
    const other = { network: 'lan', vm_id: 'other', ip: IP };
    await assert.rejects(admin.allocations.create(other), { code: 'address_reserved' });
    await hv1.confirm(1);
    assert.equal((await admin.allocations.create(other)).ip, IP);
  });

  it('a running guest whose lease has expired on the server gets the same address back when its agent reports the guest again', async (t) => {
    const { hv1, hv2, started } = await start(t);
    assert.equal(started.dhcp[0]?.guarded, true);
    assert.equal((await hv2.declare(2)).dhcp[0]?.ip, '10.9.0.3');
    const { dhcp } = await hv1.declare(1, { reason: 'recover', nics: [{ ...nicOf(1), ips: [IP] }] }, started.epoch);
    assert.equal(dhcp[0]?.ip, IP);
  });
});
