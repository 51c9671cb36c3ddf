import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AccessEvent, TokenAdded } from '../../../src/core/access/events.ts';
import { AccessReducer } from '../../../src/core/access/reducer.ts';
import { Reducers } from '../../../src/core/store/reducers.ts';

const origin = { at: 1000, actor: 'anna', request_id: 'r-1' };
const added = (token: string, more: Partial<TokenAdded> = {}): TokenAdded => {
  return {
    type: 'token_added',
    token,
    name: `${token}-name`,
    digest: `${token}-digest`,
    role: 'viewer',
    ...origin,
    ...more,
  };
};
const rotated = (token: string, digest: string, previous?: TokenAdded['previous']): AccessEvent => {
  return { type: 'token_rotated', token, name: `${token}-name`, digest, ...(previous && { previous }), ...origin };
};
const revoked = (token: string): AccessEvent => ({ type: 'token_revoked', token, name: `${token}-name`, ...origin });

function tableOf(...events: readonly AccessEvent[]) {
  const reducer = new AccessReducer();
  for (const event of events) {
    assert.equal(reducer.violation(event), undefined);
    reducer.apply(event);
  }
  return reducer.tokens;
}

describe('access.TokenTable', () => {
  it('the token table finds a token by the digest of its secret until it expires', () => {
    const tokens = tableOf(added('a'), added('b', { expires_at: 5000 }));
    assert.equal(tokens.find('a-digest', 9e15)?.name, 'a-name');
    assert.equal(tokens.find('b-digest', 4999)?.id, 'b');
    assert.equal(tokens.find('b-digest', 5000), undefined);
    assert.equal(tokens.find('a-name', 0), undefined);
  });

  it('the token table finds a rotated token by its previous secret for the grace period only', () => {
    const tokens = tableOf(added('a'), rotated('a', 'new', { digest: 'a-digest', until: 2000 }));
    assert.equal(tokens.find('new', 9e15)?.id, 'a');
    assert.equal(tokens.find('a-digest', 1999)?.id, 'a');
    assert.equal(tokens.find('a-digest', 2000), undefined);
    tokens.apply(rotated('a', 'newer'));
    assert.equal(tokens.find('new', 0), undefined, 'without a grace period, the old secret ends at once');
    assert.equal(tokens.find('a-digest', 0), undefined);
  });

  it("the server remembers that a session was signed out only until the session's expiry time", () => {
    const ended = (session: string, at: number, until: number): AccessEvent => {
      return { type: 'signed_out', name: 'oidc:anna', session, until, ...origin, at };
    };
    const { signOuts } = tableOf(ended('a', 1000, 2000), ended('b', 1500, 9000), ended('c', 2000, 9000));
    assert.deepEqual(
      ['a', 'b', 'c', 'd'].map((session) => signOuts.has(session)),
      [false, true, true, false],
    );
  });

  it('the token table forgets a revoked token with all of its secrets', () => {
    const tokens = tableOf(added('a'), rotated('a', 'new', { digest: 'a-digest', until: 2000 }), revoked('a'));
    assert.deepEqual([tokens.find('new', 0), tokens.find('a-digest', 0), tokens.isEmpty], [undefined, undefined, true]);
  });

  it('the token table rejects a change to an unknown token, and a new token whose ID or secret is already in use', () => {
    const tokens = tableOf(added('a'), rotated('a', 'new', { digest: 'a-digest', until: 2000 }));
    const wrong = [revoked('b'), rotated('b', 'x'), added('a', { digest: 'x' }), added('b', { digest: 'a-digest' })];
    for (const event of wrong) assert.notEqual(tokens.violation(event), undefined, JSON.stringify(event));
  });
});

describe('access.AccessFamily', () => {
  it("a snapshot of the token table restores the same tokens, including a rotated token's previous secret", () => {
    const events = [added('a', { role: 'admin' }), added('b', { networks: ['net-1'], expires_at: 5000 }), added('c')];
    const tokens = tableOf(...events, rotated('a', 'new', { digest: 'a-digest', until: 2000 }), revoked('c'));
    const copy = tableOf(...tokens.snapshot());
    assert.deepEqual([...copy], [...tokens]);
    assert.deepEqual(
      [...copy].map(({ id }) => id),
      ['a', 'b'],
    );
    assert.equal(copy.find('a-digest', 1999)?.id, 'a');
    assert.equal(copy.find('new', 0)?.id, 'a');
  });

  it('repairing a damaged journal does not recreate a token from the record of its rotation or revocation', () => {
    const reducers = new Reducers([new AccessReducer()]);
    for (const event of [rotated('a', 'new'), revoked('b')]) assert.deepEqual(reducers.overrule(event), []);
  });
});
