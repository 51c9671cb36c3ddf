import type { Context } from 'koa';
import { limitWarnings, WARNING_LIMITS } from '../../api/values/warning-limits.ts';
import { type Cidr, formatCidr } from '../../base/net/cidr.ts';
import { findSpecialUse } from '../../base/net/special-use.ts';
import type { PoolSettings } from '../../core/pool/network/pool-settings.ts';
import { isForNobody } from '../../core/pool/reservation/reservation.ts';
import { addedRangeAdvice, type Network } from '../../features/ipam/networks/networks.ts';
import { addWarnings } from './warning.ts';

/** Warns that a network has grown, but cannot use its added range yet. */
export function warnOfGrowth(ctx: Context, { cidrText, reservationIndex }: Network): void {
  const advice = addedRangeAdvice(reservationIndex.fromGrowth);
  if (advice !== undefined) addWarnings(ctx, `In ${cidrText}, ${advice}`);
}

/** Warns that a reservation or an exclusion has taken the last address. `ippool status` may not, because that can be deliberate. */
export function warnOfNoneLeft(ctx: Context, { cidrText, pools }: Network): void {
  const text = `No address is left in ${cidrText} for new VMs${pools ? ' that name no pool' : ''}`;
  addWarnings(
    ctx,
    `${text}: to make room, set fewer addresses aside. If a DHCP server leases them, narrow its range first`,
  );
}

/** Warns if a network of scattered addresses has lost its ranges. The rest of its CIDR usually belongs to others. */
export function warnOfClearedRanges(ctx: Context, { cidrText, settings }: Network): void {
  if (settings.ranges !== undefined) return;
  const text = 'It no longer has ranges, so ippool may allocate any address in it: set ranges unless all are yours';
  addWarnings(ctx, `${cidrText}: ${text}`);
}

/** Warns if `fixed_macs` lists an address outside the ranges. It is probably mistyped, so any MAC could get the intended address. */
export function warnOfStrayMacs(ctx: Context, network: Network): void {
  const [first, ...others] = Object.keys(network.settings.meta?.fixed_macs ?? {}).filter((ip) => {
    const offset = network.offsetOf(ip);
    return offset !== undefined && !network.requestable.isInRanges({ first: offset, last: offset });
  });
  if (first === undefined) return;
  const which = others.length === 0 ? first : `${first} and ${others.length} more`;
  const text = `fixed_macs lists ${which} outside the ranges: correct fixed_macs, or extend ranges`;
  addWarnings(ctx, `${network.cidrText}: ${text}`);
}

/**
 * Warns of the first new or moved pool that overlaps a reservation for nobody. A share does not avoid reservations, because shares that
 * total 100% must still fit if they are added one at a time.
 */
export function warnOfReservedPool(ctx: Context, network: Network, before: readonly PoolSettings[] = []): void {
  for (const pool of network.pools?.all ?? []) {
    const { name, range } = pool.settings;
    const reservation = [...network.reservationIndex.overlapping(pool)].find(isForNobody);
    if (!reservation || before.some((each) => each.range === range)) continue;

    const { id, first, last } = reservation;
    const text = `The pool ${name} overlaps the reservation ${id} (${network.ipAt(first)}-${network.ipAt(last)})`;
    addWarnings(ctx, `${text}, whose addresses it cannot give out: choose another range, or delete the reservation`);
    return;
  }
}

/** Warns of networks with addresses that many hosts do not accept, such as multicast. */
export function warnOfUse(ctx: Context, networks: readonly Cidr[]): void {
  const texts = networks.flatMap((cidr) => {
    const use = findSpecialUse(cidr);
    return use ? [`${formatCidr(cidr)} overlaps ${use.cidr} (${use.name}): hosts may not accept its addresses`] : [];
  });
  const describeRest = (rest: number) => `${rest} more networks overlap special-use ranges`;
  addWarnings(ctx, ...limitWarnings(texts, WARNING_LIMITS.specialUse, describeRest));
}
