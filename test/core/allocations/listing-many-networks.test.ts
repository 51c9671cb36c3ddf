import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import type { ListFilter } from '../../../src/core/allocations/listing.ts';
import type { Scope } from '../../../src/core/engine/scope/scope.ts';
import { createTestApp, NOW, type TestApp } from '../../support/app.ts';
import { SCOPE } from '../../support/service.ts';

const ORIGIN = { at: NOW, actor: 'test', request_id: 'r' };
const UUID = 'abcdef00-0000-4000-8000-000000000001';
const MAC = '02:00:00:00:00:01';
/** The networks are added in another order than that of a list. The VM has its ID in three spellings, and one link. */
const PLACES = [
  { vrf: 'blue', cidr: '10.0.0.0/24', ip: '10.0.0.2', vm_id: UUID.toUpperCase() },
  { vrf: 'default', cidr: 'fd00::/64', ip: 'fd00::2', vm_id: 'web', linked_uuid: UUID },
  { vrf: 'default', cidr: '10.2.0.0/24', ip: '10.2.0.2', vm_id: UUID.replace('a', 'A') },
  { vrf: 'default', cidr: '10.1.0.0/24', ip: '10.1.0.2', vm_id: UUID },
];
const IN_ORDER = ['10.1.0.2', '10.2.0.2', 'fd00::2', '10.0.0.2'];

describe('a list of allocations among enough networks for the index of VMs', () => {
  let app: TestApp;
  before(async () => {
    app = await createTestApp();
    const added = { type: 'network_added', excluded: [], strategy: 'lowest', ...ORIGIN } as const;
    for (const [index, { cidr, ...allocation }] of PLACES.entries()) {
      const network = `net-${index}`;
      app.pool.apply({ ...added, network, vrf: allocation.vrf, cidr });
      app.pool.apply({ type: 'ip_allocated', network, nic: '', mac: MAC, ...allocation, ...ORIGIN });
    }
    for (let index = 0; index < 10; index++) {
      app.pool.apply({ ...added, network: `empty-${index}`, cidr: `10.1.${index + 1}.0/24` });
    }
  });

  async function listed(filter: ListFilter, scope: Scope = SCOPE): Promise<string[]> {
    const ips: string[] = [];
    for await (const slice of app.listing.list(scope, filter)) {
      ips.push(...slice.map(({ network, allocation }) => network.ipAt(allocation.offset)));
    }
    return ips;
  }

  for (const [name, filter] of Object.entries({
    'by VM': { vmId: UUID },
    'by MAC': { mac: MAC },
    'without a filter': {},
  })) {
    it(`listing the allocations of many networks ${name} returns them in address order, from any page cursor`, async () => {
      assert.deepEqual(await listed(filter), IN_ORDER);
      for (const [index, after] of ['10.1.0.1', '10.1.0.2', '10.2.0.255', 'fd00::2', 'blue/10.0.0.2'].entries()) {
        assert.deepEqual(await listed({ ...filter, after }), IN_ORDER.slice(index), after);
      }
      assert.deepEqual(await listed({ ...filter, vrf: 'blue' }), ['10.0.0.2']);
      assert.deepEqual(await listed(filter, { ...SCOPE, networks: new Set(['net-2']) }), ['10.2.0.2']);
    });
  }
});
