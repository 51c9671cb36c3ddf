// The metadata of networks and containers. Schemas, names of other products, flags of the command line, and columns of CSV files
// come from this table. It loads no library, so that the command line starts fast.

export interface MetadataField {
  /** What a value is: a text of at most 64 characters, a name of DNS, a number, pairs of a key and a value, and lists. */
  readonly kind: 'text' | 'domain' | 'whole' | 'labels' | 'addresses' | 'routes';
  /** For error messages and the OpenAPI document: it must be … */
  readonly rule: string;
  /** The only values. */
  readonly choices?: readonly string[];
  readonly min?: number;
  readonly max?: number;
  /** The names of other products for it. */
  readonly aliases?: readonly string[];
  /** For the help of the flag. */
  readonly help: string;
}

export const TIERS = ['dev', 'stg', 'sbx', 'prd'] as const;

/** By name; also that of the flag and of the column. */
export const METADATA_FIELDS = {
  role: { kind: 'text', rule: 'the role of the addresses, such as vms', help: 'Role, such as vms or management' },
  purpose: {
    kind: 'text',
    rule: 'the reason for the network or allocation, such as customer 4711',
    help: 'Purpose, such as customer 4711',
  },
  environment: { kind: 'text', rule: 'an environment such as production', help: 'Environment, such as production' },
  tier: { kind: 'text', rule: `one of ${TIERS.join(', ')}`, choices: TIERS, help: `Tier: ${TIERS.join(', ')}` },
  region: {
    kind: 'text',
    rule: 'a region such as eu-west-1',
    aliases: ['location'],
    help: 'Region, such as eu-west-1',
  },
  site: { kind: 'text', rule: 'a site such as ams1', aliases: ['site_id'], help: 'Site, such as ams1' },
  platform: { kind: 'text', rule: 'a platform such as kvm or aws', help: 'Platform, such as kvm or aws' },
  owner: { kind: 'text', rule: 'the name of the responsible person or team', help: 'Responsible person or team' },
  account: {
    kind: 'text',
    rule: 'an account key such as aws:123456789012',
    aliases: ['account_id', 'account_key'],
    help: 'Account key, such as aws:123456789012',
  },
  vlan: {
    kind: 'whole',
    rule: 'a VLAN from 1 to 4094',
    min: 1,
    max: 4094,
    aliases: ['vlan_id'],
    help: 'VLAN, from 1 to 4094',
  },
  labels: {
    kind: 'labels',
    rule: 'at most 32 labels such as {"team":"web"}: keys of 1 to 63 letters, digits, and . _ / -, values of at most 255 characters',
    help: 'Labels such as team=web, separated by commas; none clears them',
  },
  dns_servers: { kind: 'addresses', rule: 'a list of at most 16 addresses', help: 'DNS servers for its VMs' },
  domain: { kind: 'domain', rule: 'a domain such as example.net', help: 'DNS domain for its VMs' },
  mtu: { kind: 'whole', rule: 'a whole number from 68 to 65535', min: 68, max: 65_535, help: 'MTU for its VMs' },
  routes: {
    kind: 'routes',
    rule: 'a list of at most 64 routes such as {"to":"10.0.0.0/8","via":"10.1.0.1"}',
    help: 'Routes for its VMs, such as 10.0.0.0/8=10.1.0.1, separated by commas',
  },
} as const satisfies Readonly<Record<string, MetadataField>>;

export type MetadataName = keyof typeof METADATA_FIELDS;
