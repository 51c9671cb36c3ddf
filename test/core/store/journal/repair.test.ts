import assert from 'node:assert/strict';
import { mkdir, rmdir } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { SEAL_LENGTH } from '../../../../src/core/store/journal/codec/format.ts';
import { recover } from '../../../../src/core/store/journal/recover.ts';
import { repairFolder } from '../../../../src/core/store/journal/repair.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { POSITION_GAP } from '../../../../src/core/store/position.ts';
import { reducersOf } from '../../../support/reducers.ts';
import {
  create,
  dropLastRecord,
  edit,
  flip,
  folderOf,
  forge,
  garble,
  type Generation,
  type Harm,
  move,
  remove,
  STALE_RELEASE,
  tear,
  TIME,
  USUAL,
} from './damage.ts';
import { added, allocated, allocatedAll, released } from './history.ts';
import type { Place } from './place.ts';
import { JournalText } from './text.ts';

const STAMP = TIME.replaceAll(':', '-');
const ALL_VMS = 'vm2 vm3 vm4 vm5 vm6';
const ORIGIN = { at: 9, actor: 'test', request_id: 'r' };

const repair = (place: Place) => repairFolder(place.dir, reducersOf(), false, TIME);
const repairWithLoss = (place: Place) => repairFolder(place.dir, reducersOf(), true, TIME);

/** Reads a folder as a start does, but tolerates no contradiction. */
async function load(place: Place) {
  const reducers = reducersOf();
  const { last } = await recover(place.dir, reducers);
  const events = [...reducers.snapshot().events];
  const vms = events.flatMap(({ type, vm_id }) => (type === 'ip_allocated' ? [vm_id] : []));
  return { events, vms: vms.join(' '), seq: last!.seq };
}

/** Returns the numbers of the records in the history. */
async function historyOf(place: Place): Promise<number[]> {
  const segments = [...(await place.files())].filter(([name]) => /^history-\d+\.jsonl$/.test(name));
  return segments.flatMap(([, bytes]) => new JournalText(bytes).records.map(({ seq }) => seq));
}

function assertLines(lines: readonly string[], expected: readonly RegExp[]): void {
  assert.equal(lines.length, expected.length, lines.join('\n'));
  for (const [index, pattern] of expected.entries()) assert.match(lines[index]!, pattern);
}

/** The releases and the removal with which a network is deleted, in one commit. */
const deletionOf = (...vms: number[]) => [
  ...vms.map((vm) => ({ ...released(vm), reason: 'network_removed' })),
  { type: 'network_removed', network: 'default', cidr: added.cidr, ...ORIGIN },
];

describe('journal: a repair that loses nothing', () => {
  const cases: Record<string, { harms: Harm[]; history?: number[]; notes?: RegExp[] }> = {
    'a damaged snapshot': { harms: [flip('snapshot-3.json')] },
    'a missing snapshot after a journal with an unfinished write': {
      harms: [remove('snapshot-3.json'), tear('journal-0.jsonl'), tear('journal-3.jsonl')],
    },
    'a snapshot that holds the state after another record': {
      harms: [forge('snapshot-3.json', ({ events }) => ({ seq: 1, events: events.slice(0, 1) }))],
    },
    'blank lines that are too short to have been a record': {
      harms: [edit('journal-3.jsonl', (text) => `${text}${' '.repeat(SEAL_LENGTH)}\n`)],
    },
    'a damaged header and a damaged record that the snapshot covers': {
      harms: [garble('journal-0.jsonl', 2), edit('journal-3.jsonl', (text) => `?${text.slice(1)}`)],
      history: [1, 3, 4, 5, 6],
      notes: [/^journal-0.jsonl at byte \d+: record 2 of the history is missing.* no change is lost$/],
    },
  };
  for (const [what, { harms, history = [1, 2, 3, 4, 5, 6], notes = [] }] of Object.entries(cases)) {
    it(`a repair mends ${what}, and keeps every allocation and the record numbers`, async (t) => {
      const place = await folderOf(t, USUAL, ...harms);
      const report = await repair(place);
      assertLines(report.done, [/^wrote a new generation with 5 allocations/]);
      assertLines(report.notes, notes);
      const { vms, seq } = await load(place);
      assert.deepEqual([report.lost, vms, seq, await historyOf(place)], [[], ALL_VMS, 6, history]);
    });
  }

  it('a repair keeps the commits of the history apart', async (t) => {
    const place = await folderOf(t, [[added, allocatedAll(2, 3), allocated(4)], []], flip('snapshot-4.json'));
    await repair(place);
    const { records } = await JournalText.read(place.path('history-0.jsonl'));
    const lastOfCommits = records.flatMap(({ seq, more }) => (more ? [] : [seq]));
    assert.deepEqual(lastOfCommits, [1, 3, 4]);
  });

  it('a repair leaves a sound folder as it is', async (t) => {
    const place = await folderOf(t, USUAL);
    const before = await place.files();
    assert.deepEqual(await repair(place), { done: [], lost: [], notes: [] });
    assert.deepEqual(await place.files(), before);
  });

  it('a repair only truncates an unfinished write, and keeps a copy of it', async (t) => {
    const place = await folderOf(t, USUAL);
    const before = await place.files();
    await tear('journal-3.jsonl')(place);
    const copy = `journal-3.jsonl.torn-${STAMP}`;
    assert.deepEqual((await repair(place)).done, [`truncated an unfinished write, saved as ${copy}`]);
    assert.deepEqual(await place.files(), new Map([...before, [copy, Buffer.from('{"seq":99')]]));
  });

  it('a repair keeps the replaced files, and its history continues the older segments', async (t) => {
    const harms = [move('journal-0.jsonl', 'history-0.jsonl'), flip('snapshot-6.json')];
    const place = await folderOf(t, [...USUAL, [allocated(7)]], ...harms);
    const before = await place.files();
    await repair(place);
    const after = await place.files();
    for (const [name, bytes] of before) {
      assert.deepEqual(after.get(name.startsWith('history') ? name : `${name}.damaged-${STAMP}`), bytes, name);
    }
    assert.deepEqual((await verifyFolder(place.dir, reducersOf())).findings, []);
  });

  it("a repair stores the correction of an earlier release's contradiction", async (t) => {
    const place = await folderOf(t, [STALE_RELEASE, []], flip('snapshot-4.json'));
    assert.deepEqual((await repair(place)).lost, []);
    assert.equal((await load(place)).vms, 'heir');
  });

  it('a repair that was interrupted among the renames is finished by the next one', async (t) => {
    const place = await folderOf(t, USUAL, flip('snapshot-3.json'));
    const obstacle = 'history-3.index.json';
    await mkdir(place.path(obstacle));
    await assert.rejects(repair(place), { code: 'ERR_FS_EISDIR' });
    await assert.rejects(load(place), { message: /was interrupted/ });
    await rmdir(place.path(obstacle));
    await move('snapshot-3.json', `snapshot-3.json.damaged-${STAMP}`)(place);
    const later = await repairFolder(place.dir, reducersOf(), false, '2026-02-01T00:00:00.000Z');
    assertLines(later.done, [new RegExp(`saved as \\*.damaged-${STAMP}$`)]);
    assert.equal((await load(place)).vms, ALL_VMS);
  });
});

describe('journal: a repair that loses changes', () => {
  interface Case {
    readonly folder?: readonly Generation[];
    readonly harms: Harm[];
    readonly lost: RegExp[];
    readonly notes?: RegExp[];
    readonly vms: string;
    readonly history?: number[];
  }
  const cases: Record<string, Case> = {
    'an unreadable record between two others': {
      harms: [garble('journal-3.jsonl', 5)],
      lost: [/^journal-3.jsonl at byte \d+: record 5 is missing; .* suggests ip_allocated 10.0.0.5 for vm5 in \D+$/],
      vms: 'vm2 vm3 vm4 vm6',
      history: [1, 2, 3, 4, 6],
    },
    'an unreadable last record': {
      harms: [garble('journal-3.jsonl', 6)],
      lost: [/^journal-3.jsonl at byte \d+: any records after 5 are missing; .* for vm6/],
      vms: 'vm2 vm3 vm4 vm5',
    },
    'a few stray characters at the end': {
      harms: [edit('journal-3.jsonl', (text) => `${text}?\n`)],
      lost: [/any records after 6 are missing$/],
      vms: ALL_VMS,
    },
    'a run of blanks that could have been a record': {
      harms: [edit('journal-3.jsonl', (text) => `${text}${' '.repeat(SEAL_LENGTH + 1)}\n`)],
      lost: [/any records after 6 are missing$/],
      vms: ALL_VMS,
    },
    'an empty newest journal': {
      harms: [create('journal-3.jsonl')],
      lost: [/^journal-3.jsonl at byte 0: any records after 3 are missing$/],
      vms: 'vm2 vm3',
    },
    'a missing newest journal': {
      harms: [remove('journal-3.jsonl')],
      lost: [/^journal-3.jsonl is missing, with any records after 3$/],
      vms: 'vm2 vm3',
    },
    'a missing newest journal after an incomplete one': {
      harms: [remove('journal-3.jsonl'), dropLastRecord('journal-0.jsonl')],
      lost: [/^journal-3.jsonl is missing, with any records after 3$/],
      notes: [/^record 3 of the history is missing; a snapshot has the result/],
      vms: 'vm2 vm3',
    },
    'a gap before an empty newest journal': {
      folder: [...USUAL, []],
      harms: [remove('snapshot-6.json'), dropLastRecord('journal-3.jsonl')],
      lost: [/^record 6 is missing$/],
      vms: 'vm2 vm3 vm4 vm5',
    },
    'a record that occurs twice': {
      harms: [edit('journal-3.jsonl', (text) => text.replace(/\{"seq":5,.+\n/, '$&?\n$&'))],
      lost: [/^record 5 occurs again, and the second one is left out: ip_allocated 10.0.0.5/],
      vms: ALL_VMS,
      history: [1, 2, 3, 4, 5, 6],
    },
    'a lost release of an address that a later record allocates again': {
      folder: [[added, allocated(2), released(2), { ...allocated(2), vm_id: 'next' }]],
      harms: [garble('journal-0.jsonl', 3)],
      lost: [/record 3 is missing/],
      notes: [/^record 4 shows what missing records did, which is restored: ip_released 10.0.0.2 for vm2/],
      vms: 'next',
      history: [1, 2, 4],
    },
    'a record that allocates an address twice': {
      folder: [[added, allocated(2), { ...allocated(2), vm_id: 'next' }]],
      harms: [],
      lost: [/^record 3 overrules earlier records, because .*: ip_released 10.0.0.2 for vm2 in network default$/],
      vms: 'next',
    },
    'a record in a network that does not exist': {
      folder: [[added, allocated(2), { ...allocated(3), network: 'unknown' }]],
      harms: [],
      lost: [/^record 3 is left out, because .*: ip_allocated 10.0.0.3 for vm3 in network unknown$/],
      vms: 'vm2',
      history: [1, 2],
    },
    "a network's deletion without the end of its commit": {
      folder: [USUAL[0]!, [deletionOf(2, 3)]],
      harms: [garble('journal-3.jsonl', 6)],
      lost: [
        /any records after 5 are missing/,
        /^records 4 to 5 are left out, because the end of the commit is missing/,
      ],
      vms: 'vm2 vm3',
      history: [1, 2, 3],
    },
    'a commit that has lost its first record': {
      folder: [USUAL[0]!, [allocatedAll(4, 6)]],
      harms: [garble('journal-3.jsonl', 4)],
      lost: [/record 4 is missing/],
      vms: 'vm2 vm3 vm5 vm6',
    },
    'a commit that has lost its end, before a missing journal': {
      folder: [[added, allocatedAll(2, 4)], []],
      harms: [remove('journal-4.jsonl'), garble('journal-0.jsonl', 4)],
      lost: [/^journal-4.jsonl is missing/],
      notes: [/record 4 of the history is missing/],
      vms: 'vm2 vm3 vm4',
      history: [1, 2, 3],
    },
  };
  for (const [what, { folder = USUAL, harms, lost, notes = [], vms, history }] of Object.entries(cases)) {
    it(`a repair of ${what} needs --accept-loss, and then keeps what can be read`, async (t) => {
      const place = await folderOf(t, folder, ...harms);
      const before = await place.files();
      await assert.rejects(repair(place), { code: 'data_corrupt', message: /--accept-loss/ });
      assert.deepEqual(await place.files(), before);
      const report = await repairWithLoss(place);
      assertLines(report.lost, lost);
      assertLines(report.notes, notes);
      const after = await load(place);
      assert.equal(after.vms, vms);
      assert.ok(after.seq > POSITION_GAP, 'the record numbers skip ahead');
      if (history) assert.deepEqual(await historyOf(place), history);
    });
  }

  it('after a repair, the service waits for the agents only if changes were lost', async (t) => {
    const host = { type: 'host_reported', name: 'hv1', networks: ['default'], problems: [], ...ORIGIN };
    const restoredAt = async (harm: Harm) => {
      const place = await folderOf(t, [[added, host, allocated(3)], allocatedAll(4, 6)], harm);
      await repairWithLoss(place);
      const report = (await load(place)).events.find(({ type }) => type === host.type);
      return (report as { restored_at?: number }).restored_at;
    };
    assert.equal(await restoredAt(flip('snapshot-3.json')), undefined);
    assert.equal(await restoredAt(garble('journal-3.jsonl', 5)), Date.parse(TIME));
  });

  it('the refusal lists ten losses, and counts the others', async (t) => {
    const refuses = async (losses: number, message: RegExp) => {
      const records = Array.from({ length: losses }, (_, index) => 2 + 2 * index);
      const place = await folderOf(t, [[added, ...allocatedAll(2, 23)]], garble('journal-0.jsonl', ...records));
      await assert.rejects(repair(place), { message });
    };
    await refuses(10, /for vm20 in network default\)\. Nothing was changed/);
    await refuses(11, /for vm20 in network default; and 1 more\)\. Nothing was changed/);
  });

  it('a loss describes twenty events, and counts the others', async (t) => {
    const lossOf = async (count: number) => {
      const records = Array.from({ length: count }, (_, index) => 2 + index);
      const place = await folderOf(t, [[added, ...allocatedAll(2, 23)]], garble('journal-0.jsonl', ...records));
      return (await repairWithLoss(place)).lost;
    };
    assertLines(await lossOf(20), [/for vm21 in network default$/]);
    assertLines(await lossOf(21), [/for vm21 in network default, and 1 more$/]);
  });
});

describe('journal: a folder that a repair refuses even with --accept-loss', () => {
  const newer = (name: string) => edit(name, (text) => text.replace(/"v":\d+/, '"v":999'));
  const cases: Record<string, [harms: Harm[], error: object]> = {
    'is empty': [[remove('journal-0.jsonl', 'snapshot-3.json', 'journal-3.jsonl')], { code: 'data_mismatch' }],
    'has lost the record that adds its only network': [
      [garble('journal-0.jsonl', 1), remove('snapshot-3.json')],
      { code: 'data_corrupt', message: /has no readable network: restore it from a backup/ },
    ],
    'has a journal of a newer format': [
      [remove('snapshot-3.json'), newer('journal-0.jsonl')],
      { code: 'data_mismatch' },
    ],
    'has an older snapshot with events of a newer release': [
      [forge('snapshot-3.json', () => ({ families: ['future'] })), create('snapshot-6.json')],
      { code: 'data_mismatch' },
    ],
  };
  for (const [what, [harms, error]] of Object.entries(cases)) {
    it(`a repair changes nothing in a folder that ${what}`, async (t) => {
      const place = await folderOf(t, USUAL, ...harms);
      const before = await place.files();
      await assert.rejects(repairWithLoss(place), error);
      assert.deepEqual(await place.files(), before);
    });
  }

  it('a repair says so if no file has the beginning of the state', async (t) => {
    const place = await folderOf(t, USUAL, remove('journal-0.jsonl'), flip('snapshot-3.json'));
    await assert.rejects(repair(place), { message: /\(no snapshot is readable, and the first journal is missing\)/ });
    await assert.rejects(repairWithLoss(place), { message: /has no readable network/ });
  });
});
