import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { principalOf } from '../../../src/server/oidc/principal.ts';

describe('the role backup', () => {
  it('the backup role is not given to a user whose identity provider has a group named backup', () => {
    const names = { role: 'roles', roles: undefined };
    assert.throws(() => principalOf({ sub: '1', roles: ['backup'] }, names), { code: 'forbidden' });
    assert.equal(principalOf({ sub: '1', roles: ['viewer', 'backup'] }, names).role, 'viewer');
  });
});
