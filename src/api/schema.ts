import type { Static, TSchema, TUnsafe } from 'typebox';
import * as Type from 'typebox';
import { WAIT_LIMIT } from './values/limits.ts';
import { LostQuorum } from './schemas/cluster.ts';
import { GUEST_METADATA } from './schemas/metadata.ts';
import { ROUTE_WORDS, VM_ID } from './values/vm-id.ts';
import { ROOM_LIMITS } from './wording/room.ts';

// This file has common schemas and those of the sidecar API; schemas/ has the rest, a file per topic. Each TypeBox schema is the single
// source of a TypeScript type, of validation (validate.ts), and of the OpenAPI document (openapi.ts). The description of a request field
// states its rule, because error messages contain it: "vm_id is invalid: it must be …".

/** A field that may be null, which some clients send for an absent value. */
export function nullable<T extends TSchema>(schema: T, description?: string) {
  const rule = description ?? (schema as { description?: string }).description;
  return Type.Union([schema, Type.Null()], rule === undefined ? {} : { description: rule });
}

/** One of several texts. */
export function literals<const Value extends string>(values: readonly Value[], description?: string): TUnsafe<Value> {
  const choices = values.map((value) => Type.Literal(value));
  return Type.Union(choices, description === undefined ? {} : { description }) as TSchema as TUnsafe<Value>;
}

export const NAME_RULE = 'a name of 1 to 64 letters, digits, and . _ - that starts and ends with a letter or digit';
export const Name = Type.String({
  pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,62}[A-Za-z0-9])?$',
  description: NAME_RULE,
});
export const Strategy = literals(['round-robin', 'lowest', 'random'], 'one of round-robin, lowest, random');

export { ROUTE_WORDS };

export const VM_ID_RULE =
  '1 to 128 characters from A-Z a-z 0-9 . _ : @ - + ~ { }, ' +
  `not starting or ending with . : @ -, and not one of the reserved words ${ROUTE_WORDS.join(', ')}`;

export const VmId = Type.String({
  pattern: VM_ID.source,
  description: VM_ID_RULE,
  examples: ['vm-4711'],
});

export const HOSTNAME_RULE = 'a string of at most 255 printable characters, or null';

/** Control characters, line separators, directional overrides, lone surrogates, the byte order mark, and the replacement character. */
export const UNPRINTABLE = '\\u0000-\\u001f\\u007f-\\u009f\\u2028-\\u202e\\u2066-\\u2069\\ud800-\\udfff\\ufeff\\ufffd';

/** The name of a VM, which need not be a valid DNS name; code that writes DNS records checks that. An empty string means no name. */
export const Hostname = Type.String({
  pattern: `^[^${UNPRINTABLE}]{0,255}$`,
  description: HOSTNAME_RULE,
  examples: ['web-1.example.net'],
});

export const HOST_RULE = '1 to 255 printable ASCII characters without spaces';

/** The fields with which a hypervisor reports that it runs a VM, or that the VM is migrating. */
export const HOST_REPORT = {
  host: Type.Optional(
    nullable(
      Type.String({
        pattern: '^[!-~]{1,255}$',
        description: `the hypervisor that runs the VM: ${HOST_RULE}`,
        examples: ['hv-7'],
      }),
      HOST_RULE,
    ),
  ),
  migrating: Type.Optional(
    nullable(
      Type.Boolean({ description: 'true when a live migration to `host` starts, or false when it has finished' }),
      'true or false',
    ),
  ),
} as const;

/** The field of an allocation request that selects a pool within the network. */
export const PoolOfRequest = Type.Optional(nullable(Name, `the name of a pool in the network: ${NAME_RULE}`));

export const WaitOfRequest = Type.Optional(
  nullable(
    Type.Integer({ minimum: 0, maximum: WAIT_LIMIT }),
    `the number of seconds to wait for a free address, from 0 to ${WAIT_LIMIT}`,
  ),
);

export const Lifetime = Type.Union([Type.Literal('run'), Type.Literal('kept')], {
  description:
    'run if the script that created the allocation releases it when the VM ends, or kept if the VM will resume',
});

export const RecoveryNote = Type.Optional(
  Type.String({
    description:
      'only when allocating for a host that sends lists or offers: send it back with the saved response, so that ippool notices a loss',
  }),
);

export const AllocateRequest = Type.Object(
  {
    vm_id: VmId,
    ...HOST_REPORT,
    hostname: Type.Optional(nullable(Hostname, HOSTNAME_RULE)),
    network: Type.Optional(
      nullable(
        Type.String({ minLength: 1, maxLength: 64 }),
        'the id, name, or CIDR of a network; default: the network parameter of the query',
      ),
    ),
    ip: Type.Optional(
      nullable(
        Type.String({ maxLength: 64 }),
        'the preferred address; a new allocation gets it if it is free and could be chosen automatically',
      ),
    ),
    mac: Type.Optional(
      nullable(
        Type.String({ maxLength: 24 }),
        'a unicast MAC address such as 52:54:00:12:34:56, or auto; it is stored if the allocation has none',
      ),
    ),
    take_over: Type.Optional(
      nullable(
        Type.Boolean(),
        'true or false; true takes the VM from another host, and false never does; by default, only a VM that has started there is refused',
      ),
    ),
    lifetime: Type.Optional(nullable(Lifetime)),
    pool: PoolOfRequest,
    wait: WaitOfRequest,
    networks: Type.Optional(
      nullable(
        Type.Array(Type.String({ minLength: 1, maxLength: 64 }), { minItems: 1, maxItems: 16 }),
        'a list of 1 to 16 networks, each by id, name, or CIDR',
      ),
    ),
  },
  { description: 'a JSON object such as {"vm_id":"vm-4711"}' },
);
export type AllocateRequest = Static<typeof AllocateRequest>;

const Ip = Type.String({ description: 'an IPv4 or IPv6 address', examples: ['172.16.0.2'] });
const Gateway = Type.Union([Ip, Type.Null()], { description: 'null if the network has none' });
const Count = Type.Union([Type.Integer(), Type.String()], { description: 'a string of digits if larger than 2^53' });

/** The fields that give an allocation's position in its network. */
export const POSITION = {
  subnet: Type.Optional(
    Type.String({
      description: "the VM's own subnet; only in a network with subnet_length",
      examples: ['10.200.0.4/30'],
    }),
  ),
  index: Type.Optional(
    Type.Integer({
      description:
        'only for IPv4: the position of the address, or of the subnet, in the network, from 0; a resize, split, or merge can change it',
    }),
  ),
} as const;

export const Allocation = Type.Object({
  ip: Ip,
  vm_id: Type.String(),
  gateway: Gateway,
  network: Type.String({ description: 'the network in CIDR notation', examples: ['172.16.0.0/24'] }),
  vrf: Type.String(),
  prefix_length: Type.Integer({ minimum: 0, maximum: 128 }),
  ...POSITION,
  hostname: Type.Optional(Type.String()),
  mac: Type.Optional(Type.String({ description: 'absent if the allocation has none' })),
  lifetime: Type.Optional(Lifetime),
  recovery_note: RecoveryNote,
  ...GUEST_METADATA,
  allocated_at: Type.String({ format: 'date-time', description: 'RFC 3339, UTC' }),
  warnings: Type.Optional(
    Type.Array(Type.String(), {
      description: 'only when allocating: the fields of the request that were ignored, and why',
    }),
  ),
});
export type Allocation = Static<typeof Allocation>;

export const DualAllocation = Type.Object({
  ...Allocation.properties,
  addresses: Type.Array(Allocation, { description: 'one allocation per network' }),
});
export type DualAllocation = Static<typeof DualAllocation>;

export const AllocationList = Type.Array(Allocation);

const AddressOfVm = Type.Object({ network_id: Type.String(), nic: Type.String(), ip: Ip });
export type AddressOfVm = Static<typeof AddressOfVm>;

export const Released = Type.Object({
  message: Type.String(),
  vm_id: Type.String(),
  ip: Ip,
  released: Type.Optional(Type.Array(AddressOfVm, { description: 'all released addresses, if there are several' })),
});
export type Released = Static<typeof Released>;

/** The exact digits of a count above 2^53, sent next to a field that is always a number and is therefore rounded. */
export const ExactCount = Type.Optional(
  Type.String({ description: 'all digits of the count with this name; only above 2^53, where that is rounded' }),
);

/** The room in a network or a pool. */
export const ROOM_FIELDS = {
  fits: Type.Union(Count.anyOf, { description: 'how many more VMs would get an address' }),
  limited_by: Type.Enum(Object.keys(ROOM_LIMITS) as (keyof typeof ROOM_LIMITS)[]),
} as const;

export const Stats = Type.Object({
  network: Type.String(),
  gateway: Gateway,
  total: Type.Union([Type.Integer(), Type.String()], {
    description: 'the sum of allocated, available, and cooling addresses',
  }),
  allocated: Count,
  available: Type.Union(Count.anyOf, {
    description:
      'the free addresses for requests without a pool, disregarding devices, quotas, and the status; a string of digits if larger than 2^53',
  }),
  usage: Type.Number({ description: 'allocated addresses as a percentage of total' }),
  ...ROOM_FIELDS,
});
export type Stats = Static<typeof Stats>;

const ReplacedService = Type.Object({
  url: Type.String(),
  has_stepped_down: Type.Boolean({ description: 'false if it may still give out addresses' }),
});
export type ReplacedService = Static<typeof ReplacedService>;

export const HealthReport = Type.Object({
  status: Type.Union(
    [Type.Literal('healthy'), Type.Literal('loading'), Type.Literal('unavailable'), Type.Literal('draining')],
    { description: 'whether the service can allocate now' },
  ),
  reason: Type.Optional(Type.String({ description: 'why the service cannot allocate' })),
  lost_quorum: Type.Optional(LostQuorum),
  service: Type.Literal('ipam'),
  cluster_mode: Type.Boolean(),
  version: Type.String(),
  uptime_seconds: Type.Integer(),
  replaced_services: Type.Optional(
    Type.Array(ReplacedService, {
      description:
        'the services that this one has replaced and that still answer; absent if none, and for a limited token',
    }),
  ),
});
export type HealthReport = Static<typeof HealthReport>;

export const Liveness = Type.Object({ status: Type.Literal('alive') });
export type Liveness = Static<typeof Liveness>;

export const Readiness = Type.Object({
  status: Type.Union([Type.Literal('ready'), Type.Literal('not ready')]),
  checks: Type.Record(Type.String(), Type.String(), { description: 'each condition, with "ok" or the problem' }),
  lost_quorum: Type.Optional(LostQuorum),
  loading: Type.Optional(
    Type.Object(
      { read_bytes: Type.Integer(), total_bytes: Type.Integer() },
      { description: 'progress, while a data folder is being read' },
    ),
  ),
});
export type Readiness = Static<typeof Readiness>;

export const ErrorBody = Type.Object({
  error: Type.String({ description: 'a human-readable description of the problem and how to fix it' }),
  code: Type.String({ description: 'a stable, machine-readable error code' }),
  status: Type.Integer(),
  details: Type.Record(Type.String(), Type.Unknown()),
  request_id: Type.String(),
});
export type ErrorBody = Static<typeof ErrorBody>;
