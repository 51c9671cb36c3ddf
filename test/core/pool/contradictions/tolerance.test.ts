import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { REMEMBERED_LOSSES } from '../../../../src/core/pool/contradictions/recent-losses.ts';
import { PoolReducer } from '../../../../src/core/pool/reducer.ts';
import { type DomainEvent, Reducers } from '../../../../src/core/store/reducers.ts';
import { Replay } from '../../../../src/core/store/replay.ts';
import { added, of } from '../two-vms.ts';

const IP = '10.0.0.5';
const NOW = 1_000_000;
const LATER = NOW + 60_000;
const REFUSAL = /which does not have it$/;

const allocated = (vm_id: string, ip = IP): PoolEvent => ({ type: 'ip_allocated', ...of(vm_id, ip) });
const released = (vm_id: string, members: { ip?: string; at?: number; allocated_at?: number } = {}): PoolEvent => ({
  type: 'ip_released',
  ...of(vm_id, IP),
  allocated_at: 1,
  at: NOW,
  ...members,
});
const adopted = (from: string, vm_id: string): PoolEvent => ({
  type: 'ip_adopted',
  ...of(vm_id, IP),
  from: { vm_id: from, nic: '' },
  allocated_at: 1,
  at: NOW,
});

function replayOf(events: Iterable<DomainEvent>): Replay {
  const replay = new Replay(new Reducers([new PoolReducer()]));
  for (const event of events) assert.equal(replay.admit(event), undefined);
  return replay;
}

const after = (...events: PoolEvent[]) => replayOf([added, ...events]);
const afterSnapshotOf = (...events: PoolEvent[]) => replayOf(after(...events).reducers.snapshot().events);

describe('a stale change in a replay', () => {
  it('replaying the journal refuses the release of an address that was never allocated', () => {
    assert.match(after().admit(released('a')) ?? '', REFUSAL);
  });

  it('replaying the journal refuses a change of owner for an address that was never allocated', () => {
    const replay = after();
    assert.match(replay.admit(adopted('a', 'b')) ?? '', REFUSAL);
    assert.deepEqual(replay.correct(), []);
  });

  it('replaying the journal refuses a release by a VM that never had the address', () => {
    assert.match(after(allocated('a'), adopted('a', 'b')).admit(released('c')) ?? '', REFUSAL);
  });

  it("replaying the journal tolerates a release or a change of owner that, because of a race, names the address's previous owner", () => {
    const replay = after(allocated('a'), adopted('a', 'b'), adopted('a', 'c'), released('b'));
    assert.equal(replay.tolerated.length, 2);
  });

  it('replaying the journal refuses a duplicate release of an address if too many other releases lie between the two', () => {
    const replay = after(allocated('a'), released('a'));
    const ip = '10.0.0.6';
    for (let count = 0; count < REMEMBERED_LOSSES; count++) {
      replay.force(allocated('b', ip));
      replay.force(released('b', { ip }));
    }
    assert.match(replay.admit(released('a')) ?? '', REFUSAL);
    assert.equal(replay.admit(released('b', { ip })), undefined);
  });
});

describe('a stale change after a snapshot', () => {
  const start = () => afterSnapshotOf(allocated('a'), released('a'));

  it('if the journal gives a new owner to an IP that was released just before the last snapshot, the replay treats that as a new allocation', () => {
    const replay = start();
    assert.equal(replay.admit(adopted('a', 'b')), undefined);
    assert.deepEqual(
      replay.correct().map(({ type }) => type),
      ['ip_allocated'],
    );
  });

  it('replaying the journal refuses a second release of an address if it is dated a minute after the snapshot that includes the first release', () => {
    assert.match(start().admit(released('a', { at: LATER })) ?? '', REFUSAL);
  });

  it("replaying the journal refuses to release an address that is free in the snapshot once the replay is a minute past the snapshot's time", () => {
    const replay = start();
    replay.force({ ...allocated('b', '10.0.0.6'), at: LATER });
    assert.match(replay.admit(released('a')) ?? '', REFUSAL);
  });

  it('replaying the journal refuses a release that refers to an allocation found in neither the snapshot nor the journal after it', () => {
    assert.match(start().admit(released('a', { at: NOW + 2, allocated_at: NOW + 1 })) ?? '', REFUSAL);
  });
});
