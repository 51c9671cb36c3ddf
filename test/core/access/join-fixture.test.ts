// The journal that this test reads must never be regenerated.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { AccessReducer } from '../../../src/core/access/reducer.ts';
import { Place } from '../store/journal/place.ts';
import { reducersOf } from '../../support/reducers.ts';

const JOURNAL = new URL('../store/journal/fixture-v9-joins/journal-0.jsonl', import.meta.url);
const USED_DIGEST = '5e7ea565981ef3ea71bdc6f692510a6255dd1bc038113442aa94c13d5d4f79fa';

describe('stored join tokens', () => {
  it('the tokens with which hosts join the service are loaded from a journal of format version 9', async (t) => {
    const place = await Place.make(t);
    await place.restore(new Map([['journal-0.jsonl', readFileSync(JOURNAL)]]));
    const access = new AccessReducer();
    const reducers = reducersOf(undefined, access.tokens);
    await place.journal({ reducers }).open(({ events }) => {
      for (const event of events) reducers.apply(event);
    });
    for (const { tokens } of [access, access.overlay()]) {
      assert.deepEqual(
        [...tokens].flatMap(({ join }) => join ?? []),
        [{ host: 'hv2', claimed: true }, { host: 'hv3' }],
      );
      assert.equal(tokens.fateOf(USED_DIGEST), 'used');
    }
  });
});
