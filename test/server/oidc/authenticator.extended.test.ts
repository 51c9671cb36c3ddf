import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { errors, SignJWT } from 'jose';
import { SignOuts } from '../../../src/core/access/sign-outs.ts';
import { type Audiences, Authenticator } from '../../../src/server/oidc/authenticator.ts';
import { IdentityWatch } from '../../../src/server/oidc/identity-watch.ts';
import { OidcProvider } from '../../../src/server/oidc/provider.ts';
import { type OidcSite, startProvider } from '../../support/oidc.ts';
import { until } from '../../support/until.ts';

const names = { role: 'roles', roles: undefined };

describe('people who sign in with OpenID Connect', () => {
  let site: OidcSite;
  let now = Date.now();
  before(async () => {
    site = await startProvider('http://127.0.0.1:1/login/callback');
  });
  after(() => site.stop());
  const peopleOf = async (issuer = site.issuer, audiences: Audiences = site, signOuts = new SignOuts()) => {
    const warnings: string[] = [];
    const log = { info: () => undefined, warn: (_: object, text: string) => warnings.push(text) };
    const provider = new OidcProvider({ issuer, clientId: site.clientId }, { log, elapsed: () => 0 });
    const isFound = () =>
      provider.configuration().then(
        () => true,
        () => false,
      );
    // Each attempt waits 2 s for the provider, and a busy machine may need more.
    await until('the provider is found', async () => {
      if (await isFound()) return true;
      assert.deepEqual(warnings, []);
      return false;
    });
    return new Authenticator(provider, audiences, names, () => now, signOuts);
  };
  const refused = { code: 'unauthorized' };

  it('an OpenID Connect user is recognized by an access token until it expires', async () => {
    const authenticator = await peopleOf();
    const token = await site.accessToken({ roles: ['operator'] });
    assert.deepEqual(await authenticator.byAccessToken(token), { actor: 'oidc:ippool', role: 'operator' });
    now += 3_600_000;
    await assert.rejects(authenticator.byAccessToken(token), refused);
    now -= 7_200_000;
    await assert.doesNotReject(authenticator.byAccessToken(token), 'a token may be from the future of this clock');
    now += 3_600_000;
  });

  it('an OpenID Connect token for another audience, or from another issuer, is refused', async () => {
    const slash = await site.sign({ aud: site.audience, roles: 'admin', iss: `${site.issuer}/` });
    await assert.rejects((await peopleOf()).byAccessToken(slash), refused);
    const other = await site.accessToken({ roles: ['admin'] }, 'https://other.test');
    await assert.rejects((await peopleOf()).byAccessToken(other), refused);
    const second = await startProvider('http://127.0.0.1:1/login/callback');
    try {
      const foreign = await second.accessToken({ roles: ['admin'] });
      await assert.rejects((await peopleOf()).byAccessToken(foreign), refused);
    } finally {
      second.stop();
    }
  });

  it("the log warns once if a user's access token and ID token have different subjects", async () => {
    const warnings: object[] = [];
    const watch = new IdentityWatch({ warn: (facts) => warnings.push(facts) });
    const verify = (sub: string) => Promise.resolve({ iss: 'okta', sub, email: 'a@example.com', roles: 'viewer' });
    const authenticator = new Authenticator({ verify }, site, names, () => now, new SignOuts(), watch);
    await authenticator.bySession('00u1');
    await authenticator.byAccessToken('00u1');
    assert.deepEqual(warnings, []);
    for (let time = 0; time < 2; time++) await authenticator.byAccessToken('a@example.com');
    assert.deepEqual(warnings, [{ user: 'oidc:a@example.com', identities: ['okta#00u1', 'okta#a@example.com'] }]);
  });

  it('an OpenID Connect ID token that was issued to a client other than ippool cannot start a session', async () => {
    const authenticator = await peopleOf();
    const claims = { aud: [site.clientId, 'other'], roles: 'viewer' };
    await authenticator.bySession(await site.sign({ ...claims, azp: site.clientId }));
    await assert.rejects(authenticator.bySession(await site.sign({ ...claims, azp: 'other' })), refused);
  });

  it('after a user signs out, the ID token is refused both as a session and as an access token', async () => {
    const { issuer, clientId } = site;
    const signOuts = new SignOuts();
    const authenticator = await peopleOf(issuer, { audience: clientId, clientId }, signOuts);
    const token = await site.sign({ aud: clientId, roles: 'viewer' });
    const { digest: session, expires: until } = await authenticator.session(token);
    await authenticator.byAccessToken(token);
    signOuts.apply({ type: 'signed_out', name: 'ippool', session, until, at: now, actor: 'ippool', request_id: 'r' });
    await assert.rejects(authenticator.session(token), refused);
    await assert.rejects(authenticator.byAccessToken(token), refused);
  });

  it('a token that the identity provider has not signed is refused', async () => {
    const token = await site.accessToken({ roles: ['viewer'] });
    const [head = '', body = '', signature = ''] = token.split('.');
    const claims = JSON.parse(Buffer.from(body, 'base64url').toString()) as Record<string, unknown>;
    const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const admin = encode({ ...claims, roles: ['admin'] });
    const { kid } = JSON.parse(Buffer.from(head, 'base64url').toString()) as { kid: string };
    const jwks = await (await fetch(`${site.issuer}/jwks`)).text();
    const signed = `${encode({ alg: 'HS256', kid })}.${admin}`;
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const own = () => new SignJWT({ ...claims, roles: ['admin'] });
    const forged = {
      'with other claims': `${head}.${admin}.${signature}`,
      'without a signature': `${encode({ alg: 'none' })}.${admin}.`,
      'signed with the public key as a secret': `${signed}.${createHmac('sha256', jwks).update(signed).digest('base64url')}`,
      'with a key of its own': await own()
        .setProtectedHeader({ alg: 'ES256', jwk: publicKey.export({ format: 'jwk' }), jku: `${site.issuer}/evil` })
        .sign(privateKey),
      'with a path as the name of the key': await own()
        .setProtectedHeader({ alg: 'ES256', kid: '../../../../dev/null' })
        .sign(privateKey),
      'that is none': 'a.b.c',
    };
    for (const [what, text] of Object.entries(forged)) {
      await assert.rejects((await peopleOf()).byAccessToken(text), refused, what);
    }
    // The key set of jose would refuse these too, with another code. The list of algorithms must not rely on that.
    for (const text of [forged['without a signature'], forged['signed with the public key as a secret']]) {
      const isNotAllowed = ({ cause }: Error) => cause instanceof errors.JOSEAlgNotAllowed;
      await assert.rejects((await peopleOf()).byAccessToken(text), isNotAllowed);
    }
    await (await peopleOf()).byAccessToken(token);
  });

  it('OpenID Connect users are recognized even if the issuer setting has an extra trailing slash', async () => {
    const token = await site.accessToken({ roles: ['viewer'] });
    assert.equal((await (await peopleOf(`${site.issuer}/`)).byAccessToken(token)).role, 'viewer');
  });

  it('an OpenID Connect token that never expires, or is not yet valid despite clock skew, is refused', async () => {
    const authenticator = await peopleOf();
    const seconds = Math.floor(now / 1000);
    const use = async (times: object) =>
      authenticator.byAccessToken(await site.sign({ aud: site.audience, roles: 'viewer', ...times }));
    for (const times of [{ exp: undefined }, { nbf: seconds + 60 }, { exp: seconds - 60 }]) {
      await assert.rejects(use(times), refused, JSON.stringify(times));
    }
    await use({ nbf: seconds + 10 });
    await use({ exp: seconds - 10 });
  });
});
