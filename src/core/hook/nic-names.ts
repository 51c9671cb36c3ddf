/*
 * A released address returns only to the NIC name that it had, and its MAC is forgotten. If a stop releases, an address that the hook has
 * found under another name must therefore take the hook's name, or the VM would get another address after each stop.
 */
import { PoolError } from '../../base/errors.ts';
import { allocationAfter } from '../allocations/allocation-request.ts';
import { affectedByAll } from '../engine/commit/decision.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { markOf } from '../own-labels.ts';
import { declaredPosition } from '../pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { decideAssign } from '../pool/decide/adopt.ts';
import type { Origin, Owner } from '../pool/events/events.ts';

/** Renames the NICs of a start's addresses, and returns these as they are then. The start goes on even if that fails. */
export async function takeHooksNames<T extends LocatedAllocation>(
  core: Core,
  scope: Scope,
  results: readonly T[],
): Promise<T[]> {
  const renamed: T[] = [];
  // The first NIC comes last, because a later one may still have the empty name.
  for (const result of results.toReversed()) {
    const owner = renamedOwnerOf(result);
    const isRenamed = owner !== undefined && !hasOtherAddress(core, result, results);
    renamed.unshift(isRenamed ? await rename(core, scope, result, owner) : result);
  }
  return renamed;
}

/** A stop spares a declared address, and the next start finds one that is named after its MAC. */
function renamedOwnerOf({ allocation: { vm_id, nic, attributes } }: LocatedAllocation): Owner | undefined {
  const name = markOf(attributes.meta, 'calledAs');
  const needsNoName = nic === attributes.mac || (declaredPosition(attributes) ?? attributes.linked_uuid) !== undefined;
  return name === undefined || needsNoName ? undefined : { vm_id, nic: name };
}

/** Whether the NIC has an address in a network that the hook does not use. In a renumbering, only the name ties the two together. */
function hasOtherAddress({ pool }: Core, own: LocatedAllocation, results: readonly LocatedAllocation[]): boolean {
  const { vm_id, nic } = own.allocation;
  return pool.ofVm(vm_id).some(({ network, allocation }) => {
    const isUsed = results.some((each) => each.network === network);
    return !isUsed && network.vrf === own.network.vrf && allocation.nic === nic;
  });
}

async function rename<T extends LocatedAllocation>(core: Core, scope: Scope, result: T, owner: Owner): Promise<T> {
  const { network, allocation } = result;
  const decide = (origin: Origin) => {
    const current = core.pool.find(network.id) === network ? network.byOwner(allocation) : undefined;
    if (current?.offset !== allocation.offset || network.byOwner(owner)) return { events: [], result };

    const events = decideAssign(network, current, owner, {}, origin);
    return { events, result: { ...result, allocation: allocationAfter(current, events[0]) } };
  };

  try {
    return await core.transactions.commit(scope, () => affectedByAll([result], owner), decide);
  } catch (error) {
    if (error instanceof PoolError) return result;
    throw error;
  }
}
