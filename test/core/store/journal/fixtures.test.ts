import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import type { History } from '../../../../src/core/store/history.ts';
import { FORMAT_VERSION } from '../../../../src/core/store/journal/codec/format.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { Place, type Session } from './place.ts';

/*
 * Folders that servers of earlier releases wrote: fixture-v1/ in format 1, see fixture.test.ts; fixture-v2/ in format 2, with
 * four IPv4 and IPv6 networks, ranges, exclusions, reservations, leases, delegated prefixes, a key instead of a VM, tags,
 * MACs, cooling and sticky addresses, a removed network, and three generations; fixture-v3/ in format 3, with two VRFs;
 * fixture-v4/ in format 4, with an import, an adoption, and a live migration; fixture-v5/ in format 5, with networks whose MACs
 * are unique, before and after a snapshot; for fixture-v6/ and later, see ../host-fixtures.test.ts. They must never be regenerated.
 *
 * The checksums were computed by the release before the next format, from its own reading of the folders. Each is the SHA-256 of
 * lines joined by newlines, a line being the JSON of the entries of an event, sorted by name: for the state, the sorted
 * lines of the events of a snapshot with that type; for the history, "<record> <line>", newest first.
 */
const TYPES = {
  networks: 'network_added',
  reservations: 'reservation_added',
  allocations: 'ip_allocated',
  cooling: 'ip_remembered',
} as const;
const NOTHING = createHash('sha256').digest('hex');
const EXPECTED: Readonly<Record<string, Readonly<Record<keyof typeof TYPES | 'history', string>>>> = {
  'fixture-v1': {
    networks: '716fb8161bc0c85ede833403c394d45769b0386c79b99d065851b22beb255ac0',
    reservations: NOTHING,
    allocations: '49f5e4bba3b2d0e7b8a4276bbc40e68f4eb47ecedb8260484d35e180c9b2f8a5',
    cooling: NOTHING,
    history: '2138273b583d338f5574321c096f196980fdf7ed859b2cb2f1199dfeca224075',
  },
  'fixture-v2': {
    networks: '30c5a79178906c83c1879f93d79a888bf2cd7d8d5def8c22bca6558c0d664b5c',
    reservations: '3202abeb4831ec4dce6e88c8546bb0c8e03662461930f7fdefe9945fcf5b31c2',
    allocations: '21466e09f0968abe3af176d5350a90ae2d3ae1464337e976afcc13ab4455dd2c',
    cooling: '42ff53755c79870d93f7f5993bd9a2e72a78d05899e60cbc010b771af7618173',
    history: '6240789a807ae5e58e499e3508467395912a2826f7c43de702a339aaf4daf5ec',
  },
  'fixture-v3': {
    networks: 'a26bc160ac0349920b96c36a2a275661d4bd7e7b308d4da7db35316b52da32a9',
    reservations: 'f69bc16513006339fdf6202ad81f253de773cc7efcd25b890d96480fe47b0bb8',
    allocations: 'f67d106ea0231bba1175020f6d9ff3a833d05a76c0f68a5f1d235502814910d9',
    cooling: '88d42314fa08571db53fa0cd264b830a2d93a035ad827ce3ddfb2a6b0c4a63c8',
    history: '75ebd4b90e798c179337902a52de3e92dd52bbd7e5d5e029f6cdf40ee179d496',
  },
  'fixture-v4': {
    networks: 'bf5a7d61aeeee2057d79a85d6d0d42261daa4f85fb6b16c5e53ef71f6d92c87e',
    reservations: 'a4f2c8dd02c747099808bbc9dfa69f79f7a146cf2e776ccf98e142c6764f5b28',
    allocations: 'd8f8cbe3010f3631312638988c232acf22e4ff34c00306f899ee69e8884a60a3',
    cooling: 'ce89df5350a19acfd2e255d240b54caad5288b342ff085abd93514233b73d305',
    history: 'dd4c98e18210ab7000969b29da3ab57694d3c41c4b9d479d51723440ae21dd74',
  },
  'fixture-v5': {
    networks: 'd9a152f355374432ee4602abe8acc3dfce7e2da098cf3bac353eccb2ac101125',
    reservations: '2ff3cd53e4203ea1680b9549aea00510b427da0ddb347d84a641e236d3801e9d',
    allocations: '3ebfbebdb3d0a95ebfff9e5c86837a2da4211c5edd17527bc86011d650fb09cf',
    cooling: 'a9820656a0cf1d71f542d8ec20be33c925a6a71a3982cba4246a149e179c313d',
    history: '9af3494a641b23f246f8ae8462a20feb8802e821fb97a7ab0d5c15a3e732e726',
  },
  'fixture-v6': {
    networks: '6c71f5ae67277a0aa353c232be7c76fa9d33df140c2e2a2a363076446d1c7769',
    reservations: '5db7e79255b9db584dfe5b981e4f8228db9c147d40be7fee590fbf540b2fd3c5',
    allocations: '8085c5c3fa756fdf17b6732a2681afc9778dbc313c8742aac5cf95e23dde3b00',
    cooling: NOTHING,
    history: 'eb646a64b691278e982b8763be41767cbca420a264877a210c323e323333d10e',
  },
  'fixture-v7': {
    networks: '8bfc169ae75dafbd428132b691bfbc223ccc530b68b9995c7fe741c5010642da',
    reservations: 'e4036dc6c9a498275cb6c3b659a99baf3c8214c863f0ae63f6449e3851ba575f',
    allocations: 'd4f51c8fae392eda102bd4bf98ba2ef92d3db05818a5d7fb2d1c84032cc37a35',
    cooling: NOTHING,
    history: '9ae99f0137a505d296eac54c36b6d2ebace2cf141217c55bd978474e58f03477',
  },
  'fixture-v8': {
    allocations: 'f25e07db64847f8cb32a40cf7fc09b5a020abedb5792fd22de9dbcb7dd91c84e',
    cooling: NOTHING,
    history: 'a1b4362d207d57c8cea89f2d1f0509b1335387e490c2a0e85b3471357ed72b19',
    networks: 'e55fc607252e43dd7e88469f5718fe92ff02369fdf76cc0d86d0a1bf14017c60',
    reservations: 'cd3a343d30410aa43b1ce419996c770c2a700a7ba3123cfde7dac9ae9042133e',
  },
  'fixture-v9': {
    networks: '69e6cf1edfec6070e722fc0aa71a9692f117bdde01d635c9b89547f0afd1a67e',
    reservations: 'f13210b1fcf8b1df461289819772a330474935ab814e756f9e0cec1c162fd746',
    allocations: '1b77f48302a787d3c0f6a7ba11117a8cf43f1591c0183f923501f64034ccc8a6',
    cooling: 'd8fedd5ddb2c26d54b012c21abb3db26d49cb390f82c6b210ee6cdae113bc284',
    history: '26180e10d951b3ea4db87d00088cb4fee9ae009aa5ffa447bc6e7dc6f2d0805b',
  },
  'fixture-v10': {
    allocations: '5236a08295f9c0b7f55f0da3cd36bff134ea06750caf0889a70d8e7a5805721a',
    cooling: 'a7352dfb67a8590d7cfdcf8d5ad86d43907dbe51a2a8fd6f485aa183a8c62878',
    history: 'dc7602cea990aec2aad150bb7bf990d9cecfc1a30a4a26e898854276132511c5',
    networks: '1ec8f6ebc46975e0061995cc823893605beeec3f643c8b2813b4439818b953eb',
    reservations: NOTHING,
  },
  'fixture-v11': {
    allocations: '90a440e95222b63590ff9993d0139de3bef184fdef9c3b37c74c9e826fc83bb5',
    cooling: NOTHING,
    history: 'd9160532fee2f1b6cfab7bbae400e49cd982e48b6d9f60a52b3476c40cf7ea95',
    networks: '68ac85f3d82fd334fa654354b4c0166200b25df8203b3993aa6bcca87f3f1d62',
    reservations: NOTHING,
  },
};

/** Whether a start converts this fixture. */
const isEarlier = (name: string) => name !== `fixture-v${FORMAT_VERSION}`;
/** Earlier releases did not keep who has added a network. */
const withoutCreator = (event: DomainEvent) =>
  event.type === 'network_added' ? { ...event, actor: 'snapshot' } : event;
const canonical = (event: DomainEvent) => JSON.stringify(Object.entries(event).sort(([a], [b]) => (a < b ? -1 : 1)));
const digest = (lines: readonly string[]) => createHash('sha256').update(lines.join('\n')).digest('hex');

async function checksums({ pool, journal }: Session) {
  const snapshot = [...reducersOf(pool).snapshot().events];
  const state = Object.entries(TYPES).map(([section, wanted]) => {
    const lines = snapshot.filter(({ type }) => type === wanted).map((event) => canonical(withoutCreator(event)));
    return [section, digest(lines.sort())] as const;
  });
  return { ...Object.fromEntries(state), history: digest(await recordsOf(journal.history)) };
}

async function recordsOf(history: History): Promise<string[]> {
  const lines: string[] = [];
  for await (const { id, event } of history.search({})) lines.push(`${id} ${canonical(event)}`);
  return lines;
}

/** A copy of a fixture, which a start may convert. */
async function copied(t: TestContext, name: string): Promise<Place> {
  const folder = fileURLToPath(new URL(`${name}/`, import.meta.url));
  const place = await Place.make(t);
  await place.restore(new Map(readdirSync(folder).map((file) => [file, readFileSync(folder + file)])));
  return place;
}

async function journalVersions(place: Place): Promise<number[]> {
  const journals = [...(await place.files())].filter(([name]) => /^journal-\d+\.jsonl$/.test(name));
  return journals.map(([, bytes]) => (JSON.parse(bytes.toString().split('\n', 1)[0] ?? '') as { v: number }).v);
}

describe('journal: folders of earlier releases', () => {
  it('a fixture folder exists for every journal format version', () => {
    const versions = Array.from({ length: FORMAT_VERSION }, (_, i) => `fixture-v${i + 1}`);
    assert.deepEqual(Object.keys(EXPECTED), versions);
  });

  for (const [name, expected] of Object.entries(EXPECTED)) {
    it(`the data loaded from an old-format data folder is the same before, during, and after the format upgrade: ${name}`, async (t) => {
      const place = await copied(t, name);
      const records = (await verifyFolder(place.dir, reducersOf())).records;
      const first = await place.open();
      assert.deepEqual(await checksums(first), expected);
      if (isEarlier(name)) await first.compactions(1);
      assert.deepEqual(await checksums(first), expected);
      await first.close();
      assert.equal(Math.max(...(await journalVersions(place))), FORMAT_VERSION);
      const second = await place.open();
      assert.deepEqual(await checksums(second), expected);
      await second.close();
      const verified = await verifyFolder(place.dir, reducersOf());
      assert.deepEqual(verified.findings, []);
      assert.equal(verified.records, records, 'nothing is lost of the history');
    });

    it(`an old-format data folder is upgraded when it is first opened, and not again at the next start: ${name}`, async (t) => {
      const place = await copied(t, name);
      const first = await place.open();
      if (isEarlier(name)) await first.compactions(1);
      await first.close();
      const files = [...(await place.files()).keys()];
      await (await place.open()).close();
      assert.deepEqual([...(await place.files()).keys()], files);
    });
  }
});
