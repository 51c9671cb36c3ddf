import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { AllocationIds, findById } from '../../../../src/core/pool/allocation/allocation-id.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import type { Reducers } from '../../../../src/core/store/reducers.ts';
import { later, load, setTime } from '../../../../src/core/store/journal/offline.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { Place } from './place.ts';
import { read } from './text.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const RIGHT = Date.parse('2026-01-02T03:04:05.678Z');
const AHEAD = Date.parse('2099-01-01T00:00:00.000Z');

const origin = (at: number) => ({ network: 'default', at, actor: 'test', request_id: 'r' });
const vm = (at: number, last: number, more = {}): PoolEvent => ({
  type: 'ip_allocated',
  ip: `10.0.0.${last}`,
  vm_id: `vm-${last}`,
  nic: '',
  ...origin(at),
  ...more,
});
const lease = (at: number) => ({ ttl: 3600, expires_at: at + HOUR });

const BEFORE: readonly PoolEvent[] = [
  { type: 'network_added', cidr: '10.0.0.0/24', excluded: [], strategy: 'lowest', cooldown_seconds: 600, ...origin(1) },
  vm(RIGHT - DAY, 1),
  vm(RIGHT - DAY, 2, { ttl: 7 * 24 * 3600, expires_at: RIGHT + 6 * DAY }),
];
const WHILE_AHEAD: readonly PoolEvent[] = [
  vm(AHEAD, 3),
  vm(AHEAD, 4, lease(AHEAD)),
  vm(AHEAD, 5),
  {
    type: 'ip_released',
    ip: '10.0.0.5',
    vm_id: 'vm-5',
    nic: '',
    cooling_until: AHEAD + 600_000,
    ...origin(AHEAD),
  },
  {
    type: 'reservation_added',
    reservation: 'res-1',
    range: '10.0.0.9',
    reason: 'test',
    expires_at: AHEAD + DAY,
    ...origin(AHEAD),
  },
];

/** A folder that was written before, and while the clock was ahead; compacted in between. */
async function written(t: TestContext) {
  const place = await Place.make(t);
  await place.compact(...BEFORE);
  const session = await place.open();
  await session.commit(...WHILE_AHEAD);
  await session.close();
  return place;
}

const stateIn = (reducers: Reducers) => Array.from(reducers.snapshot().events, (event) => JSON.stringify(event));

describe('journal: setTime', () => {
  it('a preview of "ippool journal set-time" counts the entries dated in the future, and changes nothing', async (t) => {
    const place = await written(t);
    const files = await place.files();
    const { counts, isAny } = await later(place.dir, reducersOf(), RIGHT);
    assert.deepEqual([Object.fromEntries(counts), isAny], [{ reservations: 1, allocations: 2, remembered: 1 }, true]);
    assert.deepEqual([...(await place.files()).keys()], [...files.keys()]);
  });

  it('"ippool journal set-time" moves allocations and reservations dated in the future to the present, and leaves older ones unchanged', async (t) => {
    const place = await written(t);
    const { pool: before } = await place.open().then(async (session) => (await session.close(), session));
    await setTime(place.dir, reducersOf(), RIGHT);
    const session = await place.open();
    const { pool } = session;
    const network = pool.network('default');
    assert.equal(pool.time, RIGHT);
    const facts = [...network.allocations()].map(({ vm_id, allocated_at, attributes: { expires_at } }) => {
      return [vm_id, allocated_at, expires_at];
    });
    assert.deepEqual(facts, [
      ['vm-1', RIGHT - DAY, undefined],
      ['vm-2', RIGHT - DAY, RIGHT + 6 * DAY],
      ['vm-3', RIGHT, undefined],
      ['vm-4', RIGHT, RIGHT + HOUR],
    ]);
    const [reservation] = network.reservations.values();
    assert.deepEqual([reservation?.created_at, reservation?.expires_at], [RIGHT, RIGHT + DAY]);
    assert.equal(network.cooldown.cooling, 1n);
    pool.advance(RIGHT + 600_000);
    assert.equal(network.cooldown.cooling, 0n);
    for (const allocation of before.network('default').allocations()) {
      const id = new AllocationIds().of({ network: before.network('default'), allocation });
      assert.equal(findById(pool, id)?.allocation.vm_id, allocation.vm_id, id);
    }
  });

  it('"ippool journal set-time" leaves the data folder valid and its history intact, and makes a usable backup of the original data', async (t) => {
    const place = await written(t);
    const { state } = await read(place);
    const { backup = '' } = await setTime(place.dir, reducersOf(), RIGHT);
    assert.deepEqual((await verifyFolder(place.dir, reducersOf())).findings, []);
    assert.deepEqual((await verifyFolder(backup, reducersOf())).findings, []);
    const session = await place.open();
    const recorded: string[] = [];
    for await (const { event } of session.journal.history.search({ vm_id: 'vm-4' })) recorded.push(event.type);
    assert.deepEqual(recorded, ['ip_allocated']);
    await session.commit(vm(RIGHT + 1, 6));
    await session.close();
    assert.deepEqual(stateIn(await load(backup, reducersOf())), state);
  });

  it('"ippool journal set-time" changes nothing in a data folder whose timestamps are correct', async (t) => {
    const place = await written(t);
    const files = await place.files();
    assert.deepEqual(await setTime(place.dir, reducersOf(), AHEAD + 1), {
      counts: new Map(),
      isAny: false,
      backup: undefined,
    });
    assert.deepEqual([...(await place.files()).keys()], [...files.keys()]);
  });

  it('"ippool journal set-time" corrects future timestamps even if all data is in the snapshot and the journal is empty', async (t) => {
    const place = await Place.make(t);
    await place.compact(...BEFORE, ...WHILE_AHEAD);
    const { backup = '' } = await setTime(place.dir, reducersOf(), RIGHT);
    const session = await place.open();
    assert.equal(session.pool.time, RIGHT);
    await session.commit(vm(RIGHT + 1, 6));
    await session.close();
    assert.deepEqual((await verifyFolder(place.dir, reducersOf())).findings, []);
    assert.deepEqual((await verifyFolder(backup, reducersOf())).findings, []);
  });
});
