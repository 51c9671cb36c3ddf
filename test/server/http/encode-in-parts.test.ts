import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeInParts } from '../../../src/server/http/respond.ts';

it('the JSON encoder for long lists matches JSON.stringify, and yields to the event loop after 500 entries', async () => {
  for (const length of [0, 1, 500, 1001]) {
    const entries = Array.from({ length }, (_, n) => ({ n }));
    let viewed = 0;
    const beforeTurn = new Promise((resolve) => setImmediate(() => resolve(viewed)));
    const parts = await encodeInParts(entries, () => ({ n: viewed++ }));
    assert.equal(`[${parts.join('')}]`, JSON.stringify(entries));
    assert.equal(await beforeTurn, Math.min(length, 500));
  }
});
