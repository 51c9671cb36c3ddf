import type { Attributes } from './attributes.ts';

/*
 * `missing_since` marks an allocation as a suspected leak, and starts the grace period after which reconcile may release it. Any sign that
 * the VM exists clears the mark. `merge` in ../decide/update.ts applies this rule to every change of an allocation.
 */

/** Part of a change that itself proves that the VM exists: the VM asks for its address, gets it from another owner, or is in a list. */
export const VM_EXISTS = { missing_since: null } as const;

/** The attributes that are set only for a VM that exists: by a start, a move, a migration, a link to a domain, or a renewal. */
const SIGNS_OF_LIFE = ['host', 'migrating_to', 'linked_uuid', 'ttl'] as const;

/** Whether a requested change clears the mark. An attribute also counts if it is set to its current value. */
export function isSignOfLife(change: { readonly [Name in keyof Attributes]?: unknown }): boolean {
  if (change.missing_since !== undefined) return change.missing_since === null;
  return SIGNS_OF_LIFE.some((name) => change[name] !== undefined && change[name] !== null);
}
