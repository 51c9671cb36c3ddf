import { parseRole, type Role, ROLES } from '../access/roles.ts';
import { PoolError } from '../errors.ts';
import { parseUrl } from './setting-parsers.ts';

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
  /** The claims that identify a person, in order of preference. */
  readonly identityClaims: readonly string[];
  /** If undefined, signing in with a browser is disabled. */
  readonly browser: BrowserSettings | undefined;
}

export interface BrowserSettings {
  readonly clientId: string;
  readonly clientSecret: string | undefined;
  /** The URL at which browsers reach this service. */
  readonly publicUrl: string;
}

/** Reads a setting, or returns undefined if it is not set. @throws PoolError `usage` when `parse` returns undefined */
type Read = <T>(name: string, parse: (text: string) => T | undefined, rule: string) => T | undefined;

const SECURE_RULE = 'must be an https URL, or an http URL on this machine';

/** @returns undefined without `oidc-issuer`. @throws PoolError `usage` */
export function oidcSettings(read: Read): OidcSettings | undefined {
  const name = (setting: string) => read(setting, (text) => (text === '' ? undefined : text), 'must not be empty');
  const issuer = read('oidc-issuer', parseSecureUrl, SECURE_RULE);
  const audience = name('oidc-audience');
  const clientId = name('oidc-client-id');
  const clientSecret = name('oidc-client-secret');
  const publicUrl = read('public-url', parsePublicUrl, `${SECURE_RULE}, without a user, a query, or a fragment`);
  const roleClaim = name('oidc-role-claim');
  const tenantClaim = name('oidc-tenant-claim');
  const identityClaims = read('oidc-identity-claim', parseClaims, 'must be names of claims, separated by commas');
  const roles = read(
    'oidc-roles',
    parseRoles,
    `must be group=role, separated by commas; roles are ${ROLES.join(', ')}`,
  );
  const others = {
    'oidc-audience': audience,
    'oidc-client-id': clientId,
    'oidc-roles': roles,
    'oidc-tenant-claim': tenantClaim,
    'oidc-identity-claim': identityClaims,
  };
  if (issuer === undefined) {
    const [alone] = Object.entries(others).find(([, value]) => value !== undefined) ?? [];
    if (alone !== undefined) throw missing('oidc-issuer', alone);
    return undefined;
  }
  if (audience === undefined) throw missing('oidc-audience', 'oidc-issuer');
  if (clientId !== undefined && publicUrl === undefined) throw missing('public-url', 'oidc-client-id');
  const browser = clientId === undefined || publicUrl === undefined ? undefined : { clientId, clientSecret, publicUrl };
  return {
    issuer,
    audience,
    roleClaim: roleClaim ?? 'roles',
    roles,
    tenantClaim,
    identityClaims: identityClaims ?? ['sub'],
    browser,
  };
}

function parseSecureUrl(text: string): string | undefined {
  const url = parseUrl(text);
  if (url === undefined) return undefined;
  const { protocol, hostname } = new URL(url);
  return protocol === 'https:' || /^(?:localhost|127\.[\d.]+|\[::1\])$/.test(hostname) ? url : undefined;
}

function parsePublicUrl(text: string): string | undefined {
  const url = parseSecureUrl(text);
  if (url === undefined) return undefined;
  const { href, origin, pathname } = new URL(url);
  return href === `${origin}${pathname}` ? url : undefined;
}

function parseClaims(text: string): string[] | undefined {
  const names = text.split(',').map((name) => name.trim());
  return names.includes('') ? undefined : names;
}

function parseRoles(text: string): ReadonlyMap<string, Role> | undefined {
  const roles = new Map<string, Role>();
  for (const pair of text.split(',')) {
    const [, group, name = ''] = /^\s*(.+)=([^=]+?)\s*$/.exec(pair) ?? [];
    const role = parseRole(name);
    if (group === undefined || role === undefined) return undefined;
    roles.set(group, role);
  }
  return roles;
}

function missing(setting: string, by: string): PoolError {
  return new PoolError('usage', `--${setting} is missing: --${by} requires it`, { field: setting });
}
