import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatAddress } from '../../../../src/base/net/address.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { SCOPE } from '../../../support/service.ts';
import { sized } from '../../../support/size.ts';
import { added, allocated } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const COUNT = sized(8000, 100_000);
/** 10.0.0.1 */
const FIRST = 0x0a00_0001n;
/** As many as one commit can have. */
const SLICE = 4000;

it(`a network with ${COUNT} allocations, more than fit in one commit, is removed in one request`, async (t) => {
  const pool = new AddressSpace();
  const store = logStore(t, new MemoryEngine(new Shelf()), { reducers: reducersOf(pool) });
  const { networks } = await createTestApp({ store, pool, atOnce: 250 });
  await store.commit([added('large', '10.0.0.0/8')]);
  for (let n = 0; n < COUNT; n += SLICE) {
    await store.commit(
      Array.from({ length: SLICE }, (_, i) =>
        allocated(`vm-${n + i}`, formatAddress(4, FIRST + BigInt(n + i)), { network: 'large' }),
      ),
    );
  }
  assert.equal(pool.network('large').count, COUNT);
  await networks.update(SCOPE, 'large', { drain: true });
  await networks.remove(SCOPE, 'large', true);
  assert.equal(pool.find('large'), undefined);
});
