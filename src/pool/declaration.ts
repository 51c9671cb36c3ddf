import { PoolError } from '../errors.ts';
import type { Attributes } from './attributes.ts';
import type { MetadataChange } from './metadata.ts';

// A declaration lists all NICs of a VM. It marks their allocations with a label, because a later declaration may release only those.

type Labels = Readonly<Record<string, string>>;

/** Its value is the position of the NIC in the declaration, from 0. */
const LABEL = 'ippool/nic';
/** Its value names the instance that declared the VM last, such as one resource in the state of Terraform. */
const INSTANCE = 'ippool/instance';
/** The limit of the API; an allocation with more labels could not be imported from its own export. */
const MAX_LABELS = 32;

/** The position of an allocation's NIC in its VM's declaration; undefined if no declaration has listed it. */
export function declaredPosition({ meta }: Attributes): number | undefined {
  const text = meta?.labels?.[LABEL];
  return text !== undefined && /^\d{1,3}$/.test(text) ? Number(text) : undefined;
}

/** The change that marks an allocation as declared. @throws PoolError `invalid_request` if it has no room for another label */
export function markDeclared({ meta }: Attributes, position: number): MetadataChange {
  return { labels: withLabel(meta?.labels, LABEL, String(position), `nics[${position}]`) };
}

/** The instance that declared an allocation last; undefined if no declaration has named one. */
export function instanceOf({ meta }: Attributes): string | undefined {
  return meta?.labels?.[INSTANCE];
}

/** The labels of an allocation that an instance has declared. @throws PoolError `invalid_request` if there is no room for another label */
export function withInstance(labels: Labels | undefined, instance: string): Labels {
  return withLabel(labels, INSTANCE, instance, 'instance');
}

/** The change that removes the marks of a declaration; undefined if there are none. */
export function unmarkDeclared(attributes: Attributes): MetadataChange | undefined {
  if (declaredPosition(attributes) === undefined && instanceOf(attributes) === undefined) return undefined;
  const { [LABEL]: _position, [INSTANCE]: _instance, ...labels } = attributes.meta?.labels ?? {};
  return { labels };
}

function withLabel(before: Labels | undefined, name: string, value: string, field: string): Labels {
  const labels = { ...before, [name]: value };
  if (Object.keys(labels).length <= MAX_LABELS) return labels;
  const text = `An address of this VM has ${MAX_LABELS} labels, and declaring it adds the label ${name}: remove one of its labels`;
  throw new PoolError('invalid_request', text, { field });
}
