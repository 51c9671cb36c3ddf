import { parseAddress } from '../../../base/net/address.ts';
import { contains, lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { parseRange } from '../../../base/net/range.ts';
import { findSubnetConflict } from '../decide/subnet-length.ts';
import { storedGatewayOf } from '../events/event-records.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import type { PoolView } from './pool-view.ts';
import { findPoolConflict } from '../network/pool-settings.ts';
import { STRATEGY_NAMES } from '../space/strategy.ts';

/** Returns the rule that a network's CIDR, gateway, or settings break, or undefined if they are valid. */
export function badShape(
  pool: PoolView,
  id: string,
  vrf: string,
  cidrText: string,
  gatewayText: string | null | undefined,
  settings: NetworkSettings,
): string | undefined {
  const cidr = parseCidr(cidrText);
  if (!cidr) return `network ${id} has an invalid cidr ${cidrText}`;
  const other = pool.overlapping(cidr, vrf, pool.find(id));
  if (other) return `network ${id} (${cidrText}) overlaps network ${other.id} (${other.cidrText})`;
  const inner = pool.tree.within(cidr, vrf);
  if (inner) return `network ${id} (${cidrText}) includes container ${inner.id} (${inner.cidrText})`;
  if (typeof gatewayText === 'string') {
    const gateway = parseAddress(gatewayText);
    const isValid = gateway?.family === cidr.family && (contains(cidr, gateway) || settings.meta?.gateway_on_link);
    if (!isValid) return `network ${id} has an invalid gateway ${gatewayText}`;
  }
  const conflict = findSubnetConflict({ cidr, gateway: storedGatewayOf(gatewayText), settings });
  if (conflict) return `network ${id} has a subnet_length that conflicts with its CIDR or settings (${conflict[0]})`;
  if (!STRATEGY_NAMES.includes(settings.strategy)) return `unknown strategy ${settings.strategy}`;
  const bad = settings.excluded.find((text) => !parseRange(text));
  if (bad !== undefined) return `invalid exclusion ${bad}`;
  const { ranges = [], pools = [] } = settings;
  return badRanges(id, cidrText, [...ranges, ...pools.map(({ range }) => range)]) ?? findPoolConflict(pools);
}

/** Returns an error text for the first range that is not inside the network, if any. */
export function badRanges(id: string, cidrText: string, texts: readonly string[]): string | undefined {
  const cidr = parseCidr(cidrText);
  for (const text of texts) {
    const range = parseRange(text);
    const inside = cidr && range?.family === cidr.family && range.first >= cidr.base && range.last <= lastAddress(cidr);
    if (!inside) return `${text} is not inside network ${id}`;
  }
  return undefined;
}
