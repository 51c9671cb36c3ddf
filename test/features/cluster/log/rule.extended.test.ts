import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'node:test';
import { type Claim, INTACT } from '../../../../src/core/claim.ts';
import { parseAddress } from '../../../../src/base/net/address.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { parseRange } from '../../../../src/base/net/range.ts';
import { decideAdopt } from '../../../../src/core/pool/decide/adopt.ts';
import { decideAllocate } from '../../../../src/core/pool/decide/allocate.ts';
import { decideAddNetwork, decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { decideReserve } from '../../../../src/core/pool/decide/reservation.ts';
import { decideUpdate } from '../../../../src/core/pool/decide/update.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { lowest } from '../../../../src/core/pool/space/strategy.ts';
import type { CommitUnit } from '../../../../src/features/cluster/log/record.ts';
import { isAdmissible, SegmentChanges } from '../../../../src/features/cluster/log/rule.ts';
import { UnitLog } from './unit-log.ts';

const origin = { at: 1_767_225_600_000, actor: 'test', request_id: 'r' };
const UUID = '6f9619ff-8b86-d011-b42d-00c04fc964ff';

/** 10.0.0.0/28 with vm-a at .5 and a range of vm-r from .8 to .11. */
describe('rule', () => {
  let log: UnitLog;
  const network = () => log.reducer.pool.network('n');
  const at = (ip: string) => network().byOffset(network().offsetOf(ip)!)!;
  const place = (ip: string) => Number(parseAddress(ip)!.value);
  const admit = (events: readonly PoolEvent[]) => log.admit(log.unit(events));
  const allocate = (vm_id: string, ip?: string, count?: number) =>
    log.unit(
      decideAllocate(
        log.reducer.pool,
        network(),
        { owner: { vm_id, nic: '' }, attributes: {}, ip, count },
        lowest,
        origin,
      ),
    );
  const release = (ip: string) => log.unit(decideRelease(network(), at(ip), 'released', origin));
  const update = (ip: string, hostname: string) => log.unit(decideUpdate(network(), at(ip), { hostname }, origin));
  const holds = (claim: Claim, on = log.position) =>
    isAdmissible({ on, claims: [claim], changes: [], events: [] }, log.reducer.claimed, log.changes);
  const allAdmitted = (...units: CommitUnit[]) => units.map((unit) => log.admit(unit));

  beforeEach(() => {
    log = new UnitLog();
    admit(decideAddNetwork(log.reducer.pool, 'n', { cidr: parseCidr('10.0.0.0/28')! }, origin));
    assert.deepEqual(allAdmitted(allocate('vm-a', '10.0.0.5'), allocate('vm-r', '10.0.0.8', 4)), [true, true]);
  });

  it("checking that 50 IP ranges are empty takes no more passes over a commit's preconditions than checking one range", (t) => {
    const ip = place('10.0.0.5');
    const walksFor = (spans: number) => {
      const claims = Array.from({ length: 1 + spans }, (): Claim => ['clear', 'n', ip, ip]);
      const first = t.mock.fn((): Claim => [INTACT, 'n', ip]);
      Object.defineProperty(claims, 0, { get: first });
      const unit = { on: log.position, claims, changes: [], events: [] };
      assert.ok(isAdmissible(unit, log.reducer.claimed, log.changes));
      return first.mock.callCount();
    };
    assert.equal(walksFor(50), walksFor(1));
  });

  it('a cluster accepts an allocation only if its addresses are free, and have not changed since the commit was prepared', () => {
    const before = log.position;
    assert.ok(holds(['take', 'n', place('10.0.0.6')]));
    assert.ok(holds(['take', 'n', place('10.0.0.6'), place('10.0.0.7')]));
    assert.ok(!holds(['take', 'n', place('10.0.0.5')]));
    assert.ok(!holds(['take', 'n', place('10.0.0.6'), place('10.0.0.8')]), 'a part of a range');
    assert.ok(!holds(['take', 'other', place('10.0.0.6')]), 'an unknown network');
    assert.deepEqual(allAdmitted(release('10.0.0.5'), release('10.0.0.8')), [true, true]);
    for (const ip of ['10.0.0.5', '10.0.0.8', '10.0.0.10']) {
      assert.ok(holds(['take', 'n', place(ip)]), ip);
      assert.ok(!holds(['take', 'n', place(ip)], before), `${ip} was released after the decision`);
    }
    assert.ok(!holds(['take', 'n', place('10.0.0.4'), place('10.0.0.6')], before));
    assert.ok(holds(['take', 'n', place('10.0.0.6')], before));
  });

  it("a commit's uniqueness precondition holds only if the key, such as a VM's NIC in a network, is not yet in use", () => {
    assert.ok(holds(['own', 'owner/n', 'vm-b']));
    assert.ok(!holds(['own', 'owner/n', 'vm-a']));
    assert.ok(holds(['own', 'owner/n', 'vm-a\0eth1']), 'another NIC');
    assert.ok(!holds(['own', 'owner/other', 'vm-b']), 'a network that does not exist');
    assert.ok(!holds(['own', 'network', 'n']));
    assert.ok(holds(['own', 'network', 'm']));
    assert.ok(!holds(['own', 'tokens', 't']), 'a space that nobody knows');
  });

  it('a cluster rejects a second allocation for the same VM even if the UUID is written in another letter case', () => {
    const lower = allocate(UUID);
    const upper = allocate(UUID.toUpperCase(), '10.0.0.7');
    assert.deepEqual(allAdmitted(lower, upper), [true, false]);
  });

  it("a commit's precondition on an existing allocation holds only if the allocation still exists and is unchanged", () => {
    const first = place('10.0.0.8');
    const last = place('10.0.0.11');
    assert.ok(holds(['hold', 'n', first, last]));
    assert.ok(!holds(['hold', 'n', first]), 'its first address alone');
    assert.ok(!holds(['hold', 'n', first + 1, last]));
    assert.ok(!holds(['hold', 'n', place('10.0.0.6')]), 'nothing');
    const before = log.position;
    assert.ok(log.admit(update('10.0.0.8', 'db')));
    assert.ok(!holds(['hold', 'n', first, last], before));
    assert.ok(holds(['hold', 'n', first, last]));
  });

  it("a commit's precondition that a range has no unexpected allocations holds only if the commit lists every allocation in the range", () => {
    const clear = ['clear', 'n', place('10.0.0.1'), place('10.0.0.9')] as const;
    const both: Claim[] = [
      ['hold', 'n', place('10.0.0.5')],
      ['hold', 'n', place('10.0.0.8'), place('10.0.0.11')],
    ];
    const isClear = (claims: Claim[]) =>
      isAdmissible({ on: log.position, claims, changes: [], events: [] }, log.reducer.claimed, log.changes);
    assert.ok(isClear([...both, clear]));
    assert.ok(!isClear([both[0]!, clear]));
    assert.ok(isClear([['clear', 'n', place('10.0.0.1'), place('10.0.0.4')]]));
    assert.ok(!isClear([['clear', 'other', 1, 2]]));
  });

  it("a cluster rejects an allocation if the network's settings have changed since the commit was prepared", () => {
    const before = log.position;
    assert.ok(holds(['same', 'shape/n'], before));
    const busy = allocate('vm-b');
    admit(decideUpdateNetwork(log.reducer.pool, network(), { description: 'x' }, origin));
    assert.ok(!holds(['same', 'shape/n'], before));
    assert.ok(!log.admit(busy), 'an allocation that was decided with the previous settings');
    assert.ok(log.admit(allocate('vm-b')));
  });

  it("a commit's quota precondition holds only if the requested amount fits in the remaining quota", () => {
    const left = (n: number | undefined, wanted: number) =>
      isAdmissible(
        { on: 1, claims: [['count', 'tenant/t', wanted]], changes: [], events: [] },
        { allocatedIn: () => undefined, isOwned: () => false, leftOf: () => n },
        new SegmentChanges(0),
      );
    assert.deepEqual([left(2, 2), left(2, 3), left(undefined, 1e9), left(0, 0)], [true, false, true, true]);
  });

  it('a cluster node refuses a write in the replicated log if the write is based on data too old to be checked for conflicts', () => {
    const state = log.reducer.claimed;
    assert.ok(!isAdmissible({ on: 6, claims: [], changes: [], events: [] }, state, new SegmentChanges(7)));
    assert.ok(isAdmissible({ on: 7, claims: [], changes: [], events: [] }, state, new SegmentChanges(7)));
    const claims = [['near', 'n', 1] as unknown as Claim];
    assert.throws(() => isAdmissible({ on: 7, claims, changes: [], events: [] }, state, new SegmentChanges(7)), {
      code: 'data_mismatch',
    });
  });

  it("the cluster's log refuses to allocate an address that was allocated and released after the commit was prepared", () => {
    const late = allocate('vm-b', '10.0.0.6');
    const first = log.admit(allocate('vm-c', '10.0.0.6'));
    assert.deepEqual([first, ...allAdmitted(release('10.0.0.6'), late)], [true, true, false]);
  });

  it("the cluster's log refuses to expire or update an allocation that was updated after the commit was prepared", () => {
    const expiry = release('10.0.0.5');
    const renewal = update('10.0.0.5', 'renewed');
    const other = update('10.0.0.5', 'other');
    assert.deepEqual(allAdmitted(renewal, expiry, other), [true, false, false]);
    assert.equal(at('10.0.0.5').attributes.hostname, 'renewed');
  });

  it('a cluster rejects a whole commit of five allocations if another commit has just taken one of the five addresses', () => {
    const events = ['b', 'c', 'd', 'e', 'f'].flatMap((vm, i) => allocate(vm, `10.0.0.${i < 4 ? i + 1 : 6}`).events);
    const plan = log.unit(events as PoolEvent[]);
    assert.ok(log.admit(allocate('vm-x', '10.0.0.6')));
    assert.ok(!log.admit(plan));
    assert.equal(network().count, 3);
  });

  it("the cluster's log refuses a reservation over an address that was allocated meanwhile, and accepts a reservation beside it", () => {
    const reserve = (id: string, range: string) =>
      log.unit(
        decideReserve(
          network(),
          id,
          { range: parseRange(range)!, reason: 'x', owner: undefined, expires_at: undefined },
          origin,
        ),
      );
    const over = reserve('r1', '10.0.0.12-10.0.0.13');
    const beside = reserve('r2', '10.0.0.1-10.0.0.2');
    assert.deepEqual(allAdmitted(allocate('vm-b', '10.0.0.12'), over, beside), [true, false, true]);
  });

  it("if two VMs concurrently take over the same allocated address by force, the cluster's log accepts the first and refuses the second", () => {
    const adopt = (vm_id: string) =>
      log.unit(
        decideAdopt(network(), at('10.0.0.5'), { owner: { vm_id, nic: '' }, attributes: {}, force: true }, origin),
      );
    assert.deepEqual(allAdmitted(adopt('vm-b'), adopt('vm-c')), [true, false]);
  });

  it("if two concurrent requests for one VM automatically select different networks, the cluster's log accepts only the first address", () => {
    const { pool } = log.reducer;
    admit(decideAddNetwork(pool, 'm', { cidr: parseCidr('10.0.1.0/28')! }, origin));
    const selected = (id: string, vm_id: string) => {
      const spec = { owner: { vm_id, nic: '' }, attributes: {} };
      const events = decideAllocate(pool, pool.network(id), spec, lowest, origin);
      return log.unit(events.map((event) => ({ ...event, selected: true }) as PoolEvent));
    };
    assert.deepEqual(allAdmitted(selected('n', 'x'), selected('m', 'x'), selected('m', 'y')), [true, false, true]);
  });

  it("the cluster's log accepts no more addresses in a pool than the pool's quota allows, and any number outside the pool", () => {
    const pools = [{ name: 'vip', range: parseRange('10.0.0.1-10.0.0.3')!, max_addresses: 1 }];
    admit(decideUpdateNetwork(log.reducer.pool, network(), { pools }, origin));
    const units = [
      allocate('x', '10.0.0.1'),
      allocate('y', '10.0.0.2'),
      allocate('z', '10.0.0.6'),
      allocate('w', '10.0.0.7'),
    ];
    assert.deepEqual(allAdmitted(...units), [true, false, true, true]);
  });
});
