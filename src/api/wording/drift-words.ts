// These constants are separate from the schemas, so that the CLI can use them without loading the schema library.

export const DRIFT_SEVERITIES = ['critical', 'warning', 'info'] as const;

export const DRIFT_KIND_WORDS = [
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

/** The actions that change a provider to match ippool. They resolve `missing`, `unmanaged`, and `tag_mismatch`, respectively. */
export const DRIFT_ACTIONS = ['create_subnet', 'delete_subnet', 'tag_subnet'] as const;
/** Maximum number of proposals that one request makes from drift. */
export const PROPOSAL_LIMIT = 200;
export const REMEDIES = ['import', 'link', 'unlink', 'correct', 'adopt', 'decline', 'release'] as const;
export const DRIFT_STATUSES = ['open', 'ignored', 'all'] as const;

/** Maximum number of drifts that one request remedies, and of those that its response lists for each outcome. */
export const REMEDY_LIMIT = 1000;

/** The provider that ippool creates by itself to store the sightings of agents. */
export const AGENTS_PROVIDER = 'ippool-agents';

/** Returns the tags of an observed resource, without the internal tags that ippool stores with an agent's sighting. */
export function shownTagsOf({
  provider,
  tags,
}: {
  readonly provider: string;
  readonly tags: Readonly<Record<string, string>>;
}): Record<string, string> {
  const isShown = (key: string) => provider !== AGENTS_PROVIDER || key === 'host';
  return Object.fromEntries(Object.entries(tags).filter(([key]) => isShown(key)));
}

/** Says how to end a conflict at an allocated address. @param rival whether the other device is a VM that ippool knows */
export function conflictRemedyOf(ip: string, rival: 'guest' | 'device'): string {
  return rival === 'guest'
    ? `Remove ${ip} from the network configuration of the guest that does not own it`
    : 'Give that device or the VM another address, or correct the MAC of the VM';
}
