import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig } from '../../src/config/load.ts';

const settings = (flags: Record<string, string>) => loadConfig(flags, undefined, {}).oidc;
const API = { 'oidc-issuer': 'https://login.test', 'oidc-audience': 'ippool' };

describe('the OpenID Connect provider', () => {
  it('OpenID Connect is off by default', () => {
    assert.equal(settings({}), undefined);
  });

  it('OpenID Connect needs an issuer and an audience, and browser sign-in needs a client and a URL', () => {
    assert.deepEqual(settings(API), {
      issuer: 'https://login.test',
      audience: 'ippool',
      roleClaim: 'roles',
      roles: undefined,
      tenantClaim: undefined,
      identityClaims: undefined,
      browser: undefined,
    });
    const browser = { ...API, 'oidc-client-id': 'web', 'public-url': 'https://ippool.test', 'oidc-client-secret': 's' };
    assert.deepEqual(settings(browser)?.browser, {
      clientId: 'web',
      clientSecret: 's',
      publicUrl: 'https://ippool.test',
      scopes: [],
    });
    assert.deepEqual(settings({ ...browser, 'oidc-scopes': 'groups, api://ippool/roles' })?.browser?.scopes, [
      'groups',
      'api://ippool/roles',
    ]);
  });

  it('the server allows the host name of --public-url in the Host header, so that browsers can return from OpenID Connect sign-in', () => {
    const flags = { ...API, 'oidc-client-id': 'web', 'public-url': 'https://ippool.test:8443' };
    assert.ok(loadConfig(flags, undefined, {}).allowedHosts.includes('ippool.test'));
  });

  it('OpenID Connect maps groups to roles, whatever characters the group names contain', () => {
    const roles = settings({ ...API, 'oidc-roles': 'netops=operator, cn=noc=read' })?.roles;
    assert.deepEqual(
      [...(roles ?? [])],
      [
        ['netops', 'operator'],
        ['cn=noc', 'viewer'],
      ],
    );
  });

  const refused: readonly (readonly [string, Record<string, string>, RegExp])[] = [
    ['an audience alone', { 'oidc-audience': 'a' }, /--oidc-issuer is missing: --oidc-audience requires it/],
    ['scopes alone', { 'oidc-scopes': 'groups' }, /--oidc-issuer is missing: --oidc-scopes requires it/],
    ['scopes that are separated by a space', { ...API, 'oidc-scopes': 'groups roles' }, /separated by commas/],
    ['an issuer alone', { 'oidc-issuer': 'https://a' }, /--oidc-audience is missing/],
    ['a client without a URL', { ...API, 'oidc-client-id': 'web' }, /--public-url is missing/],
    ['a provider whose answers anybody on the way can change', { ...API, 'oidc-issuer': 'http://login.test' }, /https/],
    ['at a URL with a query', { ...API, 'public-url': 'https://a.test/ippool?a=1' }, /without a user, a query/],
    ['an unknown role', { ...API, 'oidc-roles': 'netops=root' }, /viewer/],
    ['a group without a role', { ...API, 'oidc-roles': 'netops' }, /group=role/],
  ];
  for (const [what, flags, message] of refused) {
    it(`the OpenID Connect settings reject ${what}`, () => {
      assert.throws(() => settings(flags), { code: 'usage', message });
    });
  }
});
