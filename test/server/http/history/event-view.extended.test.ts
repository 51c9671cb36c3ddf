import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { METADATA_FIELDS } from '../../../../src/api/metadata/metadata-fields.ts';
import { Network } from '../../../../src/api/schemas/networks.ts';
import { REALIZATION } from '../../../../src/api/schemas/realization.ts';
import { TenantRequest, TokenRequest } from '../../../../src/api/schemas/tokens.ts';
import { EventViews } from '../../../../src/server/event-view.ts';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';

describe('the data of an event', () => {
  const { view } = new EventViews();
  const dataOf = (event: object) => view({ id: '1', event: { at: 0, actor: 'a', ...event } as DomainEvent }).data;

  const OF_EVENT = ['id', 'vrf', 'created_at', 'created_by', 'updated_at'];
  for (const [type, { properties }, others] of [
    ['network_updated', Network, [...OF_EVENT, 'kind', 'family', 'special', ...Object.keys(REALIZATION)]],
    ['token_added', TokenRequest, ['secret']],
    ['tenant_set', TenantRequest, []],
  ] as const) {
    it(`the API's view of a ${type} event includes every field that its schema declares`, () => {
      const names = Object.keys(properties);
      const facts = Object.fromEntries(names.filter((name) => !(name in METADATA_FIELDS)).map((name) => [name, 'x']));
      const meta = Object.fromEntries(names.filter((name) => name in METADATA_FIELDS).map((name) => [name, 'x']));
      const data = dataOf({ type, network: 'net-1', ...facts, meta });
      assert.deepEqual([...Object.keys(data), ...others].sort(), names.sort());
    });
  }

  it("the event for a changed tenant lists the tenant's VRFs and networks as plain names and IDs, as the API does", () => {
    const networks = [['net-1', 0]];
    assert.deepEqual(dataOf({ type: 'tenant_set', name: 'acme', vrfs: [['blue', 5]], networks }), {
      name: 'acme',
      vrfs: ['blue'],
      networks: ['net-1'],
    });
  });
});
