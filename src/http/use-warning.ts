import type { Context } from 'koa';
import { type Cidr, formatCidr } from '../net/cidr.ts';
import { findSpecialUse } from '../net/special-use.ts';
import { addedRangeAdvice, type Network } from '../service/networks/networks.ts';

/** Headers of a response are limited to some KiB. */
const MAX_WARNINGS = 10;

/** Warns that a network has grown, but cannot use its added range yet. */
export function warnOfGrowth(ctx: Context, { cidrText, reservationIndex }: Network): void {
  const advice = addedRangeAdvice(reservationIndex.fromGrowth);
  if (advice !== undefined) ctx.append('Warning', `299 - "In ${cidrText}, ${advice}"`);
}

/** Warns of networks with addresses that many hosts do not accept, such as multicast. */
export function warnOfUse(ctx: Context, networks: readonly Cidr[]): void {
  const texts = networks.flatMap((cidr) => {
    const use = findSpecialUse(cidr);
    return use ? [`${formatCidr(cidr)} overlaps ${use.cidr} (${use.name}): hosts may not accept its addresses`] : [];
  });
  const rest = texts.length - MAX_WARNINGS;
  const shown =
    rest > 0 ? [...texts.slice(0, MAX_WARNINGS), `${rest} more networks overlap special-use ranges`] : texts;
  for (const text of shown) ctx.append('Warning', `299 - "${text}"`);
}
