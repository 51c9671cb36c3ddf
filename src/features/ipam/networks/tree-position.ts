import { lastAddress } from '../../../base/net/cidr.ts';
import { compareVrfs, isVrfName } from '../../../base/net/vrf.ts';
import { type Block, placeAfter, type TreePlace } from '../../../core/pool/tree/tree.ts';

/** The position at which a list of networks and containers continues. As text, it looks like `default 4 167772160 9`. */
export interface TreePosition extends TreePlace {
  readonly vrf: string;
  readonly family: 4 | 6;
}

/** Formats the position just after a block. */
export function formatTreePosition(block: Block): string {
  const { address, shortest } = placeAfter(block);
  return [block.vrf, block.cidr.family, address, shortest].join(' ');
}

/** Whether a block comes at or after a position, and so belongs to a list that continues there. */
export function isFrom({ vrf, family, address, shortest }: TreePosition, { kind, vrf: own, cidr }: Block): boolean {
  const order = compareVrfs(own, vrf) || cidr.family - family;
  if (order !== 0) return order > 0;
  if (kind === 'network') return lastAddress(cidr) >= address;
  return cidr.base > address || (cidr.base === address && cidr.prefixLength >= shortest);
}

/** Returns undefined if the text is not a valid position. */
export function parseTreePosition(text: string): TreePosition | undefined {
  const [, vrf = '', family, address = '', shortest] = /^(\S+) ([46]) (\d{1,39}) (\d{1,3})$/.exec(text) ?? [];
  if (!isVrfName(vrf)) return undefined;
  return { vrf, family: family === '4' ? 4 : 6, address: BigInt(address), shortest: Number(shortest) };
}
