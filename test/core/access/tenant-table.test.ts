import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { TenantSet } from '../../../src/core/access/events.ts';
import { TenantTable } from '../../../src/core/access/tenant-table.ts';

const ORIGIN = { at: 1, actor: 'ci', request_id: 'r' };

it('the tenant table finds the tenant whose quota a network counts against', () => {
  const tenants = new TenantTable();
  const set = (name: string, has: Partial<TenantSet>) =>
    tenants.apply({ type: 'tenant_set', name, vrfs: [], networks: [], ...has, ...ORIGIN });
  const limitedBy = (id: string, vrf = 'default') => tenants.limitedBy({ id, vrf })?.name;
  set('acme', { networks: [['net-1', 1]], addresses: 5 });
  set('free', { networks: [['net-2', 1]] });
  set('blue', { vrfs: [['blue', 1]], prefixes: 2 });
  assert.deepEqual([limitedBy('net-1'), limitedBy('net-2'), limitedBy('net-3')], ['acme', undefined, undefined]);
  assert.equal(limitedBy('net-1', 'blue'), 'blue', 'the VRF belongs to it as a whole');
  set('acme', { networks: [['net-3', 1]], addresses: 5 });
  assert.deepEqual([limitedBy('net-1'), limitedBy('net-3')], [undefined, 'acme']);
  tenants.apply({ type: 'tenant_removed', name: 'acme', ...ORIGIN });
  assert.equal(limitedBy('net-3'), undefined);
});
