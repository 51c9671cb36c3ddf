import type { Static } from 'typebox';
import * as Type from 'typebox';
import { VmProblems } from './why.ts';
import { MAX_PROBLEM_NETWORKS, PROBLEM_KINDS } from '../values/problem-details.ts';
import { Hostname, literals, nullable } from '../schema.ts';
import { ExplainedFindings, FilterReport, VmFilter } from './filter.ts';
import { WrongLeases } from './guests.ts';
import { ConfiguredGuest, INVENTORY_LIMITS } from './inventory.ts';
import { ALLOCATION_METADATA, GUEST_METADATA } from './metadata.ts';
import { Time, Vrf } from './networks.ts';
import { NicRequest, Vm } from './vms.ts';

// Hypervisors, and what their agents exchange with the service.

const OptionalText = nullable(Type.String());
const { name: NicName, networks: NetworkList } = NicRequest.properties;

const PLACE = { vrf: Type.String(), ip: Type.String() } as const;
const Mac = Type.String({ maxLength: 24, description: 'a unicast MAC address such as 52:54:00:12:34:56' });
const RequestedPlace = Type.Object(
  { vrf: Vrf, ip: Type.String({ maxLength: 64, description: 'an IP address' }), mac: Type.Optional(Mac) },
  { description: 'a JSON object such as {"vrf":"default","ip":"10.0.0.5"}' },
);

/** Maximum length of the lists of kept holds, missing VMs, unserved NICs, and disputed addresses in a host's report. */
export const MAX_KEPT = 1000;

/** Maximum number of the host's own addresses in a report. */
export const MAX_ADDRESSES = 1024;

const KeptBy = Type.Enum(['running', 'migration', 'saved', 'snapshot', 'unchecked'], {
  description: 'one of running, migration, saved, snapshot, unchecked',
});
/** Why an address is still held. `unchecked` means that the agent has not been able to ask its hypervisor yet. */
export type KeptBy = Static<typeof KeptBy>;

const KeptHold = Type.Object(
  {
    id: Type.String({ maxLength: 64, description: 'the ID of a hold' }),
    by: KeptBy,
    name: Type.Optional(Type.String({ maxLength: 255, description: 'the name of the snapshot' })),
  },
  { description: 'a JSON object such as {"id":"res_1","by":"saved"}' },
);
export type KeptHold = Static<typeof KeptHold>;

const MissingVm = Type.Object(
  {
    vm_id: Type.String({ maxLength: 255, description: 'the ID of a VM' }),
    remedy: Type.String({ maxLength: 1000, description: 'what will happen to it, and the command that releases it' }),
  },
  { description: 'a JSON object with vm_id and remedy' },
);
export type MissingVm = Static<typeof MissingVm>;

const UnservedNic = Type.Object(
  {
    vm_id: Type.String({ maxLength: 255, description: 'the UUID of a guest' }),
    mac: Mac,
    binding: Type.Integer({ minimum: 0, maximum: 255, description: 'an index in bindings' }),
  },
  { description: 'a JSON object with vm_id, mac, and binding' },
);
export type UnservedNic = Static<typeof UnservedNic>;

const DisputedAddress = Type.Object(
  { vm_id: MissingVm.properties.vm_id, ...RequestedPlace.properties },
  { description: 'a JSON object with vm_id, vrf, and ip' },
);
export type DisputedAddress = Static<typeof DisputedAddress>;

const Hold = Type.Object({
  id: Type.String(),
  ...PLACE,
  vm_id: Type.String(),
  kept_by: nullable(KeptBy, 'null until the agent has reported on this hold'),
  snapshot: nullable(Type.String(), 'the name of the snapshot that keeps it'),
});
export type Hold = Static<typeof Hold>;

export const HostSettings = Type.Object({
  filter: Type.Enum(['off', 'report', 'enforce'], { description: "the port filter's mode: off, report, or enforce" }),
  keep_dhcp: Type.Boolean({ description: 'true or false; true if the host works beside another DHCP server' }),
  all_guests: Type.Optional(
    Type.Boolean({ description: 'true or false; only on Proxmox, where true serves guests without the hookscript' }),
  ),
});
/** How a host serves a network. The hosts of one network should agree, because VMs move between them. */
export type HostSettings = Static<typeof HostSettings>;

const ProblemDetailsList = Type.Array(
  Type.Object(
    {
      kind: Type.String({
        maxLength: 64,
        description: `one of ${PROBLEM_KINDS.join(', ')}; later releases may add kinds`,
      }),
      vm_id: Type.Optional(MissingVm.properties.vm_id),
      hostname: Type.Optional(Type.String({ maxLength: 255, description: "the VM's host name" })),
      ip: Type.Optional(RequestedPlace.properties.ip),
      networks: Type.Optional(
        Type.Array(Type.String({ maxLength: 64 }), {
          maxItems: MAX_PROBLEM_NETWORKS,
          description: `a list of at most ${MAX_PROBLEM_NETWORKS} CIDRs; without it and vm_id, the problem may concern all networks`,
        }),
      ),
      is_starting: Type.Optional(Type.Boolean({ description: 'true or false; true if the host may still be booting' })),
    },
    { description: 'a JSON object such as {"kind":"vm","vm_id":"web1"}' },
  ),
  { description: 'a list with the kind and the subject of each entry of problems, in the same order' },
);

export const Host = Type.Object({
  name: Type.String(),
  status: literals(['online', 'offline', 'dead']),
  last_seen: Type.String({ format: 'date-time', description: 'in a cluster, up to 5 minutes before the last report' }),
  in_step: Type.Boolean({ description: 'whether the agent is online, and its DHCP and DNS match the pool' }),
  problems: Type.Array(Type.String(), { description: 'each with its remedy' }),
  problem_details: Type.Optional(ProblemDetailsList),
  networks: Type.Array(
    Type.Object({
      id: Type.String(),
      cidr: Type.String(),
      vrf: Type.String(),
      name: Type.String(),
      settings: Type.Optional(HostSettings),
    }),
  ),
  held_addresses: Type.Integer({
    description: 'addresses that no other VM can get until the agent confirms their removal',
  }),
  restored_at: nullable(
    Time,
    'when ippool lost data, as by a restore; null unless new VMs wait for this agent to register its VMs',
  ),
  agent_version: nullable(Type.String(), 'null if the agent does not report it'),
  holds: Type.Optional(Type.Array(Hold, { description: 'the addresses that held_addresses counts' })),
  fenced_vms: Type.Optional(
    Type.Array(Type.String(), {
      description: 'the guests in its fenced groups, if any; only when a single host is read',
    }),
  ),
  guest_problems: Type.Optional(
    Type.Array(Type.String(), { description: 'those of the problems that concern single guests' }),
  ),
  filter_findings: Type.Optional(ExplainedFindings),
  wrong_leases: Type.Optional(WrongLeases),
  // Only when a host's token reads its own host. Other callers find them in the summary.
  vm_problems: Type.Optional(VmProblems),
  missing_vms: Type.Array(MissingVm, {
    description: 'VMs that keep their addresses although the hypervisor lacks them',
  }),
});
export type Host = Static<typeof Host>;
export const HostList = Type.Array(Host);

/** Maximum number of subnets in a report. */
export const MAX_SUBNETS = 1024;

const SubnetState = Type.Object(
  {
    vrf: Vrf,
    cidr: Type.String({ maxLength: 64, description: 'the CIDR of a served network' }),
    needs: Type.Array(Type.Enum(['netmask', 'restart'], { description: 'netmask or restart' }), {
      maxItems: 2,
      description:
        'a list of at most 2 needs: netmask if the bridge does not span the subnet, and restart if dnsmasq has not loaded it',
    }),
  },
  { description: 'a JSON object such as {"vrf":"default","cidr":"10.0.0.0/23","needs":[]}' },
);

/** The maximum number of pins that are reported for one binding. */
export const MAX_PINS = 4096;

const BindingPins = Type.Object(
  {
    binding: UnservedNic.properties.binding,
    addresses: Type.Array(
      Type.Object(
        { ip: RequestedPlace.properties.ip, mac: Type.Optional(Mac) },
        { description: 'a JSON object with ip and mac' },
      ),
      { maxItems: MAX_PINS, description: `a list of at most ${MAX_PINS} addresses` },
    ),
  },
  { description: 'a JSON object with binding and addresses' },
);

export const HostReport = Type.Object(
  {
    bindings: Type.Array(
      Type.Object(
        { vrf: Type.Optional(Vrf), networks: Type.Optional(NetworkList) },
        { description: 'a JSON object such as {"networks":["lan"]}' },
      ),
      { maxItems: 256, description: 'a list with the networks of each dnsmasq on the host, at most 256' },
    ),
    problems: Type.Optional(
      Type.Array(Type.String({ maxLength: 1000 }), {
        maxItems: 20,
        description: 'a list of at most 20 texts, each of at most 1000 characters',
      }),
    ),
    problem_details: Type.Optional(
      Type.Array(ProblemDetailsList.items, {
        maxItems: 20,
        description: 'a list with the kind and the subject of each of the at most 20 problems, in the same order',
      }),
    ),
    addresses: Type.Optional(
      Type.Array(Type.String({ maxLength: 64 }), {
        maxItems: MAX_ADDRESSES,
        description: `a list of at most ${MAX_ADDRESSES} IP addresses of the host itself; those in its networks are reserved`,
      }),
    ),
    subnets: Type.Optional(
      Type.Array(SubnetState, {
        maxItems: MAX_SUBNETS,
        description: `a list of at most ${MAX_SUBNETS} subnets, each with what the host needs to serve all of it`,
      }),
    ),
    confirmed: Type.Optional(
      Type.Array(Type.String({ maxLength: 64 }), {
        maxItems: 100,
        description: 'a list of at most 100 IDs of holds whose addresses no guest on the host can still use',
      }),
    ),
    kept: Type.Optional(
      Type.Array(KeptHold, {
        maxItems: MAX_KEPT,
        description: `a list of at most ${MAX_KEPT} holds that the host still needs, each with the reason`,
      }),
    ),
    missing: Type.Optional(
      Type.Array(MissingVm, {
        maxItems: MAX_KEPT,
        description: `a list of at most ${MAX_KEPT} VMs that the hypervisor lacks although nobody was seen deleting them`,
      }),
    ),
    defined: Type.Optional(
      Type.Array(MissingVm.properties.vm_id, {
        maxItems: MAX_KEPT,
        description: `a list of at most ${MAX_KEPT} stopped VMs that the hypervisor defines, although they may belong to another host; if omitted, the previous list is kept`,
      }),
    ),
    unserved: Type.Optional(
      Type.Array(UnservedNic, {
        maxItems: MAX_KEPT,
        description: `a list of at most ${MAX_KEPT} guest NICs without an address; if omitted, the previous list is kept`,
      }),
    ),
    peers: Type.Optional(
      Type.Array(Type.String({ maxLength: 255 }), {
        maxItems: 256,
        description:
          'a list of at most 256 hosts of the Proxmox cluster, including this one; if empty, the previous list is kept',
      }),
    ),
    inventory: Type.Optional(
      Type.Array(ConfiguredGuest, {
        maxItems: INVENTORY_LIMITS.guests,
        description: `a list of at most ${INVENTORY_LIMITS.guests} Proxmox guests: those of this host, and all with static addresses; if omitted, the previous list is kept`,
      }),
    ),
    pins: Type.Optional(
      Type.Array(BindingPins, {
        maxItems: 256,
        description:
          'a list with the static hosts of each dnsmasq that ippool did not write, at most 256; a binding that is omitted keeps its pins',
      }),
    ),
    filter: Type.Optional(FilterReport),
    settings: Type.Optional(
      Type.Array(
        Type.Object(
          { binding: UnservedNic.properties.binding, ...HostSettings.properties },
          { description: 'a JSON object with binding, filter, and keep_dhcp' },
        ),
        { maxItems: 256, description: 'a list with the settings of each binding that has guests, at most 256' },
      ),
    ),
    reports_guests: Type.Optional(
      Type.Boolean({ description: 'true or false; true if the reports about its guests are up to date' }),
    ),
    recovered_from: Type.Optional(
      Type.String({ maxLength: 40, description: "the host's restored_at, once all its VMs are registered again" }),
    ),
    disputed: Type.Optional(
      Type.Object(
        {
          restored_at: Type.String({ maxLength: 40, description: "the host's restored_at" }),
          addresses: Type.Array(DisputedAddress, {
            minItems: 1,
            maxItems: MAX_KEPT,
            description: `a list of 1 to ${MAX_KEPT} addresses that the pool has refused to register`,
          }),
        },
        {
          description:
            'a JSON object with restored_at and addresses; it replaces recovered_from if some addresses were refused',
        },
      ),
    ),
  },
  { description: 'a JSON object such as {"bindings":[{"networks":["lan"]}]}' },
);
export type HostReport = Static<typeof HostReport>;

const ServedNetwork = Type.Object({
  cidr: Type.String(),
  gateway: OptionalText,
  ...GUEST_METADATA,
  other_resolvers: Type.Optional(
    Type.Array(Type.String(), {
      description: 'up to two other hosts of the network, which guests get after this host unless dns_servers is set',
    }),
  ),
  // The service always sends it, but an agent's cache from before 0.4.0 lacks it.
  ranges: Type.Optional(Type.Array(Type.String(), { description: 'where ippool chooses addresses' })),
  guarded: Type.Optional(
    Type.Array(Type.String(), {
      description: 'for a host with a port filter: the ranges in which a guest may use only its own addresses',
    }),
  ),
  idle: Type.Optional(
    Type.Array(Type.String(), {
      description: 'the entries of guarded that are single addresses outside the ranges, and whose guests do not run',
    }),
  ),
  dns_group: Type.Optional(
    Type.String({
      description: 'equal for the networks of several bindings that have the same VRF, tenant, and DNS domain',
    }),
  ),
  realm: Type.Optional(
    Type.String({
      description: 'equal for the networks of a binding that have the same tenant; absent for the first tenant',
    }),
  ),
});
export type ServedNetwork = Static<typeof ServedNetwork>;

const PeerStates = Type.Record(Type.String(), Type.Enum(['active', 'inactive', 'dead']), {
  description: 'by the name of each peer; inactive: its agent reports no peers; dead: declared dead, or not registered',
});
export type PeerStates = Static<typeof PeerStates>;

export const RegisteredHost = Type.Object({
  ...Host.properties,
  peers: Type.Optional(PeerStates),
  disputed: Type.Optional(
    Type.Array(DisputedAddress, { description: 'the addresses that the host disputes after a restore' }),
  ),
  bindings: Type.Array(Type.Object({ networks: Type.Array(ServedNetwork), problems: Type.Array(Type.String()) }), {
    description: 'in the order of the request',
  }),
});
export type RegisteredHost = Static<typeof RegisteredHost>;

export const HostVmRequest = Type.Object(
  {
    reason: literals(['start', 'migrate', 'attach', 'recover', 'link'], 'one of start, migrate, attach, recover, link'),
    nics: Type.Array(
      Type.Object(
        {
          mac: Mac,
          networks: NetworkList,
          vrf: Type.Optional(Vrf),
          name: Type.Optional(NicName),
          ips: Type.Optional(
            Type.Array(Type.String({ maxLength: 64 }), { maxItems: 4, description: 'a list of at most 4 addresses' }),
          ),
        },
        { description: 'a JSON object such as {"mac":"52:54:00:12:34:56","networks":["lan"]}' },
      ),
      { minItems: 1, maxItems: 16, description: 'a list of 1 to 16 NICs' },
    ),
    hostname: Type.Optional(Hostname),
    force: Type.Optional(Type.Boolean({ description: 'true or false; true takes the VM from another host' })),
    running_for: Type.Optional(
      Type.Number({
        minimum: 0,
        description:
          'with attach, the seconds since a running guest started without the service; takes the VM from another host, unless it runs there or has started since',
      }),
    ),
  },
  { description: 'a JSON object such as {"reason":"start","nics":[{"mac":"52:54:00:12:34:56","networks":["lan"]}]}' },
);
export type HostVmRequest = Static<typeof HostVmRequest>;

export const HostVmChange = Type.Object(
  {
    hostname: Type.Optional(Hostname),
    migration: Type.Optional(literals(['completed', 'aborted'], 'completed or aborted')),
    renew: Type.Optional(
      Type.Boolean({ description: 'true or false; true renews the leases whose renew_at has passed' }),
    ),
    hold: Type.Optional(
      Type.Array(RequestedPlace, {
        maxItems: 256,
        description: 'a list of at most 256 addresses that a guest may still use, and whose holds a restore has lost',
      }),
    ),
  },
  { description: 'a JSON object such as {"migration":"completed"}' },
);
export type HostVmChange = Static<typeof HostVmChange>;

const DhcpEntry = Type.Object({
  ...PLACE,
  network: Type.String({ description: 'the CIDR of the network' }),
  nic: Type.String(),
  mac: Type.String(),
  name: OptionalText,
  temporary: Type.Boolean({ description: 'whether the address floats, expires, or names no host' }),
  guarded: Type.Optional(
    Type.Boolean({ description: 'whether the address is held for this host when it is released or expires' }),
  ),
  expires_at: Type.Union([Time, Type.Null()]),
  renew_at: Type.Optional(
    Type.String({
      format: 'date-time',
      description: 'when to renew a lease that the pool imposes, if the VM is running',
    }),
  ),
});
export type DhcpEntry = Static<typeof DhcpEntry>;

const AfterRestore = Type.Optional(
  Type.Boolean({ description: "true if the hold is newer than the host's restored_at, and so not from the backup" }),
);

export const HostVm = Type.Object({
  vm: Vm,
  dhcp: Type.Array(DhcpEntry, {
    description: 'of several addresses of one MAC and family, a new guest gets the first',
  }),
  held: Type.Array(Type.Object({ id: Type.String(), ...PLACE, after_restore: AfterRestore }), {
    description: 'addresses that were taken from this host; its agent confirms each ID in a report',
  }),
  epoch: Type.Optional(
    Type.Integer({ description: 'rises with each start and move of the VM; 0 if it has never started' }),
  ),
  filter: Type.Optional(VmFilter),
  exempt: Type.Optional(
    Type.Boolean({ description: 'true if the VM is exempt from the port filter, even on a host without one' }),
  ),
  awaited: Type.Optional(
    Type.Enum(['this_host', 'other_hosts'], {
      description:
        "after a restore, which agents have yet to register their VMs. Only the networks of the VM's tenant count",
    }),
  ),
  kept_all_addresses: Type.Optional(
    Type.Boolean({
      description:
        'with history=true: whether the VM has started, and the history shows that all its addresses, past and present, are allocated or held for it on this host',
    }),
  ),
});
export type HostVm = Static<typeof HostVm>;

/** Maximum number of digests in a feed request. An agent that has more blocks of names receives the remaining blocks again. */
export const MAX_KNOWN = 50_000;

export const HostFeedRequest = Type.Object(
  {
    known: Type.Array(Type.String({ pattern: '^[0-9a-f]{16}$', description: '16 lowercase hexadecimal digits' }), {
      maxItems: MAX_KNOWN,
      description: `a list of at most ${MAX_KNOWN} digests, one for each block of names that the agent has`,
    }),
  },
  { description: 'a JSON object such as {"known":[]}' },
);

export const HostFeedMessage = Type.Object({
  names: Type.Array(Type.Object({ ...PLACE, name: OptionalText, aliases: ALLOCATION_METADATA.aliases })),
  vms: Type.Array(HostVm),
  stale: Type.Optional(
    Type.Array(Type.String(), {
      description: 'the digests of the request that match no block; sent once, after the names that replace them',
    }),
  ),
  complete: Type.Boolean({ description: 'whether the lines so far have covered all names and VMs' }),
});
export type HostFeedMessage = Static<typeof HostFeedMessage>;
