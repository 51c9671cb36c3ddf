import type { OidcSettings } from '../../../src/config/oidc-settings.ts';
import type { OidcSite } from '../../support/oidc.ts';
import type { Json, Node } from './node.ts';
import type { Patches } from './patches.ts';

/** People who sign in with OpenID Connect. Only they can approve a proposal or end a session. */
export interface Users {
  readonly settings: OidcSettings;
  /** Returns a token that serves as an access token and as the ID token of a session. */
  signIn(user: string): Promise<string>;
  /** Resolves when a node has the keys of the provider. */
  greet(node: Node): Promise<void>;
}

export interface IdentityProvider extends OidcSite {
  /** Its configuration and its keys, by their URLs. */
  readonly documents: ReadonlyMap<string, unknown>;
}

/** @param callback where a browser would return to */
export async function startIdentityProvider(callback: string): Promise<IdentityProvider> {
  const provider = await (await import('../../support/oidc.ts')).startProvider(callback);
  const read = async (url: string): Promise<Json> => (await fetch(url, { headers: { connection: 'close' } })).json();
  const url = `${provider.issuer}/.well-known/openid-configuration`;
  const configuration = await read(url);
  const documents = new Map([
    [url, configuration],
    [configuration.jwks_uri, await read(configuration.jwks_uri)],
  ]);
  return { ...provider, documents };
}

/**
 * Nodes get the provider's documents without a socket. On a busy machine, a request could time out, or meet an idle connection just
 * as the provider closes it, and a node whose time stands still never tries again.
 */
export function usersOf(
  { issuer, clientId, clientSecret, sign, documents }: IdentityProvider,
  patches: Patches,
): Users {
  patches.add(
    globalThis,
    'fetch',
    (real) => async (url: string, options?: RequestInit) =>
      documents.has(url) ? Response.json(documents.get(url)) : real(url, options),
  );
  let sessions = 0;
  const signIn = (sub: string) => sign({ sub, aud: clientId, roles: ['admin', 'approver'], jti: String(++sessions) });
  return {
    settings: {
      issuer,
      audience: clientId,
      roleClaim: 'roles',
      roles: undefined,
      tenantClaim: undefined,
      identityClaims: ['sub'],
      browser: { clientId, clientSecret, publicUrl: 'http://localhost/', scopes: [] },
    },
    signIn,
    greet: async (node) => {
      const headers = { authorization: `Bearer ${await signIn('alice')}` };
      const { status, body } = await node.send({ method: 'GET', url: '/api/v1/networks', headers });
      if (status !== 200) throw new Error(`A user cannot sign in: ${JSON.stringify(body)}`);
    },
  };
}
