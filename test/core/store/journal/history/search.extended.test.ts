import assert from 'node:assert/strict';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { rename, rm, unlink, writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { AppendFile } from '../../../../../src/core/store/journal/file.ts';
import type { HistorySearch } from '../../../../../src/core/store/history.ts';
import { seal } from '../../../../../src/core/store/journal/codec/format.ts';
import { event, found } from '../../history.conformance.ts';
import { copiesOf, Place } from '../place.ts';
import { allocated, history, ipOf, openedBy, segments, spoil, tidied } from '../segments.ts';

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** history-0 with vm1 to vm10, history-10 with vm11 to vm20, history-20; journal-30 with vm31 to vm40, which no index covers. */
const written = copiesOf(async (place) => {
  await segments(
    place,
    [0, 10, 20, 30].map((base) => range(base + 1, base + 10).map((n) => allocated(n))),
  );
  assert.deepEqual(
    [...(await place.files()).keys()].filter((name) => name.startsWith('history-')),
    range(0, 2).flatMap((i) => [`history-${i * 10}.index.json`, `history-${i * 10}.jsonl`]),
  );
});

describe('history: a search', () => {
  it('a history search returns the events of the archived history files, the previous journal, and the current journal, newest first', async (t) => {
    const place = await written(t);
    assert.deepEqual(await found(await history(place), {}), range(1, 40).reverse());
  });

  it('a history search does not open a file whose index rules out the requested address or VM', async (t) => {
    const place = await written(t);
    const name = 'history-10.jsonl';
    const whole = readFileSync(place.path(name));
    await spoil(place, name);
    const past = await history(place);
    assert.deepEqual(await found(past, { ip: ipOf(15) }), [], 'spoiled: whoever opens it finds nothing');
    await writeFile(place.path(name), whole);
    for (const other of ['history-0.jsonl', 'history-20.jsonl']) await spoil(place, other);
    assert.deepEqual(await found(past, { ip: ipOf(15) }), [15]);
    assert.deepEqual(await found(past, { vm_id: 'vm15' }), [15]);
    const opened = await openedBy(place, async () => {
      assert.deepEqual(await found(past, { vm_id: 'vm15' }), [15]);
      assert.deepEqual(await found(past, { ip: ipOf(15) }), [15]);
      assert.deepEqual(await found(past, { ip: '10.0.0.99' }), []);
    });
    assert.deepEqual(opened, [name, name], 'and these are the only ones, the live journals aside');
  });

  it('a history search for an uppercase UUID finds an archived event that has the UUID in lowercase', async (t) => {
    const place = await Place.make(t);
    const uuid = '550e8400-e29b-41d4-a716-446655440000';
    const known = event({ at: 1000, vm_id: uuid, ip: ipOf(1) });
    await segments(place, [[known], [allocated(2)], [allocated(3)], [allocated(4)]]);
    assert.deepEqual(await found(await history(place), { vm_id: uuid.toUpperCase() }), [1]);
  });

  it('a history search does not open a file whose events are all outside the requested time range', async (t) => {
    const place = await written(t);
    const past = await history(place);
    const opened = await openedBy(place, async () => {
      assert.deepEqual(await found(past, { since: 18_000, until: 23_000 }), range(18, 23).reverse());
      assert.deepEqual(await found(past, { until: 10_000 }), range(1, 10).reverse());
    });
    assert.deepEqual(opened, ['history-20.jsonl', 'history-10.jsonl', 'history-0.jsonl']);
  });

  it('a paged history search opens only the files that contain the requested page', async (t) => {
    const place = await written(t);
    const past = await history(place);
    const opened = await openedBy(place, async () => {
      assert.deepEqual(await found(past, { after: '15' }, 6), [14, 13, 12, 11, 10, 9]);
      assert.deepEqual(await found(past, { after: '11' }, 2), [10, 9]);
    });
    assert.deepEqual(opened, ['history-10.jsonl', 'history-0.jsonl', 'history-0.jsonl']);
  });

  it("a history search finds an address inside an allocated range, although the file's Bloom filter does not list that address", async (t) => {
    const place = await Place.make(t);
    const ranged = event({ at: 2000, vm_id: 'vm2', ip: '10.0.0.16', end_ip: '10.0.0.31' });
    await segments(place, [[allocated(1)], [ranged], [allocated(3)], [allocated(4)]]);
    const past = await history(place);
    const opened = await openedBy(place, async () => {
      assert.deepEqual(await found(past, { ip: '10.0.0.20' }), [2]);
      assert.deepEqual(await found(past, { about: { ip: '10.0.0.31', texts: [] } }), [2]);
      assert.deepEqual(await found(past, { ip: '10.0.0.32' }), [], 'behind the range');
      assert.deepEqual(await found(past, { ip: 'fd00::1' }), []);
    });
    assert.deepEqual(opened, ['history-1.jsonl', 'history-1.jsonl']);
  });

  it('a history search does not open a file that has no events of the requested type, network, range, or CIDR', async (t) => {
    const place = await Place.make(t);
    const reserved = event({ type: 'reservation_added', network: 'net-b', range: '10.0.0.2-10.0.0.5' });
    const removed = event({ type: 'network_removed', network: 'net-c', cidr: '10.8.0.0/16' });
    await segments(place, [[allocated(1)], [reserved], [removed], [allocated(4)], [allocated(5)]]);
    const past = await history(place);
    const searches: readonly [HistorySearch, number][] = [
      [{ types: ['reservation_added', 'ip_released'] }, 2],
      [{ network: 'net-c' }, 3],
      [{ about: { network: 'net-b', texts: [] } }, 2],
      [{ about: { ip: '10.0.0.2', texts: ['10.0.0.2-10.0.0.5'] } }, 2],
      [{ about: { network: '10.8.0.0/16', texts: ['10.8.0.0/16'] } }, 3],
    ];
    for (const [query, id] of searches) {
      const opened = await openedBy(place, async () => assert.deepEqual(await found(past, query), [id]));
      assert.deepEqual(opened, [`history-${id - 1}.jsonl`], JSON.stringify(query));
    }
    for (const query of [{ types: ['nothing'] }, { types: [] }, { network: 'net' }, { about: { texts: [] } }]) {
      const opened = await openedBy(place, async () => assert.deepEqual(await found(past, query), []));
      assert.deepEqual(opened, [], JSON.stringify(query));
    }
  });

  it("a history search for any network involved in a split, merge, or move finds that event, even if the file's index omits the network", async (t) => {
    const place = await Place.make(t);
    const parts = [{ network: 'part', cidr: '10.9.0.0/25' }];
    const reshaped = {
      ...event({ type: 'networks_reshaped', network: 'old' }),
      parts,
      merged: ['gone'],
      to_vrf: 'green',
    };
    await segments(place, [[allocated(1), reshaped], [allocated(3)], [allocated(4)], [allocated(5)]]);
    const queries: HistorySearch[] = [
      { network: 'part' },
      { network: 'gone' },
      { about: { texts: ['10.9.0.0/25'] } },
      { within: { networks: new Map(), vrfs: new Map([['green', 0]]) } },
      { ip: '10.9.0.7', withMoves: true },
    ];
    const past = await history(place);
    for (const query of queries) assert.deepEqual(await found(past, query), [2]);
    const path = place.path('history-0.index.json');
    const { parts: _, crc: __, ...index } = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
    const places = [['default', [['old', [0]]]]];
    await writeFile(path, seal(JSON.stringify({ ...index, places }).slice(0, -1), 0).line);
    for (const query of queries) assert.deepEqual(await found(past, query), [2]);
  });

  it('after a restart, the first history search by network scans the current journal, and later searches skip it if it has no match', async (t) => {
    const place = await written(t);
    const journal = place.journal({});
    await journal.open(() => undefined);
    await journal.close(); // so that nothing else reads the folder
    const search = (network: string) =>
      openedBy(place, async () => assert.deepEqual(await found(journal.history, { network }), []), 'journal-');
    assert.deepEqual(await search('net-b'), ['journal-30.jsonl']);
    assert.deepEqual(await search('net-c'), []);
  });

  it("a history search still finds a file's events if the file's index is missing, is corrupt, or belongs to another file", async (t) => {
    const place = await written(t);
    const past = await history(place);
    const name = 'history-10.index.json';
    const index = readFileSync(place.path(name));
    await rename(place.path(name), place.path('elsewhere'));
    assert.deepEqual(await found(past, { ip: ipOf(15) }), [15]);
    const { bloom } = JSON.parse(String(index)) as { bloom: string };
    const other = readFileSync(place.path('history-20.index.json'));
    for (const bytes of [
      Buffer.from(String(index).replace(bloom, 'A'.repeat(bloom.length))),
      other,
      Buffer.from('{'),
    ]) {
      await writeFile(place.path(name), bytes);
      assert.deepEqual(await found(past, { ip: ipOf(15) }), [15]);
    }
  });

  it('a history search does not return a record that is already in the journal file until its commit has completed', async (t) => {
    const place = await written(t);
    const journal = place.journal({});
    await journal.open(() => undefined);
    await journal.commit([allocated(41)]);
    const { append } = AppendFile.prototype;
    const seen: unknown[] = [];
    t.mock.method(AppendFile.prototype, 'append', async function (this: AppendFile, bytes: Uint8Array) {
      await append.call(this, bytes);
      seen.push(await found(journal.history, {}, 2), await found(journal.history, { vm_id: 'vm42' }));
    });
    await journal.commit([allocated(42)]);
    assert.deepEqual(seen, [[41, 40], []]);
    assert.deepEqual(await found(journal.history, { vm_id: 'vm42' }), [42]);
  });

  it('a history search is not affected by compactions that rename or delete its files', async (t) => {
    const place = await written(t);
    const journal = place.recording({ compactBytes: 1, compactRatio: 0 });
    await journal.open(() => undefined);
    const ids: number[] = [];
    for await (const { id } of journal.history.search({})) {
      ids.push(Number(id));
      if (ids.length <= 12) await journal.commit([allocated(100)]); // from journal-30 on its names change
      if (id === '21') await rm(place.path('history-0.jsonl'));
    }
    assert.deepEqual(ids, range(11, 40).reverse());
    const names = readdirSync(place.dir);
    assert.ok(names.includes('history-30.jsonl') && !names.includes('journal-30.jsonl'), names.join());
  });

  it('a history search closes its file when it is aborted, and when it is complete', async (t) => {
    const place = await written(t);
    const past = await history(place);
    const before = openFiles(place);
    await found(past, {}, 1);
    await found(past, {}, 12);
    await found(past, {});
    const half = past.search({})[Symbol.asyncIterator]();
    await half.next();
    assert.equal(openFiles(place).length, before.length + 1);
    await half.return?.();
    assert.deepEqual(openFiles(place), before);
  });

  it('a history search continues past a damaged record', async (t) => {
    const place = await written(t);
    const name = 'history-10.jsonl';
    const bytes = readFileSync(place.path(name));
    bytes.fill('x', bytes.indexOf('"seq":15'), bytes.indexOf('"seq":16'));
    await writeFile(place.path(name), bytes);
    const ids = await found(await history(place), {});
    assert.deepEqual(
      ids,
      range(1, 40)
        .reverse()
        .filter((n) => n !== 15 && n !== 16),
    );
  });
});

describe('history: an index that is rebuilt', () => {
  it('a rebuilt history index has the same content as the original', async (t) => {
    const place = await written(t);
    const before = await place.files();
    for (const name of before.keys()) if (name.endsWith('.index.json')) await unlink(place.path(name));
    await tidied(place);
    assert.deepEqual(await place.files(), before);
  });
});

/** Descriptors of this process on files of a place, which end with it. */
function openFiles(place: Place): string[] {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      const path = readlinkSync(`/proc/self/fd/${fd}`);
      return path.startsWith(place.dir) ? [path] : [];
    } catch {
      return []; // the one that this listing used
    }
  });
}
