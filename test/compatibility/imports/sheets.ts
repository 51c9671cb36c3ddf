// Generates the sheets that administrators keep, each with its right reading.
import type { Random } from '../../faults/random.ts';

/** The network of all generated machines. */
export const LAN = '10.0.1.0/24';

export interface Sheet {
  readonly text: string;
  /** Each allocation as its address, VM, host name, MAC, and hypervisor, without the fields that it lacks. */
  readonly held: readonly string[];
  /** Each new network as its CIDR, name, and VLAN. */
  readonly added: readonly string[];
}

/** The headings that a column may have, and its cell in each row. */
type Column = readonly [headings: readonly string[], cell: (row: number) => string];
type Allocation = Partial<Record<'ip' | 'vm' | 'name' | 'mac' | 'host', string | false | undefined>>;

interface Draft {
  readonly columns: readonly (Column | false)[];
  readonly allocation?: (row: number) => Allocation;
  readonly network?: (row: number) => string;
}

const NAMES = [
  ['alder', 'birch', 'cedar', 'elm', 'fir', 'oak'],
  ['web01', 'web02', 'db01', 'mail', 'wiki', 'ci-runner'],
  ['SRV-DC1', 'SRV-DC2', 'SRV-FS1', 'SRV-APP1', 'SRV-SQL1', 'SRV-RDS1'],
];
const HYPERVISORS = [
  ['kvm1', 'kvm2'],
  ['pve-a', 'pve-b'],
  ['zeus', 'hera'],
];
const MODELS = ['Tower', 'Mini PC', 'Dell R740', 'Old laptop', 'HP DL380', 'Intel NUC'];
const IP = ['IP', 'IP Address', 'ip', 'IPv4', 'Address', 'IPv4 Address', 'ip_address', 'Static IP', 'Primary IP'];
const VM = ['VM', 'VM Name', 'vm_name', 'Virtual Machine', 'Guest Name'];
const HYPERVISOR = ['Host', 'Hypervisor', 'Node', 'KVM Host', 'Runs on'];
const HOSTNAME = ['Hostname', 'Host Name', 'Host', 'Name', 'DNS Name', 'Device Name', 'Server Name', 'Computer Name'];

const ipOf = (row: number) => `10.0.1.${50 + row}`;
const macOf = (row: number) => `52:54:00:00:01:5${row}`;

export function sheetOf(random: Random): Sheet {
  const maybe = (oneIn = 2) => random.below(oneIn) === 0;
  const count = 3 + random.below(4);
  const names = random.pick(NAMES);
  const hypervisors = random.pick(HYPERVISORS);
  const nameOf = (row: number) => names[row]!;
  const hostOf = (row: number) => hypervisors[row % 3 === 2 ? 1 : 0]!;
  const hasMacs = maybe();
  const ownOf = (row: number) => ({ ip: ipOf(row), name: nameOf(row), mac: hasMacs && macOf(row) });
  const macs: Column | false = hasMacs && [['MAC', 'MAC Address', 'mac', 'Hardware Address'], macOf];
  const remarks: (Column | false)[] = [
    maybe(3) && [
      ['Notes', 'Description', 'Role', 'Purpose'],
      (row) => (row === 1 ? 'Serves the shop and the wiki and renews the certificates of both of them' : 'test'),
    ],
    maybe(3) && [['OS', 'Rack', 'Team'], (row) => ['Debian 12', 'B2'][row % 2]!],
    maybe(4) && [['Gateway', 'DNS', 'DNS Server'], () => '10.0.1.1'],
  ];
  const others: (Column | false)[] = [
    macs,
    ...remarks,
    maybe(4) && [['Storage IP', 'Backup IP', 'iLO', 'Old IP', 'Public IP'], (row) => `192.168.7.${10 + row}`],
    maybe(4) && [['Network', 'Subnet'], () => LAN],
  ];
  const hasHosts = maybe();
  const hosts: Column | false = hasHosts && [HYPERVISOR, hostOf];
  const drafts: Draft[] = [
    // VMs by name
    {
      columns: [
        [VM, nameOf],
        [[...IP, 'VM IP', 'Guest IP', 'LAN IP'], ipOf],
        hosts,
        hasHosts && maybe(3) && [['Host IP', 'Node IP'], (row) => `10.0.1.${2 + hypervisors.indexOf(hostOf(row))}`],
        ...others,
      ],
      allocation: (row) => ({ ...ownOf(row), vm: nameOf(row), host: hasHosts && hostOf(row) }),
    },
    // VMs by number
    {
      columns: [
        [['VMID', 'VM ID', 'VM'], (row) => `${101 + row}`],
        [['Name', 'Hostname', ...(hasHosts ? [] : ['Host'])], nameOf],
        [IP, ipOf],
        hosts,
        ...others,
      ],
      allocation: (row) => ({ ...ownOf(row), vm: `${101 + row}`, host: hasHosts && hostOf(row) }),
    },
    // VMs, and a device that is none
    {
      columns: [[VM, (row) => (row > 0 ? nameOf(row) : random.pick(['N/A', '-', 'none', '?']))], [IP, ipOf], ...others],
      allocation: (row) => ({ ...ownOf(row), vm: row > 0 && nameOf(row), name: row > 0 && nameOf(row) }),
    },
    // Guests whose hypervisor has the heading of a host name
    {
      columns: [
        [['Name', 'VM Name'], nameOf],
        [['Host Name', 'ComputerName', 'Hostname'], hostOf],
        [IP, ipOf],
        ...others,
      ],
      allocation: (row) => ({ ...ownOf(row), vm: headings.includes('VM Name') && nameOf(row) }),
    },
    // Plain machines
    {
      columns: [
        [[...HOSTNAME, 'Device', 'System', 'switch_name'], nameOf],
        [[...IP, 'Host IP'], ipOf],
        maybe(3) && [['VM', 'Virtual'], (row) => (row < 2 ? 'yes' : 'no')],
        ...others,
      ],
      allocation: ownOf,
    },
    // Hypervisors
    {
      columns: [
        [['Host', 'Hostname', 'Host Name'], (row) => `pve${row + 1}`],
        [['Machine', 'Model', 'Server', 'Name'], (row) => MODELS[row]!],
        [[...IP, 'Host IP'], ipOf],
        ...others,
      ],
      allocation: (row) => ({ ...ownOf(row), name: `pve${row + 1}` }),
    },
    // The ports of machines
    {
      columns: [
        [HOSTNAME.filter((heading) => heading !== 'Name'), (row) => nameOf(row >> 1)],
        [['Name', 'Port'], (row) => ['LAN', 'Backup', 'Public'][row % 3]!],
        [IP, ipOf],
        ...others,
      ],
      allocation: (row) => ({ ...ownOf(row), name: nameOf(row >> 1) }),
    },
    // Requests for free addresses
    {
      columns: [
        [['vm_id'], nameOf],
        [['network'], () => LAN],
        maybe() && [['old_ip', 'backup_server', 'mgmt_ip'], (row) => `192.168.7.${10 + row}`],
      ],
      allocation: (row) => ({ ip: `10.0.1.${2 + row}`, vm: nameOf(row) }),
    },
    // Networks
    {
      columns: [
        [['Name', 'Network Name'], nameOf],
        [['Subnet', 'CIDR', 'Network'], (row) => `10.1.${row}.0/24`],
        [['VLAN', 'VLAN ID'], (row) => `${10 + row}`],
        maybe() && [['Gateway'], (row) => `10.1.${row}.1`],
        maybe() && [['Primary DC IP', 'Firewall IP', 'DHCP Server', 'Main Switch IP'], (row) => `10.1.${row}.5`],
      ],
      network: (row) => `10.1.${row}.0/24 ${nameOf(row)} ${10 + row}`,
    },
  ];
  const { columns, allocation, network } = random.pick(drafts);
  const shuffled = columns
    .flatMap((column) => (column ? [{ column, place: random.next() }] : []))
    .sort((a, b) => a.place - b.place)
    .map(({ column }) => column);
  const headings = shuffled.map(([some]) => random.pick(some));
  const rows = Array.from({ length: count }, (_, row) => row);
  const separator = random.pick([',', ';', '\t']);
  const lines = [headings, ...rows.map((row) => shuffled.map(([, cell]) => cell(row)))];
  const summary = ({ ip, vm, name, mac, host }: Allocation) => [ip, vm, name, mac, host].filter(Boolean).join(' ');
  return {
    text: lines.map((cells) => cells.join(separator)).join('\n'),
    held: allocation ? rows.map(allocation).map(summary).sort() : [],
    added: network ? rows.map(network) : [],
  };
}
