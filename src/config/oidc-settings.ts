import type { Role } from '../core/access/roles.ts';
import { PoolError } from '../base/errors.ts';
import type { SettingValues } from './setting-values.ts';

/** How people sign in: with the OpenID Connect provider of the site. */
export interface OidcSettings {
  readonly issuer: string;
  /** The audience (`aud`) that access tokens for this service must have. */
  readonly audience: string;
  readonly roleClaim: string;
  /** Maps the groups in the role claim to roles. If undefined, the claim contains role names. */
  readonly roles: ReadonlyMap<string, Role> | undefined;
  /** The claim that names a user's tenant. If undefined, users see the networks of all tenants. */
  readonly tenantClaim: string | undefined;
  /** The claims that identify a person, in order of preference. If undefined, the kind of token decides. */
  readonly identityClaims: readonly string[] | undefined;
  /** If undefined, signing in with a browser is disabled. */
  readonly browser: BrowserSettings | undefined;
}

export interface BrowserSettings {
  readonly clientId: string;
  readonly clientSecret: string | undefined;
  /** The URL at which browsers reach this service. */
  readonly publicUrl: string;
  /** The scopes to request besides the usual ones. */
  readonly scopes: readonly string[];
}

const NEED_ISSUER = [
  'oidc-audience',
  'oidc-client-id',
  'oidc-roles',
  'oidc-tenant-claim',
  'oidc-identity-claim',
  'oidc-scopes',
] as const;

/** @returns undefined without `oidc-issuer`. @throws PoolError `usage` */
export function oidcSettings(values: SettingValues): OidcSettings | undefined {
  const issuer = values.get('oidc-issuer');
  const audience = values.get('oidc-audience');
  const clientId = values.get('oidc-client-id');
  const clientSecret = values.get('oidc-client-secret');
  const publicUrl = values.get('public-url');
  const scopes = values.get('oidc-scopes');
  const claims = {
    roleClaim: values.get('oidc-role-claim'),
    tenantClaim: values.get('oidc-tenant-claim'),
    identityClaims: values.get('oidc-identity-claim'),
    roles: values.get('oidc-roles'),
  };
  if (issuer === undefined) {
    const alone = NEED_ISSUER.find((name) => values.given(name) !== undefined);
    if (alone !== undefined) throw missing('oidc-issuer', alone);
    return undefined;
  }
  if (audience === undefined) throw missing('oidc-audience', 'oidc-issuer');
  if (clientId !== undefined && publicUrl === undefined) throw missing('public-url', 'oidc-client-id');
  const browser =
    clientId === undefined || publicUrl === undefined ? undefined : { clientId, clientSecret, publicUrl, scopes };
  return { issuer, audience, ...claims, browser };
}

function missing(setting: string, by: string): PoolError {
  return new PoolError('usage', `--${setting} is missing: --${by} requires it`, { field: setting });
}
