import { PoolError } from '../errors.ts';
import type { Attributes } from './attributes.ts';
import type { MetadataChange } from './metadata.ts';

// A declaration lists all NICs of a VM. It marks their allocations with a label, because a later declaration may release only those.

/** Its value is the position of the NIC in the declaration, from 0. */
const LABEL = 'ippool/nic';
/** The limit of the API; an allocation with more labels could not be imported from its own export. */
const MAX_LABELS = 32;

/** The position of an allocation's NIC in its VM's declaration; undefined if no declaration has listed it. */
export function declaredPosition({ meta }: Attributes): number | undefined {
  const text = meta?.labels?.[LABEL];
  return text !== undefined && /^\d{1,3}$/.test(text) ? Number(text) : undefined;
}

/** The change that marks an allocation as declared. @throws PoolError `invalid_request` if it has no room for another label */
export function markDeclared({ meta }: Attributes, position: number): MetadataChange {
  const labels = { ...meta?.labels, [LABEL]: String(position) };
  if (Object.keys(labels).length <= MAX_LABELS) return { labels };
  const text = `An address of this VM has ${MAX_LABELS} labels, and declaring it adds the label ${LABEL}: remove one of its labels`;
  throw new PoolError('invalid_request', text, { field: `nics[${position}]` });
}

/** The change that removes the mark; undefined if there is none. */
export function unmarkDeclared(attributes: Attributes): MetadataChange | undefined {
  if (declaredPosition(attributes) === undefined) return undefined;
  const { [LABEL]: _, ...labels } = attributes.meta?.labels ?? {};
  return { labels };
}
