import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Network } from '../../../../src/core/pool/network/network.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { SCOPE } from '../../../support/service.ts';

const NETWORKS = 200;
const ORIGIN = { at: NOW, actor: 'anna', request_id: 'r' };

describe('a search among many networks', () => {
  for (const [name, step] of Object.entries({ 'in the order of the networks': 1, 'in reverse order': NETWORKS - 1 })) {
    it(`a text search finds each matching allocation once without looking in every network, with allocations stored ${name}`, async (t) => {
      const { pool, search } = await createTestApp({ cidr: '10.0.0.0/24' });
      for (let n = 0; n < NETWORKS; n++) {
        const settings = { cidr: `10.1.${n}.0/24`, excluded: [], strategy: 'round-robin' } as const;
        pool.apply({ type: 'network_added', network: `n${n}`, ...settings, ...ORIGIN });
      }
      const expected = [];
      for (let index = 0; index < NETWORKS; index++) {
        const n = (index * step) % NETWORKS;
        const vm_id = `${n % 3 === 0 ? 'web' : 'db'}-${String(n).padStart(3, '0')}`;
        pool.apply({ type: 'ip_allocated', network: `n${n}`, ip: `10.1.${n}.5`, vm_id, nic: '', ...ORIGIN });
        if (n % 3 === 0) expected.push(`n${n} ${vm_id}`);
      }
      const { mock } = t.mock.method(Network.prototype, 'byRecord');
      const { allocations } = await search.search(SCOPE, 'web-', 100);
      const found = allocations.map(({ network, allocation }) => `${network.id} ${allocation.vm_id}`);
      assert.deepEqual(found.sort(), expected.sort());
      assert.ok(mock.callCount() < 4 * NETWORKS, `${mock.callCount()} networks were tried`);
    });
  }
});
