/** The commands that add, carve, and update a network share these groups in their help. */
export const NETWORK_FLAG_GROUPS = {
  Routing: ['vlan', 'routes', 'mtu', 'gateway-on-link', 'point-to-point'],
  'DHCP and DNS': ['domain', 'search-domains', 'ntp-servers', 'dhcp-lease-seconds', 'fixed-macs'],
  'Network boot': ['boot-server', 'boot-file', 'boot-file-uefi'],
  Details: [
    'tags',
    'labels',
    'label',
    'role',
    'purpose',
    'environment',
    'tier',
    'region',
    'site',
    'platform',
    'owner',
    'account',
  ],
  'Cloud subnet': ['realize', 'provider', 'provider-network', 'zone', 'range-of', 'apply', 'reason'],
} as const;
