import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { until } from '../../../support/until.ts';
import { added, allocated } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

/** How often nodes publish their digests. */
const PUBLISH_MS = 5000;

/** Nodes on one log whose segments end with every record, and which publish their digests. The second comes to a wrong state. */
async function nodes(t: TestContext, names: readonly string[]) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const shelf = new Shelf();
  const open = async (node: string) => {
    const reducers = reducersOf(new AddressSpace());
    const errors: PoolError[] = [];
    const fatal = (error: PoolError) => errors.push(error);
    const store = logStore(t, new MemoryEngine(shelf), { node, reducers, fatal, segmentBytes: 1 });
    await store.open(({ events }) => events.forEach((event) => reducers.apply(event)));
    store.register(() => ({}));
    return { store, reducers, errors };
  };
  const [first, wrong, ...others] = await Promise.all(names.map(open));
  assert.ok(first && wrong);
  await first.store.commit([added('default', '10.0.0.0/24')]);
  for (const { store } of [wrong, ...others]) await store.barrier();
  wrong.reducers.apply(allocated('ghost', '10.0.0.9'));
  await until('the address is allocated', () =>
    first.store.commit([allocated('vm', '10.0.0.9')]).then(
      () => true,
      () => false,
    ),
  );
  /** Lets the nodes publish and compare their digests until a condition is met. */
  const compareUntil = (what: string, isMet: () => boolean) =>
    until(
      what,
      () => {
        t.mock.timers.tick(PUBLISH_MS);
        return isMet();
      },
      { everyMs: 100 },
    );
  return { first, wrong, others, compareUntil };
}

// A fault of the memory, or of the program: the state of one node has an allocation that nobody made.
describe('a node that comes to another state than the others', () => {
  it('a cluster node stops if its data differs from that of most nodes, and the other nodes keep running', async (t) => {
    const { first, wrong, others, compareUntil } = await nodes(t, ['a', 'b', 'c']);
    await compareUntil('the wrong node has ended', () => wrong.errors.length > 0);
    assert.match(wrong.errors[0]!.message, /state differs from that of most other nodes/);
    assert.deepEqual(
      [first, ...others].flatMap(({ errors }) => errors),
      [],
    );
    await first.store.commit([allocated('vm2', '10.0.0.10')]);
  });

  it('in a cluster of two nodes whose states differ, both nodes refuse changes', async (t) => {
    const { first, wrong, compareUntil } = await nodes(t, ['a', 'b']);
    for (const { store } of [first, wrong]) {
      await compareUntil('it says so', () => !store.health().writable);
      assert.match(store.health().reason, /two nodes have different states/);
      await assert.rejects(store.commit([allocated('vm2', '10.0.0.10')]), { code: 'store_unavailable' });
    }
    assert.deepEqual([...first.errors, ...wrong.errors], []);
  });
});
