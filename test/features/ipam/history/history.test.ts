import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { IpAllocated, IpReleased, PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { AllocationIds } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { resourceOf } from '../../../../src/core/pool/events/event-subject.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { rejects, SCOPE } from '../../../support/service.ts';

const allocationIdOf = (ip: string, allocated_at: number) =>
  new AllocationIds().ofDerived({ vrf: 'default', ip, allocated_at });

const at = (seconds: number) => ({ at: NOW + seconds * 1000, actor: 'anna', request_id: 'r' });
const place = { network: 'default', nic: '' };
const allocated = (vm_id: string, ip: string, seconds: number, more: Partial<IpAllocated> = {}): IpAllocated => {
  return { type: 'ip_allocated', ...place, vm_id, ip, ...at(seconds), ...more };
};
const ended = (vm_id: string, ip: string, seconds: number, more: Partial<IpReleased> = {}): IpReleased => {
  return { type: 'ip_released', ...place, vm_id, ip, ...at(seconds), ...more };
};

/** @param before events of a snapshot, which the history does not have */
async function start(before: readonly PoolEvent[], ...events: PoolEvent[]) {
  const store = new MemoryStore();
  const { pool, history: chronicle, pass } = await createTestApp({ store });
  for (const event of before) pool.apply(event);
  for (const event of events) await store.commit([event]);
  pass(1_000_000);
  const tenures = async ({ at, ...requested }: { ip?: string; vmId?: string; at?: number }) =>
    (await Array.fromAsync(chronicle.tenures(SCOPE, { ...requested, at: at && { first: at, last: at } }))).map(
      ({ vm_id, ip, from, until }) => [
        vm_id,
        ip,
        (from - NOW) / 1000,
        until === undefined ? undefined : (until - NOW) / 1000,
      ],
    );
  return { chronicle, tenures, pool };
}

describe('the searches of the history', () => {
  it('history searches by host name or MAC, and the audit log, read only the matching events from the store', async (t) => {
    const store = new MemoryStore();
    const { history } = await createTestApp({ store });
    const mac = '52:54:00:00:00:01';
    for (const [n, more] of [{ hostname: 'Web' }, { mac }, {}].entries()) {
      await store.commit([allocated(`vm${n}`, '172.16.0.9', 1), ended(`vm${n}`, '172.16.0.9', 2, more)]);
    }
    await store.commit([{ type: 'host_reported', name: 'hv1', networks: [], problems: [], ...at(3) }]);
    const { mock } = t.mock.method(store.history, 'search');
    const counts = async (entries: AsyncIterable<unknown>) => ({
      shown: (await Array.fromAsync(entries)).length,
      read: (await Array.fromAsync(store.history.search(mock.calls.at(-1).arguments[0]))).length,
    });
    assert.deepEqual(await counts(history.ended(SCOPE, { hostname: 'web' }, undefined)), { shown: 1, read: 1 });
    assert.deepEqual(await counts(history.ended(SCOPE, { mac }, undefined)), { shown: 1, read: 1 });
    assert.deepEqual(await counts(history.audit(SCOPE, {})), { shown: 6, read: 6 });
  });
});

describe('history.tenures of allocations that are older than the history', () => {
  const range = allocated('b', '172.16.0.16', 2, { end_ip: '172.16.0.31', hostname: 'web' });
  const old = [allocated('a', '172.16.0.9', 1), range];

  it('the history includes active allocations that are older than its first record, but cannot say who allocated them', async () => {
    const { tenures, chronicle } = await start(old);
    assert.deepEqual(await tenures({ ip: '172.16.0.9' }), [['a', '172.16.0.9', 1, undefined]]);
    assert.deepEqual(await tenures({ ip: '172.16.0.20' }), [['b', '172.16.0.16', 2, undefined]]);
    const [tenure] = await Array.fromAsync(chronicle.tenures(SCOPE, { vmId: 'b' }));
    assert.deepEqual(tenure, {
      network: 'default',
      vrf: 'default',
      ip: '172.16.0.16',
      end_ip: '172.16.0.31',
      vm_id: 'b',
      nic: '',
      hostname: 'web',
      mac: undefined,
      host: undefined,
      from: NOW + 2000,
      until: undefined,
      reason: undefined,
      allocated_by: undefined,
      released_by: undefined,
    });
  });

  it('the history shows the start time of a released allocation even if only the release was recorded', async () => {
    const { tenures, chronicle } = await start(old, ended('a', '172.16.0.9', 5, { allocated_at: NOW + 1000 }));
    assert.deepEqual(await tenures({ ip: '172.16.0.9' }), [['a', '172.16.0.9', 1, 5]]);
    const [tenure] = await Array.fromAsync(chronicle.tenures(SCOPE, { ip: '172.16.0.9' }));
    assert.deepEqual([tenure?.allocated_by, tenure?.released_by, tenure?.reason], [undefined, 'anna', 'released']);
  });

  it("a VM's address history is sorted newest first, including allocations that are older than the history's first record", async () => {
    const c = [allocated('c', '172.16.0.50', 3), allocated('c', '172.16.0.40', 4, { nic: 'eth1' })];
    const { tenures } = await start(
      c,
      ended('c', '172.16.0.50', 9, { allocated_at: NOW + 3000 }),
      allocated('c', '172.16.0.60', 10, { nic: 'eth2' }),
    );
    assert.deepEqual(await tenures({ vmId: 'c' }), [
      ['c', '172.16.0.60', 10, undefined],
      ['c', '172.16.0.40', 4, undefined],
      ['c', '172.16.0.50', 3, 9],
    ]);
    assert.deepEqual(await tenures({ vmId: 'c', at: NOW + 3500 }), [['c', '172.16.0.50', 3, 9]]);
  });

  it('the history shows an allocation whose release record is in the old format (version 1), which has no start time', async () => {
    const { tenures, chronicle } = await start([], ended('a', '172.16.0.9', 5));
    assert.deepEqual(await tenures({ ip: '172.16.0.9', at: NOW }), [['a', '172.16.0.9', -NOW / 1000, 5]]);
    const { event } = await chronicle.endedById(SCOPE, allocationIdOf('172.16.0.9', NOW + 5000));
    assert.equal(event.vm_id, 'a');
  });

  it('the history shows the host name of a released allocation whose records are in the old format (version 1)', async () => {
    const { chronicle } = await start(
      [],
      allocated('a', '172.16.0.9', 1, { hostname: 'web' }),
      ended('a', '172.16.0.9', 5),
    );
    const [tenure] = await Array.fromAsync(chronicle.tenures(SCOPE, { vmId: 'a' }));
    assert.deepEqual([tenure?.hostname, tenure?.from, tenure?.until], ['web', NOW + 1000, NOW + 5000]);
  });
});

describe('history.tenures of leases', () => {
  const lease = allocated('a', '172.16.0.9', 1, { expires_at: NOW + 61_000 });
  const swept = ended('a', '172.16.0.9', 300, {
    reason: 'expired',
    allocated_at: NOW + 1000,
    expires_at: NOW + 61_000,
  });

  it('in the history, leases end at their expiry, not when their release was recorded', async () => {
    const { tenures } = await start([], lease, swept, allocated('b', '172.16.0.9', 301));
    const a = ['a', '172.16.0.9', 1, 61];
    const b = ['b', '172.16.0.9', 301, undefined];
    assert.deepEqual(await tenures({ ip: '172.16.0.9' }), [b, a]);
    assert.deepEqual(await tenures({ ip: '172.16.0.9', at: NOW + 60_999 }), [a]);
    assert.deepEqual(await tenures({ ip: '172.16.0.9', at: NOW + 61_000 }), []);
  });

  it('in the history, leases end at their expiry even if no release is recorded yet', async () => {
    for (const known of [[], [lease]]) {
      const { tenures, chronicle } = await start([lease], ...known);
      for (const requested of [{ ip: '172.16.0.9' }, { vmId: 'a' }]) {
        assert.deepEqual(await tenures(requested), [['a', '172.16.0.9', 1, 61]]);
        const [tenure] = await Array.fromAsync(chronicle.tenures(SCOPE, requested));
        assert.deepEqual([tenure?.reason, tenure?.released_by], ['expired', undefined]);
      }
      assert.deepEqual(await tenures({ ip: '172.16.0.10' }), []);
      assert.deepEqual(await tenures({ vmId: 'b' }), []);
    }
  });

  it('in the history, a lease that is released early ends at its release', async () => {
    const { tenures } = await start([], lease, ended('a', '172.16.0.9', 30, { expires_at: NOW + 61_000 }));
    assert.deepEqual(await tenures({ vmId: 'a' }), [['a', '172.16.0.9', 1, 30]]);
  });
});

describe('history.endedById', () => {
  it('the history finds a released allocation by its ID, not an earlier or later allocation of the same address', async () => {
    const spans = [1, 3, 5].flatMap((from) => [
      allocated(`vm-${from}`, '172.16.0.9', from),
      ended(`vm-${from}`, '172.16.0.9', from + 1, { allocated_at: NOW + from * 1000 }),
    ]);
    const { chronicle } = await start([], ...spans);
    for (const from of [1, 3, 5]) {
      const found = await chronicle.endedById(SCOPE, allocationIdOf('172.16.0.9', NOW + from * 1000));
      assert.equal(found.event.vm_id, `vm-${from}`);
      assert.equal(found.network?.id, 'default');
    }
    for (const id of [allocationIdOf('172.16.0.9', NOW), allocationIdOf('172.16.0.8', NOW + 1000), 'nothing']) {
      await rejects(chronicle.endedById(SCOPE, id), 'allocation_not_found');
    }
  });
});

describe('resourceOf', () => {
  it('the "resource" field of an event names the address, range, or network that was changed', () => {
    assert.equal(resourceOf(allocated('a', '172.16.0.9', 1)), '172.16.0.9');
    assert.equal(resourceOf(allocated('a', '172.16.0.9', 1, { end_ip: '172.16.0.12' })), '172.16.0.9-172.16.0.12');
    const settings = { network: 'net-1', excluded: [], strategy: 'lowest' } as const;
    assert.equal(resourceOf({ type: 'network_added', cidr: '10.0.0.0/8', ...settings, ...at(1) }), '10.0.0.0/8');
    assert.equal(resourceOf({ type: 'network_updated', ...settings, ...at(1) }), 'net-1');
    const reserved = { type: 'reservation_added', network: 'net-1', reservation: 'res-1', reason: '' } as const;
    assert.equal(resourceOf({ ...reserved, range: 'fd00::/64', ...at(1) }), 'fd00::/64');
  });
});
