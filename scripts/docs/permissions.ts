import { isPermitted } from '../../src/core/access/permissions.ts';
import { ALL_ROLES, type Role } from '../../src/core/access/roles.ts';
import type { Endpoint } from '../../src/api/endpoints.ts';

/** The roles that may make a call; undefined if it needs no token. */
export function rolesOf({ operation }: Endpoint): Role[] | undefined {
  return operation.permission === 'public' ? undefined : ALL_ROLES.filter((role) => isPermitted({ role }, operation));
}

/** Whether a token with `--own` may make a call, provided that its role may. */
export function isForOwnTokens({ operation }: Endpoint): boolean {
  return isPermitted({ role: 'allocator', host: 'hv-1' }, operation);
}
