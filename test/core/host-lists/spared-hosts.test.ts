import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { HOUR_MS } from '../../../src/base/time-units.ts';
import { GRACE_MS, start as startSite } from './site.ts';

const VMS = ['a', 'b', 'c', 'd', 'e'];
const SPARING = { spare_most: true };

async function start(t: TestContext) {
  const site = await startSite(t);
  for (const vm of VMS) await site.allocate(vm);
  const vms = async () => (await site.rows()).map(({ vm_id }) => vm_id).sort();
  const spared = async (client = site.admin) => (await client.summary()).spared_hosts?.map(({ host }) => host) ?? [];
  return { ...site, vms, spared };
}

describe('a list with spare_most', () => {
  it('releases up to half of a host', async (t) => {
    const { cleanUp, vms, spared } = await start(t);
    assert.equal((await cleanUp(['a', 'b', 'c'], SPARING)).warnings, undefined);
    assert.deepEqual([await vms(), await spared()], [['a', 'b', 'c'], []]);
  });

  for (const live of [['a'], []]) {
    it(`keeps a host of which it has ${live.length} VMs, and names it until a list vouches for that`, async (t) => {
      const { send, cleanUp, vms, spared } = await start(t);
      const { warnings } = await cleanUp(live, SPARING);
      assert.match(String(warnings), /^Most VMs of hv1 .* of 5 addresses.* end-leaks --most on hv1$/);
      assert.deepEqual([await vms(), await spared()], [VMS, ['hv1']]);

      await send(live);
      assert.deepEqual([await vms(), await spared()], [live, []]);
    });
  }

  it('keeps the rest of a rebuilt host after half of its VMs are back', async (t) => {
    const { send, cleanUp, vms, spared } = await start(t);
    await cleanUp(['a'], SPARING);
    await cleanUp(['a', 'b', 'c', 'd'], SPARING);
    assert.deepEqual([await vms(), await spared()], [VMS, ['hv1']]);

    await send(VMS, SPARING);
    assert.deepEqual(await spared(), []);
    await cleanUp(['a', 'b', 'c', 'd'], SPARING);
    assert.deepEqual(await vms(), ['a', 'b', 'c', 'd']);
  });

  it('raises no alarm for a listing that is short for less than the grace period, and then ends a leak', async (t) => {
    const { app, send, vms, spared } = await start(t);
    await send(['a', 'b', 'c', 'd'], SPARING);
    app.pass(GRACE_MS);
    assert.equal((await send([], SPARING)).warnings, undefined);
    assert.deepEqual([await vms(), await spared()], [VMS, []]);

    await send(['a', 'b', 'c', 'd'], SPARING);
    assert.deepEqual(await vms(), ['a', 'b', 'c', 'd']);
  });

  it('ends the alarm an hour after the last list', async (t) => {
    const { app, cleanUp, spared } = await start(t);
    await cleanUp(['a'], SPARING);
    app.pass(HOUR_MS);
    assert.deepEqual(await spared(), []);
  });

  it('neither names the host to a limited token, nor lets its list end the alarm', async (t) => {
    const { admin, clientWith, send, cleanUp, spared } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    const limited = clientWith(
      (await admin.tokens.create({ name: 'dmz', role: 'operator', networks: ['dmz'] })).secret,
    );
    await cleanUp(['a'], SPARING);
    await send([], {}, limited);
    assert.deepEqual([await spared(limited), await spared()], [[], ['hv1']]);
  });

  it('needs complete', async (t) => {
    const { send } = await start(t);
    await assert.rejects(send(VMS, { ...SPARING, complete: false }), { status: 400, details: { field: 'spare_most' } });
  });
});
