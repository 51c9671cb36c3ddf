// The metadata of networks and containers. Schemas, names of other products, flags of the command line, and columns of CSV files
// come from this table. It loads no library, so that the command line starts fast.

export interface MetadataField {
  /** The type of the value. `text` has at most 64 characters, `file` is a path or URL, and the plural kinds are lists or maps. */
  readonly kind:
    'text' | 'domain' | 'address' | 'file' | 'whole' | 'flag' | 'labels' | 'domains' | 'addresses' | 'routes' | 'macs';
  /** The rule for error messages and the OpenAPI document. It completes the sentence "it must be …". */
  readonly rule: string;
  /** The allowed values, if they are restricted. */
  readonly choices?: readonly string[];
  readonly min?: number;
  readonly max?: number;
  /** The names that other products use for this field. */
  readonly aliases?: readonly string[];
  /** The help text of the field's CLI flag. */
  readonly help: string;
}

export const TIERS = ['dev', 'stg', 'sbx', 'prd'] as const;

/** The fields by name. The name is also used for the CLI flag and the CSV column. */
export const METADATA_FIELDS = {
  role: {
    kind: 'text',
    rule: 'the role of the addresses in at most 64 characters, such as vms',
    help: 'Role, such as vms or management',
  },
  purpose: {
    kind: 'text',
    rule: 'the reason for the network or allocation in at most 64 characters, such as customer 4711',
    help: 'Purpose, such as customer 4711',
  },
  environment: {
    kind: 'text',
    rule: 'an environment of at most 64 characters, such as production',
    help: 'Environment, such as production',
  },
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
    rule: 'at most 32 labels such as {"team":"web"} (64 with the marks that ippool sets): keys of 1 to 63 letters, digits, and . _ / -, values of at most 255 characters',
    help: 'Labels such as team=web, separated by commas; none clears them',
  },
  dns_servers: { kind: 'addresses', rule: 'a list of at most 16 addresses', help: 'DNS servers for its VMs' },
  domain: { kind: 'domain', rule: 'a DNS domain such as example.net', help: 'DNS domain for its VMs' },
  mtu: { kind: 'whole', rule: 'a whole number from 68 to 65535', min: 68, max: 65_535, help: 'MTU for its VMs' },
  routes: {
    kind: 'routes',
    rule: 'a list of at most 64 routes such as {"to":"10.0.0.0/8","via":"10.1.0.1"}',
    help: 'Routes for its VMs, such as 10.0.0.0/8=10.1.0.1, separated by commas',
  },
  gateway_on_link: {
    kind: 'flag',
    rule: 'true or false; true allows a gateway outside the network',
    help: 'Allow a gateway outside the network, such as fe80::1',
  },
  point_to_point: {
    kind: 'flag',
    rule: 'true or false; true gives each guest a /32 or /128',
    help: 'Give each VM a /32 or /128, so that all traffic uses the gateway',
  },
  search_domains: {
    kind: 'domains',
    rule: 'a list of at most 16 DNS domains such as example.net',
    help: 'Further DNS search domains for its VMs',
  },
  ntp_servers: {
    kind: 'addresses',
    rule: 'a list of at most 16 addresses',
    help: 'Addresses of NTP servers for its VMs',
  },
  // dnsmasq grants no lease under two minutes.
  dhcp_lease_seconds: {
    kind: 'whole',
    rule: 'a whole number of seconds from 120 to 31536000',
    min: 120,
    max: 31_536_000,
    help: 'Duration of DHCP leases, in seconds',
  },
  boot_server: {
    kind: 'address',
    rule: 'the address of a TFTP server',
    help: 'Address of the TFTP server for network boot',
  },
  boot_file: {
    kind: 'file',
    rule: 'a path or URL of at most 127 printable ASCII characters, such as pxelinux.0',
    help: 'File for network boot, such as pxelinux.0',
  },
  boot_file_uefi: {
    kind: 'file',
    rule: 'a path or URL of at most 127 printable ASCII characters, such as ipxe.efi',
    help: 'File for network boot with UEFI (default: the boot file)',
  },
  fixed_macs: {
    kind: 'macs',
    rule: 'at most 256 addresses, each with the only MAC that may use it, such as {"203.0.113.7":"00:50:56:00:00:07"}',
    help: 'Addresses that need a certain MAC, as IP=MAC, separated by commas',
  },
} as const satisfies Readonly<Record<string, MetadataField>>;

export type MetadataName = keyof typeof METADATA_FIELDS;
