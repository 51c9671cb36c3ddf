// Not in the file of the schemas, so that the command line has them without the schema library.

export const PROPOSAL_STATUSES = [
  'pending',
  'approved',
  'running',
  'done',
  'failed',
  'half_done',
  'rejected',
  'withdrawn',
  'expired',
] as const;

export const ACTION_KINDS = [
  'create_subnet',
  'delete_subnet',
  'tag_subnet',
  'add_range',
  'remove_range',
  'delete_network',
  'purge_network',
  'release_addresses',
] as const;

/** The index is the number of people. */
export const APPROVALS = ['none', 'one', 'two'] as const;
