import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { OFFLINE } from '../../../../src/config/config.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { isPending, rejects, requestOf, SCOPE } from '../../../support/service.ts';
import { until } from '../../../support/until.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

it('a node confirms no address while a release that has timed out may still reach the database', async (t) => {
  let now = 0;
  let areWritesSlow = false;
  const held: (() => void)[] = [];
  const pass = (what: string) =>
    new Promise<void>((resolve) => (areWritesSlow && what === 'request' ? held.push(resolve) : resolve()));
  const pool = new AddressSpace();
  const { timeLimits } = OFFLINE;
  const store = logStore(t, new MemoryEngine(new Shelf(), { pass }), {
    reducers: reducersOf(pool),
    clock: () => now,
    timeLimits,
  });
  const { networks, allocations } = await createTestApp({ store, pool });
  await networks.add(SCOPE, { cidr: parseCidr('10.1.0.0/24')! }, 'lan');
  const request = requestOf('a', { network: 'lan' });
  await allocations.allocate(SCOPE, request);

  areWritesSlow = true;
  const released = allocations.release(SCOPE, request);
  await until('the release is on its way', () => held.length > 0);
  now += timeLimits.commitMs;
  await until('the release times out', async () => !(await isPending(released)));
  await rejects(released, 'store_unavailable');

  const started = allocations.allocate(SCOPE, request);
  await isPending(started);
  areWritesSlow = false;
  for (const resume of held) resume();
  const { network, allocation } = await started;

  await store.barrier();
  assert.equal(network.byOwner(request.owner)?.offset, allocation.offset);
});
