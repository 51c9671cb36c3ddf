import { PoolError } from '../../errors.ts';
import type { Block } from '../../pool/tree/tree.ts';

/** How many networks an `ambiguous_vrf` error lists at most. */
const MAX_CANDIDATES = 100;

/** The only one of the networks that a text refers to; undefined when there is none. @throws PoolError `ambiguous_vrf` */
export function onlyNetwork<T extends Block>(found: readonly T[], text: string): T | undefined {
  if (found.length <= 1) return found[0];
  const shown = text.slice(0, 64);
  const vrfs = [...new Set(found.map(({ vrf }) => vrf))].slice(0, MAX_CANDIDATES).join(', ');
  throw new PoolError(
    'ambiguous_vrf',
    `${shown} exists in several VRFs (${vrfs}): specify the VRF (?vrf=, "vrf", or --vrf), or use the ID of the network`,
    {
      field: 'vrf',
      candidates: found.slice(0, MAX_CANDIDATES).map(({ id, vrf, cidrText }) => ({ network: id, vrf, cidr: cidrText })),
    },
  );
}
