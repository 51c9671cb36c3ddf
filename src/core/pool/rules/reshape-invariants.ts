import { parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF, isVrfName } from '../../../base/net/vrf.ts';
import type { NetworksReshaped } from '../events/events.ts';
import { storedGatewayOf } from '../events/event-records.ts';
import type { Network } from '../network/network.ts';
import { AddressSpace } from '../address-space.ts';
import { misplacedIn, type ReshapePart } from '../network/reshape.ts';
import { badShape } from './shape-invariants.ts';

/** Returns the rule that a split, merge, or move breaks, if any; see {@link ./invariants.ts}. */
export function reshapeViolation(pool: AddressSpace, event: NetworksReshaped): string | undefined {
  const { network: id, vrf = DEFAULT_VRF, to_vrf = vrf, merged = [] } = event;
  if (!isVrfName(to_vrf)) return `network ${id} has an invalid vrf ${to_vrf}`;

  const before = new Map<string, Network>();
  for (const each of [id, ...merged]) {
    const network = pool.find(each);
    if (network?.vrf !== vrf) return `network ${each} does not exist in VRF ${vrf}`;
    before.set(each, network);
  }
  if (event.parts[0]?.network !== id) return `network ${id} has no part`;

  const parts: ReshapePart[] = [];
  // Add the parts to an empty address space to check them against each other. They also must not overlap any network that they do not
  // replace.
  const others = new AddressSpace();
  for (const part of event.parts) {
    const isKnown = part.network !== id && (pool.find(part.network) ?? pool.tree.find(part.network)) !== undefined;
    if (isKnown || others.find(part.network)) return `network ${part.network} is added twice`;
    const bad = badShape(others, part.network, to_vrf, part.cidr, part.gateway, part);
    if (bad !== undefined) return bad;
    others.apply({ ...part, type: 'network_added', vrf: to_vrf, at: event.at, actor: '', request_id: '' });

    const cidr = parseCidr(part.cidr);
    if (!cidr) return `network ${part.network} has an invalid cidr ${part.cidr}`;
    for (const other of pool.allOverlapping(cidr, to_vrf)) {
      if (!before.has(other.id)) return `network ${part.network} (${part.cidr}) overlaps network ${other.id}`;
    }
    const inner = pool.tree.within(cidr, to_vrf);
    if (inner) return `network ${part.network} (${part.cidr}) includes container ${inner.id} (${inner.cidrText})`;
    parts.push({ cidr, gateway: storedGatewayOf(part.gateway) });
  }

  for (const network of before.values()) {
    const [misplaced] = misplacedIn(network, parts, 1);
    if (misplaced) {
      return `${network.ipAt(misplaced.offset)} does not fit into any network that replaces ${network.cidrText}`;
    }
  }

  const shared = pool.sharedOwnerOf(event);
  return shared && `${shared.allocation.vm_id} would have two addresses in network ${id}`;
}
