import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { seen, startObservedSite } from './site.ts';

/** Adds a network with a large and a small pool. `claim` reports a run of its addresses, each with its own MAC unless one is given. */
async function startWideSite(t: TestContext) {
  const { app, admin, hv1, allocate } = await startObservedSite(t);
  const pools = [
    { name: 'large', range: '10.8.0.10-10.8.0.109' },
    { name: 'small', range: '10.8.0.200-10.8.0.205' },
  ];
  await admin.networks.add({ name: 'wide', cidr: '10.8.0.0/24', unique_mac: true, strategy: 'lowest', pools });
  await hv1.report({ bindings: [{ networks: ['wide'] }] });
  const claim = async (first: number, length: number, mac?: number) => {
    await hv1.see(
      ...Array.from({ length }, (_, at) => ({
        ...seen(0, 0),
        ip: `10.8.0.${first + at}`,
        mac: `02:00:00:00:00:${mac ?? 10 + at}`,
      })),
    );
    app.pass(1000);
  };
  const take = async (pool: string, count?: number) => (await allocate({ network: 'wide', pool, count })).ip;
  return { claim, take };
}

describe('doubt', () => {
  it("when a host reports a MAC conflict and two unknown devices at once, the conflict is shown and the devices' IPs are withheld", async (t) => {
    const { hv1, drift, fill } = await startObservedSite(t);
    await hv1.declare(1);
    await hv1.see(seen(2, 9), seen(3, 8), seen(4, 7));
    assert.ok((await drift()).includes('critical mac_mismatch 10.9.0.2'));
    assert.deepEqual(await fill(), [5, 6]);
  });

  it('a MAC that answers for many addresses in a network is treated as a router, and no longer blocks addresses in any pool', async (t) => {
    const { claim, take } = await startWideSite(t);
    await take('small', 3);
    await claim(203, 3, 99);
    await assert.rejects(take('small'), { code: 'pool_exhausted' });
    await claim(10, 14, 99);
    assert.equal(await take('small'), '10.8.0.203');
  });

  it('a host that reports unknown devices at all remaining IPs of a pool is not believed, so allocation continues', async (t) => {
    const { claim, take } = await startWideSite(t);
    await take('large', 60);
    await claim(70, 40);
    assert.equal(await take('large'), '10.8.0.70');
  });

  it('a pool counts as exhausted if a host sees unknown devices at its last 16 free addresses', async (t) => {
    const { claim, take } = await startWideSite(t);
    await take('large', 84);
    await claim(94, 16);
    await assert.rejects(take('large'), { code: 'pool_exhausted' });
  });

  it('unknown devices that a host saw before a pool filled up still block their IPs when the pool runs out', async (t) => {
    const { claim, take } = await startWideSite(t);
    await claim(70, 39);
    await take('large', 60);
    await claim(109, 1);
    await assert.rejects(take('large'), { code: 'pool_exhausted' });
  });
});
