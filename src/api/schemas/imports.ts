import type { Static } from 'typebox';
import * as Type from 'typebox';
import { literals } from '../schema.ts';
import { AccountRecord } from './accounts.ts';
import { BulkItem } from './allocations.ts';
import { EXPORT_VERSION } from './exports.ts';
import { ALLOCATION_METADATA } from './metadata.ts';
import { PlainNetworkRequest } from './networks.ts';
import { ReservationRequest } from './reservations.ts';

// Imports of networks and allocations. An import succeeds or fails as a whole.

/** Maximum number of allocations in one import. */
export const IMPORT_LIMIT = 50_000;
/** Maximum number of networks in one import. */
export const IMPORT_NETWORKS = 1000;

const Rows = (name: string) =>
  Type.Optional(
    Type.Array(Type.Unknown(), { maxItems: IMPORT_LIMIT, description: `a list of at most ${IMPORT_LIMIT} ${name}` }),
  );

const InUseRow = Type.Object({
  range: Type.String({ maxLength: 96, description: 'an address, a range a-b, or a CIDR' }),
  network: BulkItem.properties.network,
  vrf: BulkItem.properties.vrf,
  reason: ReservationRequest.properties.reason,
  may_fill: Type.Optional(
    Type.Boolean({
      description:
        'true or false; true accepts a range that leaves its network no address for a VM, and false also refuses one that leaves almost none',
    }),
  ),
});
export type InUseRow = Static<typeof InUseRow>;

/** Rows are validated one by one, so that the response can list every invalid row. */
export const ImportBody = Type.Object(
  {
    format: Type.Optional(
      Type.Literal('ippool', {
        description: 'ippool, which marks the body as a full or partial export to be restored unchanged',
      }),
    ),
    version: Type.Optional(
      Type.Literal(EXPORT_VERSION, {
        description: `${EXPORT_VERSION}; import a later version with the newer ippool that wrote it`,
      }),
    ),
    networks: Type.Optional(
      Type.Array(Type.Unknown(), {
        maxItems: IMPORT_NETWORKS,
        description: `a list of at most ${IMPORT_NETWORKS} networks`,
      }),
    ),
    outside_ranges: Type.Optional(
      Type.Boolean({
        description: "true or false; false refuses addresses that are excluded, or outside a network's ranges",
      }),
    ),
    in_reservation: Type.Optional(
      Type.Boolean({ description: 'true or false; true accepts addresses in reservations that name no VM' }),
    ),
    in_use: Type.Optional(
      Type.Array(InUseRow, {
        maxItems: IMPORT_LIMIT,
        description: `a list of at most ${IMPORT_LIMIT} ranges to reserve where a VM could get them; the response calls them reservations`,
      }),
    ),
    reservations: Rows('reservations'),
    allocations: Rows('allocations'),
    released: Rows('released addresses'),
    accounts: Type.Optional(
      Type.Array(AccountRecord, {
        maxItems: IMPORT_LIMIT,
        description: `a list of at most ${IMPORT_LIMIT} accounts`,
      }),
    ),
  },
  {
    description:
      'a JSON object such as {"networks":[{"cidr":"10.1.0.0/16"}],"allocations":[{"ip":"10.1.0.9","vm_id":"vm-9"}]}',
  },
);
export type ImportBody = Static<typeof ImportBody>;

export const NetworkRow = PlainNetworkRequest;
export const AllocationRow = Type.Object(
  { ...BulkItem.properties, primary: ALLOCATION_METADATA.primary },
  { description: 'a JSON object such as {"ip":"10.1.0.9","vm_id":"vm-9"}' },
);
export type AllocationRow = Static<typeof AllocationRow>;

const List = literals(['networks', 'reservations', 'allocations', 'released']);

export const ImportResponse = Type.Object({
  dry_run: Type.Boolean(),
  networks: Type.Integer({ description: 'number of new and changed networks' }),
  reservations: Type.Integer(),
  allocations: Type.Integer(),
  released: Type.Integer({ description: 'addresses that are in cool-down or kept for their previous owner' }),
  accounts: Type.Integer({ description: 'number of new and changed accounts' }),
  changed: Type.Integer({ description: 'how many of these already existed' }),
  unchanged: Type.Integer({ description: 'number of rows that already existed and were left unchanged' }),
  valid: Type.Optional(
    Type.Record(Type.String(), Type.Integer(), {
      description: 'if rows are refused: the counts above for the other rows',
    }),
  ),
  left_out: Type.Array(Type.Object({ list: List, index: Type.Integer(), reason: Type.String() })),
  refused: Type.Array(
    Type.Object({
      list: List,
      index: Type.Integer(),
      field: Type.String(),
      code: Type.String(),
      error: Type.String(),
      set_aside: Type.Optional(
        Type.Object({ ip: Type.String(), fields: Type.Array(Type.String()), reason: Type.Optional(Type.String()) }),
      ),
    }),
    { description: 'the rejected rows; if there are any, nothing is imported' },
  ),
});
export type ImportResponse = Static<typeof ImportResponse>;
