import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { parseRange } from '../../../../src/base/net/range.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { PoolReducer } from '../../../../src/core/pool/reducer.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Clock } from '../../../../src/core/engine/time/clock.ts';
import { useCases } from '../../../../src/server/use-cases.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { ipOf, rejects, requestOf, SCOPE } from '../../../support/service.ts';
import { feedOf } from '../../../support/feed.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const TODAY = Date.parse('2026-01-02T03:04:05.678Z');

/**
 * A service on a machine without a battery for its clock, a minute after its boot in 1970.
 *
 * @param earlier the events of a folder from before
 */
async function boot(earlier: readonly PoolEvent[] = []) {
  const pool = new AddressSpace();
  const store = new MemoryStore();
  const events = [...earlier];
  for (const event of earlier) pool.apply(event);
  await store.open((delivered) => {
    for (const event of delivered.events as PoolEvent[]) pool.apply(event);
    events.push(...(delivered.events as PoolEvent[]));
  });
  const time = { wall: MINUTE, elapsed: 0 };
  const clock = new Clock(
    () => time.wall,
    () => time.elapsed,
  );
  clock.notBefore(pool.time); // as at a start
  const cases = useCases({
    pool,
    tokens: new TokenTable(),
    reducers: reducersOf(pool),
    position: () => '',
    store,
    feed: feedOf(store),
    clock,
    random: () => 0.5,
  });
  if (earlier.length === 0) {
    const cidr = parseCidr('10.0.0.0/28');
    assert.ok(cidr);
    await cases.networks.add(SCOPE, { cidr, cooldown_seconds: 600 }, 'default');
  }
  const network = pool.network('default');
  const owner = (vm_id: string) => ({ vm_id, nic: '' });
  return {
    ...cases,
    store,
    events,
    network,
    clock,
    pass: (ms: number) => {
      time.wall += ms;
      time.elapsed += ms;
    },
    setClock: (wall: number) => (time.wall = wall),
    ask: (vm_id: string, ttl?: number) => cases.allocations.allocate(SCOPE, requestOf(vm_id, { ttl })),
    release: (vm_id: string) => cases.allocations.release(SCOPE, { network: 'default', owner: owner(vm_id) }),
    expiryOf: (vm_id: string) => network.byOwner(owner(vm_id))?.attributes.expires_at,
    /** What the server does every second. */
    sweep: async () => {
      const set = await cases.clockCorrection.run(SCOPE);
      await cases.networks.sweep(SCOPE);
      return set;
    },
  };
}

describe('a clock that is set after the start', () => {
  it('when the system clock is corrected from 1970 to the real date, an existing lease restarts with its full duration', async () => {
    const { ask, pass, setClock, sweep, expiryOf } = await boot();
    await ask('vm-1', 3600);
    await ask('vm-2');
    pass(10 * MINUTE);
    assert.equal(await sweep(), undefined);
    assert.equal(expiryOf('vm-1'), MINUTE + HOUR);
    setClock(TODAY);
    assert.deepEqual(await sweep(), { now: TODAY, begun: 1 });
    assert.equal(expiryOf('vm-1'), TODAY + HOUR);
    assert.equal(expiryOf('vm-2'), undefined);
    assert.equal(await sweep(), undefined);
    pass(HOUR - 1);
    await sweep();
    assert.equal(expiryOf('vm-1'), TODAY + HOUR);
    pass(1);
    await sweep();
    assert.equal(expiryOf('vm-1'), undefined);
  });

  it('no lease expires when a request arrives just after the system clock is corrected from 1970 to the real date', async () => {
    const { ask, setClock, sweep, expiryOf, listing } = await boot();
    const before = ipOf(await ask('vm-1', 3600));
    setClock(TODAY);
    assert.equal(ipOf(await listing.get(SCOPE, { network: 'default', owner: { vm_id: 'vm-1', nic: '' } })), before);
    await ask('vm-2', 60);
    await sweep();
    assert.deepEqual([expiryOf('vm-1'), expiryOf('vm-2')], [TODAY + HOUR, TODAY + MINUTE]);
  });

  it('a lease expires after its normal duration on a machine whose system clock is unset and shows 1970', async () => {
    const { ask, pass, sweep, expiryOf } = await boot();
    await ask('vm-1', 60);
    pass(MINUTE);
    await sweep();
    assert.equal(expiryOf('vm-1'), undefined);
  });

  it('when the system clock is corrected from 1970, a temporary reservation restarts with the same ID and its full duration', async () => {
    const { reservations, setClock, sweep, network, events } = await boot();
    const reserve = async (range: string, expires_at: number) => {
      const spec = { range: parseRange(range)!, reason: 'test', owner: undefined, expires_at };
      return (await reservations.add(SCOPE, 'default', spec)).reservation.id;
    };
    const early = await reserve('10.0.0.5', MINUTE + DAY);
    network.reservations.forEach(({ created_at }) => assert.equal(created_at, MINUTE));
    setClock(TODAY);
    await sweep();
    assert.equal(network.reservations.get(early)?.expires_at, TODAY + DAY);
    assert.deepEqual(replayed(events), [...network.reservations.values()]);
  });

  it('when the system clock is corrected from 1970, a temporarily reserved network keeps its full lifetime instead of expiring', async () => {
    const { networks, setClock, sweep } = await boot();
    const reserve = (id: string, cidr: string, expires_at: number) =>
      networks.add(SCOPE, { cidr: parseCidr(cidr)!, gateway: 'first', status: 'reserved', expires_at }, id);
    const added = [
      await reserve('wrong', '10.1.0.0/24', MINUTE + DAY),
      await reserve('right', '10.2.0.0/24', TODAY + HOUR),
    ];
    setClock(TODAY);
    await sweep();
    const found = await Promise.all(added.map(({ id }) => networks.get(SCOPE, id)));
    assert.deepEqual(
      found.map(({ gatewayText, settings }) => [gatewayText, settings.expires_at]),
      [
        ['10.1.0.1', TODAY + DAY],
        ['10.2.0.1', TODAY + HOUR],
      ],
    );
  });

  it('when an unset system clock is corrected, a reservation keeps an expiry that was given as a real date', async () => {
    const { reservations, setClock, sweep, network } = await boot();
    const spec = { range: parseRange('10.0.0.5')!, reason: 'test', owner: undefined, expires_at: TODAY + DAY };
    const { reservation } = await reservations.add(SCOPE, 'default', spec);
    setClock(TODAY);
    assert.deepEqual(await sweep(), { now: TODAY, begun: 0 });
    assert.equal(network.reservations.get(reservation.id)?.expires_at, TODAY + DAY);
  });

  it('a released address stays in its cool-down when the system clock is corrected from 1970 to the real date', async () => {
    const { ask, release, pass, setClock, sweep, network } = await boot();
    await ask('vm-1');
    await release('vm-1');
    setClock(TODAY);
    await sweep();
    assert.equal(network.cooldown.cooling, 1n);
    pass(10 * MINUTE - 1);
    await ask('vm-2');
    assert.equal(network.cooldown.cooling, 1n);
    pass(1);
    await ask('vm-3');
    assert.equal(network.cooldown.cooling, 0n);
  });

  it('when a machine boots with its clock at 1970 and the clock is then corrected, only the leases created since that boot are extended', async () => {
    const first = await boot();
    first.setClock(TODAY);
    await first.sweep();
    await first.ask('old', 7 * 24 * 3600);
    const { ask, pass, setClock, sweep, expiryOf, clock } = await boot(first.events);
    assert.equal(clock.now(), TODAY); // the newest record
    pass(1000);
    await ask('new', 3600);
    assert.equal(expiryOf('new'), TODAY + 1000 + HOUR);
    setClock(TODAY + 3 * DAY); // it was off for that long
    assert.deepEqual(await sweep(), { now: TODAY + 3 * DAY, begun: 1 });
    assert.deepEqual([expiryOf('old'), expiryOf('new')], [TODAY + 7 * DAY, TODAY + 3 * DAY + HOUR]);
  });

  it('correcting the system clock from 1970 also extends a lease that was created before the service last restarted', async () => {
    const first = await boot();
    await first.ask('vm-1', 3600);
    const { setClock, sweep, expiryOf } = await boot(first.events);
    setClock(TODAY);
    await sweep();
    assert.equal(expiryOf('vm-1'), TODAY + HOUR);
  });

  it("after the system clock is corrected from 1970, the service keeps using the 1970 time until it can store the leases' new expiry times", async () => {
    const { ask, setClock, sweep, clock, expiryOf, store } = await boot();
    await ask('vm-1', 3600);
    setClock(TODAY);
    const commit = store.commit.bind(store);
    store.commit = () => Promise.reject(new PoolError('storage_full', 'full'));
    await rejects(sweep(), 'storage_full');
    assert.equal(clock.now(), MINUTE);
    store.commit = commit;
    await sweep();
    assert.deepEqual([clock.now(), expiryOf('vm-1')], [TODAY, TODAY + HOUR]);
  });
});

/** The reservations of a replay that checks every event, as a start does. */
function replayed(events: readonly PoolEvent[]) {
  const reducer = new PoolReducer();
  for (const event of events) {
    assert.equal(reducer.violation(event), undefined);
    reducer.apply(event);
  }
  return [...reducer.pool.network('default').reservations.values()];
}
