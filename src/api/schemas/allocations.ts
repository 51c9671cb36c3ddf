import type { Static } from 'typebox';
import * as Type from 'typebox';
import { BULK_LIMIT, COUNT_LIMIT } from '../values/limits.ts';
import {
  ALLOCATION_METADATA,
  GUEST_METADATA,
  ALIAS_CHANGES,
  LABEL_CHANGES,
  METADATA,
  REQUESTED_ALLOCATION_METADATA,
} from './metadata.ts';
import { Description, Nic, RequestedTags, TagChanges, TagValue, Vrf } from './networks.ts';
import { LastSeen } from './sightings.ts';
import {
  ErrorBody,
  HOST_REPORT,
  Hostname,
  HOSTNAME_RULE,
  Lifetime,
  literals,
  nullable,
  PoolOfRequest,
  POSITION,
  RecoveryNote,
  VM_ID_RULE,
  VmId,
  WaitOfRequest,
} from '../schema.ts';

// Allocations in any network: requests and responses.

/** Any common notation; parsed by base/net/mac.ts. */
const MacText = Type.String({ maxLength: 24, description: 'a unicast MAC address such as 52:54:00:12:34:56' });
const NetworkRef = Type.String({ minLength: 1, maxLength: 64, description: 'the id, name, or CIDR of a network' });
const Ttl = Type.Integer({
  minimum: 1,
  maximum: 315_360_000,
  description: 'a whole number of seconds from 1 to 315360000',
});
/** go-ipam's struct has no `omitempty`, so its clients send "" and 0 for absent values. The next two schemas accept those. */
const GoNetworkRef = Type.String({ maxLength: 64, description: 'the id, name, or CIDR of a network' });
const GoTtlHours = Type.Number({
  minimum: 0,
  maximum: 87_600,
  description: 'a number of hours greater than 0 and at most 87600',
});

/** A count is at most {@link COUNT_LIMIT}. The exception is a prefix sent back from a response, whose count may be a string of digits. */
const RequestedCount = Type.Union([Type.Integer({ minimum: 0 }), Type.String({ pattern: '^[1-9]\\d{15,38}$' })]);

const ATTRIBUTES = {
  hostname: Type.Optional(nullable(Hostname, HOSTNAME_RULE)),
  mac: Type.Optional(nullable(MacText, 'a unicast MAC address such as 52:54:00:12:34:56, or auto')),
  description: Type.Optional(nullable(Description)),
  tags: RequestedTags,
  ...REQUESTED_ALLOCATION_METADATA,
} as const;

/** DotMac's names. */
const ALIASES = {
  assigned_to: Type.Optional(nullable(VmId, `an alias of vm_id: ${VM_ID_RULE}`)),
  mac_address: Type.Optional(nullable(MacText, 'an alias of mac: a unicast MAC address such as 52:54:00:12:34:56')),
  ip_address: Type.Optional(nullable(Type.String({ maxLength: 64 }), 'an alias of ip: an address in the network')),
  lease_time: Type.Optional(nullable(Ttl, 'an alias of ttl: a whole number of seconds from 1 to 315360000')),
  allocation_type: Type.Optional(nullable(TagValue, 'a type such as static, which becomes the tag type:static')),
  tenant_id: Type.Optional(nullable(TagValue, 'a tenant such as acme, which becomes the tag tenant:acme')),
  assigned_resource_id: Type.Optional(nullable(TagValue, 'an id such as 42, which becomes the tag resource:42')),
  assigned_resource_type: Type.Optional(
    nullable(TagValue, 'a type such as router, which becomes the tag resource-type:router'),
  ),
} as const;

const REQUESTED = {
  network_id: Type.Optional(nullable(GoNetworkRef)),
  network: Type.Optional(nullable(NetworkRef)),
  cidr: Type.Optional(nullable(GoNetworkRef)),
  vrf: Type.Optional(nullable(Vrf)),
  vm_id: Type.Optional(nullable(VmId)),
  nic: Type.Optional(nullable(Nic)),
  ...HOST_REPORT,
  migrating_to: Type.Optional(
    nullable(
      Type.String({ maxLength: 255 }),
      'a string, as in responses; it is ignored, and causes host to be ignored too',
    ),
  ),
  ...ATTRIBUTES,
  pool: PoolOfRequest,
  ip: Type.Optional(nullable(Type.String({ maxLength: 64, description: 'an address in the network' }))),
  end_ip: Type.Optional(nullable(Type.String({ maxLength: 64 }), 'the last address of a range that starts at ip')),
  count: Type.Optional(nullable(RequestedCount, `a whole number from 1 to ${COUNT_LIMIT}`)),
  prefix: Type.Optional(
    nullable(Type.String({ maxLength: 64 }), 'the prefix to delegate, such as fd00:1::/64 (instead of prefix_length)'),
  ),
  prefix_length: Type.Optional(
    nullable(Type.Integer({ minimum: 0, maximum: 128 }), 'the length of the prefix to delegate, such as 64'),
  ),
  ttl: Type.Optional(
    nullable(Type.Integer({ minimum: 0, maximum: 315_360_000 }), 'a whole number of seconds from 1 to 315360000'),
  ),
  ttl_hours: Type.Optional(nullable(GoTtlHours)),
  expires_at: Type.Optional(
    nullable(Type.String({ maxLength: 40 }), 'an RFC 3339 time with an offset, or a date (instead of ttl)'),
  ),
  floating: Type.Optional(
    nullable(
      Type.Boolean(),
      'true or false; true makes ip a floating address, which another VM can take over for the same nic',
    ),
  ),
  ...ALIASES,
} as const;

const Select = Type.Object(
  {
    labels: METADATA.labels,
    site: METADATA.site,
    role: METADATA.role,
    family: Type.Optional(Type.Union([Type.Literal(4), Type.Literal(6)], { description: '4 or 6' })),
  },
  {
    description:
      'criteria for choosing a network, such as {"site":"ams1","labels":{"team":"web"}} (instead of network)',
  },
);
export type Select = Static<typeof Select>;

const ITEM_CHANGES = { label_changes: LABEL_CHANGES, tag_changes: TagChanges, alias_changes: ALIAS_CHANGES } as const;

export const AllocationRequest = Type.Object(
  {
    ...REQUESTED,
    ...ITEM_CHANGES,
    id: Type.Optional(nullable(Type.String({ maxLength: 128 }), 'the ID of the allocation at ip, as in responses')),
    contiguous: Type.Optional(nullable(Type.Boolean(), 'true or false')),
    claim: Type.Optional(
      nullable(Type.Boolean(), 'true or false; true takes over the allocation at ip if it belongs to no VM'),
    ),
    outside_ranges: Type.Optional(
      nullable(Type.Boolean(), "true or false; true accepts an ip outside the network's ranges"),
    ),
    in_reservation: Type.Optional(
      nullable(
        Type.Boolean(),
        'true or false; true accepts an ip in a reservation that names no VM, and requires the permission operate',
      ),
    ),
    force: Type.Optional(
      nullable(
        Type.Boolean(),
        'true or false; true accepts an ip that a host lists for a running guest, and requires the permission operate',
      ),
    ),
    select: Type.Optional(nullable(Select)),
    wait: WaitOfRequest,
    networks: Type.Optional(
      nullable(
        Type.Array(NetworkRef, { minItems: 1, maxItems: 16 }),
        'a list of 1 to 16 networks, each by id, name, or CIDR',
      ),
    ),
  },
  { description: 'a JSON object such as {"network":"vms","vm_id":"vm-4711"}' },
);
export type AllocationRequest = Static<typeof AllocationRequest>;

export const BulkItem = Type.Object(REQUESTED);
export type BulkItem = Static<typeof BulkItem>;

export const BulkRequest = Type.Object(
  {
    requests: Type.Array(BulkItem, {
      minItems: 1,
      maxItems: BULK_LIMIT,
      description: `a list of 1 to ${BULK_LIMIT} requests`,
    }),
    atomic: Type.Optional(nullable(Type.Boolean(), 'true or false')),
    keep_existing: Type.Optional(
      nullable(Type.Boolean(), 'true or false; true returns an allocation that exists without changing or renewing it'),
    ),
  },
  { description: 'a JSON object such as {"requests":[{"network":"vms","vm_id":"vm-1"}],"atomic":false}' },
);
export type BulkRequest = Static<typeof BulkRequest>;

const Unchanged = (what: string) =>
  Type.Optional(nullable(Type.String({ maxLength: 128 }), `the current ${what}, which cannot be changed`));

export const AllocationChange = Type.Object(
  {
    ...ATTRIBUTES,
    ...ITEM_CHANGES,
    vm_id: Type.Optional(nullable(VmId, VM_ID_RULE)),
    nic: Type.Optional(nullable(Nic)),
    force: Type.Optional(nullable(Type.Boolean(), 'true or false; true moves an allocation from another VM')),
    expires_at: Type.Optional(
      nullable(
        Type.String({ maxLength: 40 }),
        'an RFC 3339 time with an offset, or a date; null makes a lease permanent',
      ),
    ),
    ttl: Type.Optional(
      nullable(Ttl, 'a whole number of seconds from 1 to 315360000, from now on (instead of expires_at)'),
    ),
    ip: Unchanged('address'),
    network: Unchanged('network'),
    network_id: Unchanged('network ID'),
    vrf: Unchanged('VRF'),
  },
  { description: 'a JSON object with the fields to change, such as {"hostname":"web-1"} or {"vm_id":"vm-1"}' },
);
export type AllocationChange = Static<typeof AllocationChange>;

export const RenewRequest = Type.Object(
  { ttl: Type.Optional(nullable(Ttl)) },
  { description: 'a JSON object such as {"ttl":3600}, or no body to renew for the previous duration' },
);
export type RenewRequest = Static<typeof RenewRequest>;

const Time = Type.String({ format: 'date-time', description: 'RFC 3339, UTC' });

export const NetworkAllocation = Type.Object({
  id: Type.String({ description: 'opaque; never changes' }),
  network_id: Type.String(),
  vrf: Type.String(),
  network: Type.String({ description: 'the CIDR of the network' }),
  pool: Type.Optional(Type.String({ description: 'the pool that contains the address, if any' })),
  ip: Type.String(),
  end_ip: Type.Optional(Type.String({ description: 'the last address, if this is a range or prefix' })),
  count: Type.Union([Type.Integer(), Type.String()]),
  prefix: Type.Optional(Type.String({ description: 'the delegated prefix, if this allocation is a prefix' })),
  prefix_length: Type.Integer({
    description: 'the length of the delegated prefix, or else the one that the guest configures',
  }),
  ...POSITION,
  gateway: nullable(Type.String()),
  ...GUEST_METADATA,
  vm_id: nullable(Type.String()),
  nic: Type.String(),
  hostname: Type.String(),
  mac: nullable(Type.String()),
  fixed_mac: Type.Optional(Type.String({ description: 'the MAC that the network ties to this address, if any' })),
  description: Type.String(),
  tags: Type.Array(Type.String()),
  lifetime: Type.Optional(Lifetime),
  recovery_note: RecoveryNote,
  ...ALLOCATION_METADATA,
  host: Type.Optional(Type.String({ description: 'the hypervisor that runs the VM, if reported' })),
  migrating_to: Type.Optional(Type.String({ description: 'the target host during a live migration' })),
  linked_uuid: Type.Optional(Type.String({ description: 'the UUID of the guest to which the VM is linked' })),
  // Not `vmid`: a request may send back any field of a response, so that misspelling of `vm_id` would be ignored.
  proxmox_vmid: Type.Optional(Type.String({ description: 'the VMID of its Proxmox guest; only in a list' })),
  floating: Type.Optional(Type.Boolean({ description: 'true if other VMs may take it over for the same nic' })),
  status: literals(['allocated', 'released', 'expired']),
  allocated_at: Time,
  expires_at: Type.Union([Time, Type.Null()]),
  limited_ttl: Type.Optional(
    Type.Integer({ description: 'the granted lease in seconds, if the pool does not permit the requested duration' }),
  ),
  released_at: Type.Union([Time, Type.Null()]),
  last_seen: Type.Optional(LastSeen),
  missing_since: Type.Optional(
    Type.String({
      format: 'date-time',
      description: 'when its VM or NIC was reported missing, if the address may have leaked',
    }),
  ),
});
export type NetworkAllocation = Static<typeof NetworkAllocation>;
export const NetworkAllocationList = Type.Array(NetworkAllocation);

export const ReleasePreview = Type.Object({
  dry_run: Type.Literal(true),
  allocation: NetworkAllocation,
  cooldown_seconds: Type.Integer({
    description: 'how long the released addresses would be withheld from other owners',
  }),
});
export type ReleasePreview = Static<typeof ReleasePreview>;

export const BulkResponse = Type.Object({
  created: Type.Integer(),
  existing: Type.Integer(),
  failed: Type.Integer(),
  results: Type.Array(
    Type.Object({
      status: Type.Integer({ description: '201 if allocated, 200 if it existed, or the status of the error' }),
      allocation: Type.Optional(NetworkAllocation),
      error: Type.Optional(ErrorBody),
    }),
    { description: 'one result per request, in the same order' },
  ),
});
export type BulkResponse = Static<typeof BulkResponse>;
