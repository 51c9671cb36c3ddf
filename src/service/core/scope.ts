import type { Join } from '../../access/events.ts';
import type { Role } from '../../access/roles.ts';
import { PoolError } from '../../errors.ts';
import type { IsAbandoned } from '../../time-slicer.ts';

/** Who sends a request, its id, and what it may see; an argument of every use case. */
export interface Scope {
  readonly actor: string;
  readonly requestId: string;
  /** Issuer and subject of the person who has signed in; undefined: the caller is no person, and approves nothing. */
  readonly person?: string | undefined;
  /** The people who have had the secret of the caller's token, because they created or rotated it. */
  readonly behind?: readonly string[] | undefined;
  /** Undefined: nobody needs a token, or the caller is not a client of the service. */
  readonly role?: Role | undefined;
  /** A person who has the role `approver` besides that one. */
  readonly isApprover?: boolean | undefined;
  /**
   * Ids of the networks that the caller may see and change; undefined: all networks. Ids, so that it also applies to the
   * history of a network that no longer exists.
   */
  readonly networks?: ReadonlySet<string> | undefined;
  /** The tenant whose networks the caller may see and change, among `networks`; undefined: those of all. */
  readonly tenant?: string | undefined;
  /** The host whose VMs the caller may see and change; undefined: all. It allocates for no other host. */
  readonly host?: string | undefined;
  /** Present if the caller has a join token; `token` is its ID. */
  readonly join?: (Join & { readonly token: string }) | undefined;
  /** Only a request that changes nothing has it, so a change is never stopped halfway. */
  readonly isAbandoned?: IsAbandoned | undefined;
}

/** The people who control the caller; undefined: none are known. */
export function peopleOf({ person, behind }: Scope): readonly string[] | undefined {
  return person === undefined ? behind : [person];
}

/** Whether a scope sees less than everything. */
export function isLimited({ networks, tenant, host }: Pick<Scope, 'networks' | 'tenant' | 'host'>): boolean {
  return (networks ?? tenant ?? host) !== undefined;
}

/** Whether two scopes see the same networks and allocations. Those of two tokens with networks never do. */
export function hasSameLimits(a: Scope, b: Scope): boolean {
  return a.networks === b.networks && a.tenant === b.tenant && a.host === b.host;
}

/** Whether two scopes may also do the same. */
export function hasSameRights(a: Scope, b: Scope): boolean {
  return a.role === b.role && a.isApprover === b.isApprover && hasSameLimits(a, b);
}

/**
 * For what belongs to the whole site, and so to no tenant, network, or host.
 *
 * @param subject in the plural, for the message: `accounts`
 * @throws PoolError `forbidden` for a scope that sees less than everything
 */
export function requireWholeSite(scope: Scope, subject: string): void {
  if (!isLimited(scope)) return;
  const text = `This token is limited to certain networks, but ${subject} concern the whole site: use a token without this limit`;
  throw new PoolError('forbidden', text);
}
