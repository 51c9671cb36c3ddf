import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import type { Address } from '../../base/net/address.ts';
import { firstHost, sizeOf } from '../../base/net/cidr.ts';
import type { Network } from '../../core/pool/network/network.ts';
import type { SiteDevices } from '../obstacles.ts';

/** How long a reading of this machine's addresses is used. It may get another at any time, as when setup adds a bridge. */
const KEPT_MS = 2000;

/** Tells the allocator about this machine, and about the routers that networks do not name. */
export function siteDevices(): SiteDevices {
  let addresses: readonly Address[] = [];
  let readAt = -Infinity;

  const serverAddresses = () => {
    const now = performance.now();
    if (now - readAt >= KEPT_MS) {
      addresses = readOwnAddresses();
      readAt = now;
    }
    return addresses;
  };
  return { serverAddresses, routerOf };
}

/**
 * A network without a gateway usually has a router all the same, at its first host address. That does not hold for a link of two
 * addresses, or if the user has said which addresses are for VMs.
 */
function routerOf({ gateway, subnets, settings, cidr, origin }: Network): bigint | undefined {
  if (gateway !== undefined || subnets || settings.ranges?.length || sizeOf(cidr) <= 2n) return undefined;
  return firstHost(cidr) - origin;
}
