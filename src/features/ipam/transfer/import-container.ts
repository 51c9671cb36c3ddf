import type { Cidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { type ContainerSpec, decideAddContainer } from '../../../core/pool/decide/container.ts';
import type { ContainerEvent, Origin } from '../../../core/pool/events/events.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

export interface ImportContainerOptions extends Core {
  readonly scope: Scope;
  readonly origin: Origin;
}

/**
 * Adds a container from an import, unless a container with the same CIDR already exists.
 *
 * @param fresh the networks and containers of earlier rows; the container is added to them
 * @throws PoolError as {@link decideAddContainer}; `forbidden` for a caller that sees certain networks only
 */
export function importContainer(
  { scope, origin, pool, visibility }: ImportContainerOptions,
  fresh: AddressSpace,
  id: string,
  spec: ContainerSpec & { readonly cidr: Cidr },
): ContainerEvent[] {
  visibility.requireVrf(scope, spec.vrf);
  const { vrf = DEFAULT_VRF, cidr } = spec;
  if (pool.tree.at(cidr, vrf)) return [];
  decideAddContainer(fresh, id, spec, origin);
  const events = decideAddContainer(pool, id, spec, origin);
  for (const event of events) fresh.apply(event);
  return events;
}
