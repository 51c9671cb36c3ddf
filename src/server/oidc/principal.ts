import { parseRole, type Role, ROLES } from '../../core/access/roles.ts';
import { PoolError } from '../../base/errors.ts';

/** The names of the claims that determine a user's role, tenant, and identity. */
export interface ClaimNames {
  /** The claim with the roles or groups. A dot selects a nested claim, as in `realm_access.roles`. */
  readonly role: string;
  /** Maps each group to a role. If undefined, the claim contains ippool's own role names. */
  readonly roles: ReadonlyMap<string, Role> | undefined;
  /** The claim with the tenant. If undefined, users see the networks of all tenants. */
  readonly tenant?: string | undefined;
  /** The claims that identify a person. The first one that a token has is used. See {@link defaultClaimOf} for the default. */
  readonly identity?: readonly string[] | undefined;
}

export interface Principal {
  /** The name that the history records. It starts with `oidc:`, which no API token's name can. */
  readonly actor: string;
  /**
   * The issuer and the subject (or the configured claim), which are the only stable identifier of a person (OpenID Connect Core 1.0,
   * section 5.7). Absent if the token belongs to a program.
   */
  readonly person?: string;
  /** Other identities under which stored tokens, proposals, and approvals may know this person. */
  readonly behind?: readonly string[];
  readonly role: Role;
  /** Set if the user has the role `approver` in addition to `role`. */
  readonly isApprover?: true;
  /** The tenant whose networks the user may see. Undefined means all networks. An admin belongs to no tenant. */
  readonly tenant?: string;
}

type Claims = Readonly<Record<string, unknown>>;

const MISSING = 'is missing. If the provider sends it only for a certain scope, add that scope to --oidc-scopes';

/**
 * Determines a user's identity and rights from the claims of a token. Of several roles, the most privileged one applies, and `approver` is
 * granted in addition.
 *
 * @throws PoolError `forbidden` if the claims have no role or no identity, or if a tenant is required and they do not have exactly one
 */
export function principalOf(claims: Claims, names: ClaimNames): Principal {
  const actor = `oidc:${nameIn(claims)}`;
  const values = textsOf(claimAt(claims, names.role));
  const roles = values.map((value) => (names.roles ? names.roles.get(value) : parseRole(value)));
  const role = ROLES.findLast((each) => roles.includes(each));
  if (role === undefined) {
    const found =
      values.length === 0 ? MISSING : `contains no value that maps to a role: ${values.join(', ').slice(0, 200)}`;
    throw new PoolError('forbidden', `${actor} has no role: the claim ${names.role} ${found}`, { actor });
  }

  const person = identityOf(claims, names, actor);
  const behind = person === undefined ? [] : formerIdentitiesOf(claims, person);
  const isApprover = role !== 'approver' && roles.includes('approver');
  const caller = {
    actor,
    ...(person !== undefined && { person }),
    ...(behind.length > 0 && { behind }),
    role,
    ...(isApprover && { isApprover }),
  };
  if (names.tenant === undefined || role === 'admin') return caller;

  const [tenant, another] = textsOf(claimAt(claims, names.tenant));
  if (tenant !== undefined && another === undefined) return { ...caller, tenant };
  const found = another === undefined ? MISSING : 'contains more than one value';
  throw new PoolError('forbidden', `${actor} has no tenant: the claim ${names.tenant} ${found}`, { actor });
}

/**
 * Returns `ISSUER#SUBJECT`, which is unambiguous because no issuer contains `#`. Returns undefined for a program: a token that a client
 * obtained for itself has the client's ID as its subject (RFC 9068, section 2.2; Okta puts the client's ID in `cid`).
 */
function identityOf(claims: Claims, names: ClaimNames, actor: string): string | undefined {
  const identity = names.identity ?? [defaultClaimOf(claims)];
  const { iss, sub, client_id, azp, cid } = claims;
  if (typeof iss !== 'string' || typeof sub !== 'string' || [client_id, azp, cid].includes(sub)) return undefined;
  const value = identity.map((name) => claimAt(claims, name)).find((each) => typeof each === 'string' && each !== '');
  if (typeof value === 'string') return `${iss}#${value}`;
  // Refuse the token instead of treating its user as a program. Otherwise the user could propose a change with this token, and then approve
  // that change with another token that has the claim.
  const text = `${actor} has no identity: the claim ${identity.join(' or ')} is missing. Add it to the token, or change --oidc-identity-claim`;
  throw new PoolError('forbidden', text, { actor });
}

/**
 * Returns the claim that a person's access tokens and ID tokens have in common. Okta's access tokens have the login in `sub`, and the
 * user's ID in `uid`; its ID tokens have that ID in `sub`. Entra ID has another `sub` for each application. Other providers use these
 * claims for other things, such as an ID of the token, so a second claim must show the provider.
 */
function defaultClaimOf({ cid, uid, tid, oid }: Claims): string {
  const areTexts = (...values: unknown[]) => values.every((value) => typeof value === 'string' && value !== '');
  if (areTexts(cid, uid)) return 'uid';
  return areTexts(tid, oid) ? 'oid' : 'sub';
}

/** Returns the identities that release 1.2.0, which used `sub`, may have stored instead. `idp` marks Okta's ID token, which names the login. */
function formerIdentitiesOf({ iss, sub, idp, preferred_username }: Claims, person: string): string[] {
  const subjects = textsOf(idp === undefined ? sub : [sub, preferred_username]);
  return subjects.map((subject) => `${String(iss)}#${subject}`).filter((identity) => identity !== person);
}

/** Returns the user name in ASCII, for headers and logs. The Buffer round trip replaces lone surrogates, which encodeURI refuses. */
function nameIn({ preferred_username, email, sub }: Claims): string {
  const [name = ''] = [preferred_username, email, sub].flatMap(textsOf).filter((text) => text !== '');
  return encodeURI(Buffer.from(name).toString()).slice(0, 120);
}

function claimAt(claims: Claims, path: string): unknown {
  // A claim's name may itself contain dots, such as https://example.com/roles.
  if (Object.hasOwn(claims, path)) return claims[path];
  let value: unknown = claims;
  for (const name of path.split('.')) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return undefined;
    value = (value as Claims)[name];
  }
  return value;
}

function textsOf(value: unknown): string[] {
  return (Array.isArray(value) ? value : [value]).filter((each) => typeof each === 'string');
}
