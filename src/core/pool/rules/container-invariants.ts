import { contains, parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF, isVrfName } from '../../../base/net/vrf.ts';
import type { ContainerEvent } from '../events/events.ts';
import type { PoolView } from './pool-view.ts';

/** Returns the rule that a container event breaks, if any; see {@link ./invariants.ts}. */
export function containerViolation(pool: PoolView, event: ContainerEvent): string | undefined {
  const { network: id, vrf = DEFAULT_VRF } = event;
  const known = pool.tree.find(id);
  if (event.type !== 'container_added') {
    if (!known) return `container ${id} does not exist`;
    return known.vrf === vrf ? undefined : `container ${id} belongs to VRF ${known.vrf}, not ${vrf}`;
  }
  if (known) return `container ${id} is added twice`;
  if (!isVrfName(vrf)) return `container ${id} has an invalid vrf ${vrf}`;
  const cidr = parseCidr(event.cidr);
  if (!cidr) return `container ${id} has an invalid cidr ${event.cidr}`;
  const other = pool.tree.at(cidr, vrf);
  if (other) return `container ${id} has the cidr ${event.cidr} of container ${other.id}`;
  const outer = pool.overlapping(cidr, vrf);
  const isInside = outer && contains(outer.cidr, cidr) && outer.cidr.prefixLength < cidr.prefixLength;
  return isInside ? `container ${id} (${event.cidr}) is inside network ${outer.id} (${outer.cidrText})` : undefined;
}
