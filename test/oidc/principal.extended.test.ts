import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ClaimNames, principalOf } from '../../src/oidc/principal.ts';

const names: ClaimNames = { role: 'roles', roles: undefined };

describe('the claims of a person', () => {
  it('have the role that may do most', () => {
    const claims = { sub: '1', preferred_username: 'alice', roles: ['viewer', 'operator', 'other', 7] };
    assert.deepEqual(principalOf(claims, names), { actor: 'oidc:alice', role: 'operator' });
    assert.equal(principalOf({ sub: '1', roles: 'write' }, names).role, 'operator');
  });

  it('add the role approver to another one', () => {
    const rolesOf = (...roles: string[]) => {
      const { role, isApprover } = principalOf({ sub: '1', roles }, names);
      return [role, isApprover];
    };
    assert.deepEqual(rolesOf('approver', 'operator'), ['operator', true]);
    assert.deepEqual(rolesOf('approver', 'auditor'), ['auditor', true]);
    assert.deepEqual(rolesOf('approver', 'viewer'), ['approver', undefined]);
    assert.deepEqual(rolesOf('operator'), ['operator', undefined]);
  });

  it('identify it by issuer and subject, unless a client has got the token for itself', () => {
    const claims = { iss: 'https://login.test', sub: '1', preferred_username: 'alice', roles: 'admin' };
    assert.equal(principalOf({ ...claims, client_id: 'cli', azp: 'cli' }, names).person, 'https://login.test#1');
    assert.equal(principalOf({ ...claims, client_id: '1' }, names).person, undefined);
    assert.equal(principalOf({ ...claims, azp: '1' }, names).person, undefined);
  });

  it('identify it by the first of the configured claims, in both kinds of token from Okta', () => {
    const okta = { ...names, identity: ['uid', 'sub'] };
    const common = { iss: 'https://login.test', roles: 'approver' };
    const access = { ...common, sub: 'alice@example.com', uid: '00u1', cid: 'cli' };
    for (const claims of [access, { ...common, sub: '00u1' }])
      assert.equal(principalOf(claims, okta).person, 'https://login.test#00u1');
    assert.equal(principalOf({ ...common, sub: 'cli', cid: 'cli' }, okta).person, undefined);
    assert.throws(() => principalOf(access, { ...names, identity: ['oid'] }), { code: 'forbidden' });
  });

  it('may have it in an object, or in a name with dots', () => {
    const nested = { sub: '1', realm_access: { roles: ['admin'] } };
    assert.equal(principalOf(nested, { ...names, role: 'realm_access.roles' }).role, 'admin');
    const dotted = { sub: '1', 'https://example.com/roles': ['viewer'] };
    assert.equal(principalOf(dotted, { ...names, role: 'https://example.com/roles' }).role, 'viewer');
  });

  it('may have groups, and then no group counts by its name', () => {
    const roles = new Map([['netops', 'operator' as const]]);
    assert.equal(principalOf({ sub: '1', roles: ['netops'] }, { ...names, roles }).role, 'operator');
    assert.throws(() => principalOf({ sub: '1', roles: ['admin'] }, { ...names, roles }), { code: 'forbidden' });
  });

  it('must have a role', () => {
    for (const roles of [undefined, [], 'root', { admin: true }, ['__proto__']]) {
      assert.throws(() => principalOf({ sub: '1', roles }, names), { code: 'forbidden' }, JSON.stringify(roles));
    }
  });

  it('must have one tenant where people belong to one, unless they are admins', () => {
    const tenants = { ...names, tenant: 'org' };
    assert.equal(principalOf({ sub: '1', roles: 'operator', org: 'blue' }, tenants).tenant, 'blue');
    assert.equal(principalOf({ sub: '1', roles: 'admin', org: 'blue' }, tenants).tenant, undefined);
    for (const org of [undefined, [], ['blue', 'red'], {}]) {
      assert.throws(() => principalOf({ sub: '1', roles: 'operator', org }, tenants), { code: 'forbidden' });
    }
  });

  it('cannot bring characters into the log, or take the name of a token', () => {
    const { actor } = principalOf({ sub: '1', preferred_username: 'Zoë\n\u001b[31m\ud800', roles: 'viewer' }, names);
    assert.match(actor, /^oidc:[\x21-\x7e]+$/);
  });
});
