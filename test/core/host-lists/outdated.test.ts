import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { start } from './site.ts';

/** A restored backup, in which `old` on hv1 has 10.9.0.2. `saved` makes a response from between the backup and the restore. */
async function startRestored(t: TestContext, { isRestored = true } = {}) {
  const site = await start(t);
  const { app, admin, allocate } = site;
  const old = await allocate('old', { mac: undefined });
  await admin.offer({ host: 'hv2', allocations: [] });

  app.pass(2000);
  if (isRestored) for (const event of app.reducers.afterRestore(app.clock.now)) app.reducers.apply(event);
  const saved = (vm_id: string, ip: string, ms = 1000) => ({
    vm_id,
    ip,
    allocated_at: new Date(Date.parse(old.allocated_at) + ms).toISOString(),
  });
  const offer = (host: string, allocations: object[], client = admin) =>
    client.offer({ host, allocations, complete: true });
  return { ...site, old, saved, offer };
}

describe('a record that a saved response outdates', () => {
  it('the later owner of an address gets it back', async (t) => {
    const { saved, offer, owners } = await startRestored(t);
    assert.deepEqual((await offer('hv2', [saved('later', '10.9.0.2')])).conflicts, []);
    assert.deepEqual(await owners(), ['later 10.9.0.2']);
  });

  it('a VM gets its later address back, unless its host has saved the recorded one too', async (t) => {
    const alone = await startRestored(t);
    await alone.offer('hv1', [alone.saved('old', '10.9.0.4')]);
    assert.deepEqual(await alone.owners(), ['old 10.9.0.4']);

    const both = await startRestored(t);
    await both.offer('hv1', [both.old, both.saved('old', '10.9.0.4')]);
    assert.deepEqual(await both.owners(), ['old 10.9.0.2']);
  });

  it('if the recorded VM still has a response, its host learns of the conflict, and keeps the response', async (t) => {
    const { old, saved, offer } = await startRestored(t);
    await offer('hv2', [saved('between', '10.9.0.2', 500)]);
    const { conflicts, ended } = await offer('hv1', [old]);
    assert.deepEqual([conflicts.map(({ owner }) => owner), ended], [['between'], []]);
  });

  const KEPT = {
    'the response is older': ({ saved, offer }) => offer('hv2', [saved('later', '10.9.0.2', -1000)]),
    'the response is dated after the restore': ({ saved, offer }) => offer('hv2', [saved('later', '10.9.0.2', 9000)]),
    'the response has no date': ({ offer }) => offer('hv2', [{ vm_id: 'later', ip: '10.9.0.2' }]),
    "the token is another host's": async ({ saved, offer, clientWith, tokenOf }) =>
      offer('hv2', [saved('later', '10.9.0.2')], clientWith(await tokenOf('hv2'))),
    'the host has been heard': async ({ saved, offer }) => {
      await offer('hv2', []);
      await offer('hv2', [saved('later', '10.9.0.2')]);
    },
  };
  for (const [title, steps] of Object.entries(KEPT)) {
    it(`the record stays if ${title}`, async (t) => {
      const site = await startRestored(t);
      await steps(site);
      assert.deepEqual(await site.owners(), ['old 10.9.0.2']);
    });
  }

  it('the record stays without a loss', async (t) => {
    const { saved, offer, owners } = await startRestored(t, { isRestored: false });
    await offer('hv2', [saved('later', '10.9.0.2')]);
    assert.deepEqual(await owners(), ['old 10.9.0.2']);
  });
});
