import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { ApiError } from '../../../../src/client/client.ts';
import { macOf, nicOf, startSite } from './site.ts';

/** `vm1` has started on `hv1`, at 10.9.0.2. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const { epoch = 0 } = await hv1.declare(1, {}, 0);
  return { ...site, hv1, hv2, epoch };
}

const staleFor = (epoch: number) => (error: unknown) => {
  assert.ok(error instanceof ApiError);
  assert.deepEqual([error.status, error.code, error.details.epoch], [409, 'stale_request', epoch]);
  return true;
};

describe('the epoch of a VM', () => {
  it("a VM's epoch increases with each start, new NIC, and move to another host", async (t) => {
    const { app, hv1, hv2, epoch } = await start(t);
    assert.deepEqual([epoch, (await hv2.get(1)).epoch], [app.clock.now, 0]);
    const steps = [
      await hv1.declare(1),
      await hv1.declare(1, { reason: 'attach', nics: [nicOf(2)] }, epoch + 1),
      await hv1.update(1, { hostname: 'web', migration: 'completed' }),
      await hv2.declare(1, { reason: 'migrate', nics: [nicOf(1), nicOf(2)] }, epoch + 10),
      await hv2.update(1, { migration: 'completed' }, epoch + 11),
    ];
    assert.deepEqual(
      steps.map((view) => (view.epoch ?? 0) - epoch),
      [1, 2, 2, 11, 12],
    );
  });

  it("a VM's start or migration is refused, even with force, if the agent sends an outdated epoch", async (t) => {
    const { hv1, hv2, epoch } = await start(t);
    await assert.rejects(hv2.declare(1, {}, 0), { code: 'host_mismatch' });
    await assert.rejects(hv2.declare(1, { reason: 'migrate' }, 0), staleFor(epoch));
    const moved = await hv2.declare(1, { force: true }, epoch);
    await assert.rejects(hv1.declare(1, { force: true }, epoch), staleFor(epoch + 1));
    assert.deepEqual(await hv2.get(1), moved);
  });

  it("an agent's delayed request to delete or update a VM is refused if the VM has started again since", async (t) => {
    const { hv1, epoch } = await start(t);
    const restarted = await hv1.declare(1, {}, epoch);
    await assert.rejects(hv1.release(1, epoch), staleFor(epoch + 1));
    await assert.rejects(hv1.update(1, { hostname: 'old' }, epoch), staleFor(epoch + 1));
    await assert.rejects(hv1.release(1, epoch + 2), staleFor(epoch + 1));
    assert.deepEqual(await hv1.get(1), restarted);
  });

  it("if an agent's release request includes the VM's epoch, the address is held until the agent confirms that it is unused", async (t) => {
    const { hv1, hv2, holds, epoch } = await start(t);
    await hv1.release(1, epoch);
    assert.deepEqual(await holds(), ['10.9.0.2 hv1']);
    assert.equal((await hv2.declare(2)).dhcp[0]?.ip, '10.9.0.3');
    await hv1.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it("if an agent's release request includes no epoch, the address is freed at once, unless it was already held", async (t) => {
    const { admin, hv1, holds } = await start(t);
    await admin.vms.delete('vm1');
    await hv1.declare(1, { nics: [nicOf(1), nicOf(2)] });
    assert.deepEqual((await hv1.release(1)).dhcp, []);
    assert.deepEqual(await holds(), ['10.9.0.2 hv1']);
  });

  it("a VM's epoch stays the same when a user replaces all addresses of the VM", async (t) => {
    const { admin, hv1, epoch } = await start(t);
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24' });
    await admin.vms.set('vm1', { nics: [{ name: 'eth0', networks: ['other'] }] });
    assert.equal((await hv1.get(1)).epoch, epoch);
  });

  it("an agent that re-registers a running guest gets the guest's held address back, unless the request's epoch is outdated", async (t) => {
    const { hv1, epoch } = await start(t);
    const recovery = { reason: 'recover' as const, nics: [{ ...nicOf(1), ips: ['10.9.0.2'] }] };
    await hv1.release(1, epoch, macOf(1));
    const { dhcp, epoch: recovered } = await hv1.declare(1, recovery, epoch - 5);
    assert.deepEqual([dhcp[0]?.ip, dhcp[0]?.guarded, recovered], ['10.9.0.2', true, epoch - 5]);
    assert.equal((await hv1.declare(1, recovery)).epoch, epoch - 5);
    await assert.rejects(hv1.declare(1, recovery, epoch - 6), staleFor(epoch - 5));
  });
});

describe('the claim of a running guest', () => {
  it("a host's report that it now runs another host's VM is refused if the report is outdated or invalid", async (t) => {
    const { app, admin, register } = await startSite(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    const { epoch } = await hv1.declare(1);
    app.pass(10_000);
    const claim = { reason: 'attach', running_for: 5 } as const;
    await assert.rejects(hv2.declare(1, { ...claim, running_for: 20 }, epoch), { code: 'host_mismatch' });
    await assert.rejects(hv2.declare(1, claim, 0), { code: 'stale_request' });
    for (const wrong of [{ reason: 'start' }, { force: true }, { running_for: -1 }] as const) {
      await assert.rejects(hv2.declare(1, { ...claim, ...wrong }, epoch), { code: 'invalid_request' });
    }
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
    await admin.vms.delete('vm1');
    await assert.rejects(hv2.declare(1, claim), { code: 'allocation_not_found' });
  });
});
