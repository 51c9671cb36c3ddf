import type { GuestNetwork } from '../guest/dhcp.ts';
import type { GuestNic, NicAddress } from '../guest/settings.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { guestMetadataOf } from '../../../core/pool/network/metadata.ts';
import { guestPrefixLength } from '../../../core/pool/network/network-shape.ts';
import type { Network } from '../../../core/pool/network/network.ts';

// Converts networks and allocations to the form that guest/ reads.

export function guestNetworkOf({ cidr, gatewayText, settings }: Network): GuestNetwork {
  return { cidr, gateway: gatewayText, ...guestMetadataOf(settings.meta) };
}

export function guestNicOf({ addresses }: { readonly addresses: readonly LocatedAllocation[] }): GuestNic {
  return { addresses: addresses.map(guestAddressOf) };
}

function guestAddressOf({ network, allocation }: LocatedAllocation): NicAddress {
  return {
    ...guestNetworkOf(network),
    ip: network.ipAt(allocation.offset),
    gateway: network.gatewayAt(allocation.offset),
    prefix_length: guestPrefixLength(network),
    vrf: network.vrf,
    primary: allocation.attributes.meta?.primary,
  };
}
