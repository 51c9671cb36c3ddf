import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideAddNetwork, decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideReserve } from '../../../../src/core/pool/decide/reservation.ts';
import { decideUpdate } from '../../../../src/core/pool/decide/update.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { PoolReducer } from '../../../../src/core/pool/reducer.ts';
import type { CommitUnit } from '../../../../src/features/cluster/log/record.ts';
import { isAdmissible } from '../../../../src/features/cluster/log/rule.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { checkUnique, UnitLog } from '../../../features/cluster/log/unit-log.ts';
import { decideAny } from '../any-change.ts';
import { sized } from '../../../support/size.ts';

const EPOCH = 1_767_225_600_000;

describe(`claims, seed ${SEED}`, () => {
  it('a cluster accepts every change that a node computed from current data, and refuses one from stale data if it would corrupt the state', () => {
    const seen = new Set<string>();
    const counts = { admitted: 0, refused: 0 };
    for (let round = 0; round < sized(40, 120); round++) {
      const random = new Random(SEED + round);
      const log = new UnitLog();
      const late: CommitUnit[] = [];
      for (let step = 0; step < 120; step++) {
        const origin = { at: EPOCH + step * 400, actor: 'test', request_id: `q${step}` };
        log.reducer.pool.advance(origin.at);
        const unit = log.unit(attempt(() => decideAny(log.reducer.pool, random, origin)));
        if (unit.events.length > 0 && random.below(3) > 0) late.push(unit);
        else assert.ok(log.admit(unit), `${SEED + round}: ${JSON.stringify(unit)}`);
        if (late.length > 0 && random.below(2) === 0) {
          const [old] = late.splice(random.below(late.length), 1);
          counts[log.admit(old!) ? 'admitted' : 'refused']++;
        }
        checkUnique(log.reducer.pool);
      }
      for (const type of log.seen) seen.add(type);
    }
    assert.deepEqual(
      [...seen].sort(),
      new PoolReducer().types.filter((type) => type !== 'time_told' && type !== 'cursor_moved').sort(),
    );
    assert.ok(Math.min(counts.admitted, counts.refused) > sized(100, 500), JSON.stringify(counts));
  });
});

describe('the claims of routed addresses', () => {
  const origin = { at: EPOCH, actor: 'test', request_id: 'q' };
  const mac = '00:50:56:00:00:07';
  const allocation = (ip: string, more = {}) => [
    { type: 'ip_allocated', network: 'lan', ip, vm_id: ip, nic: '', ...more, ...origin },
  ];
  const update = (pool, spec) => decideUpdateNetwork(pool, pool.network('lan'), spec, origin);
  const fix = (pool, ip: string) => update(pool, { meta: { fixed_macs: { [ip]: mac } } });
  const router = { family: 4, value: 0x0a_00_00_09n };
  const RACES = {
    'set a fixed MAC for an IP and allocate that IP': (pool) => [fix(pool, '10.0.0.3'), allocation('10.0.0.3')],
    'set a fixed MAC for an IP and remove the MAC from its allocation': (pool) => [
      fix(pool, '10.0.0.2'),
      decideUpdate(pool.network('lan'), pool.network('lan').byOffset(2n), { mac: null }, origin),
    ],
    'make an excluded IP the gateway of another network and remove the exclusion': (pool) => [
      decideAddNetwork(
        pool,
        'routed',
        { cidr: parseCidr('10.5.0.0/24'), gateway: router, meta: { gateway_on_link: true } },
        origin,
      ),
      update(pool, { excluded: [] }),
    ],
  };

  for (const [name, race] of Object.entries(RACES)) {
    it(`a cluster accepts only the first of two concurrent changes that ${name}`, () => {
      for (const order of [
        [0, 1],
        [1, 0],
      ]) {
        const log = new UnitLog();
        const { pool } = log.reducer;
        const excluded = [{ family: 4, first: router.value, last: router.value }];
        log.admit(log.unit(decideAddNetwork(pool, 'lan', { cidr: parseCidr('10.0.0.0/24'), excluded }, origin)));
        log.admit(log.unit(allocation('10.0.0.2', { mac })));
        const units = race(pool).map((events) => log.unit(events));
        assert.deepEqual(
          order.map((index) => log.admit(units[index])),
          [true, false],
        );
      }
    });
  }
});

describe('the claims of a network with a subnet for each VM', () => {
  const origin = { at: EPOCH, actor: 'test', request_id: 'q' };
  const gateway = { family: 4, first: 0x0a_00_00_05n, last: 0x0a_00_00_05n };
  const RIVALS = {
    'a change of subnet_length': (pool) => decideUpdateNetwork(pool, pool.network('n'), { subnet_length: 29 }, origin),
    'a reservation of its gateway': (pool) =>
      decideReserve(pool.network('n'), 'r', { range: gateway, reason: '' }, origin),
  };

  for (const [name, rival] of Object.entries(RIVALS)) {
    it(`if the allocation of a per-VM subnet races with ${name}, a cluster accepts only the first of the two`, () => {
      for (const isAllocationFirst of [true, false]) {
        const log = new UnitLog();
        const { pool } = log.reducer;
        log.admit(log.unit(decideAddNetwork(pool, 'n', { cidr: parseCidr('10.0.0.0/24'), subnet_length: 30 }, origin)));
        const allocated = { type: 'ip_allocated', network: 'n', ip: '10.0.0.6', vm_id: 'a', nic: '', ...origin };
        const units = [log.unit([allocated]), log.unit(rival(pool))];
        assert.deepEqual(
          (isAllocationFirst ? units : units.reverse()).map((unit) => log.admit(unit)),
          [true, false],
        );
      }
    });
  }
});

describe('the claims of an import that keeps a UUID in both cases', () => {
  it('if two concurrent requests allocate an address for one uppercase VM UUID, a cluster accepts only one, even if the UUID also exists in lowercase', () => {
    const uuid = '3f2b8c1e-7a4d-4e9b-b1c6-5d0e9f8a7b6c';
    const log = new UnitLog();
    const origin = { at: EPOCH, actor: 'test', request_id: 'q' };
    const allocation = (ip: string, vm_id: string) =>
      log.unit([{ type: 'ip_allocated', network: 'net-1', ip, vm_id, nic: '', requested: true, ...origin }]);
    assert.ok(
      log.admit(log.unit(decideAddNetwork(log.reducer.pool, 'net-1', { cidr: parseCidr('10.0.0.0/24') }, origin))),
    );
    assert.ok(log.admit(allocation('10.0.0.2', uuid)));
    assert.ok(log.admit(allocation('10.0.0.5', '')));
    const from = { vm_id: '', nic: '' };
    const adopted = { network: 'net-1', ip: '10.0.0.5', vm_id: uuid.toUpperCase(), nic: '', from, allocated_at: EPOCH };
    assert.ok(
      isAdmissible(log.unit([{ type: 'ip_adopted', ...adopted, ...origin }]), log.reducer.claimed, log.changes),
    );
    const twins = ['10.0.0.3', '10.0.0.4'].map((ip) => allocation(ip, uuid.toUpperCase()));
    assert.deepEqual(
      twins.map((unit) => log.admit(unit)),
      [true, false],
    );
  });
});

function attempt(decide: () => PoolEvent[]): PoolEvent[] {
  try {
    return decide();
  } catch (error) {
    if (error instanceof PoolError) return [];
    throw error;
  }
}
