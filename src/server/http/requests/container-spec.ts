import { PoolError } from '../../../base/errors.ts';
import type { ContainerSpec } from '../../../features/ipam/networks/containers.ts';

/**
 * The settings that concern addresses, and are invalid for a container. `strategy` and `cooldown_policy` are ignored instead, because a
 * container's response always has values for them, and a client may send that response back.
 */
const OF_ADDRESSES: readonly string[] = [
  'gateway',
  'subnet_length',
  'ranges',
  'excluded',
  'excludedChanges',
  'unique_mac',
  'expires_at',
  'reserve_first',
  'reserve_last',
  'cooldown_seconds',
  'sticky_seconds',
  'max_addresses',
  'max_prefixes',
  'pools',
];

/** Picks the settings that apply to a container. @throws PoolError `invalid_request` for a setting that concerns addresses */
export function containerSpecOf<S extends ContainerSpec>({
  cidr,
  vrf,
  name,
  description,
  tags,
  tagChanges,
  meta,
  status,
  drain,
  ...rest
}: S) {
  const set = Object.entries(rest).find(([setting, value]) => OF_ADDRESSES.includes(setting) && !isEmpty(value));
  if (!set) {
    return { cidr, vrf, name, description, tags, tagChanges, meta, status, drain } as Pick<S, keyof ContainerSpec>;
  }
  const field = set[0] === 'excludedChanges' ? 'excluded_changes' : set[0];
  const text = `${field} cannot be set on a container, which provides no addresses: it has only a name, a description, tags, a status, and metadata`;
  throw new PoolError('invalid_request', text, { field });
}

function isEmpty(value: unknown): boolean {
  return !value || (Array.isArray(value) && value.length === 0);
}
