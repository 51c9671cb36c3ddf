import { type Cidr, lastAddress } from '../../../base/net/cidr.ts';
import { parseRange } from '../../../base/net/range.ts';
import type { Network } from './network.ts';
import type { NetworkSettings } from './network-settings.ts';
import { blockAt } from '../tree/blocks.ts';

type Settings = Pick<NetworkSettings, 'ranges' | 'meta'>;

/**
 * Whether a network is only a set of scattered IPv4 addresses, listed in its ranges. Its guests each get a /32 and never see the network's
 * CIDR, which may therefore be as wide as 0.0.0.0/0.
 */
export function isScattered({ family }: Cidr, { ranges, meta }: Settings): boolean {
  return family === 4 && ranges !== undefined && meta?.point_to_point === true;
}

/** The space that a network really uses: its CIDR or, if it is scattered, the smallest block around each range. */
export function usedBlocksOf(cidr: Cidr, settings: Settings): Cidr[] {
  if (!isScattered(cidr, settings)) return [cidr];
  const ranges = settings.ranges?.flatMap((text) => parseRange(text) ?? []) ?? [];
  return ranges.map(({ first, last }) => {
    let block = blockAt(cidr, first, 32);
    while (lastAddress(block) < last) block = blockAt(cidr, first, block.prefixLength - 1);
    return block;
  });
}

/**
 * Filters the networks whose CIDR contains an address. If there are several, it drops each scattered network whose ranges do not include
 * the address, so that a wide CIDR does not make the address ambiguous.
 */
export function withoutMereCovers(networks: readonly Network[], ip: string): readonly Network[] {
  if (networks.length < 2) return networks;
  return networks.filter((network) => {
    const offset = isScattered(network.cidr, network.settings) ? network.offsetOf(ip) : undefined;
    return offset === undefined || network.assignable.isInRanges({ first: offset, last: offset });
  });
}
