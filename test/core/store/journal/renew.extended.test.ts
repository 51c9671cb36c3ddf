import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { crc32 } from 'node:zlib';
import { FORMAT_VERSION, seal } from '../../../../src/core/store/journal/codec/format.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { added, allocated, allocatedAll } from './history.ts';
import { type Files, Place } from './place.ts';
import { headOf } from './versions.ts';
import { reducersOf } from '../../../support/reducers.ts';

// A journal of an earlier format version is read and never appended to: a program that knows only that version refuses the
// folder from the first moment on at which there may be events in it that it would read wrongly.

/** Files as an earlier release wrote them: the same bytes but for the head, and the offsets and checksums that follow from it. */
function asVersion(v: 1 | 2, files: Files): Files {
  let last = 0;
  const ends = new Map<number, number>();
  const older = [...files]
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
    .map(([name, bytes]): [string, Buffer] => {
      if (!name.endsWith('.jsonl')) return [name, bytes];
      const [header = '', ...lines] = bytes.toString().trimEnd().split('\n');
      const { base } = JSON.parse(header) as { base: number };
      const open = (line: string) => line.slice(0, line.lastIndexOf(',"crc"'));
      const first = seal(
        open(header)
          .replace(headOf(), headOf(v))
          .replace(/"prev":"\w+"/, `"prev":"${hex(last)}"`),
        last,
      );
      last = first.crc;
      let text = first.line;
      for (const line of lines) {
        const shifted = open(line).replace(/"g":(\d+)/, (_, at) => `"g":${at - headOf().length + headOf(v).length}`);
        const sealed = seal(shifted, last);
        text += sealed.line;
        last = sealed.crc;
      }
      if (lines.length > 0) ends.set(base + lines.length, last);
      return [name, Buffer.from(text)];
    });
  return new Map(
    older.map(([name, bytes]) => {
      if (!name.startsWith('snapshot-')) return [name, bytes];
      const text = bytes
        .toString()
        .replace(headOf(), headOf(v))
        .replace(/,"families":\[.*?\]/, '');
      const seq = Number(/\d+/.exec(name)?.[0]);
      const chained = text.replace(/"chain":"\w+"/, `"chain":"${hex(ends.get(seq) ?? 0)}"`);
      const body = chained.slice(0, chained.lastIndexOf(',"crc"'));
      return [name, Buffer.from(`${body},"crc":"${hex(crc32(body))}"}\n`)];
    }),
  );
}

const hex = (crc: number) => crc.toString(16).padStart(8, '0');

const versionOf = (bytes: Buffer | undefined) =>
  Number(/^\{"v":(\d+),/.exec(bytes?.toString('latin1', 0, 20) ?? '')?.[1]);

/** A folder of an earlier version whose newest journal has records, or none. */
async function older(t: TestContext, last: 'records' | 'none', v: 1 | 2 = 1) {
  const place = await Place.make(t);
  await place.compact(added, ...allocatedAll(2, 5));
  const session = await place.open();
  if (last === 'records') await session.commit(allocated(6), allocated(7));
  await session.close();
  const files = asVersion(v, await place.files());
  await place.restore(files);
  return { place, files, state: session.state() };
}

async function goesOn(place: Place, state: readonly string[]): Promise<void> {
  const session = await place.open();
  assert.deepEqual(session.state(), state);
  await session.commit(allocated(100));
  await session.close();
  const again = await place.open();
  assert.deepEqual(again.state(), session.state());
  await again.close();
  assert.deepEqual((await verifyFolder(place.dir, reducersOf())).findings, []);
}

describe('journal: a folder of an earlier format version', () => {
  for (const v of [1, 2] as const) {
    it(`a data folder of format version ${v} gets a new journal file for further commits, and its old journal file stays unchanged`, async (t) => {
      const { place, files, state } = await older(t, 'records', v);
      await goesOn(place, state);
      const after = await place.files();
      assert.equal(versionOf(files.get('journal-5.jsonl')), v);
      assert.deepEqual(after.get('journal-5.jsonl'), files.get('journal-5.jsonl'));
      assert.equal(versionOf(after.get('journal-7.jsonl')), FORMAT_VERSION);
      assert.match(String(after.get('journal-7.jsonl')), /"seq":8,.*"vm100"/);
    });
  }

  it('opening an old-format data folder writes a journal and a snapshot in the current format without waiting for a commit', async (t) => {
    const { place, state } = await older(t, 'records');
    const logs: string[] = [];
    const { promise: snapshot, resolve: compacted } = Promise.withResolvers<void>();
    const log = (_level: string, _facts: unknown, message: string) => {
      logs.push(message);
      if (message === 'journal compacted') compacted();
    };
    const session = await place.open({ log });
    assert.equal(versionOf(await readFile(place.path('journal-7.jsonl'))), FORMAT_VERSION);
    await snapshot;
    await session.close();
    assert.ok(logs.includes('converted the journal to a newer format'), logs.join());
    const after = await place.files();
    assert.equal(versionOf(after.get('snapshot-7.json')), FORMAT_VERSION);
    assert.equal(String(after.get('snapshot-7.json')).split('\n').length - 3, state.length);
  });

  it('if the current journal has no records, a format upgrade rewrites that journal and leaves the snapshot unchanged', async (t) => {
    const { place, files, state } = await older(t, 'none');
    assert.equal(versionOf(files.get('journal-5.jsonl')), 1);
    await goesOn(place, state);
    const after = await place.files();
    assert.equal(versionOf(after.get('journal-5.jsonl')), FORMAT_VERSION);
    assert.deepEqual(after.get('snapshot-5.json'), files.get('snapshot-5.json'));
  });

  it('a data folder of an old format that has only an empty journal is upgraded, and keeps the commits that follow', async (t) => {
    const place = await Place.make(t);
    await (await place.open()).close();
    await place.restore(asVersion(2, await place.files()));
    const session = await place.open();
    await session.commit(added);
    await session.close();
    assert.equal(versionOf((await place.files()).get('journal-0.jsonl')), FORMAT_VERSION);
    assert.deepEqual((await place.open()).state(), session.state());
  });

  it('a data folder opens with the same state after a crash at any step of its format upgrade', async (t) => {
    const { place, files, state } = await older(t, 'records');
    await (await place.open()).close();
    const after = await place.files();
    const journal = after.get('journal-7.jsonl')!;
    const steps: Files[] = [
      new Map([...files, ['journal-7.jsonl.tmp', journal.subarray(0, 20)]]),
      new Map([...files, ['journal-7.jsonl', journal]]),
      new Map([...files, ['journal-7.jsonl', journal], ['snapshot-7.json.tmp', Buffer.from(headOf())]]),
    ];
    for (const step of steps) {
      await place.restore(step);
      await goesOn(place, state);
    }
  });

  it('a format upgrade first removes a partly written record from the end of the old journal', async (t) => {
    const { place, files, state } = await older(t, 'records');
    const name = 'journal-5.jsonl';
    await place.restore(new Map([...files, [name, Buffer.concat([files.get(name)!, Buffer.from('{"seq":8,"ev')])]]));
    await goesOn(place, state);
    assert.deepEqual((await place.files()).get(name), files.get(name));
  });

  it('a data folder of an earlier format is converted only once', async (t) => {
    const { place } = await older(t, 'records');
    await (await place.open()).close();
    const journals = async () => [...(await place.files()).keys()].filter((name) => name.endsWith('.jsonl'));
    const before = await journals();
    await (await place.open()).close();
    assert.deepEqual(await journals(), before);
  });
});
