import { PoolError } from '../../../base/errors.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { unpinCommand } from '../../../base/obstacle-kinds.ts';
import type { Pins } from '../../../core/pool/network/pins.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';

/**
 * Refuses a new address for a NIC that its host has pinned to another one, which dnsmasq would give to the guest instead. The agent would
 * refuse that start too, but the NIC would keep the wrong address, and so stay refused after the pinned address has become free.
 *
 * @throws PoolError `address_mismatch`
 */
export function refuseUnmetPin(
  pins: Pins | undefined,
  host: string,
  { network, allocation, created }: LocatedAllocation & { readonly created: boolean },
): void {
  const { mac } = allocation.attributes;
  if (!created || mac === undefined) return;
  const ip = pins?.of(network, mac).find((pin) => pin.host === host && pin.offset !== allocation.offset)?.ip;
  if (ip === undefined) return;
  const text =
    `dnsmasq has the static host ${mac},${ip}, but that address is not free, or another one is meant for this NIC; see ${command('address', ip, ...vrfFlagOf(network.vrf))}. ` +
    `Start the VM when it can have ${ip}, or remove the entry: ${unpinCommand(ip)}`;
  throw new PoolError('address_mismatch', text, { ip, mac, network: network.id });
}
