import { fieldLabelOf } from '../../api/wording/field-labels.ts';

/** The heading for the findings of each health rule. */
const TITLES: ReadonlyMap<string, string> = new Map([
  ['disputed_address', 'Addresses that were promised to two VMs'],
  ['duplicate_mac', 'VMs that share a MAC'],
  ['duplicate_name', 'VMs that share a DNS name'],
  ['special_use', 'Networks in a special-purpose range'],
  ['undersized', 'Networks that are nearly full'],
  ['long_drain', 'Networks that have been draining for long'],
  ['former_address', 'Former addresses of VMs that are gone'],
  ['unknown_host', 'Hypervisors without an agent'],
  ['guest_settings', 'Settings that do not reach guests'],
  ['overlap', 'Networks that overlap across VRFs'],
  ['fragmentation', 'Containers with scattered free space'],
  ['address_space', 'Ranges that other sites may use too'],
  ['oversized', 'Networks that could be smaller'],
  ['empty_container', 'Empty containers'],
  ['naming', 'Missing or unusual names'],
  ['no_owner', 'Allocations without an owner'],
  ['no_lease', 'Allocations without a lease'],
  ['old_reservation', 'Unused reservations'],
]);

export const RULES: readonly string[] = [...TITLES.keys()];

export function titleOfRule(rule: string): string {
  return TITLES.get(rule) ?? fieldLabelOf(rule);
}
