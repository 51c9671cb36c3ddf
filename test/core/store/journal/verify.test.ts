import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { inspect } from '../../../../src/core/store/journal/offline.ts';
import { recover } from '../../../../src/core/store/journal/recover.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { Replay } from '../../../../src/core/store/replay.ts';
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
  USUAL,
} from './damage.ts';
import { added, allocated, released } from './history.ts';
import type { Place } from './place.ts';

const start = (place: Place) => recover(place.dir, new Replay(reducersOf()));
const verify = (place: Place) => verifyFolder(place.dir, reducersOf());

/** Asserts that the findings match, in order. Each reads `damage FILE RULE: WHAT` or `note FILE RULE: WHAT`. */
async function assertFindings(place: Place, expected: readonly RegExp[]): Promise<void> {
  const { findings } = await verify(place);
  const lines = findings.map(
    ({ damage, file, rule, what }) => `${damage ? 'damage' : 'note'} ${file} ${rule}: ${what}`,
  );
  assert.equal(lines.length, expected.length, lines.join('\n'));
  for (const [index, pattern] of expected.entries()) assert.match(lines[index]!, pattern);
}

/** journal-0, snapshot-3, journal-3, snapshot-6, and journal-6. */
const THREE: readonly Generation[] = [...USUAL, [allocated(7)]];
const withoutVm3 = forge('snapshot-3.json', ({ events }) => ({ events: events.filter((e) => e.vm_id !== 'vm3') }));

describe('journal: damage that prevents a start', () => {
  const cases: Record<string, { folder?: readonly Generation[]; harms: Harm[]; refusal: RegExp; found: RegExp[] }> = {
    'a snapshot without any journal': {
      harms: [remove('journal-0.jsonl', 'journal-3.jsonl')],
      refusal: /^snapshot-3.json .* journal-3.jsonl, which continues from this snapshot, is missing/,
      found: [/^damage snapshot-3.json generation: journal-3.jsonl is missing/],
    },
    'a missing newest journal': {
      harms: [remove('journal-3.jsonl')],
      refusal: /^snapshot-3.json .* journal-3.jsonl, which continues from this snapshot, is missing/,
      found: [/^damage snapshot-3.json generation: journal-3.jsonl is missing/],
    },
    'a journal without its snapshot': {
      harms: [remove('journal-0.jsonl', 'snapshot-3.json')],
      folder: [USUAL[0]!, []],
      refusal: /^journal-3.jsonl .* snapshot-3.json, from which this journal continues, is missing/,
      found: [/^damage journal-3.jsonl generation: snapshot-3.json is missing/],
    },
    'a snapshot whose name has the wrong record number': {
      harms: [forge('snapshot-3.json', () => ({ seq: 2 }))],
      refusal: /^snapshot-3.json .* it holds the state after record 2/,
      found: [/^damage snapshot-3.json generation: it holds the state after record 2/],
    },
    'a journal whose name has the wrong record number': {
      harms: [remove('journal-0.jsonl', 'snapshot-3.json'), move('journal-3.jsonl', 'journal-0.jsonl')],
      refusal: /^journal-0.jsonl .* its header says that it begins after record 3/,
      found: [/^damage journal-0.jsonl generation: its header says that it begins after record 3/],
    },
    'a snapshot from another history': {
      harms: [forge('snapshot-3.json', () => ({ chain: 1 }))],
      refusal: /^journal-3.jsonl .* it does not continue the file before it/,
      found: [/^damage snapshot-3.json chain/, /^damage journal-3.jsonl chain/],
    },
    'a snapshot with a changed byte': {
      harms: [flip('snapshot-3.json')],
      refusal: /^snapshot-3.json .* wrong checksum/,
      found: [/^damage snapshot-3.json crc/],
    },
    'a gap between two journals': {
      harms: [remove('snapshot-3.json'), dropLastRecord('journal-0.jsonl')],
      refusal: /^journal-0.jsonl .* it ends at record 2, but journal-3.jsonl continues from 3/,
      found: [/^damage journal-3.jsonl generation: it continues from record 3, but the previous file ends at 2/],
    },
    'an unfinished write in a journal that another follows': {
      harms: [remove('snapshot-3.json'), tear('journal-0.jsonl')],
      refusal: /^journal-0.jsonl is damaged/,
      found: [/^damage journal-0.jsonl torn: the last 9 bytes .* but another journal follows/],
    },
    'an unreadable last record': {
      harms: [garble('journal-3.jsonl', 6)],
      refusal: /^journal-3.jsonl .* a record cannot be read/,
      found: [/^damage journal-3.jsonl form/],
    },
    'a record that allocates an address twice': {
      folder: [[added, allocated(2), { ...allocated(2), vm_id: 'other' }]],
      harms: [],
      refusal: /^journal-0.jsonl .* record 3: .*10\.0\.0\.2/,
      found: [/^damage journal-0.jsonl event: record 3: .*10\.0\.0\.2/],
    },
    'damage in both the newest snapshot and the journal before it': {
      harms: [garble('journal-0.jsonl', 2), flip('snapshot-3.json')],
      refusal: /^snapshot-3.json .* wrong checksum/,
      found: [/^damage journal-0.jsonl form/, /^damage snapshot-3.json crc/],
    },
  };
  for (const [what, { folder = USUAL, harms, refusal, found }] of Object.entries(cases)) {
    it(`a start refuses ${what}, and "ippool journal verify" reports the damage`, async (t) => {
      const place = await folderOf(t, folder, ...harms);
      await assert.rejects(start(place), { code: 'data_corrupt', message: refusal });
      await assertFindings(place, found);
    });
  }

  const refused: Record<string, [Harm, code: string, message: RegExp]> = {
    'whose repair was interrupted': [create('repair.json'), 'data_corrupt', /Finish it with: ippool journal repair/],
    'with a journal of a newer format': [
      edit('journal-3.jsonl', (text) => text.replace(/"v":\d+/, '"v":999')),
      'data_mismatch',
      /use the newer ippool/,
    ],
  };
  for (const [what, [harm, code, message]] of Object.entries(refused)) {
    it(`a start and "ippool journal verify" both refuse a folder ${what}`, async (t) => {
      const place = await folderOf(t, USUAL, harm);
      await assert.rejects(start(place), { code, message });
      await assert.rejects(verify(place), { code, message });
    });
  }
});

describe('journal: findings that do not prevent a start', () => {
  const cases: Record<string, { folder?: readonly Generation[]; harms: Harm[]; found: RegExp[] }> = {
    'nothing in a sound folder': { folder: THREE, harms: [], found: [] },
    'nothing if only the newest generation is left': { harms: [remove('journal-0.jsonl')], found: [] },
    'the file of an unfinished compaction': {
      harms: [create('snapshot-6.json.tmp')],
      found: [/^note snapshot-6.json.tmp unfinished/],
    },
    'an unfinished write at the end': {
      harms: [tear('journal-3.jsonl')],
      found: [/^note journal-3.jsonl torn: the last 9 bytes .* the next start truncates it$/],
    },
    'damage in the older generation as a note, and does not blame the snapshot for the difference': {
      harms: [garble('journal-0.jsonl', 2), tear('journal-3.jsonl')],
      found: [/^note journal-0.jsonl form: .* which a start does not read\)$/, /^note journal-3.jsonl torn/],
    },
    'a damaged segment of the history': {
      harms: [garble('journal-0.jsonl', 2), move('journal-0.jsonl', 'history-0.jsonl')],
      found: [/^note history-0.jsonl history: a record cannot be read$/],
    },
    'a snapshot that lacks an allocation': { harms: [withoutVm3], found: [/^damage snapshot-3.json state/] },
    'a snapshot that names another VM': {
      harms: [
        forge('snapshot-3.json', ({ events }) => ({
          events: events.map((event) => (event.vm_id === 'vm3' ? { ...event, vm_id: 'other' } : event)),
        })),
      ],
      found: [/^damage snapshot-3.json state/],
    },
    "an earlier release's contradiction in a journal": {
      folder: [STALE_RELEASE],
      harms: [],
      found: [/^note journal-0.jsonl contradiction: record 4: .* a start accepts it\)$/],
    },
    "an earlier release's contradiction in a snapshot": {
      folder: [[added, ...[2, 3].map((n) => ({ ...allocated(n), vm_id: '0b0e7a52-6c1d-4f0a-9d55-3a1f5c2e8b47' }))], []],
      harms: [remove('journal-0.jsonl')],
      found: [/^note snapshot-3.json contradiction: (?!record).* a start accepts it\)$/],
    },
  };
  for (const [what, { folder = USUAL, harms, found }] of Object.entries(cases)) {
    it(`"ippool journal verify" reports ${what}`, async (t) => {
      const place = await folderOf(t, folder, ...harms);
      await start(place);
      await assertFindings(place, found);
    });
  }

  it('a start can begin at an older snapshot, without the journal before it', async (t) => {
    const place = await folderOf(t, THREE, remove('journal-0.jsonl'), flip('snapshot-6.json'));
    assert.equal((await recover(place.dir, reducersOf(), undefined, 3)).last?.seq, 7);
  });

  it("after a start, a search of a network's history finds the events in the newest journal", async (t) => {
    const place = await folderOf(t, USUAL);
    const found: string[] = [];
    await inspect(place.dir, reducersOf(), async (_, { history }) => {
      for await (const { event } of history.search({ network: 'default' })) found.push(event.vm_id ?? event.type);
    });
    assert.deepEqual(found, ['vm6', 'vm5', 'vm4', 'vm3', 'vm2', 'network_added']);
  });

  it('an empty folder is new to a start, and an error to "ippool journal verify"', async (t) => {
    const place = await folderOf(t, []);
    assert.equal((await start(place)).last, undefined);
    await assert.rejects(verify(place), { code: 'data_mismatch', message: /contains no ippool data/ });
  });

  it('a start measures the newest snapshot and the intact journals after it, which decide when to compact', async (t) => {
    const place = await folderOf(t, THREE, remove('snapshot-6.json'));
    const sizeOf = async (name: string) => (await stat(place.path(name))).size;
    const journals = (await sizeOf('journal-3.jsonl')) + (await sizeOf('journal-6.jsonl'));
    await tear('journal-6.jsonl')(place);
    const { snapshotBytes, journalBytes } = await start(place);
    assert.deepEqual([snapshotBytes, journalBytes], [await sizeOf('snapshot-3.json'), journals]);
  });
});

describe('journal: the summary of "ippool journal verify"', () => {
  const cases: Record<string, [folder: readonly Generation[], harms: Harm[], allocations: number]> = {
    'the address that a correction gives back': [[STALE_RELEASE], [], 1],
    'the address that a correction gives back, although the snapshot lacks it': [[STALE_RELEASE, []], [], 1],
    'the state of the snapshot if the journal before it is incomplete': [
      [[...STALE_RELEASE, [allocated(3), allocated(4)]], []],
      [dropLastRecord('journal-0.jsonl')],
      2,
    ],
    'the state of the snapshot if it differs from the journal before it': [
      [STALE_RELEASE, []],
      [forge('snapshot-4.json', ({ events }) => ({ events: [...events, allocated(3), allocated(4)] }))],
      2,
    ],
  };
  for (const [what, [folder, harms, allocations]] of Object.entries(cases)) {
    it(`the summary counts ${what}`, async (t) => {
      const { counts } = await verify(await folderOf(t, folder, ...harms));
      assert.equal(counts.get('allocations'), allocations);
    });
  }

  it('the summary leaves out a cool-down that had ended before the snapshot', async (t) => {
    const cooling = { ...released(2), cooling_until: 60_000 };
    const place = await folderOf(t, [[{ ...added, cooldown_seconds: 60 }, allocated(2), cooling] as Generation, []]);
    assert.equal((await verify(place)).counts.get('remembered'), 1);
    await forge('snapshot-3.json', ({ events }) => ({ events: events.filter((e) => e.type !== 'ip_remembered') }))(
      place,
    );
    const { findings, counts } = await verify(place);
    assert.deepEqual([findings, counts.get('remembered')], [[], undefined]);
  });
});
