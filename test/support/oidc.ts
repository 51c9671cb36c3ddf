import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import Provider from 'oidc-provider';

const AUDIENCE = 'https://ippool.test';

export interface OidcSite {
  readonly issuer: string;
  readonly audience: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** An access token for a client whose claims are as given. */
  readonly accessToken: (claims: object, audience?: string) => Promise<string>;
  /** Signs any claims with the key of the provider. */
  readonly sign: (claims: Readonly<Record<string, unknown>>) => Promise<string>;
  /** Paths of the requests so far. */
  readonly requests: string[];
  /** Answers instead of the provider, from now on. */
  readonly replace: (listener: RequestListener) => void;
  readonly stop: () => void;
}

/**
 * Starts an OpenID Connect provider on loopback. Everybody can sign in with any password, and has the claims that `claims` names.
 *
 * @param callback where the browser returns to
 * @param scopes   the claims that the provider sends for each scope
 */
export async function startProvider(
  callback: string,
  claims: (account: string) => object = () => ({}),
  scopes: Record<string, string[]> = { openid: ['sub', 'preferred_username', 'roles', 'groups'] },
): Promise<OidcSite> {
  const server = createServer();
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clientId = 'ippool';
  const clientSecret = 'secret-of-the-client';
  let extra: object = {};
  const { privateKey } = await generateKeyPair('RS256', { extractable: true });
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: clientId,
        client_secret: clientSecret,
        redirect_uris: [callback],
        post_logout_redirect_uris: [new URL('..', callback).href],
        grant_types: ['authorization_code', 'client_credentials'],
      },
    ],
    jwks: { keys: [{ ...(await exportJWK(privateKey)), kid: 'first', alg: 'RS256', use: 'sig' }] },
    cookies: { keys: ['for a test'] },
    claims: scopes,
    conformIdTokenClaims: false,
    findAccount: (_, accountId) => ({ accountId, claims: () => ({ sub: accountId, ...claims(accountId) }) }),
    extraTokenClaims: () => ({ ...extra }),
    features: {
      clientCredentials: { enabled: true },
      rpInitiatedLogout: { enabled: true },
      resourceIndicators: {
        enabled: true,
        getResourceServerInfo: (_, audience) => ({ scope: 'api', audience, accessTokenFormat: 'jwt' }),
      },
    },
  });
  const respond = provider.callback();
  let answer: RequestListener = (request, response) => void respond(request, response);
  const requests: string[] = [];
  server.on('request', (request, response) => {
    requests.push(request.url ?? '');
    answer(request, response);
  });
  return {
    issuer,
    audience: AUDIENCE,
    clientId,
    clientSecret,
    accessToken: async (wanted, resource = AUDIENCE) => {
      extra = wanted;
      const response = await fetch(`${issuer}/token`, {
        method: 'POST',
        headers: { Authorization: `Basic ${Buffer.from(`${clientId}:${clientSecret}`).toString('base64')}` },
        body: new URLSearchParams({ grant_type: 'client_credentials', resource, scope: 'api' }),
      });
      const { access_token, ...rest } = (await response.json()) as { access_token?: string };
      if (access_token === undefined) throw new Error(JSON.stringify(rest));
      return access_token;
    },
    sign: (claims) =>
      new SignJWT({ iss: issuer, sub: 'somebody', exp: Math.floor(Date.now() / 1000) + 3600, ...claims })
        .setProtectedHeader({ alg: 'RS256', kid: 'first' })
        .sign(privateKey),
    requests,
    replace: (listener) => (answer = listener),
    stop: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}
