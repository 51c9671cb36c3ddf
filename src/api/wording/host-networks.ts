import { parseCidr } from '../../base/net/cidr.ts';
import type { Host } from '../schemas/hosts.ts';

/** Sorts a host's networks for display, by VRF, family, and address. The API returns them in the order of the host's report. */
export function sortedNetworksOf({ networks }: Host): Host['networks'] {
  const keyOf = ({ vrf, cidr }: Host['networks'][number]) => {
    const { family = 4, base = 0n } = parseCidr(cidr) ?? {};
    return `${vrf} ${family} ${base.toString(16).padStart(32, '0')}`;
  };
  return [...networks].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}
