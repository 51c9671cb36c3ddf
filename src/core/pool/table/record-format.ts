// The constants of the record format. {@link ./allocation-records.ts} shows the layout.

/** The optional fields ("facts") of a record, numbered from 1 in this order. The most common comes first. */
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
  'running_since',
] as const;
export type RecordFact = (typeof FACTS)[number];

export const NUMBER_OF = Object.fromEntries(FACTS.map((fact, index) => [fact, index + 1])) as Readonly<
  Record<RecordFact, number>
>;

/** In a record's bit mask of facts, this bit means that one of its texts has two bytes per character. */
export const WIDE = 1 << 30;

export const OFFSET_LENGTH = 0x1f;
export const IS_RANGE = 0x20;
/** Set if the owner has a NIC name or an idempotency key. */
export const HAS_OWNER_FACTS = 0x40;
export const HAS_ID = 0x80;
