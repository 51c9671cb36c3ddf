import type { Vocabulary } from '../formats/columns.ts';
import { NETWORK_COLUMNS } from './network-columns.ts';

// The headings that people, NetBox, Nautobot, and phpIPAM use for our fields. docs/guides/import.md lists the usual ones.

const VRF: readonly string[] = ['vrf name', 'namespace name', 'parent namespace name'];
const DESCRIPTION: readonly string[] = ['descr', 'desc', 'comment', 'comments', 'note', 'notes', 'remark', 'remarks'];
const NETMASK: readonly string[] = ['subnet mask', 'network mask', 'mask', 'mask length'];
const GATEWAY: readonly string[] = ['default gateway', 'gateway address', 'gateway ip', 'gw'];
const STATUS: readonly string[] = ['status name', 'state', 'ip state', 'ip status', 'address state', 'lease state'];

/** The headings of a range, or of its first address. */
export const RANGE_HEADINGS: readonly string[] = ['start ip', 'start address', 'first ip', 'ip range'];

export const ADDRESS_FIELDS: Vocabulary = {
  ip: [
    'address',
    'ip address',
    'ip addr',
    'ipv4 address',
    'ipv4',
    'ipv6 address',
    'ipv6',
    'host ip',
    'host address',
    'static ip',
    'ip adresse',
    'adresse ip',
    ...RANGE_HEADINGS,
  ],
  end_ip: ['end address', 'last ip', 'last address', 'ip end'],
  count: [],
  prefix: [],
  prefix_length: [],
  network: [],
  network_id: [],
  cidr: [],
  subnet: [],
  netmask: NETMASK,
  gateway: GATEWAY,
  vrf: VRF,
  vm_id: ['virtual machine', 'vm', 'vm name', 'guest name'],
  nic: ['interface'],
  hostname: ['dns name', 'fqdn', 'computer name', 'device name', 'server name'],
  mac: ['mac address', 'mac addr', 'hardware address', 'physical address', 'hw address', 'hwaddr', 'mac adresse'],
  description: DESCRIPTION,
  tags: [],
  status: STATUS,
  expires_at: ['expires', 'expiry', 'expiry date', 'expiration', 'expiration date', 'lease end', 'valid until'],
  ttl: [],
  role: ['role name'],
  purpose: [],
  environment: [],
  labels: [],
  floating: [],
  aliases: ['dns aliases', 'cnames'],
  ptr: [],
};

/** The headings of the hypervisor, beside a column of VMs. The best one comes first. */
export const HYPERVISOR_HEADINGS: readonly string[] = [
  'hypervisor',
  'hypervisor host',
  'hypervisor name',
  'hv',
  'kvm host',
  'libvirt host',
  'vm host',
  'host server',
  'physical host',
  'proxmox node',
  'proxmox host',
  'pve node',
  'compute node',
  'runs on',
  'node',
];

/** The headings of a column that may name the machines, best first. */
export const NAME_HEADINGS: readonly string[] = [
  'vm name',
  'name',
  'vm',
  'virtual machine',
  'guest name',
  'guest vm',
  'display name',
];
/** Headings that count as a name only if another column names the hypervisor. */
export const VAGUE_NAME_HEADINGS: readonly string[] = [
  'guest',
  'machine',
  'machine name',
  'instance',
  'instance name',
  'container',
  'server',
];

/** Matches the words of a heading that can only mean a machine's own address, such as `IP Addresses`, `Guest IP`, or `IP/Mask`. */
export const PLAIN_ADDRESS =
  /^(?:(?:vm|guest|primary|main) )*(?:ips?|ipv4|addr(?:ess(?:es)?)?)(?: (?:addr(?:ess(?:es)?)?|e?s|subnet|mask|cidr))*$/;
/** Matches the words of a heading whose addresses belong to no listed machine. */
export const OF_NO_MACHINE =
  /\b(?:gateway|gw|router|default route|next hop|dns|ns|name ?servers?|resolvers?|ntp|wins|dhcp server|scope(?:id)?|subnet|broadcast|version|firmware)\b/;

export const NETWORK_FIELDS: Vocabulary = {
  ...Object.fromEntries(NETWORK_COLUMNS.map((name) => [name, []])),
  cidr: ['prefix', 'subnet', 'network', 'network address', 'subnet address'],
  netmask: [...NETMASK, 'prefix length'],
  name: ['network name', 'subnet name'],
  gateway: GATEWAY,
  vlan: ['vlan id', 'vlan vid', 'vid'],
  vrf: VRF,
  description: DESCRIPTION,
  status: STATUS,
  role: ['role name'],
};

/** Other programs have tenants, which become tags. A namespace is a VRF in Nautobot, but not in a list of Kubernetes's VMs. */
export const FOREIGN_FIELDS: Vocabulary = { tenant: ['tenant name'], vrf: [...VRF, 'namespace'] };
