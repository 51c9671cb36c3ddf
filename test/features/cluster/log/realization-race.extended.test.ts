import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { writableFake } from '../../clouds/provider/fake/writable.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { rejects, SCOPE } from '../../../support/service.ts';
import { seededRandom } from '../../../support/site.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const WEB = { network: 'web' };
const APPLY = { isDryRun: false };

/** Two nodes, a provider that needs no approval, and a network that has all settings that a realization would give it. */
async function start(t: TestContext) {
  const shelf = new Shelf();
  const { type, fake, place } = writableFake(() => NOW);
  const providerAccess = { types: { fake: () => Promise.resolve(type) } };
  const open = async (node: number) => {
    const pool = new AddressSpace();
    const engine = new MemoryEngine(shelf);
    const store = logStore(t, engine, { node: `n${node}`, reducers: reducersOf(pool) });
    const app = await createTestApp({ store, pool, providerAccess, random: seededRandom(node), timeoutMs: 60_000 });
    /** Lets something happen between this node's next decision and its commit. */
    const overtake = (change: () => Promise<unknown>) => {
      const append = engine.append.bind(engine);
      engine.append = async (...args) => {
        engine.append = append;
        await change();
        return append(...args);
      };
    };
    const realize = () => app.realizations.realize(SCOPE, WEB, {}, { provider: 'lab' }, APPLY);
    const execute = async () => {
      await store.barrier();
      app.executor.poll();
      await app.executor.idle();
      await app.syncs.idle();
    };
    return { ...app, store, overtake, realize, execute };
  };
  const a = await open(1);
  const b = await open(2);
  await a.providers.set(SCOPE, { provider: 'lab', provider_type: 'fake', settings: {} });
  await a.providers.sync(SCOPE, 'lab');
  await a.syncs.idle();
  await a.policies.set(SCOPE, { name: 'all', approvals: 'none' });
  const settings = { gateway: 'first', status: 'reserved', meta: { account: place.account } } as const;
  await a.networks.add(SCOPE, { cidr: parseCidr('10.0.1.0/24')!, ...settings }, 'web');
  await b.store.barrier();
  return { a, b, subnets: () => fake.current(place, 'subnet') };
}

describe('a realized network on two nodes', () => {
  it('a node does not delete a network for which another node has just requested a cloud subnet', async (t) => {
    const { a, b } = await start(t);
    a.overtake(b.realize);
    await rejects(a.networks.remove(SCOPE, 'web', false), 'network_realized');
  });

  it('decommissioning a network waits for the deletion of a cloud subnet that another node has just created', async (t) => {
    const { a, b, subnets } = await start(t);
    await a.realize();
    a.overtake(() => b.execute().then(() => b.follower.run()));
    await a.realizations.decommission(SCOPE, WEB, APPLY);
    assert.deepEqual([subnets().length, a.realizations.find(SCOPE, { id: 'web' })?.phase], [1, 'deleting']);
  });

  it("a network is linked to its new cloud subnet only once when two nodes notice the subnet's creation at the same time", async (t) => {
    const { a, b } = await start(t);
    await a.realize();
    await b.execute();
    await a.store.barrier();
    a.overtake(() => b.follower.run());
    await a.follower.run();
    const links = [];
    for await (const { event } of a.store.history.search({ types: ['link_set'] })) links.push(event);
    assert.equal(links.length, 1);
  });
});
