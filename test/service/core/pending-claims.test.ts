import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CommitRequirement, INTACT, type Requirements } from '../../../src/claim.ts';
import { shapeOf } from '../../../src/pool/rules/claim-keys.ts';
import { IDS } from '../../../src/pool/rules/claimed-pool.ts';
import { PendingClaims } from '../../../src/service/core/pending-claims.ts';

const claiming = (...claims: CommitRequirement[]): Requirements => ({ claims, changes: [] });
const changing = (aspect: string): Requirements => ({ claims: [], changes: [aspect] });
const commitOf = (requirements: Requirements) => ({ ...requirements, ended: Promise.resolve() });

type Pairs = Record<string, [inFlight: Requirements, later: Requirements]>;

const CONFLICTING: Pairs = {
  'both change the same state': [changing('a'), changing('a')],
  'one depends on state that the other changes': [changing('a'), claiming(['same', 'a'])],
  'the same unique key is claimed twice': [claiming(['own', 'space', 'k']), claiming(['own', 'space', 'k'])],
  'one address twice': [claiming([INTACT, 'n', 5]), claiming(['take', 'n', 5])],
  'the first address of a range': [claiming(['take', 'n', 5, 9]), claiming(['take', 'n', 5])],
  'a range that begins at an address': [claiming(['take', 'n', '5']), claiming(['clear', 'n', '5', '9'])],
  'an address in a network that is being split': [changing(shapeOf('n')), claiming([INTACT, 'n', 5])],
  'a stored ID after an allocation, whose derived ID may be equal': [
    claiming(['take', 'n', 5]),
    claiming(['own', IDS, 'id']),
  ],
  'an allocation after a stored ID': [claiming(['own', IDS, 'id']), claiming(['take', 'n', 5])],
};

const INDEPENDENT: Pairs = {
  'both depend on state that neither changes': [claiming(['same', 'a']), claiming(['same', 'a'])],
  'they claim the same key in different namespaces': [claiming(['own', 'space', 'k']), claiming(['own', 'other', 'k'])],
  'one range in two networks': [claiming(['take', 'n', 5, 9]), claiming(['take', 'm', 5, 9])],
  'adjacent ranges': [claiming(['take', 'n', 5, 9]), claiming(['take', 'n', 10, 12])],
  'a stored ID after a change outside the pool': [claiming(['same', 'tokens']), claiming(['own', IDS, 'id'])],
};

describe('PendingClaims', () => {
  for (const [name, [inFlight, later]] of Object.entries(CONFLICTING)) {
    it(`a new commit conflicts with a commit that is still being written: ${name}`, () => {
      const pending = new PendingClaims();
      const commit = commitOf(inFlight);
      pending.add(commit);
      pending.add(commitOf(changing('unrelated')));
      assert.equal(pending.conflictWith(later), commit);
      pending.delete(commit);
      assert.equal(pending.conflictWith(later), undefined);
    });
  }

  for (const [name, [inFlight, later]] of Object.entries(INDEPENDENT)) {
    it(`two commits can be written concurrently without a conflict: ${name}`, () => {
      const pending = new PendingClaims();
      pending.add(commitOf(inFlight));
      assert.equal(pending.conflictWith(later), undefined);
    });
  }

  it('a commit that is being written keeps its address locked when other commits in the same network end', () => {
    const pending = new PendingClaims();
    const [first, second, third] = [5, 6, 7].map((address) => commitOf(claiming(['take', 'n', address])));
    for (const commit of [first, second, third]) pending.add(commit);
    for (const commit of [first, third]) pending.delete(commit);
    assert.deepEqual(
      [first, second, third].map((commit) => pending.conflictWith(commit)),
      [undefined, second, undefined],
    );
  });
});
