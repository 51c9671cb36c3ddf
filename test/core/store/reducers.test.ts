import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isPoolEvent, PoolReducer } from '../../../src/core/pool/reducer.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { Reducers } from '../../../src/core/store/reducers.ts';
import { added, allocated } from './journal/history.ts';
import { NoteReducer, noted } from './note-reducer.ts';

describe('Families', () => {
  it('the store refuses two subsystems that declare the same event type', () => {
    const thief = new NoteReducer('thief', ['note_added', 'ip_allocated']);
    assert.throws(
      () => new Reducers([new PoolReducer(), thief]),
      /ip_allocated belongs to the families pool and thief/,
    );
  });

  it('the store refuses to register two event reducers under the same name', () => {
    assert.throws(() => new Reducers([new PoolReducer(), new NoteReducer('pool')]), /name pool/);
  });

  it("the store applies each event to the state of the subsystem that owns the event's type", () => {
    const pool = new PoolReducer();
    const notes = new NoteReducer();
    const reducers = new Reducers([pool, notes]);
    for (const event of [added, noted('a', 'first'), allocated(2), allocated(3), noted('b', 'second')]) {
      reducers.apply(event);
    }
    assert.equal(pool.pool.network('default').count, 2);
    assert.deepEqual([...notes.notes.keys()], ['a', 'b']);
    assert.match(reducers.violation(noted('a', 'again')) ?? '', /note a exists/);
    assert.match(reducers.violation(allocated(2)) ?? '', /10\.0\.0\.2/);
  });

  it('the store does not apply an event that conflicts with the current state, and returns the reason', () => {
    const notes = new NoteReducer();
    const reducers = new Reducers([notes]);
    assert.equal(reducers.admit(noted('a', 'first')), undefined);
    assert.notEqual(reducers.admit(noted('a', 'second')), undefined);
    assert.equal(notes.notes.get('a'), 'first');
  });

  for (const call of ['violation', 'apply', 'admit', 'overrule', 'kindOf', 'afterReplay', 'afterMove'] as const) {
    it(`the store's reducers refuse an event of an unknown type with data_mismatch in ${call}()`, () => {
      const reducers = new Reducers([new PoolReducer()]);
      for (const type of ['note_added', 'constructor', '']) {
        assert.throws(() => reducers[call]({ type }), { code: 'data_mismatch' }, type);
      }
    });
  }

  it("the store's compatibility check refuses data that comes from a subsystem unknown to this version", () => {
    const reducers = new Reducers([new PoolReducer()]);
    reducers.requireKnown(['pool']);
    assert.throws(() => reducers.requireKnown(['pool', 'notes']), { code: 'data_mismatch' });
  });

  it('a snapshot excludes changes made after it was requested, and lists which kinds of data it contains', () => {
    const pool = new AddressSpace();
    const reducers = new Reducers([new PoolReducer(pool), new NoteReducer()]);
    assert.deepEqual(reducers.snapshot().families, []);
    reducers.apply(noted('a', 'first'));
    assert.deepEqual(reducers.snapshot().families, ['notes']);
    for (const event of [added, allocated(2)]) reducers.apply(event);
    const before = reducers.snapshot();
    for (const event of [allocated(3), noted('b', 'second')]) reducers.apply(event);
    assert.deepEqual(before.families, ['pool', 'notes']);
    const types = [...before.events].map(({ type }) => type);
    assert.deepEqual(types, ['network_added', 'ip_allocated', 'cursor_moved', 'time_told', 'note_added']);
  });

  it('replaying the events of a snapshot into an empty store gives the same state for every subsystem', () => {
    const reducers = new Reducers([new PoolReducer(), new NoteReducer()]);
    for (const event of [added, allocated(2), noted('a', 'first'), allocated(3)]) reducers.apply(event);
    const again = reducers.empty();
    assert.ok(again.isEmpty());
    for (const event of reducers.snapshot().events) assert.equal(again.admit(event), undefined);
    assert.ok(!again.isEmpty());
    assert.deepEqual([...again.snapshot().events], [...reducers.snapshot().events]);
  });

  it("the store's export has a section for each kind of data, such as networks, reservations, and allocations", () => {
    const reducers = new Reducers([new PoolReducer(), new NoteReducer()]);
    for (const event of [added, allocated(2), noted('a', 'first')]) reducers.apply(event);
    const sections = reducers
      .export({ now: 0, includes: () => true })
      .map(([section, items]) => [section, [...items].length]);
    assert.deepEqual(sections, [
      ['networks', 1],
      ['reservations', 0],
      ['allocations', 1],
      ['released', 0],
      ['notes', 1],
    ]);
  });
});

describe('isPoolEvent', () => {
  it('isPoolEvent() is true for network and allocation events, and false for other event types, even "__proto__"', () => {
    for (const event of [added, allocated(2)]) assert.ok(isPoolEvent(event));
    for (const type of ['note_added', 'toString', '__proto__']) assert.ok(!isPoolEvent({ type }));
  });
});
