import { markOf, type MarksChange } from '../../marks.ts';
import type { Attributes } from './attributes.ts';

// A declaration lists all NICs of a VM. It marks their allocations, because a later declaration may release only marked allocations.

/** Removes the marks of a declaration. */
export const UNDECLARED: MarksChange = { position: null, instance: null } as const;

/** The position of an allocation's NIC in its VM's declaration; undefined if no declaration has listed it. */
export function declaredPosition({ meta }: Attributes): number | undefined {
  return markOf(meta, 'position');
}

/** The instance that declared an allocation last; undefined if no declaration has named one. */
export function instanceOf({ meta }: Attributes): string | undefined {
  return markOf(meta, 'instance');
}
