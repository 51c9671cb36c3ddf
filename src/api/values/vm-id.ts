// Not in schema.ts, so that the importer can check an ID without loading the schema library.

/** Path segments of other routes below /api/v1/ip/, and therefore not valid as ids of VMs. */
export const ROUTE_WORDS = ['allocate', 'allocations', 'release', 'release-by-ip', 'stats'] as const;

export const VM_ID = new RegExp(
  `^(?!(?:${ROUTE_WORDS.join('|')})$)[A-Za-z0-9_+~{}](?:[A-Za-z0-9._:@+~{}-]{0,126}[A-Za-z0-9_+~{}])?$`,
);
