import { PoolError } from '../errors.ts';
import { type Cidr, parseCidr } from '../net/cidr.ts';
import { assertUniqueName } from '../pool/decide/network-validation.ts';
import type { Origin, PoolEvent } from '../pool/events.ts';
import { refuseInactive } from '../pool/network-status.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import type { PlanSet } from './events.ts';

/**
 * Adds all that a plan has found room for, exactly as planned. What else has changed since then does not matter.
 *
 * @throws PoolError `plan_outdated` when a block is no longer free, or its container is gone; `network_draining` unless that is
 *   active; `network_exists` for a name that is in use by now
 */
export function decideApply(pool: AddressSpace, plan: PlanSet, origin: Origin): PoolEvent[] {
  const { container: id, vrf, blocks } = plan;
  const container = id === undefined ? undefined : pool.tree.find(id);
  if (id !== undefined && !container) throw outdatedError(plan, `the container ${id} no longer exists`);
  if (container) refuseInactive(container);
  const isFree = (cidr: Cidr) =>
    container
      ? pool.tree.free(container).has(cidr)
      : !(pool.tree.at(cidr, vrf) ?? pool.tree.within(cidr, vrf) ?? pool.overlapping(cidr, vrf)) &&
        !pool.tree.parent({ kind: 'container', vrf, cidr })?.settings.drain;
  return blocks.map(({ parent, added }) => {
    const cidr = parseCidr(added.cidr);
    // What lies in a container of the plan is free if that is.
    if (parent === undefined && !(cidr && isFree(cidr))) throw outdatedError(plan, `${added.cidr} is no longer free`);
    const same = pool.find(added.network) ?? pool.tree.find(added.network); // from an import
    if (same) throw outdatedError(plan, `${same.kind} ${same.id} already exists`);
    assertUniqueName(pool, undefined, vrf, added.name);
    return { ...added, ...origin };
  });
}

function outdatedError({ plan }: PlanSet, what: string): PoolError {
  const remedy = `recompute it for the current free space (POST /api/v1/plans/${plan}/rebase, or ippool plan rebase ${plan})`;
  return new PoolError('plan_outdated', `Plan ${plan} cannot be applied, because ${what}: ${remedy}`, {
    plan,
    reason: what,
  });
}
