import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { principalOf } from '../../src/oidc/principal.ts';

describe('the role backup', () => {
  it('is not given to a person whose identity provider has a group of that name', () => {
    const names = { role: 'roles', roles: undefined };
    assert.throws(() => principalOf({ sub: '1', roles: ['backup'] }, names), { code: 'forbidden' });
    assert.equal(principalOf({ sub: '1', roles: ['viewer', 'backup'] }, names).role, 'viewer');
  });
});
