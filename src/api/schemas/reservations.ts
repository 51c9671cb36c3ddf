import type { Static } from 'typebox';
import * as Type from 'typebox';
import { METADATA, REQUESTED_METADATA } from './metadata.ts';
import { Nic, Text, Time } from './networks.ts';
import { nullable, VmId } from '../schema.ts';

// Reservations of addresses in a network.

/** A duration accepts neither 0 nor null, so that a mistaken value can never create a reservation that lasts forever. */
const Seconds = Type.Integer({
  minimum: 1,
  maximum: 315_360_000,
  description: 'the duration, in whole seconds from 1 to 315360000',
});

/** Aliases from other products: `cidr_or_ip` is CloudPAM's, and the others are DotMac's. */
const ALIASES = {
  cidr_or_ip: Type.Optional(Type.String({ maxLength: 96, description: 'an alias of range' })),
  ip_address: Type.Optional(Type.String({ maxLength: 96, description: 'an alias of range' })),
  reserved_for: Type.Optional(nullable(VmId)),
  description: Type.Optional(nullable(Text(256, 'an alias of reason: a string'))),
  reservation_time: Type.Optional(Seconds),
  priority: Type.Optional(
    Type.Integer({
      minimum: 0,
      maximum: 100,
      description: 'a whole number from 0 to 100, which is recorded in the reason',
    }),
  ),
} as const;

export const ReservationRequest = Type.Object(
  {
    range: Type.Optional(Type.String({ maxLength: 96, description: 'an address, a range a-b, or a CIDR' })),
    reason: Type.Optional(Text(256, 'a reason')),
    owner: REQUESTED_METADATA.owner,
    vm_id: Type.Optional(nullable(VmId)),
    nic: Type.Optional(nullable(Nic)),
    expires_at: Type.Optional(
      nullable(Type.String({ maxLength: 40, description: 'a future RFC 3339 time with an offset, or a future date' })),
    ),
    ttl: Type.Optional(Seconds),
    ...ALIASES,
  },
  { description: 'a JSON object such as {"range":"10.1.0.10-10.1.0.20","reason":"printers"}' },
);
export type ReservationRequest = Static<typeof ReservationRequest>;

const KINDS = [
  'user',
  'hold',
  'host',
  'added_range',
  'former_end',
  'former_address',
  'previous_gateway',
  'preexisting',
  'dispute',
] as const;
export const ReservationKind = Type.Enum(KINDS, { description: `one of ${KINDS.join(', ')}` });

export const Reservation = Type.Object({
  id: Type.String(),
  network_id: Type.String(),
  range: Type.String(),
  kind: ReservationKind,
  reason: Type.String(),
  owner: METADATA.owner,
  vm_id: nullable(Type.String()),
  nic: Type.String(),
  expires_at: Type.Union([Time, Type.Null()]),
  created_at: Time,
  vms_inside: Type.Optional(
    Type.Object(
      { count: Type.Integer(), first: Type.Array(Type.Object({ vm_id: Type.String(), ip: Type.String() })) },
      { description: 'only when a range for nobody is added around VMs: their number, and up to ten of them' },
    ),
  ),
});
export type Reservation = Static<typeof Reservation>;
export const ReservationList = Type.Array(Reservation);
