import { userLabelsOf } from '../../own-labels.ts';
import type { AttributesSpec } from '../decide/update.ts';
import type { Attributes } from './attributes.ts';

/**
 * What people have written about an allocation, as a change that makes another allocation say the same. These *notes* follow a NIC to its
 * next address. Names are not among them, because they belong to the VM.
 */
export function allocationNotesOf({ description, tags, meta }: Attributes) {
  const { role = null, purpose = null, environment = null } = meta ?? {};
  return {
    description: description ?? null,
    tags: tags ?? null,
    meta: { role, purpose, environment, labels: userLabelsOf(meta) },
  } satisfies AttributesSpec;
}
