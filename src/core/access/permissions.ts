import { ALL_ROLES, type Role } from './roles.ts';

/** The roles that have each permission. Every operation in api/operations/ names the permission that it requires. */
export const ROLES_BY_PERMISSION = {
  /** Needs no token: the probes and the OpenAPI documents. */
  public: ALL_ROLES,
  watch: ['viewer', 'approver', 'auditor', 'allocator', 'operator', 'admin'],
  read: ['viewer', 'approver', 'allocator', 'operator', 'admin'],
  audit: ['auditor', 'operator', 'admin'],
  allocate: ['allocator', 'operator', 'admin'],
  operate: ['operator', 'admin'],
  review: ['approver', 'operator', 'admin'],
  approve: ['approver', 'admin'],
  backup: ['backup', 'admin'],
  admin: ['admin'],
} as const satisfies Readonly<Record<string, readonly Role[]>>;

export type Permission = keyof typeof ROLES_BY_PERMISSION;

/** Who may call an operation. */
export interface AccessRule {
  readonly permission: Permission;
  /**
   * Whether a token that is limited to the allocations of one host may call it. Set it only if the response neither shows nor
   * counts the allocations of other hosts.
   */
  readonly allowsHostTokens?: boolean;
  /** The permission that a host token needs instead of `permission`, because its call affects only its own host. */
  readonly hostPermission?: Permission;
}

interface Caller {
  readonly role: Role;
  /** A signed-in user who has the role `approver` in addition to `role`. */
  readonly isApprover?: boolean | undefined;
  /** The host to whose allocations the caller is limited, if any. */
  readonly host?: string | undefined;
}

export function isPermitted({ role, isApprover, host }: Caller, rule: AccessRule): boolean {
  const { permission, allowsHostTokens, hostPermission = permission } = rule;
  if (permission === 'public') return true;
  const roles: readonly Role[] = ROLES_BY_PERMISSION[host === undefined ? permission : hostPermission];
  const hasRole = roles.includes(role) || (isApprover === true && roles.includes('approver'));
  return hasRole && (host === undefined || allowsHostTokens === true);
}
