import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { Claim } from '../../../../src/core/claim.ts';
import type { Document } from '../../../../src/features/cluster/log/engine.ts';
import { FORMAT } from '../../../../src/features/cluster/log/format.ts';
import { numberAfterPrefix, numbered, RECORD, SEGMENT } from '../../../../src/features/cluster/log/names.ts';
import {
  parseRecord,
  encodeLogRecord,
  unitText,
  type CommitUnit,
} from '../../../../src/features/cluster/log/record.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { IS_FULL_SIZE } from '../../../support/size.ts';
import { RandomLog } from '../log/random-log.ts';
import { Reader } from '../log/reader.ts';
import { Site } from './site.ts';

/** A line of the fixture; see {@link ../log/fixture.extended.test.ts}. */
interface Line {
  readonly name: string;
  readonly position: number;
  readonly text?: string;
  readonly units?: readonly CommitUnit[];
  readonly admitted?: readonly number[];
}

/** versions.faults.test.ts repeats this file on other versions of PostgreSQL. At quick size, they get only one random log. */
const SEEDS = process.env.POSTGRES_VERSION === undefined || IS_FULL_SIZE ? [1, 2, 3, 4, 5, 6] : [1];

describe('the judgement of PostgreSQL', { skip: missingPostgres() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** Puts documents at their positions. @returns the places of the units that took effect, by record, and the schema */
  async function judged(documents: readonly Document[]) {
    const schema = site.schema();
    const engine = site.engine(schema);
    await engine.open();
    let { position: last } = await engine.last();
    const put = async (...documents: [string, string | Buffer][]) => {
      last = (await engine.change({ put: documents })).position;
    };
    for (const { name, position, value } of documents) {
      while (last < position - 1) await put(['other', '']);
      if (name.startsWith(SEGMENT)) {
        await put([name, value], ['log/fence/n', 'w']);
        continue;
      }
      const next = numbered(SEGMENT, numberAfterPrefix(RECORD, name) + 1);
      assert.equal(
        await engine.append({ name, value, units: parseRecord(value), fence: ['log/fence/n', 'w'], next }),
        'appended',
      );
      last = position;
    }
    const records = await (await engine.view()).list(RECORD);
    engine.close();
    const admitted = records.map(({ name, outcome = '' }): [string, number[]] => [
      name,
      Array.from({ length: outcome.length }, (_, place) => place).filter((place) => outcome[place] === '1'),
    ]);
    return { schema, admitted: new Map(admitted) };
  }

  const comesToTheSame = async (format: number) => {
    const file = new URL(`../log/fixture-${format}.jsonl`, import.meta.url);
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    const parsed = lines.map((line) => JSON.parse(line) as Line);
    const { admitted } = await judged(
      parsed.map(({ name, position, text, units = [] }) => {
        return { name, position, value: text === undefined ? encodeLogRecord(units.map(unitText)) : Buffer.from(text) };
      }),
    );
    const expected = parsed.flatMap(({ name, admitted: places }): [string, readonly number[]][] =>
      places ? [[name, places]] : [],
    );
    assert.ok(expected.length > 50);
    for (const [name, places] of expected) assert.deepEqual(admitted.get(name), places, name);
  };
  for (let format = 1; format <= FORMAT; format++) {
    it(`when a saved cluster log of format ${format} is replayed, PostgreSQL accepts and rejects the same changes as the original cluster`, () =>
      comesToTheSame(format));
  }

  it("the PostgreSQL store ignores a commit's check against an undefined quota, but rejects a commit with an unknown uniqueness check", async () => {
    const claims: Claim[] = [['count', 'x', 1], ['own', 'other/x', 'key']]; // prettier-ignore
    const units = claims.map((claim): CommitUnit => ({ on: 1024, claims: [claim], changes: [], events: [] }));
    const { admitted } = await judged([
      { name: numbered(SEGMENT, 1), position: 1, value: Buffer.from('w 1') },
      { name: `${numbered(RECORD, 1)}/n/w/1`, position: 2, value: encodeLogRecord(units.map(unitText)) },
    ]);
    assert.deepEqual([...admitted.values()], [[0]]);
  });

  for (const seed of SEEDS) {
    it(`given a random log of commits, PostgreSQL's SQL validation accepts the same commits as a node's in-memory validation: seed ${seed}`, async () => {
      const log = new RandomLog(seed);
      const reader = new Reader();
      for (let step = 0; step < 80; step++) log.grow();
      for (const document of log.documents) reader.see(document);
      const { schema, admitted } = await judged(log.documents);
      for (const document of log.documents.filter(({ name }) => name.startsWith(RECORD))) {
        assert.deepEqual(admitted.get(document.name), reader.admittedIn(document), document.name);
      }
      const rows = await site.postgres.sql(
        `SELECT network, host(ip) AS ip, host(end_ip) AS end_ip, vm_id FROM "${schema}".allocation ORDER BY network, ip`,
      );
      const there = [...reader.reducer.pool.networks].flatMap((network) =>
        [...network.allocations()].map(({ offset, last, vm_id }) => {
          return { network: network.id, ip: network.ipAt(offset), end_ip: network.ipAt(last), vm_id };
        }),
      );
      const order = (row: Record<string, unknown>) => JSON.stringify(row);
      assert.deepEqual(rows.map(order).sort(), there.map(order).sort());
    });
  }
});
