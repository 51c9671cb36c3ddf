import { DEFAULT_VRF } from '../../net/vrf.ts';
import type { NetworksReshaped } from './events.ts';

/** A network that an event is about. */
export interface AffectedNetwork {
  readonly network: string;
  readonly vrf: string;
  /** Absent for a network that was merged into another. */
  readonly cidr?: string;
}

/** The move of a network to another VRF. */
export type Move = NetworksReshaped & { readonly to_vrf: string };

const NONE: readonly AffectedNetwork[] = [];

/** Whether an event of any family splits, merges, or moves networks. */
export function isReshape(event: { readonly type: string }): event is NetworksReshaped {
  return event.type === 'networks_reshaped';
}

export function isMove(event: { readonly type: string }): event is Move {
  return isReshape(event) && event.to_vrf !== undefined;
}

/**
 * The networks that an event is about in addition to its own `network`, `vrf`, and `cidr`: the results of a split, merge, or move,
 * and the networks that a merge absorbs. A filter that matches one of them matches the event.
 */
export function otherNetworksOf(event: { readonly type: string }): readonly AffectedNetwork[] {
  if (!isReshape(event)) return NONE;
  const { vrf = DEFAULT_VRF, to_vrf = vrf, merged = [], parts } = event;
  return [
    ...parts.map(({ network, cidr }) => ({ network, vrf: to_vrf, cidr })),
    ...merged.map((network) => ({ network, vrf })),
  ];
}
