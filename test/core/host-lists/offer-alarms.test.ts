import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { start } from './site.ts';

const GUEST = { vm_id: 'guest', ip: '10.9.0.2' };
const ELSEWHERE = { vm_id: 'far', ip: '10.7.0.5', network: '10.7.0.0/24' };

async function startRestored(t: TestContext, isRestored = true) {
  const site = await start(t);
  const { admin, app } = site;
  if (isRestored) for (const event of app.reducers.afterRestore(app.clock.now)) app.reducers.apply(event);

  let tokens = 0;
  const tokenOf = async (limits: object) =>
    (await admin.tokens.create({ name: `t${++tokens}`, role: 'allocator', ...limits })).secret;
  const offer = (allocations: unknown[], { token = '', complete = true } = {}) =>
    (token ? site.clientWith(token) : admin).offer({ host: 'hv1', allocations, complete });
  return { ...site, tokenOf, offer };
}

describe('what offers cannot bring back after a loss', () => {
  it("status names a shared address with the hook's remedy, until the first offer after that remedy", async (t) => {
    const { allocate, offer, alarms, tokenOf, clientWith } = await startRestored(t);
    await allocate('new', { host: 'hv2' });
    for (const complete of [true, false]) {
      const { messages } = await offer([GUEST], { complete });
      const [{ problem, remedy }] = await alarms();
      assert.equal(`${problem}. ${remedy}`, `Address conflict: ${messages[0].text}. Then check the result`);
    }
    assert.deepEqual(await alarms(clientWith(await tokenOf({ role: 'operator', networks: ['lan'] }))), []);

    await offer([]);
    assert.deepEqual(await alarms(), []);
  });

  it('the list of VMs marks each VM whose address another host reports too, for as long as the conflict lasts', async (t) => {
    const { admin, allocate, offer } = await startRestored(t);
    const marked = async () =>
      (await admin.vms.page({}, { limit: 10 })).rows.flatMap(({ vm_id, reported_conflict }) =>
        reported_conflict ? vm_id : [],
      );
    await allocate('new', { host: 'hv2' });
    await allocate('other', { host: 'hv2' });
    await offer([GUEST]);
    assert.deepEqual(await marked(), ['new']);

    await offer([]);
    assert.deepEqual(await marked(), []);
  });

  it('a shared address comes before any number of other problems', async (t) => {
    const { allocate, offer, alarms } = await startRestored(t);
    await allocate('new', { host: 'hv2' });
    const lost = Array.from({ length: 25 }, (_, at) => ({ vm_id: `far${at}`, ip: `10.7.0.${at + 2}` }));
    await offer([...lost, GUEST]);

    const found = await alarms();
    assert.equal(found.length, 20);
    assert.match(found[0].problem, /10\.9\.0\.2, which is allocated to VM new/);
    assert.match(found[1].remedy, /^No network contains 10\.7\.0\.2: .*vm-hook\.sh destroy far0/);
  });

  it("a limited token and a network beyond a host's token raise no alarm", async (t) => {
    const { allocate, offer, alarms, tokenOf } = await startRestored(t);
    await allocate('new', { host: 'hv2' });
    await offer([GUEST], { token: await tokenOf({ networks: ['lan'] }) });
    assert.deepEqual(await alarms(), []);

    await offer([ELSEWHERE], { token: await tokenOf({ name: 'hv1', own: true, networks: ['lan'] }) });
    assert.deepEqual(await alarms(), []);
  });

  it("the timer's offer ends the alarm of a start that has used another token", async (t) => {
    const { allocate, offer, alarms, tokenOf } = await startRestored(t);
    await allocate('new', { host: 'hv2' });
    await offer([]);
    await offer([GUEST], { complete: false, token: await tokenOf({ name: 'hv1', own: true, networks: ['lan'] }) });
    assert.equal((await alarms()).length, 1);

    await offer([]);
    assert.deepEqual(await alarms(), []);
  });

  it('an offer raises no alarm on a site that has had no loss, because its response may be stale', async (t) => {
    const { allocate, offer, alarms } = await startRestored(t, false);
    await allocate('new', { host: 'hv2' });
    await offer([GUEST]);
    assert.deepEqual(await alarms(), []);
  });
});
