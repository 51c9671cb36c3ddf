import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../src/net/cidr.ts';
import { MemoryStore } from '../../../src/store/memory.ts';
import { createTestApp } from '../../support/app.ts';
import { requestOf, SCOPE } from '../../support/service.ts';

describe('deleted.restore', () => {
  it('shares the quota of a tenant with a hook that allocates in another network meanwhile', async (t) => {
    const store = new MemoryStore();
    const { networks, allocations, tokens, deleted, pool } = await createTestApp({ store, keepDeletedMs: 60_000 });
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['blue'], networks: [], addresses: 1 });
    for (const [id, cidr] of Object.entries({ old: '10.1.0.0/24', other: '10.2.0.0/24' }))
      await networks.add(SCOPE, { cidr: parseCidr(cidr) ?? assert.fail(), vrf: 'blue' }, id);
    await allocations.allocate(SCOPE, requestOf('restored', { network: 'old' }));
    await networks.update(SCOPE, 'old', { drain: true });
    await networks.remove(SCOPE, 'old', true);

    let hook: Promise<unknown> | undefined;
    t.mock.method(store, 'commit', (events) => {
      if (events[0].type === 'network_added')
        hook = allocations.allocate(SCOPE, requestOf('new', { network: 'other' })).catch(({ code }) => code);
      return MemoryStore.prototype.commit.call(store, events);
    });
    await deleted.restore(SCOPE, 'old');
    const outcome = await hook;
    assert.equal(pool.amountIn('blue').addresses, 1n);
    assert.equal(outcome, 'quota_exceeded');
  });
});
