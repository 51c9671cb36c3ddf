import { METADATA_FIELDS, type MetadataName, TIERS } from '../../api/metadata/metadata-fields.ts';
import type { FormSetting } from './setting.ts';

// Every setting of a network, with the words that its forms and its page use.

/** A group of settings that share a collapsible section of the form. */
export interface Section {
  readonly title: string;
  /** A short list of the section's settings, which is visible while it is collapsed. */
  readonly summary: string;
  readonly settings: readonly FormSetting[];
}

const STRATEGIES = { 'round-robin': 'Round robin', lowest: 'Lowest free address', random: 'Random' } as const;
const STATUSES = {
  active: 'Active',
  planned: 'Planned',
  reserved: 'Reserved',
  blocked: 'Blocked',
  deprecated: 'Draining (deprecated)',
} as const;

function metadata(name: MetadataName, label: string, example = ''): FormSetting {
  const { kind } = METADATA_FIELDS[name];
  const kinds = {
    whole: 'number',
    domain: 'text',
    address: 'text',
    file: 'text',
    flag: 'flag',
    domains: 'list',
    addresses: 'list',
    text: 'text',
    labels: 'labels',
    macs: 'labels',
    routes: 'routes',
  } as const;
  return { name, label, example, kind: kinds[kind] };
}

/** The settings at the top of the form, outside the collapsible sections. */
export const MAIN = {
  cidr: { name: 'cidr', label: 'CIDR', kind: 'text', example: '10.1.0.0/24 or fd00:1::/64' },
  name: { name: 'name', label: 'Name', kind: 'text', example: 'web' },
  gateway: { name: 'gateway', label: 'Gateway', kind: 'text' },
  vlan: metadata('vlan', 'VLAN', '1 to 4094'),
  vrf: { name: 'vrf', label: 'VRF', kind: 'text', example: 'default' },
  description: { name: 'description', label: 'Description', kind: 'text' },
} as const satisfies Readonly<Record<string, FormSetting>>;

export const SECTIONS: readonly Section[] = [
  {
    title: 'Guest configuration',
    summary: 'DNS servers, domain, MTU, routes, NTP',
    settings: [
      metadata('dns_servers', 'DNS servers', '10.0.0.53, 10.0.1.53'),
      metadata('domain', 'DNS domain', 'vm.example.com'),
      metadata('mtu', 'MTU', '1500'),
      metadata('routes', 'Routes', '10.0.0.0/8 via 10.1.0.254'),
      metadata('search_domains', 'Search domains', 'example.com, example.net'),
      metadata('ntp_servers', 'NTP servers', '10.0.0.123'),
    ],
  },
  {
    title: 'DHCP and network boot',
    summary: 'lease, boot server, boot files',
    settings: [
      { ...metadata('dhcp_lease_seconds', 'DHCP lease', 'such as 12 hours'), kind: 'duration' },
      metadata('boot_server', 'Boot server', '10.0.0.69'),
      metadata('boot_file', 'Boot file', 'pxelinux.0'),
      { ...metadata('boot_file_uefi', 'UEFI boot file', 'ipxe.efi'), hint: 'Empty: the same file as for BIOS.' },
    ],
  },
  {
    title: 'Routed addresses',
    summary: 'for rented servers',
    settings: [
      {
        ...metadata('gateway_on_link', 'On-link gateway'),
        hint: 'Allows a gateway outside the network, such as fe80::1.',
      },
      { ...metadata('point_to_point', 'Point to point'), hint: 'Each VM gets a /32 or /128.' },
      metadata('fixed_macs', 'Fixed MACs', '203.0.113.7=00:50:56:00:00:07'),
    ],
  },
  {
    title: 'A subnet for each VM',
    summary: 'for microVMs',
    settings: [
      {
        name: 'subnet_length',
        label: 'Prefix length of each subnet',
        kind: 'number',
        example: '24 to 31, such as 30',
        hint: 'Each VM gets its own gateway, and no DHCP. Empty: VMs share the network.',
      },
    ],
  },
  {
    title: 'Usable addresses',
    summary: 'ranges, exclusions',
    settings: [
      {
        name: 'ranges',
        label: 'Ranges to allocate from',
        kind: 'ranges',
        example: '10.1.0.100-10.1.0.199',
        hint: 'Empty: the whole network.',
      },
      {
        name: 'excluded',
        label: 'Excluded addresses',
        kind: 'ranges',
        example: '10.1.0.5, 10.1.0.240/28',
        hint: 'No VM gets these.',
      },
      { name: 'reserve_first', label: 'Exclude the first', kind: 'number', example: 'number of addresses' },
      { name: 'reserve_last', label: 'Exclude the last', kind: 'number', example: 'number of addresses' },
      {
        name: 'special',
        label: 'Allow a special-use CIDR',
        kind: 'flag',
        hint: 'Such as 127.0.0.0/8, which VMs cannot use.',
      },
    ],
  },
  {
    title: 'Allocation rules',
    summary: 'status, strategy, cool-down, quotas',
    settings: [
      { name: 'status', label: 'Status', kind: 'text', choices: STATUSES, isAlwaysSet: true },
      {
        name: 'expires_at',
        label: 'Reserved until',
        kind: 'until',
        example: 'such as 2030-01-31',
        hint: 'A network with the status Reserved is then deleted.',
      },
      { name: 'strategy', label: 'Strategy', kind: 'text', choices: STRATEGIES, isAlwaysSet: true },
      {
        name: 'sticky_seconds',
        label: 'Sticky period',
        kind: 'duration',
        empty: 0,
        example: 'such as 7 days',
        hint: 'How long a returning VM gets its old address.',
      },
      {
        name: 'cooldown_seconds',
        label: 'Cool-down',
        kind: 'duration',
        empty: 0,
        example: 'such as 10 minutes',
        hint: 'How long no other VM gets a released address.',
      },
      {
        name: 'cooldown_policy',
        label: 'When all free addresses are cooling',
        kind: 'text',
        choices: { refuse: 'Refuse the request', oldest: 'Use the oldest' },
        isAlwaysSet: true,
      },
      { name: 'max_addresses', label: 'Maximum addresses', kind: 'number', example: 'unlimited' },
      {
        name: 'max_prefixes',
        label: 'Maximum delegated prefixes',
        kind: 'number',
        hint: 'Empty: unlimited, or none if addresses are limited.',
      },
      {
        name: 'unique_mac',
        label: 'Unique MAC addresses',
        kind: 'flag',
        hint: 'Refuses a MAC that another VM here uses.',
      },
    ],
  },
  {
    title: 'Organization',
    summary: 'site, owner, tags, labels, template',
    settings: [
      metadata('site', 'Site', 'ams1'),
      metadata('region', 'Region', 'eu-west-1'),
      metadata('environment', 'Environment', 'production'),
      { name: 'tier', label: 'Tier', kind: 'text', choices: Object.fromEntries(TIERS.map((tier) => [tier, tier])) },
      metadata('role', 'Role', 'vms'),
      metadata('purpose', 'Purpose', 'customer 4711'),
      metadata('owner', 'Owner', 'team-web'),
      metadata('platform', 'Platform', 'kvm'),
      metadata('account', 'Account', 'aws:123456789012'),
      { name: 'tags', label: 'Tags', kind: 'list', example: 'web, rack-7' },
      metadata('labels', 'Labels', 'team=web'),
      {
        name: 'template',
        label: 'Template',
        kind: 'text',
        hint: "From the server's --templates file. It fills the fields that you leave alone.",
      },
    ],
  },
];

export const NETWORK_FORM_SETTINGS: readonly FormSetting[] = [
  ...Object.values(MAIN),
  ...SECTIONS.flatMap(({ settings }) => settings),
];

/** The settings that the form offers only for a new network, because an update cannot change them. */
export const ONLY_WHEN_NEW: readonly string[] = ['vrf', 'reserve_first', 'reserve_last', 'template'];
/** The settings that apply to containers, which provide no addresses. */
export const OF_CONTAINERS: readonly string[] = [
  'cidr',
  'name',
  'vrf',
  'description',
  'status',
  'tags',
  'template',
  ...Object.keys(METADATA_FIELDS).filter((name) => name !== 'fixed_macs'),
];

/** The settings of a pool. The first two are always visible, and the others are in a collapsed section. */
export const POOL_SETTINGS: readonly FormSetting[] = [
  { name: 'name', label: 'Pool name', kind: 'text', example: 'dhcp' },
  { name: 'range', label: 'Pool range', kind: 'range', example: '10.1.0.100-10.1.0.199' },
  { name: 'share', label: 'Share in percent', kind: 'number', isDecimal: true, example: 'instead of a range' },
  { name: 'purpose', label: 'Pool purpose', kind: 'text', example: 'dhcp, static, vip, or nat' },
  { name: 'strategy', label: 'Pool strategy', kind: 'text', choices: STRATEGIES },
  { name: 'ttl', label: 'Default lease', kind: 'duration', example: 'such as 12 hours' },
  { name: 'min_ttl', label: 'Shortest lease', kind: 'duration' },
  { name: 'max_ttl', label: 'Longest lease', kind: 'duration' },
  { name: 'cooldown_seconds', label: 'Pool cool-down', kind: 'duration', example: "the network's" },
  { name: 'max_addresses', label: 'Pool quota', kind: 'number', example: 'unlimited' },
];
