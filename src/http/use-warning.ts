import type { Context } from 'koa';
import { type Cidr, formatCidr } from '../net/cidr.ts';
import { findSpecialUse } from '../net/special-use.ts';

/** Headers of a response are limited to some KiB. */
const MAX_WARNINGS = 10;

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
