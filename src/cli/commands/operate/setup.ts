import { FILTER_MODES } from '../../../features/hypervisors/agent/filter/modes.ts';
import { type Command, CONNECTION_FLAGS, SERVERS_FLAG } from '../../command.ts';
import { defined, flagError, type Input } from '../../parse/input.ts';

/** The flags that choose what to set up. */
const SELECTORS = ['name', 'adopt', 'bridge'] as const;
/** For each flag, the flags that it cannot be combined with. */
const EXCLUDED: Readonly<Record<string, readonly string[]>> = {
  cidr: ['adopt', 'bridge', 'undo'],
  range: ['name', 'adopt', 'undo'],
  gateway: ['name', 'adopt', 'undo'],
  observe: ['undo'],
  filter: ['undo'],
  'keep-dhcp': ['name', 'cidr', 'adopt', 'undo'],
  'all-guests': ['undo'],
  tags: ['undo'],
  domain: ['undo'],
  'dedicated-domain': ['undo'],
  'dns-servers': ['undo'],
  vrf: ['undo'],
  port: ['undo'],
  'start-empty': ['undo', 'join', 'join-file'],
  leases: ['undo'],
  'match-names': ['undo'],
  sweep: ['undo'],
  skip: ['undo'],
  join: ['join-file', 'token', 'token-file', 'port', 'undo'],
  'join-file': ['token', 'token-file', 'port', 'undo'],
};

const KEEP_DHCP_FLAG = {
  name: 'keep-dhcp',
  kind: 'switch',
  help: "Work beside the router's DHCP server on the bridge; --no-keep-dhcp ends that",
} as const;

const DEDICATED_DOMAIN_FLAG = {
  name: 'dedicated-domain',
  kind: 'switch',
  help: 'The domain contains only VMs, so this host or the router may send all its queries to ippool',
} as const;

const ADOPTION_FLAGS = [
  {
    name: 'leases',
    kind: 'list',
    completes: 'file',
    help: "Lease file or configuration of the bridge's old DHCP server",
  },
  { name: 'sweep', kind: 'switch', help: "Probe the bridge's subnet for running VMs (default with --join)" },
  { name: 'match-names', kind: 'switch', help: 'Let a VM on the bridge keep an address that matches only its name' },
  { name: 'skip', kind: 'list', help: 'VMs on the bridge whose addresses need not be kept' },
] as const;

const FORCE_FLAG = {
  name: 'force',
  kind: 'switch',
  help: 'With --undo or --filter enforce: go on although VMs may lose traffic, or a quorum is lost',
} as const;

const HOST_FLAGS = [
  { name: 'join', kind: 'text', help: 'Join a service with this secret from ippool host add' },
  { name: 'join-file', kind: 'text', completes: 'file', help: 'Read that secret from a file; - is standard input' },
  { name: 'observe', kind: 'switch', help: 'Report the addresses in use on existing segments too, as on new ones' },
  {
    name: 'filter',
    kind: 'text',
    choices: FILTER_MODES,
    help: 'Port filter: off, report (default for a new segment), or enforce',
  },
  { name: 'host', kind: 'text', help: 'Unique name of this hypervisor (default: its host name)' },
  { name: 'token-file', kind: 'text', completes: 'file', help: "Use this host's existing token; do not create one" },
  { name: 'dry-run', kind: 'switch', help: 'Print the steps, and change nothing' },
] as const;

const SERVICE_FLAGS = [
  { name: 'port', kind: 'text', help: 'Port of the service that setup starts on this host (default: 8080)' },
  { name: 'start-empty', kind: 'switch', help: 'Begin with an empty pool if the data of that service is lost' },
  SERVERS_FLAG,
  ...CONNECTION_FLAGS.filter(({ name }) => name !== 'db' && name !== 'server'),
] as const;

const SETUP_FLAG_GROUPS = {
  Network: ['gateway', 'domain', 'dedicated-domain', 'dns-servers', 'vrf'],
  'Existing VMs': ['leases', 'sweep', 'match-names', 'skip'],
  Protection: ['observe', 'filter', 'force'],
  'This host': ['host', 'port', 'start-empty'],
  Joining: ['join', 'join-file', 'token-file'],
  Connection: ['server', 'cacert', 'cert', 'key', 'token', 'actor'],
} as const;

export const setupLibvirt: Command = {
  words: 'setup libvirt',
  group: 'Service',
  help: 'Make the VMs of this libvirt host boot with their addresses',
  flags: [
    { name: 'name', kind: 'text', help: 'Name of a new NAT network in libvirt', fallback: 'ippool' },
    { name: 'cidr', kind: 'list', help: 'Its IPv4 subnet, its IPv6 subnet, or both (default: a free /24)' },
    { name: 'adopt', kind: 'text', help: 'Take over this libvirt network instead; its VMs keep their addresses' },
    { name: 'bridge', kind: 'text', help: 'Serve the VMs on this plain bridge instead; they keep their addresses' },
    { name: 'range', kind: 'list', help: 'With --bridge: addresses a-b that no other DHCP server or host uses' },
    KEEP_DHCP_FLAG,
    { name: 'gateway', kind: 'list', help: "With --bridge: the router (default: that of the bridge's default route)" },
    { name: 'domain', kind: 'text', help: 'DNS domain of the VMs (default for a new NAT network: vm.internal)' },
    DEDICATED_DOMAIN_FLAG,
    { name: 'dns-servers', kind: 'list', help: "DNS servers of the VMs (default: this host's dnsmasq)" },
    { name: 'vrf', kind: 'text', help: "VRF (default: the host's own for NAT with a shared service, else default)" },
    ...ADOPTION_FLAGS,
    ...HOST_FLAGS,
    { name: 'undo', kind: 'switch', help: 'Undo the setup, or only that of --name, --adopt, or --bridge' },
    FORCE_FLAG,
    ...SERVICE_FLAGS,
  ],
  flagGroups: SETUP_FLAG_GROUPS,
  examples: [
    'setup libvirt',
    'setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --keep-dhcp',
    'setup libvirt --bridge br0 --join SECRET',
    'setup libvirt --bridge br0 --domain vm.example.com --dedicated-domain',
    'setup libvirt --adopt default --dry-run',
    'setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --server https://ippool.example.com:8080',
    'setup libvirt --bridge br0 --leases dnsmasq.leases --sweep --dry-run',
    'setup libvirt --undo',
  ],
  isLocal: true,
  run: async (context) => {
    const selected = selectionOf(context.input);
    const [{ runSetup }, { LibvirtSetup }] = await Promise.all([
      import('../../setup/run.ts'),
      import('../../setup/libvirt/libvirt.ts'),
    ]);
    return runSetup(context, selected, (programs) => new LibvirtSetup(programs));
  },
};

export const setupProxmox: Command = {
  words: 'setup proxmox',
  group: 'Service',
  help: 'Make the VMs and containers of this Proxmox VE node boot with their addresses',
  flags: [
    { name: 'bridge', kind: 'text', help: 'Bridge of the VMs, such as vmbr0; for a VLAN, its interface or SDN vnet' },
    { name: 'all-guests', kind: 'switch', help: 'Serve every VM and container, without a hookscript' },
    { name: 'tags', kind: 'switch', help: "Show each VM's IPv4 addresses as tags; --no-tags removes them" },
    { name: 'range', kind: 'list', help: 'Addresses a-b that no other DHCP server or host uses' },
    KEEP_DHCP_FLAG,
    { name: 'gateway', kind: 'list', help: "The router (default: that of the bridge's default route)" },
    { name: 'domain', kind: 'text', help: 'DNS domain of the VMs' },
    DEDICATED_DOMAIN_FLAG,
    { name: 'dns-servers', kind: 'list', help: "DNS servers of the VMs (default: this node's dnsmasq)" },
    { name: 'vrf', kind: 'text', help: 'VRF of the network (default: default)' },
    ...ADOPTION_FLAGS,
    ...HOST_FLAGS,
    { name: 'undo', kind: 'switch', help: 'Undo the setup, or only that of --bridge' },
    FORCE_FLAG,
    ...SERVICE_FLAGS,
  ],
  flagGroups: SETUP_FLAG_GROUPS,
  examples: [
    'setup proxmox --all-guests --bridge vmbr0 --range 10.1.0.100-10.1.0.199 --keep-dhcp',
    'setup proxmox --bridge vmbr0.20 --range 10.20.0.100-10.20.0.199 --gateway 10.20.0.1 --dry-run',
    'setup proxmox --bridge vmbr0 --join SECRET',
    'setup proxmox --undo',
  ],
  isLocal: true,
  run: async (context) => {
    const selected = selectionOf(context.input);
    const [{ runSetup }, { Proxmox }] = await Promise.all([
      import('../../setup/run.ts'),
      import('../../setup/proxmox/proxmox.ts'),
    ]);
    return runSetup(context, selected, (programs, allGuests) => Proxmox.read(programs, allGuests));
  },
};

/** @throws PoolError `usage` for flags that contradict each other */
function selectionOf(input: Input): { libvirt_network?: string; bridge?: string } | undefined {
  const isGiven = (flag: string) => input.flags[flag] !== undefined && input.flags[flag] !== false;
  const [first, second] = SELECTORS.filter(isGiven);
  if (second !== undefined) {
    throw flagError(second, `cannot be combined with --${first ?? ''}: run setup once for each`);
  }
  for (const [flag, others] of Object.entries(EXCLUDED)) {
    const other = isGiven(flag) ? others.find(isGiven) : undefined;
    if (other !== undefined) throw flagError(flag, `cannot be combined with --${other}`);
  }
  const orphan = isGiven('bridge')
    ? undefined
    : ['range', 'gateway', ...ADOPTION_FLAGS.map(({ name }) => name)].find(isGiven);
  if (orphan !== undefined) throw flagError(orphan, 'needs --bridge');
  const isEnforcing = input.oneOf('filter', FILTER_MODES) === 'enforce';
  if (isGiven('force') && !isGiven('undo') && !isEnforcing) {
    throw flagError('force', 'needs --undo or --filter enforce');
  }
  if (first === undefined) return isGiven('cidr') ? { libvirt_network: 'ippool' } : undefined;
  return defined({ libvirt_network: input.text('name') ?? input.text('adopt'), bridge: input.text('bridge') });
}
