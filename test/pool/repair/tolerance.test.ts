import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../src/pool/events/events.ts';
import { REMEMBERED_LOSSES } from '../../../src/pool/repair/recent-losses.ts';
import { PoolReducer } from '../../../src/pool/reducer.ts';
import { type DomainEvent, Reducers } from '../../../src/store/reducers.ts';
import { Replay } from '../../../src/store/replay.ts';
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

  it("replaying the journal tolerates a handover or release that names an address's previous owner because of a race", () => {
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

  it('replaying the journal treats the handover of an IP that was released just before the snapshot as a new allocation', () => {
    const replay = start();
    assert.equal(replay.admit(adopted('a', 'b')), undefined);
    assert.deepEqual(
      replay.correct().map(({ type }) => type),
      ['ip_allocated'],
    );
  });

  it('replaying the journal refuses a duplicate release of an address if it comes too long after the snapshot to be a race', () => {
    assert.match(start().admit(released('a', { at: LATER })) ?? '', REFUSAL);
  });

  it('replaying the journal refuses a duplicate release of an address if it follows a record written long after the snapshot', () => {
    const replay = start();
    replay.force({ ...allocated('b', '10.0.0.6'), at: LATER });
    assert.match(replay.admit(released('a')) ?? '', REFUSAL);
  });

  it('replaying the journal refuses a release whose allocation is dated after the snapshot but is missing from the journal', () => {
    assert.match(start().admit(released('a', { at: NOW + 2, allocated_at: NOW + 1 })) ?? '', REFUSAL);
  });
});
