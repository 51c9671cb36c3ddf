import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { SCOPE } from '../../../support/service.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const WHOLE = parseCidr('10.0.0.0/24')!;
const HALF = parseCidr('10.0.0.128/25')!;

it('if one node restores a network while another adds an overlapping one, only one succeeds', async (t) => {
  const shelf = new Shelf();
  const start = async (node: string) => {
    const pool = new AddressSpace();
    const store = logStore(t, new MemoryEngine(shelf), { node, reducers: reducersOf(pool) });
    const app = await createTestApp({ store, pool, timeoutMs: 10_000, keepDeletedMs: 1e9 });
    return { ...app, pool, store };
  };
  const first = await start('n1');
  const second = await start('n2');
  const seen = { restored: 0, added: 0 };
  for (let round = 0; round < 30; round++) {
    const old = `old-${round}`;
    const other = `other-${round}`;
    await first.networks.add(SCOPE, { cidr: WHOLE }, old);
    await first.networks.remove(SCOPE, old, false);
    await second.store.barrier();
    const add = () => second.networks.add(SCOPE, { cidr: HALF }, other);
    const restore = () => first.deleted.restore(SCOPE, old);
    // At once, and one after the other: the second node may not know the outcome of the first yet.
    const both: (() => Promise<unknown>)[] = round % 2 === 0 ? [restore, add] : [add, restore];
    const outcomes: PromiseSettledResult<unknown>[] = [];
    if (round % 4 < 2) outcomes.push(...(await Promise.allSettled(both.map((begin) => begin()))));
    else for (const begin of both) outcomes.push(...(await Promise.allSettled([begin()])));
    const refused = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason as { code: string }] : []));
    assert.deepEqual(
      refused.map(({ code }) => code),
      ['network_overlap'],
    );
    for (const { pool, store } of [first, second]) {
      await store.barrier();
      const ids = [...pool.networks].map(({ id }) => id).filter((id) => id !== 'default');
      assert.equal(ids.length, 1, ids.join());
      assert.deepEqual(ids, [first.pool.find(old) ? old : other]);
    }
    const kept = first.pool.find(old) ? old : other;
    seen[kept === old ? 'restored' : 'added']++;
    await second.networks.remove(SCOPE, kept, false, undefined, undefined, 0);
    await first.store.barrier();
  }
  assert.ok(seen.restored > 0 && seen.added > 0, JSON.stringify(seen));
});
