import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ClaimNames, principalOf } from '../../../src/server/oidc/principal.ts';

const names: ClaimNames = { role: 'roles', roles: undefined };

describe('the claims of a person', () => {
  it('a user with several role claims gets the most privileged role', () => {
    const claims = { sub: '1', preferred_username: 'alice', roles: ['viewer', 'operator', 'other', 7] };
    assert.deepEqual(principalOf(claims, names), { actor: 'oidc:alice', role: 'operator' });
    assert.equal(principalOf({ sub: '1', roles: 'write' }, names).role, 'operator');
  });

  it('an OpenID Connect user can have the approver role in addition to the operator or auditor role', () => {
    const rolesOf = (...roles: string[]) => {
      const { role, isApprover } = principalOf({ sub: '1', roles }, names);
      return [role, isApprover];
    };
    assert.deepEqual(rolesOf('approver', 'operator'), ['operator', true]);
    assert.deepEqual(rolesOf('approver', 'auditor'), ['auditor', true]);
    assert.deepEqual(rolesOf('approver', 'viewer'), ['approver', undefined]);
    assert.deepEqual(rolesOf('operator'), ['operator', undefined]);
  });

  it("an OpenID Connect token counts as a person's token unless its subject is the client application itself", () => {
    const claims = { iss: 'https://login.test', sub: '1', preferred_username: 'alice', roles: 'admin' };
    assert.equal(principalOf({ ...claims, client_id: 'cli', azp: 'cli' }, names).person, 'https://login.test#1');
    assert.equal(principalOf({ ...claims, client_id: '1' }, names).person, undefined);
    assert.equal(principalOf({ ...claims, azp: '1' }, names).person, undefined);
  });

  it('an Okta access token with the user\'s ID in "uid" and an ID token with it in "sub" identify the same person', () => {
    const common = { iss: 'https://login.test', roles: 'approver' };
    const access = { ...common, sub: 'alice@example.com', uid: '00u1', cid: 'cli' };
    for (const claims of [access, { ...common, sub: '00u1' }]) {
      assert.equal(principalOf(claims, names).person, 'https://login.test#00u1');
    }
    assert.equal(principalOf({ ...common, sub: 'cli', cid: 'cli' }, names).person, undefined);
    assert.throws(() => principalOf(access, { ...names, identity: ['oid'] }), { code: 'forbidden' });
  });

  it('the tokens of Entra ID for two applications identify one person, who is still known by each stored subject', () => {
    const common = { iss: 'https://login.test', roles: 'approver', tid: 't1', oid: 'o1' };
    for (const sub of ['for-api', 'for-console']) {
      const { person, behind } = principalOf({ ...common, sub }, names);
      assert.deepEqual([person, behind], ['https://login.test#o1', [`https://login.test#${sub}`]]);
    }
  });

  it('the claim "uid" of another provider does not identify a person, and a chosen claim overrides that of Okta', () => {
    const claims = { iss: 'https://login.test', roles: 'approver', sub: 'alice', uid: 'x7' };
    assert.equal(principalOf(claims, names).person, 'https://login.test#alice');
    assert.equal(
      principalOf({ ...claims, cid: 'cli' }, { ...names, identity: ['sub'] }).person,
      'https://login.test#alice',
    );
  });

  it('the role claim may be nested in an object, or have a name with dots', () => {
    const nested = { sub: '1', realm_access: { roles: ['admin'] } };
    assert.equal(principalOf(nested, { ...names, role: 'realm_access.roles' }).role, 'admin');
    const dotted = { sub: '1', 'https://example.com/roles': ['viewer'] };
    assert.equal(principalOf(dotted, { ...names, role: 'https://example.com/roles' }).role, 'viewer');
  });

  it('if OpenID Connect groups are explicitly mapped to roles, an unmapped group named "admin" grants no access', () => {
    const roles = new Map([['netops', 'operator' as const]]);
    assert.equal(principalOf({ sub: '1', roles: ['netops'] }, { ...names, roles }).role, 'operator');
    assert.throws(() => principalOf({ sub: '1', roles: ['admin'] }, { ...names, roles }), { code: 'forbidden' });
  });

  it('an OpenID Connect user whose token names no known role is forbidden', () => {
    for (const roles of [undefined, [], 'root', { admin: true }, ['__proto__']]) {
      assert.throws(() => principalOf({ sub: '1', roles }, names), { code: 'forbidden' }, JSON.stringify(roles));
    }
  });

  it('if a tenant claim is configured, a user who is not an admin must belong to exactly one tenant', () => {
    const tenants = { ...names, tenant: 'org' };
    assert.equal(principalOf({ sub: '1', roles: 'operator', org: 'blue' }, tenants).tenant, 'blue');
    assert.equal(principalOf({ sub: '1', roles: 'admin', org: 'blue' }, tenants).tenant, undefined);
    for (const org of [undefined, [], ['blue', 'red'], {}]) {
      assert.throws(() => principalOf({ sub: '1', roles: 'operator', org }, tenants), { code: 'forbidden' });
    }
  });

  it('an OpenID Connect user\'s name is logged in printable ASCII with the prefix "oidc:", so it cannot pass for the name of an API token', () => {
    const { actor } = principalOf({ sub: '1', preferred_username: 'Zoë\n\u001b[31m\ud800', roles: 'viewer' }, names);
    assert.match(actor, /^oidc:[\x21-\x7e]+$/);
  });
});
