import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { serviceOptions } from '../../../../src/server/wiring/service-options.ts';
import { OFFLINE } from '../../../../src/config/config.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { createTestApp } from '../../../support/app.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { SCOPE } from '../../../support/service.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

it('a node that is cut off from its database refuses changes and lookups within three seconds', async (t) => {
  let now = 0;
  let isCut = false;
  const held: (() => void)[] = [];
  const pass = () => new Promise<void>((resolve) => (isCut ? held.push(resolve) : resolve()));
  const pool = new AddressSpace();
  const store = logStore(t, new MemoryEngine(new Shelf(), { pass }), {
    reducers: reducersOf(pool),
    clock: () => now,
    timeLimits: OFFLINE.timeLimits,
  });
  const { networks } = await createTestApp({ store, pool, timeoutMs: serviceOptions(OFFLINE, store).timeoutMs });

  isCut = true;
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  const codes: unknown[] = [];
  // The second change waits for the first.
  const changes = [1, 2].map((n) => networks.add(SCOPE, { cidr: parseCidr(`10.${n}.0.0/24`)! }, `lan-${n}`));
  for (const request of [...changes, store.barrier()]) request.catch(({ code }) => codes.push(code));
  while (now < 3000) {
    await turn();
    now += 50;
    t.mock.timers.tick(50);
  }
  await turn();
  isCut = false;
  t.mock.timers.reset();
  for (const resume of held) resume();
  assert.deepEqual(codes, Array(3).fill('store_unavailable'));
});
