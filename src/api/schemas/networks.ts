import type { Static } from 'typebox';
import * as Type from 'typebox';
import { VRF_PATTERN, VRF_RULE } from '../../base/net/vrf.ts';
import { MAX_RANGES } from '../../base/net/list-limits.ts';
import {
  FIXED_MAC_CHANGES,
  LABEL_CHANGES,
  LABELS,
  listChanges,
  METADATA,
  REQUESTED_METADATA,
  ROUTE_CHANGES,
} from './metadata.ts';
import { Pool, PoolRequests } from './pools.ts';
import { REALIZATION, REALIZATION_REQUEST } from './realization.ts';
import { literals, Name, NAME_RULE, nullable, ROOM_FIELDS, Strategy } from '../schema.ts';

export { Name, NAME_RULE, Strategy };

// Networks and their statistics.

export const Text = (max: number, rule: string) =>
  Type.String({
    maxLength: max,
    pattern: '^[^\\u0000-\\u001f\\u007f]*$',
    description: `${rule} of at most ${max} characters, without control characters`,
  });

export const Vrf = Type.String({ pattern: VRF_PATTERN, description: `the name of a VRF: ${VRF_RULE}` });
export const Description = Text(1024, 'a string');
const TAGS_RULE = 'a list of at most 32 tags, each of 1 to 64 letters, digits, and . _ : / = @ -';
export const Tags = Type.Array(Type.String({ pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._:/=@-]{0,62}[A-Za-z0-9])?$' }), {
  maxItems: 32,
  description: TAGS_RULE,
});
export const TagChanges = listChanges(Tags, 'tags', '{"add":["web"],"remove":["old"]}');
/** Accepts a list of tags, or an object of labels, because other products call their labels tags. */
export const RequestedTags = Type.Optional(
  nullable(Type.Union([Tags, LABELS]), `${TAGS_RULE}; or labels such as {"team":"web"}`),
);
const Seconds = (rule: string) => Type.Integer({ minimum: 0, maximum: 31_536_000, description: rule });
/** An address, a range `a-b`, or a CIDR; parsed by base/net/range.ts. */
const RangeText = Type.String({ maxLength: 96 });
const Ranges = Type.Array(RangeText, {
  maxItems: MAX_RANGES,
  description: `a list of at most ${MAX_RANGES} addresses, ranges a-b, or CIDRs`,
});
export const CidrText = Type.String({ maxLength: 64, description: 'a network such as 10.1.0.0/16 or fd00:1::/64' });
export const GatewayText = Type.String({
  maxLength: 64,
  description:
    'a host address in the network, first (its first host address), last (its last), or none; with gateway_on_link, also an address outside it',
});
export const CooldownPolicy = literals(['refuse', 'oldest'], 'one of refuse, oldest');

export const NetworkStatus = literals(
  ['planned', 'active', 'reserved', 'blocked', 'deprecated'],
  'one of planned, active, reserved, blocked, deprecated; only active allows new allocations',
);

/** The schema of an optional quota in a request. */
export const Most = (description: string) =>
  Type.Optional(nullable(Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }), description));
export const PREFIXES_RULE = 'unlimited, or 0 if the number of addresses is limited';

export const SETTINGS = {
  gateway: Type.Optional(nullable(GatewayText)),
  subnet_length: Type.Optional(
    nullable(
      Type.Integer({ minimum: 24, maximum: 31 }),
      'a prefix length from 24 to 31, which gives each VM an IPv4 subnet with its own gateway, or null for a shared network',
    ),
  ),
  name: Type.Optional(nullable(Type.Union([Name, Type.Literal('')]), `${NAME_RULE}, or "" for none`)),
  network_name: Type.Optional(
    nullable(
      Type.String({ pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._ -]{0,62}[A-Za-z0-9])?$' }),
      `an alias of name: ${NAME_RULE}; spaces are allowed, and become hyphens in name`,
    ),
  ),
  description: Type.Optional(nullable(Description)),
  tags: RequestedTags,
  strategy: Type.Optional(Strategy),
  cooldown_seconds: Type.Optional(
    Seconds('the number of seconds, from 0 to 31536000, before a released address can be allocated again'),
  ),
  sticky_seconds: Type.Optional(
    Seconds('the number of seconds, from 0 to 31536000, for which a released address is kept for its previous owner'),
  ),
  cooldown_policy: Type.Optional(CooldownPolicy),
  status: Type.Optional(NetworkStatus),
  drain: Type.Optional(Type.Boolean({ description: 'true (sets status to deprecated) or false (sets it to active)' })),
  is_active: Type.Optional(nullable(Type.Boolean(), 'true or false, the opposite of drain')),
  unique_mac: Type.Optional(
    Type.Boolean({ description: 'true or false; true rejects a MAC address that another VM in the network uses' }),
  ),
  max_addresses: Most('the maximum number of allocated addresses, or null for unlimited'),
  max_prefixes: Most(`the maximum number of delegated prefixes; null: ${PREFIXES_RULE}`),
  special: Type.Optional(
    Type.Boolean({
      description: 'true or false; true accepts a special-use CIDR that VMs cannot use, such as 127.0.0.0/8',
    }),
  ),
  ranges: Type.Optional(nullable(Ranges)),
  excluded: Type.Optional(nullable(Ranges)),
  ...REQUESTED_METADATA,
  pools: Type.Optional(nullable(PoolRequests)),
} as const;

/** `expires_at` is not part of SETTINGS, because a template cannot have a fixed expiry time. */
export const ExpiresAt = Type.Optional(
  nullable(
    Type.String({ maxLength: 40 }),
    'a future RFC 3339 time or date, at which a network with the status reserved is deleted',
  ),
);

const Ends = (which: string) =>
  Type.Optional(
    nullable(
      Type.Integer({ minimum: 0, maximum: 65_536 }),
      `the number of ${which} host addresses to exclude, from 0 to 65536`,
    ),
  );

/** Fields that apply only when a network is created, and that do not depend on its CIDR. */
export const NEW_NETWORK = {
  reserve_first: Ends('first'),
  reserve_last: Ends('last'),
  template: Type.Optional(
    nullable(Name, 'the name of a template configured on the server, which provides defaults for omitted fields'),
  ),
} as const;

/** A template: default settings for new networks. */
export const Template = Type.Object(
  (({ name: _, special: __, ...settings }) => ({
    ...settings,
    reserve_first: NEW_NETWORK.reserve_first,
    reserve_last: NEW_NETWORK.reserve_last,
  }))(SETTINGS),
  { additionalProperties: false, description: 'an object such as {"reserve_first":10,"gateway":"first"}' },
);
export type Template = Static<typeof Template>;

export const TAG_VALUE_RULE = '1 to 56 letters, digits, and . _ : / = @ -, starting and ending with a letter or digit';

/** The part of a tag after the colon, such as `acme` in `tenant:acme`. */
export const TagValue = Type.String({
  pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._:/=@-]{0,54}[A-Za-z0-9])?$',
  description: TAG_VALUE_RULE,
});

export const Kind = literals(['network', 'container'], 'network (provides addresses) or container (provides networks)');

/** The names of DotMac and CloudPAM that become tags. */
const ALIASES = {
  network_type: Type.Optional(nullable(TagValue, 'a type such as customer, which becomes the tag type:customer')),
  type: Type.Optional(
    nullable(TagValue, 'an alias of network_type; supernet, region, environment, and vpc create a container'),
  ),
  source: Type.Optional(nullable(TagValue, 'a source such as imported, which becomes the tag source:imported')),
  dhcp_enabled: Type.Optional(nullable(Type.Boolean(), 'true or false; true becomes the tag dhcp')),
  tenant_id: Type.Optional(nullable(TagValue, 'a tenant such as acme, which becomes the tag tenant:acme')),
} as const;

const PLACE = { cidr: CidrText, vrf: Type.Optional(nullable(Vrf)), kind: Type.Optional(Kind) } as const;
const EXAMPLE = {
  description: 'a JSON object such as {"cidr":"10.1.0.0/16","gateway":"10.1.0.1","name":"vms"}',
} as const;
/** A request for a network without the fields that create a subnet at a provider. The rows of an import use it. */
export const PlainNetworkRequest = Type.Object(
  { ...PLACE, ...SETTINGS, expires_at: ExpiresAt, ...NEW_NETWORK, ...ALIASES },
  EXAMPLE,
);
export const NetworkRequest = Type.Object({ ...PlainNetworkRequest.properties, ...REALIZATION_REQUEST }, EXAMPLE);
export type NetworkRequest = Static<typeof NetworkRequest>;

export const NetworkChange = Type.Object(
  {
    cidr: Type.Optional(CidrText),
    vrf: Type.Optional(nullable(Vrf)),
    kind: Type.Optional(
      literals(['network', 'container'], 'the current kind, network or container, which cannot be changed'),
    ),
    ...SETTINGS,
    label_changes: LABEL_CHANGES,
    tag_changes: TagChanges,
    excluded_changes: listChanges(Ranges, 'exclusions', '{"add":["10.1.0.10-10.1.0.20"],"remove":["10.1.0.5"]}'),
    route_changes: ROUTE_CHANGES,
    fixed_mac_changes: FIXED_MAC_CHANGES,
    keep_allocations: Type.Optional(
      Type.Boolean({ description: 'true or false; true lets allocations stay outside new ranges' }),
    ),
    router: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 64,
        description: 'the ID of the allocation at the new gateway; it is released, and a reservation keeps its name',
      }),
    ),
    expires_at: ExpiresAt,
    ...REALIZATION_REQUEST,
  },
  { description: 'a JSON object with the settings to change, such as {"status":"deprecated"}' },
);
export type NetworkChange = Static<typeof NetworkChange>;

export const Time = Type.String({ format: 'date-time', description: 'RFC 3339, UTC' });

const NETWORK = {
  id: Type.String(),
  kind: Kind,
  vrf: Type.String({ description: 'the routing domain' }),
  cidr: Type.String(),
  family: Type.Union([Type.Literal(4), Type.Literal(6)]),
  gateway: nullable(Type.String()),
  subnet_length: Type.Optional(
    Type.Integer({ description: "the prefix length of each VM's own subnet; absent if VMs share the network" }),
  ),
  name: Type.String(),
  description: Type.String(),
  tags: Type.Array(Type.String()),
  strategy: Type.String(),
  cooldown_seconds: Type.Integer(),
  sticky_seconds: Type.Integer(),
  cooldown_policy: Type.String(),
  status: NetworkStatus,
  drain: Type.Boolean({ description: 'whether new allocations are disabled; false only if status is active' }),
  expires_at: Type.Optional(
    Type.String({ format: 'date-time', description: 'when a reserved network is deleted; absent if never' }),
  ),
  unique_mac: Type.Boolean(),
  max_addresses: nullable(Type.Integer(), 'null: unlimited'),
  max_prefixes: nullable(Type.Integer(), `null: ${PREFIXES_RULE}`),
  special: Type.Optional(
    Type.Literal(true, { description: 'present only for a special-use CIDR, which requires this field in a request' }),
  ),
  ranges: Type.Array(Type.String(), { description: 'empty if the whole network is used' }),
  excluded: Type.Array(Type.String()),
  ...METADATA,
  pools: Type.Optional(Type.Array(Pool, { description: 'absent if there are none' })),
  created_at: Time,
  created_by: Type.Optional(
    Type.String({ description: 'shown only to the creator and to callers that can see all networks' }),
  ),
  updated_at: Time,
  ...REALIZATION,
} as const;
export const Network = Type.Object(NETWORK);
export type Network = Static<typeof Network>;
/** A number up to 2^53, and a string of digits above that. In the statistics, a `_float` field then gives an approximate number. */
export const Count = Type.Union([Type.Integer(), Type.String()]);

export const FullPercent = Type.Optional(
  Type.Number({ description: 'like `utilization_percent`, but it also counts whatever limits `fits`' }),
);

export const RoomCause = Type.Optional(
  Type.Enum(ROOM_FIELDS.limited_by.enum, {
    description: 'the main reason why new VMs cannot get some available addresses, if any',
  }),
);

export const Shortage = Type.Optional(
  Type.Enum(['full', 'nearly_full'], { description: 'present while `ippool status` warns about the network' }),
);

export const NetworkStats = Type.Object({
  network_id: Type.String(),
  cidr: Type.String(),
  total_ips: Count,
  allocated_ips: Count,
  available_ips: Type.Union(Count.anyOf, {
    description: 'disregards devices, pools, quotas, and the status; see `fits`',
  }),
  reserved_ips: Count,
  cooling_ips: Count,
  total_ips_float: Type.Optional(Type.Number()),
  allocated_ips_float: Type.Optional(Type.Number()),
  available_ips_float: Type.Optional(Type.Number()),
  reserved_ips_float: Type.Optional(Type.Number()),
  cooling_ips_float: Type.Optional(Type.Number()),
  allocated_outside_ranges: Type.Optional(Count),
  utilization_percent: Type.Number({
    description:
      'allocated addresses as a percentage of allocated, available, and cooling addresses, without `allocated_outside_ranges`',
  }),
  ...ROOM_FIELDS,
  full_percent: FullPercent,
  kept_by: RoomCause,
  shortage: Shortage,
  first_available: nullable(Type.String()),
  last_allocated: nullable(Type.String()),
  pools: Type.Optional(
    Type.Array(
      Type.Object({
        name: Type.String(),
        total_ips: Count,
        allocated_ips: Count,
        available_ips: Count,
        cooling_ips: Count,
        ...ROOM_FIELDS,
        kept_by: RoomCause,
      }),
      {
        description:
          'absent if there are none; the last entry is named (outside) if addresses are left outside all pools',
      },
    ),
  ),
  withheld_ips: Type.Optional(
    Type.Integer({
      description: 'how many of available_ips a device or a pin has; absent if no address is withheld',
    }),
  ),
  unused_example: Type.Optional(
    Type.Literal(true, {
      description: 'the network is still the example with which a new server starts; not in lists',
    }),
  ),
  free_ranges: Type.Optional(
    Type.Array(Type.String(), { description: 'the first 10,000 free ranges; only with ?free_ranges=true' }),
  ),
  cooling_ranges: Type.Optional(
    Type.Array(Type.String(), { description: 'like free_ranges, for addresses in cool-down' }),
  ),
});
export type NetworkStats = Static<typeof NetworkStats>;

/** A network in a flat list or in the tree. */
export const ListedNetwork = Type.Object({
  ...NETWORK,
  parent: Type.Optional(nullable(Type.String(), 'in a tree: the ID of the smallest enclosing container')),
  depth: Type.Optional(Type.Integer({ description: 'in a tree: the number of enclosing containers' })),
  stats: Type.Optional(NetworkStats),
  free_ranges: Type.Optional(
    Type.Array(Type.String(), { description: 'for a container: the ranges that no child uses' }),
  ),
  deleted_at: Type.Optional(
    Type.String({ format: 'date-time', description: 'for a deleted network: when it was deleted' }),
  ),
  kept_until: Type.Optional(
    Type.String({ format: 'date-time', description: 'for a deleted network: until when it can be restored' }),
  ),
});
export type ListedNetwork = Static<typeof ListedNetwork>;
export const NetworkList = Type.Array(ListedNetwork);

export const Nic = Type.String({
  pattern: '^(?:[A-Za-z0-9](?:[A-Za-z0-9._:@-]{0,30}[A-Za-z0-9])?)?(?:#[1-9]\\d{0,4})?$',
  description:
    'at most 32 characters from A-Z a-z 0-9 . _ : @ -, starting and ending with a letter or digit, ' +
    'or "" for the first NIC; the suffixes #1, #2 … identify the additional addresses of a list',
});
