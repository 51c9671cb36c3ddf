import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { describe, it } from 'node:test';
import { verifyHistory } from '../../../../../src/core/store/journal/history/verify.ts';

describe('verifyHistory', () => {
  it('an unreadable journal does not fail the check of a history that has no segments', async () => {
    const unreadable = { path: tmpdir(), name: 'journal-0.jsonl', seq: 0 };
    assert.equal(await verifyHistory({ segments: [], journals: [unreadable] }, assert.fail), 0);
  });
});
