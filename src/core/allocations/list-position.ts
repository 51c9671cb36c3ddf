import { type Address, parseAddress } from '../../base/net/address.ts';
import { DEFAULT_VRF, isVrfName } from '../../base/net/vrf.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';

/** The cursor of a list of allocations: the list continues after this address. As text, it looks like `10.0.0.5` or `blue/10.0.0.5`. */
export interface ListPosition {
  readonly vrf: string;
  readonly address: Address;
}

export function listPositionOf({ network: { vrf, cidr, origin }, allocation }: LocatedAllocation): ListPosition {
  return { vrf, address: { family: cidr.family, value: origin + allocation.offset } };
}

/** Formats the cursor with which a list continues after this allocation. */
export function formatListPosition({ network, allocation }: LocatedAllocation): string {
  const ip = network.ipAt(allocation.offset);
  return network.vrf === DEFAULT_VRF ? ip : `${network.vrf}/${ip}`;
}

/** Returns undefined if the text is not a valid position. */
export function parseListPosition(text: string): ListPosition | undefined {
  const slash = text.indexOf('/');
  const vrf = slash < 0 ? DEFAULT_VRF : text.slice(0, slash);
  const address = parseAddress(text.slice(slash + 1));
  return address && isVrfName(vrf) ? { vrf, address } : undefined;
}
