import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { respondLarge } from '../../../src/server/http/respond.ts';

async function partsOf(value: object): Promise<Buffer[]> {
  const ctx = { state: {} };
  await respondLarge(ctx, 200, value);
  const parts = await ctx.body.toArray();
  assert.equal(ctx.length, Buffer.concat(parts).length);
  return parts;
}

describe('respondLarge', () => {
  it('the encoder for large JSON responses writes the same text as JSON.stringify', async () => {
    const value = {
      gone: undefined,
      'a"b': [undefined, null, 'ü', { x: [1] }],
      empty: [],
      none: {},
      map: { a: undefined, b: 0 },
    };
    assert.equal(Buffer.concat(await partsOf(value)).toString(), JSON.stringify(value));
  });

  it('the encoder for large JSON responses spreads a long list over several turns of the event loop', async () => {
    const inTurn = new Map<number, number>();
    let turn = 0;
    const toJSON = () => {
      inTurn.set(turn, (inTurn.get(turn) ?? 0) + 1);
      return 'x'.repeat(100);
    };
    let next = setImmediate(function count() {
      turn++;
      next = setImmediate(count);
    });
    const parts = await partsOf({ list: Array.from({ length: 2000 }, () => ({ toJSON })) });
    clearImmediate(next);
    assert.equal(JSON.parse(Buffer.concat(parts).toString()).list.length, 2000);
    assert.ok(Math.max(...inTurn.values()) < 500);
  });
});
