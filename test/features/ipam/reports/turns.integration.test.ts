import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { RepeatedHashes } from '../../../../src/base/collections/repeated-hashes.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { exportOf } from '../../../../src/core/pool/snapshot/export.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { Visibility } from '../../../../src/core/engine/scope/visibility.ts';
import { Events } from '../../../../src/features/ipam/history/events.ts';
import { Containers } from '../../../../src/features/ipam/networks/containers.ts';
import { BlockIndex } from '../../../../src/core/store/history-index/block-index.ts';
import { settled } from '../../../support/manual-store.ts';
import { SCOPE } from '../../../support/service.ts';

const MANY = 4000;
const ORIGIN = { actor: 'anna', request_id: 'r-1' };
const TENANT = { ...SCOPE, tenant: 'acme' };

/** A tenant with many networks, which were not added in the order of their addresses. It counts the reads of their members. */
function start() {
  const pool = new AddressSpace();
  const tenants = new TenantTable();
  const reads = { count: 0 };
  tenants.apply({ type: 'tenant_set', name: 'acme', vrfs: [['blue', 0]], networks: [], at: 0, ...ORIGIN });
  for (let at = 1; at <= MANY; at++) {
    const place = (at * 1237) % MANY;
    const shape = { cidr: `10.${place >> 8}.${place & 255}.0/24`, excluded: [], strategy: 'lowest' };
    pool.apply({ type: 'network_added', network: `n-${at}`, vrf: 'blue', ...shape, at, ...ORIGIN });
  }
  for (const network of pool.networks) {
    for (const name of ['vrf', 'created_at'] as const) {
      const value = network[name];
      Object.defineProperty(network, name, { get: () => (reads.count++, value) });
    }
  }
  return { pool, reads, visibility: new Visibility(pool, tenants) };
}

describe('the networks of a large tenant', () => {
  it("listing a tenant's many networks pauses for other requests, and still includes a network that is deleted during a pause", () => {
    const { pool, reads, visibility } = start();
    const steps = visibility.listNetworks(TENANT);
    let step = steps.next();
    pool.apply({ type: 'network_removed', network: 'n-7', vrf: 'blue', at: MANY, ...ORIGIN });
    for (; !step.done; step = steps.next()) {
      assert.ok(reads.count < MANY / 4, `${reads.count} reads`);
      reads.count = 0;
    }
    assert.deepEqual(
      step.value.map(({ id }) => id),
      Array.from({ length: MANY }, (_, n) => `n-${n + 1}`),
    );
  });

  it('the first page of the network tree is returned without reading all networks of a large tenant', async () => {
    const { pool, reads, visibility } = start();
    const containers = new Containers({ pool, visibility, transactions: { local: () => pool } });
    const { value: entries } = await containers.tree(TENANT, {}).next();
    assert.equal(entries[0].block.cidrText, '10.0.0.0/24');
    assert.ok(reads.count < MANY, `${reads.count} reads`);
  });
});

describe('the containers of an export or a snapshot', () => {
  it("an export or snapshot shows a container's old name if the container is renamed after the export or snapshot began", () => {
    const pool = new AddressSpace();
    const event = { network: 'c', cidr: '10.0.0.0/8', ...ORIGIN };
    pool.apply({ type: 'container_added', ...event, name: 'before', at: 1 });
    let reads = 0;
    Object.defineProperty(pool.tree.container('c'), 'cidrText', { get: () => (reads++, event.cidr) });
    const lists = [exportOf(pool, { now: 1, includes: () => true }).networks, snapshotOf(pool)];
    assert.equal(reads, 0);
    pool.apply({ type: 'container_updated', ...event, name: 'after', at: 2 });
    assert.deepEqual(
      lists.map(([first]) => first.name),
      ['before', 'before'],
    );
  });
});

describe('the search for repeated hashes', () => {
  it("the health check's search for duplicate names does only a little work before it first pauses for other requests", () => {
    let reads = 0;
    const lists = Array.from({ length: MANY }, (_, n) => Int32Array.of(n, n, n));
    const counted = new Proxy(lists, { get: (target, name) => (reads++, Reflect.get(target, name)) });
    new RepeatedHashes().find(counted).next();
    assert.ok(reads < 100, `${reads} reads`);
  });
});

describe('a list of events', () => {
  it('listing events filters by type in the history store, and pauses for other requests in the middle of a large commit', async () => {
    const delivered = { position: '1', events: Array.from({ length: 5 * MANY }, () => ({ type: 'ip_allocated' })) };
    const asked: unknown[] = [];
    const history = {
      positionBefore: () => undefined,
      after: (_: unknown, where: unknown) => (asked.push(where), [delivered]),
    };
    const events = new Events({ history, visibility: new Visibility(new AddressSpace()) });
    let tested = 0;
    const where = events.where(SCOPE, { types: ['network_removed'] });
    const listed = events.list(() => ++tested < 0, { after: '1', where }).next();
    await settled();
    assert.ok(tested > 0 && tested < 2 * MANY, `${tested} events`);
    assert.equal((await listed).done, true);
    assert.deepEqual([tested, asked], [5 * MANY, [{ types: ['network_removed'] }]]);
  });
});

describe('the index of a part of the history', () => {
  it('the history index locates all events of a VRF without reading the index entry of each network in it', () => {
    let reads = 0;
    const blocks = new Proxy([1, 5], { get: (target, name) => (reads++, Reflect.get(target, name)) });
    const index = new BlockIndex([['blue', [['n-1', blocks]]]]);
    index.add({ type: 'ip_allocated', network: 'n-2', vrf: 'blue' }, 6, 7);
    index.add({ type: 'ip_allocated', network: 'n-3', vrf: 'red' }, 8);
    reads = 0;
    assert.deepEqual(index.find({ within: { networks: new Map(), vrfs: new Map([['blue', 0]]) } }), [1, 5, 6, 7]);
    assert.equal(reads, 0);
  });
});
