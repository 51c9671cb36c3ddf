import type { JoinState } from '../../access/events.ts';
import { isPermitted } from '../../access/permissions.ts';
import type { Role } from '../../access/roles.ts';
import { PoolError } from '../../../base/errors.ts';
import type { IsAbandoned } from '../../../base/timing/time-slicer.ts';

/** Describes a request: its caller, its ID, and what the caller may see. Every use case takes a scope as an argument. */
export interface Scope {
  readonly actor: string;
  readonly requestId: string;
  /** The OIDC issuer and subject of the signed-in user. Undefined if the caller is not a person, and so cannot approve anything. */
  readonly person?: string | undefined;
  /** The people who have had the secret of the caller's token, because they created or rotated it; or other identities of `person`. */
  readonly behind?: readonly string[] | undefined;
  /** The caller's role. Undefined if no token is required, or if the caller is not a client of the service. */
  readonly role?: Role | undefined;
  /** Whether the caller is a person who has the role `approver` in addition to `role`. */
  readonly isApprover?: boolean | undefined;
  /**
   * The IDs of the networks that the caller may see and change, or undefined for all networks. They are IDs so that the limit also applies
   * to the history of a network that no longer exists.
   */
  readonly networks?: ReadonlySet<string> | undefined;
  /** Limits the caller to the networks of this tenant, in addition to the limit of `networks`. Undefined if there is no such limit. */
  readonly tenant?: string | undefined;
  /** Limits the caller to seeing, changing, and allocating for the VMs of this host. Undefined if there is no such limit. */
  readonly host?: string | undefined;
  /** Present if the caller has a join token; `token` is its ID. */
  readonly join?: (JoinState & { readonly token: string }) | undefined;
  /** Tells whether the client has left. It is set only for requests that change nothing, so a change is never stopped halfway. */
  readonly isAbandoned?: IsAbandoned | undefined;
  /** Set for a request that came over a connection, and may release addresses or start a VM. */
  readonly sender?: Sender | undefined;
  /** Set for a read in a cluster. */
  readonly catchUp?: CatchUp | undefined;
}

/** The client of a start or a release. If it has timed out, the VM may since have started or ended, even through another node. */
export interface Sender {
  /** Returns a promise if the process has stalled, and must read the connection before {@link hasGivenUp} is reliable. */
  refresh(): Promise<void> | undefined;
  /** Whether the request was delayed and its connection has closed. It is false for a client that merely does not wait for the response. */
  hasGivenUp(): boolean;
}

/** A node's attempt to catch up with the cluster before it answers a read. */
export interface CatchUp {
  /** The barrier that began when the request arrived. */
  readonly barrier: Promise<void>;
  /** Whether the read went ahead although the barrier had not succeeded. */
  readonly isStale: boolean;
}

/** Returns the identities of the signed-in user, or else the people who have had the secret of the caller's token. Undefined if none are known. */
export function peopleOf({ person, behind }: Scope): readonly string[] | undefined {
  return person === undefined ? behind : [person, ...(behind ?? [])];
}

/** Whether a scope is limited to certain networks, to a tenant, or to a host. */
export function isLimited({ networks, tenant, host }: Pick<Scope, 'networks' | 'tenant' | 'host'>): boolean {
  return (networks ?? tenant ?? host) !== undefined;
}

/**
 * Whether a caller may learn the names of nodes, and of hosts that its own records do not name. An agent may, because the operator of its
 * host reads its messages.
 */
export function seesHosts(scope: Pick<Scope, 'networks' | 'tenant' | 'host'>): boolean {
  return scope.host !== undefined || !isLimited(scope);
}

/** Whether two scopes see the same networks and allocations. It is always false for two different tokens that are limited to networks. */
export function hasSameLimits(a: Scope, b: Scope): boolean {
  return a.networks === b.networks && a.tenant === b.tenant && a.host === b.host;
}

/** Whether two scopes have the same roles as well as the same limits. */
export function hasSameRights(a: Scope, b: Scope): boolean {
  return a.role === b.role && a.isApprover === b.isApprover && hasSameLimits(a, b);
}

/** What each field lets a request do that only an operator may. */
const OVERRIDES = { in_reservation: 'record an address in a reservation', force: 'force an address' } as const;

/** Guards a field that overrides what protects an address. @throws PoolError `forbidden` */
export function requireOverrideAccess({ role, isApprover, host, join }: Scope, field: keyof typeof OVERRIDES): void {
  if (!join && (role === undefined || isPermitted({ role, isApprover, host }, { permission: 'operate' }))) return;
  const text = `Only an operator or an admin may ${OVERRIDES[field]}: ask one, or choose another address`;
  throw new PoolError('forbidden', text, { field });
}

/**
 * Guards objects that belong to the whole site rather than to a tenant, network, or host.
 *
 * @param subject in the plural, for the message: `accounts`
 * @throws PoolError `forbidden` for a scope that sees less than everything
 */
export function requireWholeSite(scope: Scope, subject: string): void {
  if (!isLimited(scope)) return;
  const text = `This token is limited to certain networks, but ${subject} concern the whole site: use a token without this limit`;
  throw new PoolError('forbidden', text);
}
