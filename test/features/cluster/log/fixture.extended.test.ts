import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import {
  parseRecord,
  encodeLogRecord,
  unitText,
  type CommitUnit,
} from '../../../../src/features/cluster/log/record.ts';
import { FORMAT } from '../../../../src/features/cluster/log/format.ts';
import { RECORD } from '../../../../src/features/cluster/log/names.ts';
import { isHostEvent } from '../../../../src/features/hypervisors/host-state/reducer.ts';
import { isRosterEvent } from '../../../../src/core/roster/reducer.ts';
import { RandomLog } from './random-log.ts';
import { Reader } from './reader.ts';

/** A document of the log, and its outcome. Every engine, and every later version, must come to the same. */
interface Line {
  readonly name: string;
  readonly position: number;
  /** Of a segment. */
  readonly text?: string;
  /** The digest at the end of the segment before it. */
  readonly digest?: string | undefined;
  readonly units?: readonly CommitUnit[];
  /** Places of the units that took effect. */
  readonly admitted?: readonly number[];
}

const fileOf = (format: number) => new URL(`fixture-${format}.jsonl`, import.meta.url);

/** Until the newest format is released, IPPOOL_WRITE_FIXTURE=1 writes it anew. Afterwards, a new format gets a file of its own. */
function write(): void {
  const log = new RandomLog(1, FORMAT);
  const reader = new Reader();
  for (let step = 0; step < 150; step++) log.grow();
  const lines = log.documents.map((document): Line => {
    reader.see(document);
    const { name, position, value } = document;
    if (!name.startsWith(RECORD)) {
      return { name, position, text: value.toString(), digest: reader.endings.at(-1)?.digest };
    }
    return { name, position, units: parseRecord(value), admitted: reader.admittedIn(document) };
  });
  writeFileSync(fileOf(FORMAT), lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
}

if (process.env.IPPOOL_WRITE_FIXTURE) write();

for (let format = 1; format <= FORMAT; format++) {
  describe(`the log of format ${format}`, () => {
    const lines = readFileSync(fileOf(format), 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Line);

    it('replaying the cluster log fixture accepts and rejects the same changes as when the fixture was recorded', () => {
      const reader = new Reader();
      for (const { name, position, text, digest, units = [], admitted } of lines) {
        const document = {
          name,
          position,
          value: text === undefined ? encodeLogRecord(units.map(unitText)) : Buffer.from(text),
        };
        reader.see(document);
        if (text === undefined) assert.deepEqual(reader.admittedIn(document), admitted, name);
        else assert.equal(reader.endings.at(-1)?.digest, digest, name);
      }
    });

    const unitsOf = (isAdmitted: boolean) =>
      lines.flatMap(({ units = [], admitted = [] }) => units.filter((_, i) => admitted.includes(i) === isAdmitted));

    it('the cluster log fixture for compatibility tests has an accepted and a refused change for each of five kinds of precondition', () => {
      const kinds = (isAdmitted: boolean) =>
        [...new Set(unitsOf(isAdmitted).flatMap(({ claims }) => claims.map(([kind]) => kind)))].sort();
      const all = ['clear', 'hold', 'own', 'same', 'take'];
      assert.deepEqual([kinds(true), kinds(false)], [all, all]);
    });

    if (format === 10) {
      it("the cluster log fixture for compatibility tests contains a user's reservation, and a retired address such as a former gateway", () => {
        const events = unitsOf(true).flatMap((unit) => unit.events);
        assert.ok(events.some((event) => event.type === 'reservation_added' && event.kind === 'user'));
        assert.ok(events.some((event) => 'retired' in event));
      });
    }

    if (format === 11) {
      it("the cluster log fixture for compatibility tests contains an allocation with a lifetime, and a host's settings", () => {
        const events = unitsOf(true).flatMap((unit) => unit.events);
        for (const field of ['lifetime', 'settings']) {
          assert.ok(
            events.some((event) => field in event),
            field,
          );
        }
      });
    }

    if (format === 12) {
      it('the cluster log fixture for compatibility tests has an accepted and a refused example of each type of event about the wait', () => {
        const types = (isAdmitted: boolean) =>
          new Set(unitsOf(isAdmitted).flatMap(({ events }) => events.filter(isRosterEvent).map(({ type }) => type)));
        const all = new Set([
          'run_began',
          'reporter_set',
          'loss_noticed',
          'wait_resumed',
          'named_hosts_heard',
          'host_retired',
        ]);
        assert.deepEqual([types(true), types(false)], [all, all]);
      });
    }

    if (format < 6) return;
    it('the cluster log fixture for compatibility tests has an accepted and a refused example of each type of event about a host', () => {
      const types = (isAdmitted: boolean) =>
        [
          ...new Set(unitsOf(isAdmitted).flatMap(({ events }) => events.filter(isHostEvent).map(({ type }) => type))),
        ].sort();
      const all = ['host_declared_dead', 'host_removed', 'host_reported'];
      assert.deepEqual([types(true), types(false)], [all, all]);
    });
  });
}
