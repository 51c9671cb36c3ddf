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

/** A journal, and how many of its records have been parsed. The last does not count, because the journal reads it in the background. */
async function start(t: TestContext, events: readonly object[]) {
  const journal = (await Place.make(t)).journal({});
  await journal.open(() => undefined);
  await journal.commit(events);
  const { mock } = t.mock.method(JSON, 'parse');
  const isCounted = (text: string) => text.startsWith('{"seq":') && !text.startsWith(`{"seq":${events.length},`);
  const parsed = () => mock.calls.filter(({ arguments: [text] }) => isCounted(text)).length;
  return { history: journal.history, parsed };
}

describe('history: parsing', () => {
  it('reading the history with an event type filter parses only the matching events, and returns their original IDs', async (t) => {
    const events = ['ip_updated', 'ip_released', 'ip_updated', 'ip_allocated'].map(eventOf);
    const { history, parsed } = await start(t, events);
    const read = [];
    for await (const delivered of history.after(undefined, { types: ['ip_released'] })) {
      read.push([delivered.events.length, history.idOf(delivered, 1), delivered.events[1]]);
    }
    assert.deepEqual(read, [[4, '2', events[1]]]);
    assert.equal(parsed(), 1);
  });

  it('a history search by user or by request ID parses only the matching records', async (t) => {
    const events = [1, 2, 3, 4].map((n) => eventOf('ip_released', n));
    events[1].actor = 'b"ért';
    events[2].request_id = 'r-2';
    const { history, parsed } = await start(t, events);
    assert.deepEqual(await found(history, { actor: 'b"ért' }), [2]);
    assert.deepEqual(await found(history, { request_id: 'r-2' }), [3]);
    assert.equal(parsed(), 2);
    assert.deepEqual(await found(history, { actor: 'nobody', request_id: 'r-2' }), []);
  });
});
