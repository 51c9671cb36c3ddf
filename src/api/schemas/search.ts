import type { Static } from 'typebox';
import { literals, nullable } from '../schema.ts';
import * as Type from 'typebox';
import { WITHHELD_TITLES, type WithheldCause } from '../values/withheld.ts';
import { NetworkAllocation } from './allocations.ts';
import { Tenure } from './history.ts';
import { Count, Network, Time } from './networks.ts';
import { Reservation } from './reservations.ts';
import { LastSeen } from './sightings.ts';

// Search results, and the state of addresses.

const DEVICE = { name: Type.Optional(Type.String()), mac: Type.Optional(Type.String()) } as const;

export const SearchResult = Type.Object({
  networks: Type.Array(Network),
  allocations: Type.Array(NetworkAllocation),
  devices: Type.Optional(
    Type.Array(Type.Object({ network_id: Type.String(), ip: Type.String(), ...DEVICE }), {
      description: 'with devices=true: unrecorded devices, up to the limit',
    }),
  ),
  has_more: Type.Boolean({ description: 'whether more results exist beyond the limit' }),
});
export type SearchResult = Static<typeof SearchResult>;

export const AddressReport = Type.Object({
  network_id: Type.String(),
  vrf: Type.String(),
  ip: Type.String(),
  state: literals(
    ['free', 'allocated', 'cooling', 'reserved', 'excluded'],
    'free, allocated, cooling, reserved, or excluded',
  ),
  available: Type.Boolean({ description: 'whether the address can be allocated to any VM now' }),
  reason: nullable(Type.String(), 'why it is not available'),
  allocation: Type.Union([NetworkAllocation, Type.Null()]),
  reservation: Type.Union([Reservation, Type.Null()]),
  sticky: Type.Optional(
    Type.Object(
      { vm_id: nullable(Type.String()), nic: Type.String(), until: Time },
      { description: 'the last owner of a free address; others get it only by a demand, or if nothing else is free' },
    ),
  ),
  last_seen: Type.Optional(LastSeen),
  alternatives: Type.Array(Type.String(), { description: 'up to five free addresses, if this one is not available' }),
  history: Type.Optional(
    Type.Array(Tenure, { description: 'the last three owners; only for roles that may read the history' }),
  ),
});
export type AddressReport = Static<typeof AddressReport>;

export const ListedAddress = Type.Object({
  ip: Type.String(),
  end_ip: Type.Optional(Type.String({ description: 'the last address, if the entry has several' })),
  count: Count,
  state: AddressReport.properties.state,
  withheld: Type.Optional(
    Type.Unsafe<WithheldCause>(
      Type.Union(
        Object.keys(WITHHELD_TITLES).map((cause) => Type.Literal(cause)),
        { description: 'for free addresses: why no new VM gets them; absent if it does' },
      ),
    ),
  ),
  obstacle: Type.Optional(
    Type.String({ description: 'if this very address is withheld: the reason, as words that follow "it is"' }),
  ),
  device: Type.Optional(
    Type.Object(DEVICE, { description: 'with devices=true: the unrecorded device that was last seen at this address' }),
  ),
  pool: Type.Optional(Type.String({ description: 'for free addresses: the pool that they are in' })),
  allocation: Type.Optional(NetworkAllocation),
  reservation: Type.Optional(Reservation),
  last_seen: Type.Optional(LastSeen),
  cooling: Type.Optional(
    Type.Object(
      { vm_id: nullable(Type.String()), until: Time },
      { description: 'the previous owner, and the end of the cool-down' },
    ),
  ),
  exclusion: Type.Optional(
    literals(
      ['network_address', 'broadcast_address', 'gateway', 'outside_the_ranges', 'excluded', 'announced', 'retired'],
      'why the addresses are excluded; announced is a router or DNS server of the network, and retired a former gateway, server, or broadcast address',
    ),
  ),
});
export type ListedAddress = Static<typeof ListedAddress>;
export const AddressList = Type.Array(ListedAddress);
