import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { found } from '../../history.conformance.ts';
import { Place } from '../place.ts';

const ORIGIN = { at: 1, actor: 'anna', request_id: 'r-1' };
const eventOf = (type: string, n: number) => ({
  type,
  network: 'default',
  ip: `10.0.0.${n}`,
  vm_id: 'vm',
  nic: '',
  ...ORIGIN,
});

/** A journal, and how many of its records have been given to JSON.parse. */
async function start(t: TestContext, events: readonly object[]) {
  const journal = (await Place.make(t)).journal({});
  await journal.open(() => undefined);
  await journal.commit(events);
  const { mock } = t.mock.method(JSON, 'parse');
  const parsed = () => mock.calls.filter(({ arguments: [text] }) => text.startsWith('{"seq":')).length;
  return { history: journal.history, parsed };
}

describe("history: JSON.parse, which makes V8's table of strings grow", () => {
  it('reading allocations from the history needs no JSON.parse, in either direction', async (t) => {
    const events = [1, 2, 3].map((n) => eventOf('ip_allocated', n));
    const { history, parsed } = await start(t, events);
    assert.deepEqual(await found(history, {}), [3, 2, 1]);
    const read = [];
    for await (const delivered of history.after()) read.push(...delivered.events);
    assert.deepEqual(read, events);
    assert.equal(parsed(), 0);
  });

  it('the history parses only the event types that a reader asks for, and their IDs stay the same', async (t) => {
    const events = ['ip_updated', 'ip_released', 'ip_updated', 'ip_allocated'].map(eventOf);
    const { history, parsed } = await start(t, events);
    const read = [];
    for await (const delivered of history.after(undefined, { types: ['ip_released'] }))
      read.push([delivered.events.length, history.idOf(delivered, 1), delivered.events[1]]);
    assert.deepEqual(read, [[4, '2', events[1]]]);
    assert.equal(parsed(), 1);
  });

  it('the history parses only the records of the actor or request that a search names', async (t) => {
    // The last one is an allocation, because the journal reads it in the background.
    const events = [1, 2, 3, 4].map((n) => eventOf(n < 4 ? 'ip_released' : 'ip_allocated', n));
    events[1].actor = 'b"ért';
    events[2].request_id = 'r-2';
    const { history, parsed } = await start(t, events);
    assert.deepEqual(await found(history, { actor: 'b"ért' }), [2]);
    assert.deepEqual(await found(history, { request_id: 'r-2' }), [3]);
    assert.equal(parsed(), 2);
    assert.deepEqual(await found(history, { actor: 'nobody', request_id: 'r-2' }), []);
  });
});
