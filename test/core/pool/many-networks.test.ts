import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bitset } from '../../../src/base/collections/bitset.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { exportOf } from '../../../src/core/pool/snapshot/export.ts';
import { Network } from '../../../src/core/pool/network/network.ts';
import { snapshotOf } from '../../../src/core/pool/snapshot/snapshot.ts';
import { statsOf } from '../../../src/features/ipam/networks/network-stats.ts';
import { exportText } from '../../../src/features/ipam/transfer/export-text.ts';
import { FillLevels } from '../../../src/features/ipam/reports/fill-levels.ts';
import { obstaclesIn, roomOf } from './manual/obstacles.ts';

const ORIGIN = { at: 1_700_000_000_000, actor: 'test', request_id: 'r' };
const SETTINGS = { excluded: [], strategy: 'lowest' } as const;

function poolOf(count: number): AddressSpace {
  const pool = new AddressSpace();
  for (let n = 0; n < count; n++) {
    pool.apply({
      type: 'network_added',
      network: `n${n}`,
      cidr: `10.${n >> 8}.${n % 256}.0/24`,
      ...SETTINGS,
      ...ORIGIN,
    });
  }
  return pool;
}

const allocate = (pool: AddressSpace, n: number, vm_id: string, host = 2) =>
  pool.apply({ type: 'ip_allocated', network: `n${n}`, ip: `10.0.${n}.${host}`, vm_id, nic: '', ...ORIGIN });
const sectionsOf = (pool: AddressSpace) => exportOf(pool, { now: ORIGIN.at, includes: () => true });
const read = (sections: Record<string, Iterable<object>>) => Object.values(sections).map((records) => [...records]);

describe('a pool with many networks', () => {
  it("a network's bitmap of free addresses is built only for its first allocation, not for an export or statistics", (t) => {
    const filled = t.mock.method(Bitset.prototype, 'addRange');
    const pool = poolOf(20);
    assert.equal([...snapshotOf(pool)].length, 21);
    assert.equal(read(sectionsOf(pool)).flat().length, 20);
    new FillLevels(pool, { warn: () => assert.fail() }).start();
    const { available } = statsOf(pool.network('n8'), obstaclesIn(pool.network('n8'), []));
    const { lowest } = roomOf(pool, pool.network('n8'));
    assert.deepEqual([available, lowest, pool.network('n8').released], [254n, 1n, undefined]);
    assert.equal(filled.mock.callCount(), 0);
    allocate(pool, 7, 'a');
    assert.equal(filled.mock.callCount(), 1);
    assert.deepEqual([pool.network('n7').available, pool.network('n8').available], [253n, 254n]);
  });

  it("an export formats each network's record only when that record is read", (t) => {
    const pool = poolOf(20);
    const formatted = t.mock.method(Date.prototype, 'toISOString');
    const [first] = sectionsOf(pool).networks;
    assert.ok(first);
    assert.equal(formatted.mock.callCount(), 2); // created_at and updated_at
  });

  it("a snapshot does not copy a network until the snapshot's reader reaches that network or the network changes", (t) => {
    const pool = poolOf(20);
    const captured = t.mock.method(Network.prototype, 'snapshotView');
    const events = snapshotOf(pool)[Symbol.iterator]();
    assert.equal(captured.mock.callCount(), 0);
    events.next();
    for (const n of [0, 7]) for (const host of [2, 3]) allocate(pool, n, `vm-${host}`, host);
    assert.deepEqual(
      captured.mock.calls.map((call) => call.this.id),
      ['n0', 'n7'],
    );
    events.return?.();
  });

  it('exporting one network out of thousands proceeds in small steps, so that it does not block other requests', () => {
    const pool = poolOf(3000);
    const sections = exportOf(pool, { now: ORIGIN.at, includes: (id) => id === 'n2999' });
    const pieces = [...exportText(Object.entries(sections))];
    assert.ok(pieces.length > 8, `${pieces.length} pieces`);
    assert.equal(JSON.parse(pieces.join('')).networks.length, 1);
  });

  it('an export of one network or container does not read the other networks', () => {
    const pool = poolOf(20);
    pool.apply({ type: 'container_added', network: 'all', cidr: '10.0.0.0/8', ...ORIGIN });
    for (const n of [6, 7]) allocate(pool, n, `vm-${n}`);
    const kept = {
      until: ORIGIN.at + 1000,
      events: [...snapshotOf(poolOf(1))].filter(({ type }) => type === 'network_added'),
    };
    pool.apply({ type: 'network_removed', network: 'n0', kept, ...ORIGIN });
    for (const [only, records] of Object.entries({ n7: 2, all: 1, n0: 1, unknown: 0 })) {
      const expected = read(exportOf(pool, { now: ORIGIN.at, includes: (id) => id === only }));
      const visited = new Set<string>();
      const includes = (id: string) => visited.add(id) && id === only;
      assert.deepEqual(read(exportOf(pool, { now: ORIGIN.at, only, includes })), expected);
      assert.equal(expected.flat().length, records);
      assert.deepEqual(
        [...visited].filter((id) => id !== only),
        [],
      );
    }
  });

  it('if many networks have IPs in cool-down, only the networks whose cool-down has ended are processed', (t) => {
    const pool = poolOf(20);
    for (let n = 0; n < 20; n++) {
      allocate(pool, n, 'a');
      const released = { network: `n${n}`, ip: `10.0.${n}.2`, vm_id: 'a', nic: '', reason: 'released' } as const;
      pool.apply({ type: 'ip_released', ...released, cooling_until: ORIGIN.at + 100 - n, ...ORIGIN });
    }
    const advanced = t.mock.method(Network.prototype, 'advance');
    pool.advance(ORIGIN.at + 82);
    assert.equal(advanced.mock.callCount(), 2);
    assert.deepEqual(
      ['n17', 'n18', 'n19'].map((id) => pool.network(id).available),
      [253n, 254n, 254n],
    );
  });

  it('an export shows networks as they were before a merge that happens while it is read', () => {
    const pool = poolOf(4);
    for (const n of [2, 3]) allocate(pool, n, `vm-${n}`);
    const expected = [...snapshotOf(pool)];
    const events = snapshotOf(pool);
    const parts = [{ network: 'n2', cidr: '10.0.2.0/23', ...SETTINGS }];
    pool.apply({ type: 'networks_reshaped', network: 'n2', merged: ['n3'], parts, ...ORIGIN });
    assert.equal(pool.network('n2').count, 2);
    assert.deepEqual([...events], expected);
  });

  it('an export or snapshot shows the data as of the moment it was requested, whatever changes before it is read', () => {
    const pool = poolOf(4);
    allocate(pool, 1, 'a');
    const expected = read(sectionsOf(pool));
    const expectedEvents = [...snapshotOf(pool)];
    const sections = sectionsOf(pool);
    const events = snapshotOf(pool);
    const later = { ...ORIGIN, at: ORIGIN.at + 1000 };
    allocate(pool, 0, 'first');
    allocate(pool, 1, 'second', 3);
    pool.apply({
      type: 'ip_released',
      network: 'n1',
      ip: '10.0.1.2',
      vm_id: 'a',
      nic: '',
      reason: 'released',
      ...later,
    });
    pool.apply({ type: 'network_removed', network: 'n3', ...later });
    pool.apply({ type: 'network_updated', network: 'n2', cidr: '10.0.2.0/23', name: 'new', ...SETTINGS, ...later });
    pool.apply({ type: 'reservation_added', network: 'n2', reservation: 'r', range: '10.0.2.9', reason: '', ...later });
    assert.deepEqual(read(sections), expected);
    assert.deepEqual([...events], expectedEvents);
  });
});
