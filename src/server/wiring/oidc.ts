import type { Logger } from 'pino';
import type { TokenTable } from '../../core/access/token-table.ts';
import type { OidcSettings } from '../../config/oidc-settings.ts';
import type { AppOptions } from '../http/app-options.ts';
import { OidcLogin } from '../oidc/login.ts';
import { Authenticator } from '../oidc/authenticator.ts';
import { IdentityWatch } from '../oidc/identity-watch.ts';
import { OidcProvider } from '../oidc/provider.ts';
import type { Tokens } from '../../core/tokens.ts';

interface SigningInOptions {
  readonly tokens: TokenTable;
  readonly useCase: Tokens;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: Logger;
}

/** Creates the authenticator for OpenID Connect users and, if a public URL is set, the sign-in for browsers. */
export function signingIn(
  { issuer, audience, roleClaim, roles, tenantClaim, identityClaims, browser }: OidcSettings,
  { tokens, useCase, now, log }: SigningInOptions,
): { readonly authenticator: Authenticator; readonly login: AppOptions['login'] } {
  const { clientId, clientSecret } = browser ?? {};
  const provider = new OidcProvider(
    { issuer, clientId: clientId ?? audience, clientSecret },
    { log, elapsed: () => performance.now() },
  );
  provider.start(); // reports a wrong issuer now, instead of at the first sign-in
  const names = { role: roleClaim, roles, tenant: tenantClaim, identity: identityClaims };
  const authenticator = new Authenticator(
    provider,
    { audience, clientId },
    names,
    now,
    tokens.signOuts,
    new IdentityWatch(log),
  );
  if (!browser) return { authenticator, login: undefined };
  return { authenticator, login: { login: new OidcLogin(provider, browser), authenticator, tokens: useCase } };
}
