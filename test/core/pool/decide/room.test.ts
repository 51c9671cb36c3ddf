// How many new VMs fit. ../manual/choice.test.ts compares a full network with the model, and refusals.test.ts checks the cause of a shortage.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { firstCooldownEnd } from '../../../../src/core/pool/decide/choice/exhausted.ts';
import { isScarce, withinLimits } from '../../../../src/core/pool/decide/choice/room.ts';
import type { Stranger } from '../manual/state.ts';
import { roomOf, obstaclesIn } from '../manual/obstacles.ts';
import { rangesOf, Setting } from '../setting.ts';

const MAC = '52:54:00:00:00:01';
const at = (last: number) => `10.0.0.${last}`;
const poolOf = (name: string, first: number, last: number) => ({
  name,
  range: rangesOf([`${at(first)}-${at(last)}`])[0],
});
const TOP = { pools: [poolOf('top', 11, 14)] };

/** A network with the addresses 10.0.0.1 to 10.0.0.14, unless it gets another CIDR. */
function start(spec = {}, cidr = '10.0.0.0/28') {
  const setting = new Setting();
  const network = setting.add('n', cidr, spec);

  /** @param seen the kind of stranger at each address, by its last number */
  const room = (seen: Record<number, Stranger['kind']> = {}) => {
    const strangers = Object.entries(seen).map(([last, kind]) => ({ ip: at(Number(last)), kind, mac: MAC }));
    return roomOf(setting.pool, network, obstaclesIn(network, strangers));
  };
  return { setting, network, room };
}

describe('the addresses that new VMs do not get', () => {
  it('a free address is listed as withheld if a device, a pin, or a guest has it, but not after a doubtful sighting', () => {
    const { setting, network, room } = start({ excluded: rangesOf([at(5)]) });
    setting.allocate(network, 'a', { ip: at(6) });

    const { withheld, fits } = room({ 1: 'device', 2: 'pin', 3: 'static', 4: 'doubtful', 5: 'device', 6: 'device' });
    assert.deepEqual(withheld.toSorted(), [1n, 2n, 3n]);
    assert.equal(fits, 9n);
  });

  it('the lowest free address has no doubtful sighting, unless no other address is left', () => {
    const { setting, network, room } = start();
    assert.equal(room({ 1: 'device', 2: 'doubtful' }).lowest, 3n);

    setting.allocate(network, 'a', { ip: at(3), count: 12 });
    assert.equal(room({ 1: 'device', 2: 'doubtful' }).lowest, 2n);
  });

  it('the room names one of the obstacles that are its limit', () => {
    const { setting, network, room } = start();
    assert.equal(room({ 1: 'device', 2: 'pin', 3: 'pin' }).obstacle, undefined);

    setting.allocate(network, 'a', { ip: at(4), count: 10 });
    const { limit, obstacle } = room({ 1: 'device', 2: 'pin', 3: 'pin' });
    assert.deepEqual([limit, obstacle.kind, obstacle.offset], ['pins', 'pin', 2n]);
  });

  it('an address does not count while a NIC has its fixed MAC, and a device at that address is named as the cause', () => {
    const { setting, network, room } = start({ meta: { fixed_macs: { [at(1)]: MAC } } });
    setting.allocate(network, 'a', { ip: at(2), count: 13, attributes: { mac: MAC } });

    assert.deepEqual([room().fits, room().limit], [0n, 'fixed_macs']);
    assert.equal(room({ 1: 'doubtful' }).limit, 'fixed_macs');
    assert.equal(room({ 1: 'device' }).limit, 'devices');
  });

  it('the end of the first cool-down can leave out addresses that will not become free', () => {
    const { setting, network } = start({ cooldown_seconds: 60 });
    for (const vm of ['a', 'b']) setting.allocate(network, vm);
    for (const vm of ['a', 'b']) setting.release(network, vm);

    assert.equal(
      firstCooldownEnd(network, undefined, ({ offset }) => offset !== 1n),
      setting.now + 60_000,
    );
  });

  it('no VM fits into a network that is being drained, and that is no cause for an alarm', () => {
    const { room } = start({ drain: true });
    const { fits, limit, isWatched } = withinLimits(room(), () => []);
    assert.deepEqual([fits, limit, isWatched], [0n, 'inactive', false]);
  });
});

describe('the alarm about a shortage', () => {
  const quotaOf = (kind: string, left: bigint, size = 10n) => ({ kind, name: kind, size, left });
  const watched = (room) => [room, ...room.pools].map(({ isWatched }) => isWatched);

  it('room is scarce when under a tenth is left, or nothing at all', () => {
    const isScarceWith = (fits: bigint, outOf: bigint) => isScarce({ fits, outOf, isWatched: true });
    assert.deepEqual([isScarceWith(2n, 20n), isScarceWith(2n, 21n), isScarceWith(0n, 0n)], [false, true, true]);
    assert.equal(isScarce({ fits: 0n, outOf: 20n, isWatched: false }), false);
  });

  it('a network is watched if it has eight addresses, counting the reserved ones, unless all are reserved', () => {
    const isWatched = (size: number, reserved?: string) => {
      const { setting, network, room } = start({ ranges: rangesOf([`${at(1)}-${at(size)}`]) });
      if (reserved) setting.reserve(network, 'r', reserved);
      return room().isWatched;
    };

    assert.deepEqual([isWatched(7), isWatched(8)], [false, true]);
    assert.deepEqual([isWatched(7, at(1)), isWatched(8, at(1))], [false, true]);
    assert.equal(isWatched(8, `${at(1)}-${at(8)}`), false);
  });

  it('a tiny network is watched if new VMs come to it without anybody choosing it', () => {
    const { setting, network } = start({}, '10.0.0.0/30');
    assert.equal(roomOf(setting.pool, network, undefined, { isInDemand: true }).isWatched, true);
  });

  it('a pool has its own alarm, unless it is the default, has no usable address, or holds existing guests', () => {
    assert.deepEqual(watched(start(TOP).room()), [true, true]);
    for (const spec of [
      { pools: [poolOf('all', 1, 14)] },
      { ...TOP, excluded: [TOP.pools[0].range] },
      { pools: [poolOf('existing-1', 11, 14)] },
    ]) {
      assert.deepEqual(watched(start(spec).room()), [true, false], spec.pools[0].name);
    }
  });

  it('a pool has no alarm of its own if it is limited by the same quota as its network', () => {
    const { room } = start(TOP);
    assert.deepEqual(watched(withinLimits(room(), () => [quotaOf('tenant', 1n)])), [true, false]);
  });

  it('a pool keeps its alarm if another quota limits it than its network, even one of the same kind', () => {
    const ofPoolOnly = (_, pool) => (pool ? [quotaOf('tenant', 1n)] : []);
    assert.deepEqual(watched(withinLimits(start(TOP).room(), ofPoolOnly)), [true, true]);

    const { room } = start({ pools: [poolOf('low', 1, 10), ...TOP.pools] });
    assert.deepEqual(watched(withinLimits(room(), () => [quotaOf('pool', 1n)])), [true, false, true]);
  });

  it('a quota of zero closes a network on purpose, and raises no alarm', () => {
    const { fits, isWatched } = withinLimits(start().room(), () => [quotaOf('network', 0n, 0n)]);
    assert.deepEqual([fits, isWatched], [0n, false]);
  });

  it('a quota is named as the limit only if it leaves less than the addresses do', () => {
    const limitWith = (left: bigint) => withinLimits(start().room(), () => [quotaOf('network', left, 20n)]).limit;
    assert.deepEqual([limitWith(13n), limitWith(14n)], ['network_quota', 'addresses']);
  });
});
