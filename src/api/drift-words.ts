// Not in the file of the schemas, so that the command line has them without the schema library.

export const DRIFT_SEVERITIES = ['critical', 'warning', 'info'] as const;

export const DRIFT_KINDS = [
  'overlap',
  'cidr_mismatch',
  'mac_mismatch',
  'in_use_but_free',
  'unmanaged',
  'missing',
  'moved',
  'unseen',
  'unlinked',
  'name_mismatch',
  'tag_mismatch',
  'declined',
  'default_network',
] as const;

/** What makes a provider follow the plan: for `missing`, `unmanaged`, and `tag_mismatch`. */
export const DRIFT_ACTIONS = ['create_subnet', 'delete_subnet', 'tag_subnet'] as const;
/** Proposals that one request makes from drift. */
export const PROPOSAL_LIMIT = 200;
export const REMEDIES = ['import', 'link', 'unlink', 'correct', 'adopt', 'decline', 'release'] as const;
export const DRIFT_STATUSES = ['open', 'ignored', 'all'] as const;

/** Maximum number of drifts that one request remedies, and of those that its response lists for each outcome. */
export const REMEDY_LIMIT = 1000;

/** The tags of an observed resource, without those in which ippool keeps its own notes about a sighting of an agent. */
export function shownTagsOf({
  provider,
  tags,
}: {
  readonly provider: string;
  readonly tags: Readonly<Record<string, string>>;
}): Record<string, string> {
  const isShown = (key: string) => provider !== 'ippool-agents' || key === 'host';
  return Object.fromEntries(Object.entries(tags).filter(([key]) => isShown(key)));
}
