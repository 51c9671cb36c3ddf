import { type Role, ROLES } from '../../src/access/roles.ts';
import { isOpen, isPermitted, type OperationId } from '../../src/access/rules.ts';
import type { Endpoint } from '../../src/api/endpoints.ts';
import { CLASS_OF } from '../../src/http/limits/classes.ts';

/** The roles that may make a call; undefined if it needs no token. */
export function rolesOf({ id }: Endpoint): Role[] | undefined {
  return isOpen(id as OperationId) ? undefined : ROLES.filter((role) => isPermitted({ role }, id as OperationId));
}

/** Whether a token with `--own` may make a call, provided that its role may. */
export function isForOwnTokens({ id }: Endpoint): boolean {
  return isPermitted({ role: 'allocator', host: 'hv-1' }, id as OperationId);
}

export function rateClassOf({ id }: Endpoint): string | undefined {
  return CLASS_OF[id as OperationId];
}
