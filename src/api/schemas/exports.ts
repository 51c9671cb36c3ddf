import type { Static, TProperties } from 'typebox';
import * as Type from 'typebox';
import { Lifetime } from '../schema.ts';
import { ALLOCATION_METADATA, METADATA } from './metadata.ts';
import { AccountRecord } from './accounts.ts';
import { CooldownPolicy, Name, NetworkStatus, Strategy } from './networks.ts';
import { Pool } from './pools.ts';
import { ReservationKind } from './reservations.ts';

// The records of an export. An import restores them unchanged, and a running service may hold data that a new request would refuse, such as
// an allocated address that was excluded later. So these schemas check little more than types, and the pool checks the rest.

/** The newest version that an import reads. */
export const EXPORT_VERSION = 1;

const Id = Type.String({
  pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,62}[A-Za-z0-9])?$',
  description: 'an id of 1 to 64 letters, digits and . _ -',
});
const Text = Type.String({ pattern: '^[^\\u0000]*$', maxLength: 4096, description: 'a string without NUL characters' });
const Texts = Type.Array(Text, { description: 'a list of strings' });
const Time = Type.String({ maxLength: 40, description: 'an RFC 3339 time with an offset, or a date' });
const Seconds = Type.Integer({
  minimum: 0,
  maximum: 315_360_000,
  description: 'a whole number of seconds from 0 to 315360000',
});

/** Refuses unknown fields, which would otherwise be lost silently. They come from a newer release or from a typo. */
const record = <P extends TProperties>(properties: P, description: string) =>
  Type.Object(properties, { additionalProperties: false, description });

const IN_NETWORK = { network: Id, vrf: Type.Optional(Id) } as const;
const OWNER = {
  vm_id: Type.Optional(Text),
  nic: Type.Optional(Text),
  idempotency_key: Type.Optional(Text),
} as const;

export const ReservationRecord = record(
  {
    id: Id,
    ...IN_NETWORK,
    range: Text,
    reason: Text,
    kind: Type.Optional(ReservationKind),
    owner: Type.Optional(Text),
    vm_id: Type.Optional(Text),
    nic: Type.Optional(Text),
    created_at: Time,
    expires_at: Type.Optional(Time),
  },
  'a reservation in the export format',
);
export type ReservationRecord = Static<typeof ReservationRecord>;

export const NetworkRecord = record(
  {
    id: Id,
    vrf: Type.Optional(Id),
    cidr: Text,
    kind: Type.Optional(Type.Literal('container', { description: 'container, or absent' })),
    gateway: Type.Optional(Text),
    excluded: Texts,
    strategy: Strategy,
    ranges: Type.Optional(Texts),
    subnet_length: Type.Optional(Type.Integer({ description: 'a prefix length from 24 to 31, or absent' })),
    name: Type.Optional(Name),
    description: Type.Optional(Text),
    tags: Type.Optional(Texts),
    cooldown_seconds: Type.Optional(Seconds),
    sticky_seconds: Type.Optional(Seconds),
    cooldown_policy: Type.Optional(CooldownPolicy),
    drain: Type.Optional(Type.Literal(true, { description: 'true, or absent' })),
    status: Type.Optional(NetworkStatus),
    expires_at: Type.Optional(Time),
    unique_mac: Type.Optional(Type.Literal(true, { description: 'true, or absent' })),
    max_addresses: Type.Optional(Type.Integer({ minimum: 0, description: 'a whole number, or absent' })),
    max_prefixes: Type.Optional(Type.Integer({ minimum: 0, description: 'a whole number, or absent' })),
    ...METADATA,
    pools: Type.Optional(Type.Array(Pool, { description: 'a list of pools, or absent' })),
    retired: Type.Optional(
      Type.Array(record({ ip: Text, at: Time }, 'an object with ip and at'), {
        description: 'a list of retired addresses, or absent',
      }),
    ),
    created_at: Time,
    updated_at: Time,
    deleted_at: Type.Optional(Time),
    kept_until: Type.Optional(Time),
    reservations: Type.Optional(
      Type.Array(ReservationRecord, { description: 'the reservations of a deleted network, or absent' }),
    ),
  },
  'a network in the export format',
);
export type NetworkRecord = Static<typeof NetworkRecord>;

export const AllocationRecord = record(
  {
    id: Type.Optional(Text),
    ...IN_NETWORK,
    ip: Text,
    end_ip: Type.Optional(Text),
    ...OWNER,
    hostname: Type.Optional(Text),
    mac: Type.Optional(Text),
    description: Type.Optional(Text),
    tags: Type.Optional(Texts),
    ...ALLOCATION_METADATA,
    ttl: Type.Optional(Seconds),
    prefix_length: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 128, description: 'a whole number from 0 to 128' }),
    ),
    allocated_at: Time,
    expires_at: Type.Optional(Time),
    missing_since: Type.Optional(Time),
    host: Type.Optional(Text),
    migrating_to: Type.Optional(Text),
    linked_uuid: Type.Optional(
      Type.String({ pattern: '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$', description: 'a UUID in lower case' }),
    ),
    floating: Type.Optional(Type.Literal(true, { description: 'true, or absent' })),
    lifetime: Type.Optional(Lifetime),
  },
  'an allocation in the export format',
);
export type AllocationRecord = Static<typeof AllocationRecord>;

export const ReleasedRecord = record(
  {
    ...IN_NETWORK,
    ip: Text,
    end_ip: Type.Optional(Text),
    ...OWNER,
    cooling_until: Type.Optional(Time),
    sticky_until: Type.Optional(Time),
    superseded: Type.Optional(Type.Literal(true, { description: 'true, or absent' })),
  },
  'a released address in the export format',
);
export type ReleasedRecord = Static<typeof ReleasedRecord>;

export const Export = Type.Object({
  format: Type.Literal('ippool'),
  version: Type.Literal(EXPORT_VERSION),
  networks: Type.Array(NetworkRecord),
  reservations: Type.Array(ReservationRecord),
  allocations: Type.Array(AllocationRecord),
  released: Type.Array(ReleasedRecord, {
    description: 'addresses that are in cool-down or kept for their previous owner',
  }),
  accounts: Type.Optional(Type.Array(AccountRecord, { description: 'absent if there are none' })),
});
export type Export = Static<typeof Export>;

export const BackupLine = Type.Object({ crc: Type.String() }, { description: 'a line of the backup' });
