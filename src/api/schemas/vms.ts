import type { Static } from 'typebox';
import * as Type from 'typebox';
import { HOST_REPORT, HOST_RULE, Hostname, HOSTNAME_RULE, nullable, PoolOfRequest } from '../schema.ts';
import { ALIAS_CHANGES, ALLOCATION_METADATA, GUEST_METADATA, REQUESTED_ALLOCATION_METADATA } from './metadata.ts';
import { Description, Vrf } from './networks.ts';

// A VM with all its NICs: requests and responses.

const Reference = Type.String({ minLength: 1, maxLength: 64 });

export const NicRequest = Type.Object(
  {
    name: Type.String({
      pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._:@-]{0,30}[A-Za-z0-9])?$',
      description: 'a name such as eth0: 1 to 32 of A-Z a-z 0-9 . _ : @ -, with a letter or digit first and last',
    }),
    networks: Type.Array(Reference, {
      minItems: 1,
      maxItems: 4,
      description: 'a list of 1 to 4 networks, each by ID, name, or CIDR',
    }),
    vrf: Type.Optional(nullable(Vrf)),
    mac: Type.Optional(
      nullable(Type.String({ maxLength: 24 }), 'a unicast MAC address such as 52:54:00:12:34:56, or auto'),
    ),
    ips: Type.Optional(
      nullable(
        Type.Array(Reference, { maxItems: 4 }),
        "a list of up to 4 addresses, at most one in each of the NIC's networks",
      ),
    ),
    pool: PoolOfRequest,
    primary: Type.Optional(nullable(Type.Boolean(), 'true or false; true gives this NIC the default route')),
    primary_networks: Type.Optional(
      nullable(
        Type.Array(Reference, { maxItems: 4 }),
        "a list of up to 4 of the NIC's networks, which give the default route; it makes the NIC primary unless it is empty",
      ),
    ),
  },
  { description: 'a JSON object such as {"name":"eth0","networks":["lan"],"mac":"auto"}' },
);

const NicChange = Type.Object(
  {
    ...NicRequest.properties,
    name: Type.Optional(NicRequest.properties.name),
    networks: Type.Optional(
      Type.Array(Reference, { maxItems: 4, description: 'a list of up to 4 networks to add to the NIC' }),
    ),
    remove_networks: Type.Optional(
      Type.Array(Reference, {
        maxItems: 4,
        description: 'a list of up to 4 networks whose addresses the NIC gives up',
      }),
    ),
  },
  { description: 'a JSON object such as {"name":"eth1","networks":["storage"]}' },
);

const NicChanges = Type.Object(
  {
    set: Type.Optional(
      Type.Array(NicChange, {
        maxItems: 16,
        description:
          'a list of at most 16 NICs to add or change. One without a name is the NIC that has one of its networks, or else eth0, or else the first',
      }),
    ),
    remove: Type.Optional(
      Type.Array(Reference, { maxItems: 16, description: 'a list of at most 16 names of NICs to remove' }),
    ),
  },
  {
    description:
      'instead of nics: NICs to add, change, or remove, such as {"set":[{"name":"eth1","networks":["storage"]}],"remove":["eth2"]}; the others stay',
  },
);

const HOST_PATTERN = '^[!-~]{1,255}$';

export const VmMove = Type.Object(
  {
    host: Type.String({ pattern: HOST_PATTERN, description: `the hypervisor that gets the VM: ${HOST_RULE}` }),
    from: Type.Optional(
      nullable(Type.String({ pattern: HOST_PATTERN }), `the hypervisor that must have the VM now: ${HOST_RULE}`),
    ),
    force: Type.Optional(
      nullable(Type.Boolean(), 'true or false; true also takes the VM from a host that was not declared dead'),
    ),
  },
  { description: 'a JSON object such as {"host":"hv2"}' },
);
export type VmMove = Static<typeof VmMove>;

const NAMES = {
  hostname: Type.Optional(nullable(Hostname, HOSTNAME_RULE)),
  aliases: REQUESTED_ALLOCATION_METADATA.aliases,
  alias_changes: ALIAS_CHANGES,
  ptr: REQUESTED_ALLOCATION_METADATA.ptr,
} as const;

const Expected = Type.Object(
  {
    allocations: Type.Array(Reference, {
      maxItems: 10_000,
      description: 'a list of the allocation_id of each address of the VM, at most 10,000',
    }),
    hosts: Type.Optional(
      Type.Array(Type.String({ pattern: HOST_PATTERN }), {
        maxItems: 2,
        description: 'a list of at most 2 names: its host and its migrating_to, if it has them',
      }),
    ),
  },
  {
    description:
      'the VM as you have read it, such as {"allocations":[]} for a new one; if it differs, the response is 412, unless the change is already in effect',
  },
);

const NicEdit = Type.Object(
  {
    nic: Type.Optional(
      Type.String({ maxLength: 64, description: 'the name, the MAC, or an address of the NIC, if the VM has several' }),
    ),
    mac: Type.Optional(Type.String({ maxLength: 24, description: 'a unicast MAC address such as 52:54:00:12:34:56' })),
    ips: Type.Optional(
      Type.Array(Reference, {
        maxItems: 16,
        description: "a list of up to 16 addresses, each of which replaces the NIC's address in the same network",
      }),
    ),
  },
  { description: 'a JSON object such as {"nic":"eth0","mac":"52:54:00:12:34:56"}' },
);

export const VmChange = Type.Object(
  {
    ...NAMES,
    description: Type.Optional(nullable(Description)),
    ...VmMove.properties,
    host: Type.Optional(VmMove.properties.host),
    nic_edits: Type.Optional(
      Type.Array(NicEdit, { maxItems: 64, description: 'a list of at most 64 NICs with their new MAC or addresses' }),
    ),
    expected: Type.Optional(Expected),
  },
  { description: 'a JSON object such as {"aliases":["www"]}' },
);
export type VmChange = Static<typeof VmChange>;

export const VmRequest = Type.Object(
  {
    nics: Type.Optional(
      Type.Array(NicRequest, {
        maxItems: 16,
        description: 'a list of all NICs of the VM, at most 16, such as [{"name":"eth0","networks":["lan"]}]',
      }),
    ),
    nic_changes: Type.Optional(NicChanges),
    ...NAMES,
    ...HOST_REPORT,
    force: Type.Optional(
      nullable(Type.Boolean(), 'true or false; true moves the VM from another host to host without a migration'),
    ),
    replace: Type.Optional(
      nullable(Type.Boolean(), 'true or false; true lets the ips of a NIC replace the addresses that it has'),
    ),
    description: Type.Optional(nullable(Description)),
    ttl: Type.Optional(
      nullable(
        Type.Integer({ minimum: 1, maximum: 315_360_000 }),
        'whole seconds from 1 to 315360000, after which the addresses expire',
      ),
    ),
    expected: Type.Optional(Expected),
  },
  { description: 'a JSON object such as {"nics":[{"name":"eth0","networks":["lan"]}]}' },
);
/** Either form of the request. */
export type VmRequestBody = Static<typeof VmRequest>;
type VmFields = Omit<VmRequestBody, 'nics' | 'nic_changes'>;
/** Lists all NICs of a VM. */
export type VmRequest = VmFields & { nics: Static<typeof NicRequest>[] };
/** Changes some NICs of a VM, and keeps the others. */
export type VmAmendment = VmFields & { nic_changes: Static<typeof NicChanges> };

export const AddressReplacement = Type.Object(
  {
    ips: Type.Array(Reference, {
      minItems: 1,
      maxItems: 16,
      description: "a list of 1 to 16 addresses, each of which replaces the VM's address in the same network",
    }),
    nic: Type.Optional(
      nullable(
        Type.String({ maxLength: 64 }),
        'the name, the MAC, or an address of the NIC, if the VM has several in one network',
      ),
    ),
  },
  { description: 'a JSON object such as {"ips":["10.1.0.50"]}' },
);
export type AddressReplacement = Static<typeof AddressReplacement>;

export const DeviceAddress = Type.Object(
  {
    ip: Type.Optional(nullable(Reference, "the new address, in any network of the device's VRF")),
    network: Type.Optional(
      nullable(Reference, 'the id, name, or CIDR of a network; without ip, it chooses the address'),
    ),
    outside_ranges: Type.Optional(
      nullable(Type.Boolean(), "true or false; true accepts an ip outside the network's ranges"),
    ),
    in_reservation: Type.Optional(
      nullable(Type.Boolean(), 'true or false; true accepts an ip in a reservation that names no VM'),
    ),
  },
  { description: 'a JSON object such as {"ip":"10.1.0.50"} or {"network":"printers"}' },
);
export type DeviceAddress = Static<typeof DeviceAddress>;

const OptionalText = nullable(Type.String());

const VmAddress = Type.Object({
  ip: Type.String(),
  prefix_length: Type.Integer({
    description: 'the length of the delegated prefix, or else the one that the guest configures',
  }),
  gateway: OptionalText,
  network: Type.String({ description: 'the CIDR of the network' }),
  network_id: Type.String(),
  vrf: Type.String(),
  ...GUEST_METADATA,
  allocation_id: Type.String(),
  declared: Type.Boolean({ description: 'whether a PUT has listed it, so that a later PUT may release it' }),
  expires_at: nullable(Type.String({ format: 'date-time' })),
  end_ip: Type.Optional(Type.String({ description: 'the last address, if this is a range or prefix' })),
  hostname: Type.Optional(nullable(Type.String(), "the host name of this address, if it is not the VM's")),
  aliases: Type.Optional(
    Type.Array(Type.String(), { description: "the aliases of this address, if they are not the VM's" }),
  ),
  primary: ALLOCATION_METADATA.primary,
  floating: Type.Optional(Type.Boolean({ description: 'true if other VMs may take it over' })),
  replaced_by: Type.Optional(Type.String({ description: 'during a renumbering: the address that takes its place' })),
});

export const Vm = Type.Object({
  vm_id: Type.String(),
  linked_uuid: Type.Optional(Type.String({ description: 'the UUID of the guest to which the VM is linked' })),
  proxmox_vmid: Type.Optional(
    Type.String({ description: 'the VMID of its Proxmox guest; only in the response to a GET' }),
  ),
  hostname: OptionalText,
  aliases: ALLOCATION_METADATA.aliases,
  ptr: ALLOCATION_METADATA.ptr,
  host: OptionalText,
  migrating_to: OptionalText,
  description: Type.Optional(
    Type.String({ description: 'that of the first address that has one and is not floating' }),
  ),
  disputed_ips: Type.Optional(
    Type.Array(Type.String(), {
      description: 'the addresses that a host claims for another guest after a loss of data; only when you get one VM',
    }),
  ),
  nics: Type.Array(
    Type.Object({
      name: Type.String({
        description:
          'empty for an address that was allocated without a NIC name; repeated if its addresses differ in VRF or MAC, or have no MAC and differ in tenant',
      }),
      mac: OptionalText,
      position: Type.Optional(
        Type.Integer({ description: 'its position in the declaration, from 0, if that is not its index in this list' }),
      ),
      primary: Type.Optional(Type.Boolean({ description: 'true if it was chosen for the default route' })),
      addresses: Type.Array(VmAddress),
    }),
  ),
});
export type Vm = Static<typeof Vm>;

export const ListedVm = Type.Object({
  ...Vm.properties,
  allocated_at: Type.Optional(
    Type.String({ format: 'date-time', description: 'when the VM got the oldest of its addresses' }),
  ),
  seen_at: Type.Optional(
    Type.String({ format: 'date-time', description: 'when an agent last saw the guest; updated about once an hour' }),
  ),
  conflict_with: Type.Optional(
    Type.String({ description: 'the MAC of another device that uses one of its addresses' }),
  ),
  conflict_accepted: Type.Optional(Type.Boolean({ description: 'true if the drift of each such conflict is ignored' })),
  reported_conflict: Type.Optional(
    Type.Boolean({ description: 'true if hosts or providers report that it shares an address, or runs twice' }),
  ),
  missing: Type.Optional(Type.Boolean({ description: 'true if the last list of live VMs lacked it' })),
});
export type ListedVm = Static<typeof ListedVm>;
export const VmList = Type.Array(ListedVm);

const ReleasedAddress = Type.Object({
  nic: Type.String(),
  ip: Type.String(),
  network_id: Type.String(),
  replaced_by: Type.Optional(Type.String({ description: 'the address that has replaced it' })),
  reservation: Type.Optional(
    Type.String({
      description: 'the ID of the reservation that keeps a replaced address, if no agent watches its guest',
    }),
  ),
  in_reserved_range: Type.Optional(Type.Boolean({ description: 'true if that reservation has other addresses too' })),
});

export const DeclaredVm = Type.Object({
  ...Vm.properties,
  released: Type.Array(ReleasedAddress, { description: 'the addresses that this request released' }),
  kept: Type.Optional(
    Type.Array(Type.String(), { description: 'with nic_changes: the addresses that the request did not name' }),
  ),
  dry_run: Type.Boolean(),
});
export type DeclaredVm = Static<typeof DeclaredVm>;

export const DeletedVm = Type.Object({ ...Vm.properties, dry_run: Type.Boolean() });
export type DeletedVm = Static<typeof DeletedVm>;

export const MovedVm = Type.Object({
  ...Vm.properties,
  moved_from: nullable(Type.String(), 'the host that had the VM before the request'),
  dry_run: Type.Boolean(),
});
export type MovedVm = Static<typeof MovedVm>;

export const RestoredVm = Type.Object({
  ...Vm.properties,
  deleted_at: Type.String({ format: 'date-time' }),
  restored: Type.Boolean({ description: 'false if the VM already had all these addresses again' }),
  skipped: Type.Array(Type.Object({ ip: Type.String(), reason: Type.Enum(['floating', 'expired', 'separate']) }), {
    description:
      'the addresses of the deleted VM that are not restored; separate: another request released it just before',
  }),
  dry_run: Type.Boolean(),
});
export type RestoredVm = Static<typeof RestoredVm>;
