import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { stateSummaryOf } from '../../../../src/server/migration/checksum.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { ClusterState } from '../../../../src/server/migration/cluster-state.ts';
import { RECORD } from '../../../../src/features/cluster/log/names.ts';
import { createTestApp } from '../../../support/app.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { ipOf, rejects, SCOPE, requestOf } from '../../../support/service.ts';
import { until } from '../../../support/until.ts';
import { added } from '../log/events.ts';
import { Proxy } from './proxy.ts';
import { Site } from './site.ts';
import { reducersOf } from '../../../support/reducers.ts';

/** A request that was told 503, and is on its way to etcd all the same. */
interface Late {
  /** Lets it arrive. */
  readonly arrive: () => Promise<void>;
  /** Lets its node reach etcd again. */
  readonly reconnect: () => void;
}

// About 8 s, most of it waiting for deadlines.
describe('a commit that nobody waits for any more', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** Two nodes; the first reaches etcd through a proxy alone. */
  async function nodes(t: TestContext) {
    const proxy = await Proxy.start(t, site.etcd.endpoints[0]!);
    const prefix = site.prefix();
    const pools = [new AddressSpace(), new AddressSpace()] as const;
    const ofOwn = reducersOf(pools[0]);
    const ofOther = reducersOf(pools[1]);
    const own = site.store(t, { prefix, node: 'own', endpoints: [proxy.url], reducers: ofOwn });
    const other = site.store(t, { prefix, node: 'other', reducers: ofOther });
    const seed = site.store(t, { prefix, node: 'seed' });
    await seed.open(() => undefined);
    await seed.commit([added('default', '10.0.0.0/28')]); // the lowest address first: both nodes give the same next
    await seed.close();
    const here = await createTestApp({ store: own, pool: pools[0] });
    const there = await createTestApp({ store: other, pool: pools[1] });
    const ask = (app: typeof here, vm_id: string, count?: number) =>
      app.allocations.allocate(SCOPE, requestOf(vm_id, count === undefined ? {} : { count })).then(ipOf);
    const records = async () => (await site.gateway.range(prefix + RECORD)).entries.length;
    /** Holds back what the first node is asked for, until whoever asked has been told that it cannot be had. */
    const late = async (vm_id: string, count?: number): Promise<Late> => {
      proxy.hold();
      const asked = ask(here, vm_id, count);
      asked.catch(() => undefined);
      const request = await until(() => proxy.heldRequest('ip_allocated'), { everyMs: 10 });
      proxy.seal();
      await rejects(asked, 'store_unavailable');
      return {
        arrive: async () => {
          const before = await records();
          await proxy.release(request);
          assert.notEqual(await records(), before, 'the record has arrived');
          await other.barrier();
        },
        reconnect: () => {
          proxy.cut();
          proxy.pass();
        },
      };
    };
    /** Asks again, as a client does, for as long as it is told to. */
    const again = (vm_id: string, count?: number): Promise<string> =>
      until('the store is available', () =>
        ask(here, vm_id, count).catch((error: unknown) => {
          if ((error as { code?: string }).code === 'store_unavailable') return undefined;
          throw error;
        }),
      );
    /** Both nodes hold the same, and so does one that starts now. */
    const agree = async () => {
      await Promise.all([own.barrier(), other.barrier()]);
      const reducers = reducersOf();
      await new ClusterState(site.engine(prefix), prefix, 'word').read(reducers);
      for (const pool of [here.pool, there.pool]) {
        assert.deepEqual(stateSummaryOf(reducersOf(pool)), stateSummaryOf(reducers));
      }
    };
    const heldThere = (vm_id: string) => there.listing.get(SCOPE, { network: 'default', owner: { vm_id, nic: '' } });
    return { late, again, agree, heldThere, give: (vm_id: string) => ask(there, vm_id) };
  }

  it('if an allocation times out but reaches etcd later, it takes effect, and a retry gets the same address', async (t) => {
    const { late, again, agree, heldThere, give } = await nodes(t);
    const { arrive, reconnect } = await late('a');
    await rejects(heldThere('a'), 'allocation_not_found');
    await arrive();
    const ip = ipOf(await heldThere('a'));
    assert.notEqual(await give('b'), ip);
    reconnect();
    assert.equal(await again('a'), ip);
    assert.notEqual(await again('c'), ip);
    await agree();
  });

  it('an allocation that reaches etcd late has no effect if another node took the address first, and a retry gets a different address', async (t) => {
    const { late, again, agree, heldThere, give } = await nodes(t);
    const { arrive, reconnect } = await late('a');
    const ip = await give('b');
    await arrive();
    await rejects(heldThere('a'), 'allocation_not_found');
    reconnect();
    assert.notEqual(await again('a'), ip);
    await agree();
  });

  it('if a range allocation reaches etcd after a timeout, the whole range is allocated, and later requests get different addresses', async (t) => {
    const { late, again, agree, heldThere } = await nodes(t);
    const { arrive, reconnect } = await late('a', 4);
    await arrive();
    const first = ipOf(await heldThere('a'));
    reconnect();
    // It has not heard of the range when it decides.
    const [range, ...others] = await Promise.all([again('a', 4), again('b'), again('c')]);
    assert.equal(range, first);
    const { allocation } = await heldThere('a');
    assert.equal(allocation.last - allocation.offset, 3n);
    assert.equal(new Set([first, ...others]).size, 3);
    await agree();
  });
});
