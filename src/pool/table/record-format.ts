// What the bytes of a record mean; {@link ./allocation-records.ts} draws them.

/** Optional facts, numbered from 1 in this order; the most common one comes first. */
export const FACTS = [
  'hostname',
  'expires_at',
  'more',
  'nic',
  'key',
  'mac',
  'description',
  'tags',
  'ttl',
  'prefix_length',
  'missing_since',
  'id',
  'network',
  'host',
  'migrating_to',
  'allocated_by',
  'floating',
  'meta',
  'epoch',
  'linked_uuid',
  'lifetime',
] as const;
export type Fact = (typeof FACTS)[number];

export const NUMBER_OF = Object.fromEntries(FACTS.map((fact, index) => [fact, index + 1])) as Readonly<
  Record<Fact, number>
>;

/** Among the bits of the facts of a record, each at its number: one of its texts has two bytes for each character. */
export const WIDE = 1 << 30;

export const OFFSET_LENGTH = 0x1f;
export const IS_RANGE = 0x20;
/** The owner has a NIC or a key. */
export const HAS_OWNER_FACTS = 0x40;
export const HAS_ID = 0x80;
