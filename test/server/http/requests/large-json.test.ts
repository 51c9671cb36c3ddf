import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as bourne from '@hapi/bourne';
import { MAX_NAMES } from '../../../../src/api/values/limits.ts';
import { finish } from '../../../../src/base/collections/steps.ts';
import { parsedBody, parseStepwise } from '../../../../src/server/http/requests/large-json.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';

/** Longer than a piece, so that the text is divided wherever it stands. */
const GAP = ' '.repeat(17_000);
const SCALARS = ['1', 'null', '"é,]"', String.raw`"\"{"`, String.raw`"\\"`];
const NAMES = ['"a"', '"b"', '"c"', '"7"', '"toString"', '"]"', String.raw`"\u0061"`];
const parse = (text: string) => finish(parseStepwise(Buffer.from(text)));

function tokensOf(random: Random, depth: number): string[] {
  if (depth > 0 && random.below(4) < depth) return [random.pick(SCALARS)];
  const isObject = random.below(2) === 0;
  const entries = Array.from({ length: random.below(4) }, (_, index) => [
    ...(index > 0 ? [','] : []),
    ...(isObject ? [random.pick(NAMES), ':'] : []),
    ...tokensOf(random, depth + 1),
  ]);
  return [isObject ? '{' : '[', ...entries.flat(), isObject ? '}' : ']'];
}

function outcomeOf(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    assert.ok(error instanceof SyntaxError, String(error));
    return 'invalid';
  }
}

describe('parseStepwise', () => {
  it(`the incremental JSON parser agrees with JSON.parse on random valid and corrupted input, seed ${SEED}`, () => {
    const random = new Random(SEED);
    const seen = new Set<boolean>();
    for (let round = 0; round < sized(150, 20_000); round++) {
      const tokens = tokensOf(random, 0);
      const junk = random.pick([[], [','], ['['], ['}'], ['"'], ['[', GAP, ']'], ['"__proto__"']]);
      if (round % 2 === 0) tokens.splice(random.below(tokens.length + 1), random.below(2), ...junk);
      const text = tokens.map((token) => (random.below(10) === 0 ? token + GAP : token)).join('');
      if (text.includes('__proto__') && outcomeOf(() => bourne.parse(text)) !== 'invalid') continue; // a duplicate may hide it
      const expected = outcomeOf(() => {
        const value: unknown = bourne.parse(text);
        if (typeof value !== 'object' || value === null) throw new SyntaxError('a scalar');
        return value;
      });
      assert.deepEqual(
        outcomeOf(() => parse(text)),
        expected,
        text.replaceAll(GAP, '…'),
      );
      seen.add(expected === 'invalid');
    }
    assert.equal(seen.size, 2);
  });

  it('the incremental JSON parser parses a long nested array in small pieces', (t) => {
    const value = { listings: [{ resources: Array.from({ length: 20_000 }, (_, id) => ({ id })) }] };
    const parsed = t.mock.method(JSON, 'parse');
    assert.deepEqual(parse(JSON.stringify(value)), value);
    assert.ok(parsed.mock.calls.every(({ arguments: [text] }) => text.length < 20_000));
  });

  it('the incremental JSON parser refuses an object with more than 10,000 keys', () => {
    const objectOf = (length: number) => `{${Array.from({ length }, (_, n) => `"x${n}":0`).join()}}`;
    assert.equal(Object.keys(parse(objectOf(MAX_NAMES))).length, MAX_NAMES);
    assert.throws(() => parse(objectOf(MAX_NAMES + 1)), { code: 'invalid_json', message: /10000 names/ });
  });

  it('the parser for large JSON request bodies skips a byte order mark, and rejects invalid UTF-8', async () => {
    assert.deepEqual(await parsedBody(Buffer.from(`\ufeff[1${GAP}]`)), [1]);
    await assert.rejects(async () => parsedBody(Buffer.from(`["\xff"${GAP}]`, 'latin1')), { code: 'invalid_json' });
  });
});
