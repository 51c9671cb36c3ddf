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
  it("when a host sees unknown MACs at a VM's IP and at two free IPs, ippool reports the conflict and does not allocate the free IPs", async (t) => {
    const { hv1, drift, fill } = await startObservedSite(t);
    await hv1.declare(1);
    await hv1.see(seen(2, 9), seen(3, 8), seen(4, 7));
    assert.ok((await drift()).includes('critical mac_mismatch 10.9.0.2'));
    assert.deepEqual(await fill(), [5, 6]);
  });

  it('a MAC that is seen at many addresses is treated as a router, so its sightings no longer keep those addresses from being allocated', async (t) => {
    const { claim, take } = await startWideSite(t);
    await take('small', 3);
    await claim(203, 3, 99);
    await assert.rejects(take('small'), { code: 'pool_exhausted' });
    await claim(10, 14, 99);
    assert.equal(await take('small'), '10.8.0.203');
  });

  it("if a host reports unknown devices at all of a pool's many free IPs, the report is ignored as implausible and allocation continues", async (t) => {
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

  it('IPs at which a host saw unknown devices while a pool had plenty of room are not allocated even when the pool runs out', async (t) => {
    const { claim, take } = await startWideSite(t);
    await claim(70, 39);
    await take('large', 60);
    await claim(109, 1);
    await assert.rejects(take('large'), { code: 'pool_exhausted' });
  });
});
