import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { crc32 } from 'node:zlib';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { encodeHeader, encodeRecord } from '../../../../src/core/store/journal/codec/format.ts';
import { added, allocated, allocatedAll, released } from './history.ts';
import { type Files, Place } from './place.ts';
import { asNewer, headOf } from './versions.ts';

// Files that are missing, of another history, or of a later release are refused and not changed.

/** Three generations: journal-0, which is history; snapshot-11 and journal-11; snapshot-21 and journal-21, with one record more. */
async function written(t: TestContext, first = 2) {
  const place = await Place.make(t);
  await place.compact(added, ...allocatedAll(first, first + 9));
  await place.compact(...allocatedAll(first + 10, first + 19));
  const last = await place.open();
  await last.commit(allocated(first + 20));
  await last.close();
  return { place, files: await place.files(), state: last.state() };
}

async function refused(place: Place, files: Files, code: string, file?: string): Promise<void> {
  await place.restore(files);
  await assert.rejects(place.open(), (error: { code: string; details: { file?: string } }) => {
    assert.equal(error.code, code);
    if (file !== undefined) assert.equal(error.details.file, file);
    return true;
  });
  assert.deepEqual(await place.files(), files, 'nothing is changed');
}

function without(files: Files, ...names: string[]): Files {
  return new Map([...files].filter(([name]) => !names.includes(name)));
}

describe('journal: generations', () => {
  it('a data folder keeps two pairs of snapshot and journal: the newest and the previous one', async (t) => {
    const { files } = await written(t);
    assert.deepEqual(
      [...files.keys()].filter((name) => !name.startsWith('history-')),
      ['LOCK', 'journal-11.jsonl', 'journal-21.jsonl', 'snapshot-11.json', 'snapshot-21.json'],
    );
  });

  it('if the newest snapshot is missing, startup restores the same state from the previous snapshot and the journals after it', async (t) => {
    const { place, files, state } = await written(t);
    await place.restore(without(files, 'snapshot-21.json'));
    const session = await place.open();
    assert.deepEqual(session.state(), state);
    await session.commit(allocated(100));
    await session.close();
    assert.deepEqual((await place.open()).state(), session.state());
  });

  it('a data folder opens with its full state if only the newest of its snapshots and journals are left', async (t) => {
    const { place, files, state } = await written(t);
    await place.restore(without(files, 'snapshot-11.json', 'journal-11.jsonl'));
    assert.deepEqual((await place.open()).state(), state);
  });

  const missing: readonly [string, string[], string][] = [
    ['the newest journal', ['journal-21.jsonl'], 'snapshot-21.json'],
    ['all journals', ['journal-21.jsonl', 'journal-11.jsonl'], 'snapshot-21.json'],
    ['both snapshots', ['snapshot-21.json', 'snapshot-11.json'], 'journal-11.jsonl'],
    ['all but the newest journal', ['snapshot-21.json', 'snapshot-11.json', 'journal-11.jsonl'], 'journal-21.jsonl'],
    ['the newest snapshot and the journal before it', ['snapshot-21.json', 'journal-11.jsonl'], 'journal-21.jsonl'],
    [
      'both snapshots and the newest journal',
      ['snapshot-21.json', 'snapshot-11.json', 'journal-21.jsonl'],
      'journal-11.jsonl',
    ],
  ];
  for (const [what, names, file] of missing) {
    it(`a data folder is refused if it lacks ${what}`, async (t) => {
      const { place, files } = await written(t);
      await refused(place, without(files, ...names), 'data_corrupt', file);
    });
  }

  it('a data folder is refused as corrupt if only its lock file is left, without any journal or snapshot', async (t) => {
    const { place, files } = await written(t);
    await refused(place, new Map([['LOCK', files.get('LOCK')!]]), 'data_corrupt');
  });

  it('a data folder is refused if an older journal that startup must replay is truncated, even at a record boundary', async (t) => {
    const { place, files } = await written(t);
    const bytes = files.get('journal-11.jsonl')!;
    const chain = without(files, 'snapshot-21.json');
    const lastLine = bytes.lastIndexOf('\n', bytes.length - 2) + 1;
    for (const cut of [bytes.length - 1, bytes.length - 40, lastLine]) {
      await refused(
        place,
        new Map([...chain, ['journal-11.jsonl', bytes.subarray(0, cut)]]),
        'data_corrupt',
        'journal-11.jsonl',
      );
    }
  });

  it('a data folder is refused if a journal other than the newest ends in a partly written record', async (t) => {
    const { place, files } = await written(t);
    const longer = Buffer.concat([files.get('journal-11.jsonl')!, Buffer.from('{"seq":22,')]);
    const chain = new Map([...without(files, 'snapshot-21.json'), ['journal-11.jsonl', longer]]);
    await refused(place, chain, 'data_corrupt', 'journal-11.jsonl');
  });

  it('a data folder is refused as corrupt if one of its journals or snapshots was copied from another data folder', async (t) => {
    const { place, files } = await written(t);
    const other = (await written(t, 30)).files;
    for (const name of ['journal-21.jsonl', 'snapshot-21.json']) {
      await refused(place, new Map([...files, [name, other.get(name)!]]), 'data_corrupt', 'journal-21.jsonl');
    }
    const chain = without(files, 'snapshot-21.json');
    await refused(place, new Map([...chain, ['journal-11.jsonl', other.get('journal-11.jsonl')!]]), 'data_corrupt');
  });

  it('a data folder is refused if one of its files was renamed', async (t) => {
    const { place, files } = await written(t);
    for (const [from, to] of [
      ['journal-21.jsonl', 'journal-22.jsonl'],
      ['snapshot-21.json', 'snapshot-22.json'],
      ['snapshot-21.json', 'snapshot-11.json'],
    ] as const) {
      await refused(place, new Map([...without(files, from, to), [to, files.get(from)!]]), 'data_corrupt');
    }
    // A journal whose header refers to an earlier record.
    const alone = new Map([
      ['LOCK', files.get('LOCK')!],
      ['journal-0.jsonl', Buffer.from(encodeHeader(21, 0, 'now').line)],
    ]);
    await refused(place, alone, 'data_corrupt', 'journal-0.jsonl');
    const both = new Map([...without(files, 'snapshot-21.json', 'journal-21.jsonl')]);
    both
      .set('snapshot-20.json', files.get('snapshot-21.json')!)
      .set('journal-20.jsonl', files.get('journal-21.jsonl')!);
    await refused(place, both, 'data_corrupt', 'snapshot-20.json');
  });
});

describe('journal: files of a later release', () => {
  it('a journal or snapshot written by a later release is refused as incompatible, not as corrupt', async (t) => {
    const { place, files } = await written(t);
    const newer = (name: string) => new Map([...files, [name, Buffer.from(asNewer(files.get(name)!.toString()))]]);
    await refused(place, newer('journal-21.jsonl'), 'data_mismatch', 'journal-21.jsonl');
    await refused(place, newer('snapshot-21.json'), 'data_mismatch', 'snapshot-21.json');
  });

  it('a data folder is refused as too new if its journal or snapshot has an event type from a later release', async (t) => {
    const place = await Place.make(t);
    const events = [added, { ...allocated(2), type: 'ip_cooled' } as unknown as PoolEvent];
    await refused(place, new Map([['LOCK', Buffer.alloc(0)], journal(events)]), 'data_mismatch');
    await refused(place, new Map([['LOCK', Buffer.alloc(0)], ...snapshot(events)]), 'data_mismatch');
  });
});

describe('journal: a history that contradicts itself', () => {
  const histories: Readonly<Record<string, PoolEvent[]>> = {
    'an address given twice': [added, allocated(2), { ...allocated(2), vm_id: 'vm3' }],
    'two addresses for one VM': [added, allocated(2), { ...allocated(3), vm_id: 'vm2' }],
    'the release of an unallocated IP': [added, released(2)],
    'an allocation without a network': [allocated(2)],
  };
  for (const [what, events] of Object.entries(histories)) {
    it(`a journal whose events contradict each other is refused although its checksums are correct: ${what}`, async (t) => {
      const place = await Place.make(t);
      await refused(place, new Map([['LOCK', Buffer.alloc(0)], journal(events)]), 'data_corrupt', 'journal-0.jsonl');
      await refused(
        place,
        new Map([['LOCK', Buffer.alloc(0)], ...snapshot(events)]),
        'data_corrupt',
        'snapshot-9.json',
      );
    });
  }

  it('a journal is refused if a record number is missing or duplicated', async (t) => {
    const place = await Place.make(t);
    for (const seqs of [
      [1, 3],
      [1, 1],
      [2, 3],
      [1, 0],
    ]) {
      await refused(place, new Map([['LOCK', Buffer.alloc(0)], journal([added, allocated(2)], seqs)]), 'data_corrupt');
    }
  });
});

function journal(events: readonly PoolEvent[], seqs?: readonly number[]): [string, Buffer] {
  const header = encodeHeader(0, 0, 'now');
  let text = header.line;
  let chain = header.crc;
  events.forEach((event, i) => {
    const { line, crc } = encodeRecord(seqs?.[i] ?? i + 1, event, false, text.length, chain);
    text += line;
    chain = crc;
  });
  return ['journal-0.jsonl', Buffer.from(text)];
}

function snapshot(events: readonly PoolEvent[]): [string, Buffer][] {
  const lines = events.map((event) => JSON.stringify(event)).join(',\n');
  const open = `${headOf()}"snapshot":"ippool","seq":9,"chain":"00000000","created":"now","families":["pool"],"events":[\n${lines}\n],"count":${events.length}`;
  const sealed = `${open},"crc":"${crc32(open).toString(16).padStart(8, '0')}"}\n`;
  return [
    ['snapshot-9.json', Buffer.from(sealed)],
    ['journal-9.jsonl', Buffer.from(encodeHeader(9, 0, 'now').line)],
  ];
}
