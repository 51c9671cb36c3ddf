import { type IpAddress, netboxIdOf } from './address.ts';
import { prefixId, rangeId, vrfId } from './ids.ts';
import type { Keys } from './page.ts';
import { type IpRange, type NetboxPrefix, prefixStatusOf } from './prefixes.ts';

// The fields by which each list can be ordered.

/** Returns a sort key for an address, with IPv4 before IPv6. */
const positionOf = ({ cidr }: NetboxPrefix, address: bigint) => (BigInt(cidr.family) << 128n) + address;

export const ADDRESS_KEYS: Keys<IpAddress> = {
  id: netboxIdOf,
  address: ({ network, offset }) => positionOf(network, network.origin + offset),
  vrf: ({ network }) => network.vrf,
  dns_name: ({ dnsName }) => dnsName,
  description: ({ description }) => description,
  status: ({ status }) => status,
  role: ({ role }) => role,
  created: ({ since }) => since,
  last_updated: ({ since }) => since,
};

export const PREFIX_KEYS: Keys<NetboxPrefix> = {
  id: prefixId,
  prefix: (prefix) => (positionOf(prefix, prefix.cidr.base) << 8n) + BigInt(prefix.cidr.prefixLength),
  vrf: ({ vrf }) => vrf,
  description: ({ settings }) => settings.description ?? '',
  status: prefixStatusOf,
  created: ({ created_at }) => created_at,
  last_updated: ({ updated_at }) => updated_at,
};

export const RANGE_KEYS: Keys<IpRange> = {
  id: ({ network, pool }) => rangeId(network, pool.settings.range),
  start_address: ({ network, pool }) => positionOf(network, network.origin + pool.first),
  end_address: ({ network, pool }) => positionOf(network, network.origin + pool.last),
  size: ({ pool }) => pool.last - pool.first,
  vrf: ({ network }) => network.vrf,
  description: ({ pool }) => pool.settings.purpose ?? '',
  created: ({ network }) => network.created_at,
  last_updated: ({ network }) => network.updated_at,
};

export const VRF_KEYS: Keys<string> = { id: vrfId, name: (name) => name };
