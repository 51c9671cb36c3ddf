import type { OidcSettings } from '../../../src/config/oidc-settings.ts';
import type { OidcSite } from '../../support/oidc.ts';
import type { Node } from './node.ts';

/** People who sign in with OpenID Connect. Only they can approve a proposal or end a session. */
export interface Users {
  readonly settings: OidcSettings;
  /** Returns a token that serves as an access token and as the ID token of a session. */
  signIn(user: string): Promise<string>;
  /** Resolves when a node has the keys of the provider. */
  greet(node: Node): Promise<void>;
}

export function usersOf({ issuer, clientId, clientSecret, sign }: OidcSite): Users {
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
      browser: { clientId, clientSecret, publicUrl: 'http://localhost/' },
    },
    signIn,
    greet: async (node) => {
      const headers = { authorization: `Bearer ${await signIn('alice')}` };
      const { status, body } = await node.send({ method: 'GET', url: '/api/v1/networks', headers });
      if (status !== 200) throw new Error(`A user cannot sign in: ${JSON.stringify(body)}`);
    },
  };
}
