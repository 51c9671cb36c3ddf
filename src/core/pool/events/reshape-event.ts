import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { NetworksReshaped } from './events.ts';

/** A network that a split, merge, or move creates or replaces. */
export interface AffectedNetwork {
  readonly network: string;
  readonly vrf: string;
  /** Absent for a network that was merged into another. */
  readonly cidr?: string;
}

/** The move of a network to another VRF. */
export type NetworkMoved = NetworksReshaped & { readonly to_vrf: string };

const NONE: readonly AffectedNetwork[] = [];

/** Whether an event splits, merges, or moves networks. It accepts events of any reducer, not only the pool's. */
export function isReshape(event: { readonly type: string }): event is NetworksReshaped {
  return event.type === 'networks_reshaped';
}

export function isMove(event: { readonly type: string }): event is NetworkMoved {
  return isReshape(event) && event.to_vrf !== undefined;
}

/**
 * Returns the networks that an event affects besides its own `network`: the results of a split, merge, or move, and the networks that a
 * merge absorbs. An event filter that matches any of these networks matches the event.
 */
export function otherNetworksOf(event: { readonly type: string }): readonly AffectedNetwork[] {
  if (!isReshape(event)) return NONE;
  const { vrf = DEFAULT_VRF, to_vrf = vrf, merged = [], parts } = event;
  return [
    ...parts.map(({ network, cidr }) => ({ network, vrf: to_vrf, cidr })),
    ...merged.map((network) => ({ network, vrf })),
  ];
}
