import { markOf, type MarksChange } from '../../own-labels.ts';
import type { Attributes } from './attributes.ts';

// A declaration is a request that lists all NICs of a VM. It sets marks (see ../../own-labels.ts) on the allocations of those NICs, because a
// later declaration may release only allocations that have these marks.

/** Removes the marks of a declaration. */
export const UNDECLARED: MarksChange = { position: null, instance: null } as const;

/** The position of an allocation's NIC in its VM's declaration; undefined if no declaration has listed it. */
export function declaredPosition({ meta }: Attributes): number | undefined {
  return markOf(meta, 'position');
}

/**
 * Returns the client instance, such as a Terraform resource, that last declared the allocation, or undefined if no declaration has named an
 * instance.
 */
export function instanceOf({ meta }: Attributes): string | undefined {
  return markOf(meta, 'instance');
}
