// These constants are separate from the schemas, so that the CLI can use them without loading the schema library.

export const PROPOSAL_STATUS_WORDS = [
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

/** How many approvals a policy requires. The index of each word is the number of approvers. */
export const APPROVAL_WORDS = ['none', 'one', 'two'] as const;
