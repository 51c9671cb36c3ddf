import assert from 'node:assert/strict';
import test from 'node:test';
import {
  parseRecord,
  encodeLogRecord,
  unitText,
  type CommitUnit,
} from '../../../../src/features/cluster/log/record.ts';

test('a log record of any size is read as it was written, and only a large one is compressed', () => {
  for (let size = 0; size < 200; size++) {
    const units: CommitUnit[] = Array.from({ length: size }, (_, n) => ({
      on: n * 1024,
      claims: [['take', 'default', n]],
      changes: [],
      events: [{ type: 'ip_allocated', at: n, vm_id: `wébsite-${n * size}` }],
    }));
    const texts = units.map(unitText);
    const record = encodeLogRecord(texts);
    assert.deepEqual(parseRecord(record), units);
    assert.equal(record.toString() === `[${texts.join(',')}]`, texts.join().length < 2046, `${size} units`);
  }
});
