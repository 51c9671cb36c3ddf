import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { OidcProvider } from '../../../src/server/oidc/provider.ts';
import { settled } from '../../support/manual-store.ts';
import { type OidcSite, startProvider } from '../../support/oidc.ts';

/** A hook gives up after it; milliseconds. */
const HOOK_MS = 3_000;

describe('the OpenID Connect provider', () => {
  let site: OidcSite;
  let warnings: string[];
  let elapsed: number;
  beforeEach(async () => {
    site = await startProvider('http://127.0.0.1:1/login/callback');
    warnings = [];
    elapsed = 0;
  });
  afterEach(() => site.stop());

  const providerOf = (issuer = site.issuer) => {
    const log = { info: () => undefined, warn: (_: object, text: string) => warnings.push(text) };
    return new OidcProvider({ issuer, clientId: site.clientId }, { log, elapsed: () => elapsed });
  };
  const verify = (provider: OidcProvider, token: string) => provider.verify(token, site.audience, Date.now());
  const keyRequests = () => site.requests.filter((path) => path === '/jwks').length;
  const signed = async (kid: string) => {
    const { privateKey, publicKey } = await generateKeyPair('ES256');
    const token = await new SignJWT({ sub: 'eve' })
      .setProtectedHeader({ alg: 'ES256', kid })
      .setIssuer(site.issuer)
      .setAudience(site.audience)
      .setExpirationTime('1h')
      .sign(privateKey);
    return { token, key: { ...(await exportJWK(publicKey)), kid, alg: 'ES256' } };
  };

  it('the identity provider is queried once for many concurrent requests, and never for forged tokens', async () => {
    const provider = providerOf();
    const token = await site.accessToken({});
    await Promise.all(Array.from({ length: 50 }, () => verify(provider, token)));
    for (let n = 0; n < 50; n++) {
      await assert.rejects(verify(provider, (await signed(`key${n}`)).token), { code: 'unauthorized' });
    }
    assert.equal(keyRequests(), 1);
    elapsed += 30_000;
    const forged = await Promise.all(Array.from({ length: 50 }, (_, n) => signed(`key${n}`)));
    await Promise.all(forged.map(({ token }) => assert.rejects(verify(provider, token), { code: 'unauthorized' })));
    assert.equal(keyRequests(), 2);
  });

  it('after the identity provider rotates its keys, the service accepts tokens signed with the new key and rejects the old key', async () => {
    const provider = providerOf();
    const old = await site.accessToken({});
    await verify(provider, old);
    const { token, key } = await signed('new');
    const metadata = await (await fetch(`${site.issuer}/.well-known/openid-configuration`)).text();
    site.replace(({ url }, response) => {
      response.setHeader('Content-Type', 'application/json');
      response.end(url === '/jwks' ? JSON.stringify({ keys: [key] }) : metadata);
    });
    elapsed += 30_000;
    assert.equal((await verify(provider, token)).sub, 'eve');
    await assert.rejects(verify(provider, old), { code: 'unauthorized' }, 'a key that is gone signs nothing');
  });

  it("the server does not follow an HTTP redirect when it fetches the identity provider's signing keys", async () => {
    const other = await startProvider('http://127.0.0.1:1/login/callback');
    try {
      const metadata = await (await fetch(`${site.issuer}/.well-known/openid-configuration`)).text();
      site.replace(({ url }, response) => {
        if (url === '/jwks') response.writeHead(302, { Location: `${other.issuer}/jwks` });
        else response.setHeader('Content-Type', 'application/json');
        response.end(metadata);
      });
      await assert.rejects(verify(providerOf(), (await signed('any')).token), { code: 'login_unavailable' });
      assert.deepEqual(other.requests, []);
    } finally {
      other.stop();
    }
  });

  it("the server rejects an identity provider's signing keys if the jwks_uri is a data: URL", async () => {
    const { token, key } = await signed('planted');
    const jwks_uri = `data:application/json,${JSON.stringify({ keys: [key] })}`;
    site.replace((_, response) => {
      response.setHeader('Content-Type', 'application/json').end(JSON.stringify({ issuer: site.issuer, jwks_uri }));
    });
    await assert.rejects(verify(providerOf(), token), { code: 'login_unavailable' });
  });

  it('signed-in users keep working while the identity provider is down', async () => {
    const provider = providerOf();
    const token = await site.accessToken({});
    await verify(provider, token);
    site.stop();
    elapsed += 3_600_000;
    await assert.rejects(verify(provider, (await signed('other')).token), { code: 'unauthorized' });
    await verify(provider, token);
    assert.equal(warnings.length, 1);
  });

  const faults: Readonly<Record<string, RequestListener>> = {
    'does not respond': () => undefined,
    'sends an endless response': (_, response) => {
      response.setHeader('Content-Type', 'application/json');
      const write = () => {
        while (!response.destroyed && response.write(' '.repeat(65_536)));
      };
      response.on('drain', write);
      write();
    },
    'responds with HTML': (_, response) => response.end('<html>'),
    'responds with 404': (_, response) => response.writeHead(404).end(),
  };
  for (const [what, listener] of Object.entries(faults)) {
    it(`a request with an OpenID Connect token fails promptly with login_unavailable if the identity provider ${what}`, async (t) => {
      const { token } = await signed('any');
      const asked = new Promise<void>((resolve) => {
        site.replace((request, response) => {
          resolve();
          listener(request, response);
        });
      });
      const provider = providerOf();
      provider.start();
      await asked;
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const refused = assert.rejects(verify(provider, token), { code: 'login_unavailable' });
      await settled();
      t.mock.timers.tick(HOOK_MS - 1);
      t.mock.timers.reset();
      await Promise.race([refused, settled().then(() => assert.fail('the request still waits'))]);
    });
  }

  it("an identity provider's failure is logged with the reason, which no response reveals", async () => {
    const provider = providerOf(`${site.issuer}/mispelled`);
    await assert.rejects(provider.configuration(), ({ message }: Error) => !/\b404\b/.test(message));
    assert.match(warnings.join('\n'), /mispelled is unavailable: .*404.*--oidc-issuer/);
    await assert.rejects(provider.configuration(), { code: 'login_unavailable' });
    assert.equal(warnings.length, 1);
    assert.equal(site.requests.length, 1, 'one request for each attempt in the background');
  });
});
