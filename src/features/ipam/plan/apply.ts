import type { Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { type Cidr, parseCidr } from '../../../base/net/cidr.ts';
import { assertUniqueName } from '../../../core/pool/decide/network-validation.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { refuseInactive } from '../../../core/pool/network/network-status.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import { FreeBlocks } from '../../../core/pool/tree/free-blocks.ts';
import type { DraftBlock } from './draft.ts';
import type { PlanSet } from './events.ts';
import { DEFAULT_SPACE, vacantIn } from './layout.ts';
import type { PlanSurroundings } from '../../../core/pool/tree/surroundings.ts';

/** The cost of checking a block; see {@link Steps}. */
const BLOCK = 30;

/**
 * Returns the events that add the blocks of a plan, exactly as planned. Unrelated changes since the plan was made do not matter.
 *
 * @throws PoolError `plan_outdated` if a block is no longer free or its container is gone; `network_draining` if the container is not
 *   active; `network_exists` if a name has been taken in the meantime
 */
export function* decideApply(around: PlanSurroundings, plan: PlanSet, origin: Origin): Steps<PoolEvent[]> {
  const { pool } = around;
  const { vrf, blocks, inside } = plan;

  const containerOf = (id: string | undefined) => {
    const found = id === undefined ? undefined : pool.tree.find(id);
    if (id !== undefined && !found) throw outdatedError(plan, `the container ${id} no longer exists`);
    if (found) refuseInactive(found);
    return found;
  };
  const outer = containerOf(plan.container);

  const isFreeIn = (container: Container | undefined, cidr: Cidr) =>
    container
      ? pool.tree.free(container).has(cidr)
      : !(pool.tree.at(cidr, vrf) ?? pool.tree.within(cidr, vrf) ?? pool.overlapping(cidr, vrf)) &&
        !pool.tree.parent({ kind: 'container', vrf, cidr })?.settings.drain;

  /** The plan's new outermost container and its free space, if that container encloses existing blocks. */
  let enclosing: { readonly ref: string; readonly free: FreeBlocks } | undefined;
  const hasRoom = function* ({ ref, parent, within, added }: DraftBlock, cidr: Cidr): Steps<boolean> {
    // Any other new container is empty, so its children are free if the container itself is.
    if (parent !== undefined) return parent !== enclosing?.ref || enclosing.free.has(cidr);
    if (isFreeIn(within ? containerOf(within.id) : outer, cidr)) return true;
    if (added.type === 'network_added' || added.cidr !== inside || !canEnclose(pool, vrf, cidr, outer)) return false;
    enclosing = { ref, free: yield* vacantIn(pool, vrf, cidr) };
    return true;
  };

  const isOccupied = occupancyTest(around, plan);
  const events: PoolEvent[] = [];
  for (const block of blocks) {
    const { added } = block;
    const cidr = parseCidr(added.cidr);
    if (!cidr || !(yield* hasRoom(block, cidr))) throw outdatedError(plan, `${added.cidr} is no longer free`);
    if (isOccupied(block, cidr)) {
      const own = 'If the subnet was created from this plan, import it instead (ippool drift import)';
      throw outdatedError(plan, `a provider reports addresses of ${added.cidr} in use`, `. ${own}`);
    }
    const same = pool.find(added.network) ?? pool.tree.find(added.network); // an import may have added it
    if (same) throw outdatedError(plan, `${same.kind} ${same.id} already exists`);
    assertUniqueName(pool, undefined, vrf, added.name);

    events.push({ ...added, ...origin });
    yield BLOCK;
  }
  return events;
}

/** Returns a function that tests whether a block that the plan chose has since been observed in use, in whole or in part. */
function occupancyTest({ pool, findOccupied }: PlanSurroundings, { vrf, blocks, inside }: PlanSet) {
  const byRef = new Map(blocks.map((block) => [block.ref, block]));
  const inUse = new Map<string, FreeBlocks>();
  return ({ chosen, parent, within }: DraftBlock, cidr: Cidr): boolean => {
    const outer = parent === undefined ? undefined : byRef.get(parent);
    if (!chosen || outer?.chosen) return false; // if the plan chose the parent too, the test of the parent covers this block
    const text = outer?.added.cidr ?? (within ? pool.tree.find(within.id)?.cidrText : inside) ?? '';
    const space = parseCidr(text) ?? DEFAULT_SPACE;
    const found = inUse.getOrInsertComputed(text, () => FreeBlocks.of(space, findOccupied(vrf, space)));
    return found.hasAnyOf(cidr);
  };
}

/** Whether a new container with this CIDR would be a direct child of `outer`, and would enclose only smaller blocks. */
function canEnclose(pool: AddressSpace, vrf: string, cidr: Cidr, outer: Container | undefined): boolean {
  const network = pool.overlapping(cidr, vrf);
  if (pool.tree.at(cidr, vrf) ?? (network && network.cidr.prefixLength <= cidr.prefixLength)) return false;
  return pool.tree.parent({ kind: 'container', vrf, cidr }) === outer;
}

function outdatedError({ plan }: PlanSet, what: string, note = ''): PoolError {
  const remedy = `recompute it for the current free space (POST /api/v1/plans/${plan}/rebase, or ippool plan rebase ${plan})`;
  return new PoolError('plan_outdated', `Plan ${plan} cannot be applied, because ${what}: ${remedy}${note}`, {
    plan,
    reason: what,
    ...(note !== '' && { is_occupied: true }),
  });
}
