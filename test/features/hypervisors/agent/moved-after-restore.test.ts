import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { awaitHosts, startLan } from './service.ts';
import { Hypervisor, withoutProcess } from './site.ts';

/** `vm1` and `vm2` ran on `hv1` last. After a restore, the service still waits for `hv2`. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const hostOf = async (name: string) =>
    new Hypervisor(t, name, url, { token: await tokenOf(name), dnsmasqOf: withoutProcess }).start();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  await hv2.stop();
  for (const number of [1, 2]) {
    await hv1.boot(number);
    await hv1.agent.vms.stopped(`vm${number}`);
  }
  await hv1.caughtUp();
  awaitHosts(app, 'hv2');
  return { admin, hv1 };
}

describe('a start while a restore waits for another host', () => {
  it('a VM that was moved away does not start from the cache of an agent that has not heard of the move', async (t) => {
    const { admin, hv1 } = await start(t);
    // The lock puts the start ahead of the feed's message about the move.
    const moving = hv1.agent.records.lock('vm1', () => admin.vms.move('vm1', { host: 'hv2', force: true }));
    await Promise.all([moving, assert.rejects(hv1.boot(1), { code: 'agents_pending' })]);
    assert.equal(await hv1.boot(2), '10.9.0.3');
  });
});
