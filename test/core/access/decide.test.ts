import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  decideAddToken,
  decideRevokeToken,
  decideRotateToken,
  resolveToken,
  type TokenSpec,
} from '../../../src/core/access/decide.ts';
import { TokenTable } from '../../../src/core/access/token-table.ts';

const ORIGIN = { at: 1000, actor: 'anna', request_id: 'r-1' };

function start(...specs: readonly Partial<TokenSpec>[]) {
  const tokens = new TokenTable();
  const add = (spec: Partial<TokenSpec> = {}) => {
    const { name = 'root' } = spec;
    const events = decideAddToken(tokens, `id-${name}`, { name, digest: name, role: 'admin', ...spec }, ORIGIN);
    for (const event of events) tokens.apply(event);
    return events.length;
  };
  for (const spec of specs) add(spec);
  const revoke = (name: string, mayOpen = false) => {
    for (const event of decideRevokeToken(tokens, name, mayOpen, ORIGIN)) tokens.apply(event);
  };
  return { tokens, add, revoke };
}

describe('access.decideAddToken', () => {
  const wrong: readonly [string, Partial<TokenSpec>, code: string, field: string][] = [
    ['an unknown role', { role: 'god' }, 'invalid_request', 'role'],
    ['the name of a built-in object property as its role', { role: 'constructor' }, 'invalid_request', 'role'],
    ['the admin role together with a list of networks', { networks: ['net-1'] }, 'invalid_request', 'networks'],
    ['an expiry in the past', { expires_at: 1000 }, 'invalid_request', 'expires_at'],
    ['a name in use', { name: 'root', digest: 'other' }, 'token_exists', 'name'],
    ['a secret in use', { digest: 'root' }, 'token_exists', 'secret'],
  ];
  for (const [what, spec, code, field] of wrong) {
    it(`a request to create a token is refused if it specifies ${what}`, () => {
      const { add } = start({});
      assert.throws(() => add({ name: 'new', ...spec }), { code, details: { field } });
    });
  }

  it('a token created with the role "read" or "write" gets the role viewer or operator', () => {
    const { tokens } = start({}, { name: 'a', role: 'read' }, { name: 'b', role: 'write' });
    assert.deepEqual(
      [...tokens].map(({ role }) => role),
      ['admin', 'viewer', 'operator'],
    );
  });

  it('the first token must be an admin token that does not expire', () => {
    const { add } = start();
    assert.throws(() => add({ role: 'viewer' }), { code: 'last_admin', details: { field: 'role' } });
    assert.throws(() => add({ expires_at: 2000 }), { code: 'last_admin', details: { field: 'expires_at' } });
    assert.equal(add(), 1);
  });

  it('repeating an identical request to create a token changes nothing', () => {
    const { add } = start({}, { name: 'a', role: 'viewer', networks: ['net-1'] });
    assert.equal(add({ name: 'a', role: 'viewer', networks: ['net-1'] }), 0);
    assert.throws(() => add({ name: 'a', role: 'viewer' }), { code: 'token_exists' });
    assert.throws(() => add({ name: 'a', role: 'operator', networks: ['net-1'] }), { code: 'token_exists' });
  });
});

describe('access.decideRevokeToken', () => {
  it('revoking the last non-expiring admin token is refused', () => {
    const { revoke } = start({}, { name: 'guest', expires_at: 2000 }, { name: 'second' });
    revoke('root');
    assert.throws(() => revoke('second'), { code: 'last_admin' });
    revoke('guest');
    assert.throws(() => revoke('second'), { code: 'last_admin' });
  });

  it('the last admin token can be revoked only when no other token is left, by a caller who may turn authentication off', () => {
    const { tokens, revoke } = start({}, { name: 'viewer', role: 'viewer' });
    assert.throws(() => revoke('root', true), { code: 'last_admin' });
    revoke('viewer', true);
    revoke('root', true);
    assert.ok(tokens.isEmpty);
  });
});

describe('access.decideRotateToken', () => {
  it("a rotated token's old secret is accepted for the grace period", () => {
    const { tokens } = start({});
    const [event] = decideRotateToken(tokens, 'root', 'new', 500, ORIGIN);
    assert.deepEqual(event?.previous, { digest: 'root', until: 1500 });
    assert.equal(decideRotateToken(tokens, 'id-root', 'new', 0, ORIGIN)[0]?.previous, undefined);
  });

  it("rotating a token to its current secret changes nothing, and another token's secret is refused", () => {
    const { tokens } = start({}, { name: 'hook', role: 'allocator' });
    assert.deepEqual(decideRotateToken(tokens, 'root', 'root', 0, ORIGIN), []);
    assert.throws(() => decideRotateToken(tokens, 'root', 'hook', 0, ORIGIN), { code: 'token_exists' });
  });
});

describe('access.resolveToken', () => {
  it('a token can be looked up by its ID or its name, and an unknown name fails with token_not_found', () => {
    const { tokens } = start({});
    assert.equal(resolveToken(tokens, 'root'), resolveToken(tokens, 'id-root'));
    assert.throws(() => resolveToken(tokens, 'nobody'), { code: 'token_not_found' });
  });
});

describe('rotating a token that expires', () => {
  it('rotating a token is refused from the moment that the token expires', () => {
    const { tokens } = start({}, { name: 'hook', role: 'allocator', expires_at: 2000 });
    const rotate = (at: number) => decideRotateToken(tokens, 'hook', 'new', 0, { ...ORIGIN, at });
    assert.equal(rotate(1999).length, 1);
    assert.throws(() => rotate(2000), { code: 'token_expired' });
  });
});
