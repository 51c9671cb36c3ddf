import assert from 'node:assert/strict';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import {
  type History,
  type HistorySearch,
  matches,
  type Recorded,
  type Where,
} from '../../../../../src/core/store/history.ts';
import { seal, unseal } from '../../../../../src/core/store/journal/codec/format.ts';
import { listFolder } from '../../../../../src/core/store/journal/folder.ts';
import { JournalHistory } from '../../../../../src/core/store/journal/history/history.ts';
import { readIndex } from '../../../../../src/core/store/journal/history/index-file.ts';
import { HistoryRetention } from '../../../../../src/core/store/journal/history/retention.ts';
import { thinSegment } from '../../../../../src/core/store/journal/history/thin.ts';
import { verifyHistory } from '../../../../../src/core/store/journal/history/verify.ts';
import { formatPosition } from '../../../../../src/core/store/position.ts';
import type { DomainEvent } from '../../../../../src/core/store/reducers.ts';
import { reducersOf } from '../../../../support/reducers.ts';
import { EVERY_TURN, until } from '../../../../support/until.ts';
import { found } from '../../history.conformance.ts';
import { added, allocated, released } from '../history.ts';
import { copiesOf, Place } from '../place.ts';
import { tidied } from '../segments.ts';

const SEGMENT = 'history-0.jsonl';
const FIXTURE = fileURLToPath(new URL('fixture-v10-thinned', import.meta.url));

let clock = 0;
const origin = () => ({ at: ++clock, actor: 'agent', request_id: `r${clock}` });
const report = (name: string, problems: string[] = []) => {
  const connection = { from: `10.9.0.${clock % 3}`, to: 'https://10.9.0.9' };
  return { type: 'host_reported', name, networks: ['default'], problems, connection, ...origin() };
};

/** The events that thinning must drop. */
const REPEATS = new Set<DomainEvent>();
/** Commits of reports that lie between two equal ones. */
const repeats = (count: number, ...of: Parameters<typeof report>) =>
  Array.from({ length: count }, () => report(...of)).map((event) => (REPEATS.add(event), [event]));

const PROBLEM = ['dnsmasq läuft nicht ,"g":1'];
const COMMITS: readonly (readonly DomainEvent[])[] = [
  [added],
  [report('hv1')],
  [report('hv2')],
  ...repeats(300, 'hv1'),
  [allocated(2, 'Büro'), allocated(3, 'web')],
  [{ ...added, network: 'late', cidr: '10.1.0.0/22', gateway: '10.1.0.1' }],
  ...repeats(300, 'hv2'),
  [report('hv1')],
  [report('hv1', PROBLEM)],
  ...repeats(2, 'hv1', PROBLEM),
  [report('hv1', PROBLEM)],
  [report('hv2')],
  [{ type: 'host_declared_dead', name: 'hv2', ...origin() }],
  [report('hv2')],
  [report('hv2'), released(2)],
  ...repeats(300, 'hv2'),
  [released(3)],
  ...repeats(1, 'hv2'),
  [report('hv2')],
];
const ALL: readonly Recorded[] = COMMITS.flat().map((event, index) => ({ id: String(index + 1), event }));
const KEPT = ALL.filter(({ event }) => !REPEATS.has(event));

/** All commits in a segment that is still whole, and the state after them. */
const written = copiesOf(async (place) => {
  const session = await place.open();
  await Promise.all(COMMITS.slice(0, -1).map((events) => session.journal.commit(events)));
  await session.close();
  await place.compact(...COMMITS.at(-1)!);
  await rename(place.path('journal-0.jsonl'), place.path(SEGMENT));
  await tidied(place);
});

const segmentOf = (place: Place) => ({ name: SEGMENT, path: place.path(SEGMENT), seq: 0 });

async function thin(place: Place, signal = new AbortController().signal): Promise<number> {
  const index = (await readIndex(place.dir, segmentOf(place)))!;
  return thinSegment({ dir: place.dir, reducers: reducersOf() }, segmentOf(place), index, signal);
}

/** The history of a folder whose current journal is empty. */
const historyOf = (dir: string, base = ALL.length) =>
  new JournalHistory(dir, () => ({ base, bytes: 0, places: new Map() }));

async function searched(history: History, query: HistorySearch): Promise<Recorded[]> {
  const all: Recorded[] = [];
  for await (const recorded of history.search(query)) all.unshift(recorded);
  return all;
}

async function listed(history: History, after?: number, where?: Where): Promise<Recorded[]> {
  const all: Recorded[] = [];
  for await (const each of history.after(after === undefined ? after : formatPosition(after), where)) {
    all.push(...each.events.map((event, place) => ({ id: history.idOf(each, place), event })));
  }
  return all;
}

async function notesOf(dir: string): Promise<string[]> {
  const notes: string[] = [];
  await verifyHistory(await listFolder(dir), (_file, _offset, _rule, what) => notes.push(what));
  return notes;
}

const QUERIES: readonly HistorySearch[] = [
  {},
  { network: 'default' },
  { network: 'late' },
  { hostname: 'büro' },
  { vm_id: 'vm3' },
  { exceptTypes: ['host_reported'] },
];

async function assertReadsKept(history: History): Promise<void> {
  const ofNetwork = (all: readonly Recorded[]) => all.filter(({ event }) => event.network === 'late');
  assert.deepEqual(ofNetwork(await listed(history, 0, { network: 'late' })), ofNetwork(KEPT));
  assert.deepEqual(await listed(history), KEPT);
  for (const query of QUERIES) {
    const expected = KEPT.filter(({ event }) => matches(query, event));
    assert.deepEqual(await searched(history, query), expected, JSON.stringify(query));
  }
}

describe('history: thinning', () => {
  it("deduplicating a history file keeps the first and last of an agent's identical status reports, and all other events", async (t) => {
    const place = await written(t);
    assert.equal(await thin(place), REPEATS.size);
    await assertReadsKept(historyOf(place.dir));
    assert.deepEqual(await notesOf(place.dir), []);
    assert.deepEqual(await tidied(place), [], 'the index fits');
    assert.equal(await thin(place), 0);
  });

  it("a history cursor stays valid even if it points to an agent's status report that was removed as a duplicate", async (t) => {
    const place = await written(t);
    await thin(place);
    const history = historyOf(place.dir);
    for (const seq of new Set(KEPT.flatMap(({ id }) => [Number(id) - 2, Number(id) - 1, Number(id)]))) {
      if (seq < 0) continue;
      const newer = KEPT.filter(({ id }) => Number(id) > seq);
      const older = KEPT.filter(({ id }) => Number(id) < seq);
      assert.deepEqual(await listed(history, seq), newer, `after ${seq}`);
      assert.deepEqual(await listed(history, seq, { network: 'default' }), newer, `a network after ${seq}`);
      assert.deepEqual(await searched(history, { after: String(seq) }), older, `before ${seq}`);
    }
  });

  it('a history search with a cached index stays correct after duplicate status reports of agents are removed from the file', async (t) => {
    const place = await written(t);
    const { bytes, places } = (await readIndex(place.dir, segmentOf(place)))!;
    const began = new JournalHistory(place.dir, () => ({ base: 0, bytes, places: new Map([[0, places]]) }));
    const cached = [historyOf(place.dir), historyOf(place.dir)];
    for (const history of cached) await found(history, { network: 'default' });
    await thin(place);
    assert.equal((await found(cached[0], { network: 'late' })).length, 1);
    for (const history of [began, ...cached]) await assertReadsKept(history);
  });

  it('the history survives a crash after duplicate status reports of agents are removed from a file but before the file is reindexed', async (t) => {
    const place = await written(t);
    const index = await readFile(place.path('history-0.index.json'));
    await thin(place);
    const whole = await place.files();
    await writeFile(place.path('history-0.index.json'), index);
    await assertReadsKept(historyOf(place.dir));
    await tidied(place);
    assert.deepEqual(await place.files(), whole);
  });

  it('a missing line in a history file is detected even after duplicate status reports of agents were removed from the file', async (t) => {
    const place = await written(t);
    await thin(place);
    const lines = (await readFile(place.path(SEGMENT), 'utf8')).split(/(?<=\n)/);
    for (let lost = 1; lost < lines.length; lost++) {
      await writeFile(place.path(SEGMENT), lines.toSpliced(lost, 1).join(''));
      assert.notDeepEqual(await notesOf(place.dir), [], `line ${lost}`);
      await assert.rejects(listed(historyOf(place.dir), 0), { code: 'position_gone' }, `line ${lost}`);
    }
  });

  it("removing agents' duplicate status reports leaves a history file unchanged if the file is damaged or has an old format", async (t) => {
    const place = await written(t);
    const text = await readFile(place.path(SEGMENT), 'utf8');
    const unchangedBy = async (content: string, work: () => Promise<unknown>) => {
      await writeFile(place.path(SEGMENT), content);
      await tidied(place);
      const before = await place.files();
      await work();
      assert.deepEqual(await place.files(), before);
    };
    await unchangedBy(text.replace('"vm3"', '"vm4"'), () => assert.rejects(thin(place), /damaged/));
    await unchangedBy(text.slice(0, -5), () => assert.rejects(thin(place), /its end/));
    await unchangedBy(asVersion9(text), async () => assert.equal(await thin(place), 0));
    assert.deepEqual(await searched(historyOf(place.dir), {}), ALL);
    await unchangedBy(text, () => assert.rejects(thin(place, AbortSignal.abort()), { name: 'AbortError' }));
  });

  it("archiving a journal removes agents' duplicate status reports, but each agent's latest report survives a restart", async (t) => {
    const place = await Place.make(t);
    const first = await place.open();
    await Promise.all(COMMITS.map((events) => first.journal.commit(events)));
    await first.close();
    await place.compact(allocated(4));

    let isThinned = false;
    const log = (_level: string, _facts: unknown, message: string) => (isThinned ||= message.startsWith('dropped'));
    const second = await place.open({ compactBytes: 1, compactRatio: 0, log });
    const latest = report('hv2');
    await second.journal.commit([latest]);
    await until(() => isThinned, EVERY_TURN);
    await second.close();

    const reducers = reducersOf();
    const third = place.journal({ reducers });
    await third.open(({ events }) => events.forEach((event) => reducers.apply(event)));
    const reports = [...reducers.snapshot().events].filter(({ type }) => type === 'host_reported');
    assert.deepEqual(reports, [ALL.findLast(({ event }) => event.name === 'hv1')!.event, latest]);
    assert.deepEqual((await listed(third.history)).slice(0, -2), KEPT);
    assert.deepEqual(await notesOf(place.dir), []);
  });

  it('if the server finds a corrupt journal file while archiving old journals as history, it logs a warning with the file name', async (t) => {
    const place = await written(t);
    await place.compact(allocated(4));
    const text = await readFile(place.path(SEGMENT), 'utf8');
    await writeFile(place.path(SEGMENT), text.replace('"vm3"', '"vm4"'));
    await rename(place.path(SEGMENT), place.path('journal-0.jsonl'));

    const logs: unknown[] = [];
    const log = (level: string, { file }: Record<string, unknown>) => logs.push([level, file]);
    await new HistoryRetention({ dir: place.dir, reducers: reducersOf(), now: () => 0, log }).archive(undefined);
    assert.deepEqual(logs, [['warn', SEGMENT]]);
  });

  it("a history file is readable after ippool 0.4.0 has removed agents' duplicate status reports from it", async () => {
    await assertReadsKept(historyOf(FIXTURE));
    assert.deepEqual(await notesOf(FIXTURE), []);
  });
});

/** Returns an intact journal as an earlier release would have written it. */
function asVersion9(text: string): string {
  let chain = 0;
  return text.replaceAll(/.*\n/g, (line) => {
    const { body } = unseal(Buffer.from(line.trimEnd()))!;
    const sealed = seal(body.toString().replace(/^\{"v":\d+/, '{"v":9'), chain);
    chain = sealed.crc;
    return sealed.line;
  });
}
