import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { macOf, startSite } from './site.ts';

const HOUR_MS = 3_600_000;

/** `vm1` has started on `hv1` with a lease of ten minutes. @param at when; milliseconds since 1970 */
async function start(t: TestContext, at = Date.now()) {
  const site = await startSite(t);
  const { app, admin } = site;
  await admin.networks.update('lan', { pools: [{ name: 'leased', range: '10.9.0.2-10.9.0.6', ttl: 600 }] });
  const hv1 = await site.register(1);
  const lease = { ttl: 600, expires_at: at + 600_000, at, actor: 'test', request_id: 'start' };
  const vm = { vm_id: 'vm1', nic: 'eth0', hostname: 'web1', mac: macOf(1), host: 'hv1' };
  app.reducers.apply({ type: 'ip_allocated', network: 'default', ip: '10.9.0.2', ...vm, ...lease });
  const report = (guest: 'running' | 'stopped') =>
    hv1.client.hosts.reportGuests('hv1', { addresses: [{ vrf: 'default', ip: '10.9.0.2', mac: macOf(1), guest }] });
  /** Any change of the VM first ends its expired leases. */
  const nameAfter = async (ms: number) => {
    app.pass(ms);
    return (await hv1.update(1, {})).dhcp[0]?.name;
  };
  return { ...site, hv1, report, nameAfter };
}

describe('a lease that its agent could not renew', () => {
  it("a running guest's lease that the agent could not renew does not expire until the agent reports the guest as stopped", async (t) => {
    const { report, nameAfter } = await start(t);
    await report('running');
    assert.equal(await nameAfter(HOUR_MS), 'web1');
    await report('stopped');
    assert.equal(await nameAfter(HOUR_MS), undefined);
  });

  it('a lease that its agent could not renew expires if the host is dead', async (t) => {
    const { app, admin, report } = await start(t);
    await report('running');
    await admin.hosts.declareDead('hv1', { force: true });
    app.pass(HOUR_MS);
    assert.equal((await admin.allocations.create({ network: 'lan', vm_id: 'other', ip: '10.9.0.2' })).vm_id, 'other');
  });

  for (const renew of [true, false]) {
    it(`after a service outage, a lease that ran out in the meantime ${renew ? 'can be renewed for' : 'expires after'} one more minute`, async (t) => {
      const { hv1, nameAfter } = await start(t, HOUR_MS);
      assert.equal(await nameAfter(0), 'web1');
      await hv1.update(1, { renew });
      assert.equal(await nameAfter(60_000), renew ? 'web1' : undefined);
    });
  }
});
