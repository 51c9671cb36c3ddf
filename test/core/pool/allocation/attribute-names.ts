import type { Attributes } from '../../../../src/core/pool/allocation/attributes.ts';

export const ATTRIBUTE_NAMES = [
  'hostname',
  'mac',
  'description',
  'tags',
  'expires_at',
  'ttl',
  'prefix_length',
  'missing_since',
  'host',
  'migrating_to',
  'running_since',
  'epoch',
  'linked_uuid',
  'allocated_by',
  'floating',
  'lifetime',
  'meta',
] as const satisfies readonly (keyof Attributes)[];
