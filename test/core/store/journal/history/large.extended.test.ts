import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type FileHandle, open, writeFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { event, found } from '../../history.conformance.ts';
import { Place } from '../place.ts';
import { ipOf } from '../segments.ts';

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

describe('history: a large file', () => {
  const COUNT = 12_000;
  /** 1.7 MB, with a line in the middle that is longer than one read. */
  async function large(t: TestContext) {
    const place = await Place.make(t);
    const journal = place.journal({});
    await journal.open(() => undefined);
    const events = range(1, COUNT).map((n) => event({ at: n, vm_id: `vm${n % 100}`, ip: ipOf(n) }));
    events[6000] = event({ at: 6001, vm_id: 'x'.repeat(200_000), ip: ipOf(1) });
    await journal.commit(events);
    return { place, journal, past: journal.history };
  }

  it('searches of a large history file find the right events by VM, by address, and from any cursor', async (t) => {
    const { past } = await large(t);
    assert.deepEqual(await found(past, {}), range(1, COUNT).reverse());
    assert.deepEqual(
      await found(past, { vm_id: 'vm7' }),
      range(1, COUNT)
        .reverse()
        .filter((n) => n % 100 === 7),
    );
    assert.deepEqual(await found(past, { ip: ipOf(1) }), [6001, 1]);
    for (const after of [
      1,
      2,
      3,
      5999,
      6001,
      6002,
      6003,
      9999,
      COUNT,
      COUNT + 1,
      ...range(1, 20).map((n) => n * 577),
    ]) {
      const expected = range(Math.max(1, after - 3), after - 1).reverse();
      assert.deepEqual(await found(past, { after: String(after) }, 3), after === 1 ? [] : expected.slice(0, 3));
    }
  });

  it('a large history file is read only as far as needed, from the end or from a cursor', async (t) => {
    const { place, past } = await large(t);
    const name = 'journal-0.jsonl';
    const bytes = readFileSync(place.path(name));
    const whole = Buffer.from(bytes);
    bytes.fill('x', 0, bytes.length - 200_000);
    await writeFile(place.path(name), bytes);
    assert.deepEqual(await found(past, {}, 100), range(COUNT - 99, COUNT).reverse());
    const at = whole.indexOf('{"seq":3000,');
    whole.fill('x', at + 400_000);
    whole.fill('x', 0, at - 200_000);
    await writeFile(place.path(name), whole);
    assert.deepEqual(await found(past, { after: '3000' }, 100), range(2900, 2999).reverse());
  });

  it('a second search for a VM or an address skips most of a large journal, and finds what was committed since', async (t) => {
    const { place, journal, past } = await large(t);
    const others = () => range(1, COUNT).map((n) => event({ vm_id: `other${n}`, ip: ipOf(COUNT + n) }));
    const odd = ['größe', 'a"b', 'a\\'];
    await journal.commit([...odd.map((vm_id) => event({ vm_id })), event({ ip: '10.200.0.1', end_ip: '10.200.0.9' })]);
    await journal.commit(others());
    assert.deepEqual(await Promise.all([found(past, { vm_id: 'late' }), found(past, { vm_id: 'late' })]), [[], []]);

    await journal.commit([event({ vm_id: 'late' })]);
    for (const [index, vm_id] of odd.entries()) assert.deepEqual(await found(past, { vm_id }), [COUNT + 1 + index]);
    assert.deepEqual(await found(past, { ip: '10.200.0.5' }), [COUNT + 4]);

    const handle = await open(place.path('journal-0.jsonl'));
    const { size } = await handle.stat();
    await handle.close();
    const { mock } = t.mock.method(Object.getPrototypeOf(handle) as FileHandle, 'read');
    for (const [query, ids] of [
      [{ vm_id: 'late' }, [2 * COUNT + 5]],
      [{ vm_id: 'other7' }, [COUNT + 11]],
      [{ ip: ipOf(9000) }, [9000]],
    ] as const) {
      mock.resetCalls();
      assert.deepEqual(await found(past, query), ids);
      const read = mock.calls.reduce((sum, call) => sum + Number((call.arguments as unknown[])[2]), 0);
      assert.ok(read < size / 3, `${read} of ${size} bytes`);
    }
  });

  it('searching a large history file does not block the event loop', async (t) => {
    const { past } = await large(t);
    let turns = 0;
    let searching = true;
    const tick = () => {
      turns++;
      if (searching) setImmediate(tick);
    };
    tick();
    await Array.fromAsync(past.search({}));
    searching = false;
    assert.ok(turns >= COUNT / 256, `${turns} turns of the event loop`);
  });
});
