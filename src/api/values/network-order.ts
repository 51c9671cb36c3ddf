/** The fields that the tree of networks can be sorted by. */
export const SORT_FIELDS = [
  ...['cidr', 'name', 'vrf', 'kind', 'status', 'created_at'],
  ...['account', 'environment', 'tier', 'region', 'site', 'platform', 'role', 'owner', 'vlan'],
  ...['allocated_ips', 'available_ips', 'utilization_percent'],
] as const;
