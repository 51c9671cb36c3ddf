import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { finish } from '../../../../../src/base/collections/steps.ts';
import { encodeCommit, sealCommit } from '../../../../../src/core/store/journal/codec/encoded-commit.ts';
import { encodeRecord } from '../../../../../src/core/store/journal/codec/format.ts';

const TEXTS = ['plain', 'größer', '😀', 'half \ud83d', 'quote " and\nline'];

describe('a commit that was encoded in advance', () => {
  for (const [count, before] of [
    [1, 0],
    [1000, 0],
    [1001, 99_500],
  ] as const) {
    it(`encoding ${count} events as a whole gives the same journal lines as encoding them one by one, in a journal of ${before} records`, () => {
      const events = Array.from({ length: count }, (_, n) => {
        const vm_id = `${TEXTS[n % TEXTS.length]}-${n}`;
        const ip = `10.0.${n >> 8}.${n % 256}`;
        return { type: 'ip_allocated', network: 'n', ip, vm_id, nic: '', at: 1, actor: 'a', request_id: 'r' };
      });
      let expected = '';
      let crc = 0xfedc_ba98;
      const pieces = [...sealCommit(finish(encodeCommit(events)), { seq: before, crc }, 4711)];
      for (const [index, event] of events.entries()) {
        const sealed = encodeRecord(before + index + 1, event, index < count - 1, 4711, crc);
        expected += sealed.line;
        crc = sealed.crc;
      }
      assert.equal(Buffer.concat(pieces.map(({ bytes }) => bytes)).toString(), expected);
      assert.deepEqual([pieces.at(-1)?.seq, pieces.at(-1)?.crc], [before + count, crc]);
    });
  }
});
