import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CommitRequirement, INTACT, type Requirements } from '../../../../src/core/claim.ts';
import { shapeOf } from '../../../../src/core/pool/rules/claim-keys.ts';
import { IDS } from '../../../../src/core/pool/rules/claimed-pool.ts';
import { PendingClaims } from '../../../../src/core/engine/commit/pending-claims.ts';

const claiming = (...claims: CommitRequirement[]): Requirements => ({ claims, changes: [] });
const changing = (aspect: string): Requirements => ({ claims: [], changes: [aspect] });
const commitOf = (requirements: Requirements) => ({ ...requirements, ended: Promise.resolve() });

type Pairs = Record<string, [inFlight: Requirements, later: Requirements]>;

const CONFLICTING: Pairs = {
  'both change the same state': [changing('a'), changing('a')],
  'one depends on state that the other changes': [changing('a'), claiming(['same', 'a'])],
  'the same unique key is claimed twice': [claiming(['own', 'space', 'k']), claiming(['own', 'space', 'k'])],
  'both involve the same address': [claiming([INTACT, 'n', 5]), claiming(['take', 'n', 5])],
  'one allocates a range, and the other the first address of that range': [
    claiming(['take', 'n', 5, 9]),
    claiming(['take', 'n', 5]),
  ],
  'one allocates an address, and the other needs a free range that begins there': [
    claiming(['take', 'n', '5']),
    claiming(['clear', 'n', '5', '9']),
  ],
  'one splits a network, and the other involves an address in that network': [
    changing(shapeOf('n')),
    claiming([INTACT, 'n', 5]),
  ],
  'the new commit sets an allocation ID that the earlier commit might generate': [
    claiming(['take', 'n', 5]),
    claiming(['own', IDS, 'id']),
  ],
  'the new commit might generate an allocation ID that the earlier commit sets': [
    claiming(['own', IDS, 'id']),
    claiming(['take', 'n', 5]),
  ],
};

const INDEPENDENT: Pairs = {
  'both depend on state that neither changes': [claiming(['same', 'a']), claiming(['same', 'a'])],
  'they claim the same key in different namespaces': [claiming(['own', 'space', 'k']), claiming(['own', 'other', 'k'])],
  'they allocate the same range in different networks': [claiming(['take', 'n', 5, 9]), claiming(['take', 'm', 5, 9])],
  'they allocate adjacent ranges': [claiming(['take', 'n', 5, 9]), claiming(['take', 'n', 10, 12])],
  'they allocate adjacent ranges, the higher one first': [
    claiming(['take', 'n', 10, 12]),
    claiming(['take', 'n', 5, 9]),
  ],
  'one sets an allocation ID, and the other depends only on API tokens': [
    claiming(['same', 'tokens']),
    claiming(['own', IDS, 'id']),
  ],
};

describe('PendingClaims', () => {
  for (const [name, [inFlight, later]] of Object.entries(CONFLICTING)) {
    it(`a new commit conflicts with a commit that is still being written if ${name}`, () => {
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
    it(`two commits can be written concurrently if ${name}`, () => {
      const pending = new PendingClaims();
      pending.add(commitOf(inFlight));
      assert.equal(pending.conflictWith(later), undefined);
    });
  }

  it('each of several addresses in one network is locked while its allocation is being written', () => {
    const pending = new PendingClaims();
    const commits = [5, 6, 7].map((address) => commitOf(claiming(['take', 'n', address])));
    for (const commit of commits) pending.add(commit);
    for (const commit of commits) assert.equal(pending.conflictWith(commit), commit);
  });

  it('an address stays locked while its allocation is being written, even after concurrent writes in the same network have finished', () => {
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
