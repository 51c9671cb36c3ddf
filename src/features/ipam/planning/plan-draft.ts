import { mapStepwise, type Steps } from '../../../base/collections/steps.ts';
import { type Cidr, formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { PoolError } from '../../../base/errors.ts';
import { draft } from '../plan/draft.ts';
import type { Planned } from '../plan/events.ts';
import type { DeclarativeInput } from '../plan/existing.ts';
import type { PlanStrategy } from '../plan/place.ts';
import type { PlannedNetwork } from '../plan/planned-network.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { newId } from '../../../core/engine/id.ts';
import type { FindOccupied } from '../../../core/engine/ports/occupied.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { PlanningOptions } from './options.ts';

/** The networks to plan, and where to place them. */
export interface PlanSpec {
  /** The name of the plan, which is also given to the container if the plan creates it. */
  readonly name?: string | undefined;
  /** The ID, name, or CIDR of a container. If no container has that CIDR yet, the plan creates one. If undefined, see {@link draft}. */
  readonly container?: string | undefined;
  /** Defaults to the container's VRF, or to `default`. */
  readonly vrf?: string | undefined;
  readonly strategy: PlanStrategy;
  readonly wanted: readonly PlannedNetwork[];
  /** Whether a requirement that is already met gets no new block. */
  readonly isDeclarative?: boolean;
}

/** The cost of copying an event; see {@link Steps}. */
const COPY = 12;

/**
 * Finds room for the requested networks.
 *
 * @throws the errors of {@link draft}; PoolError `network_not_found`, `ambiguous_vrf`; `forbidden` if the scope may not add them
 */
export function* draftPlan(
  options: PlanningOptions,
  scope: Scope,
  spec: PlanSpec,
  occupied: FindOccupied,
): Steps<Planned> {
  const { pool, visibility, random, defaultGateway } = options;
  const { container, vrf, inside, wanted: requested, enclosing } = placeOf(options, scope, spec);
  const wanted = requested.map((each) => {
    const provider = each.subnet && options.endsKeptBy(each.subnet.provider);
    return each.minHosts === undefined ? each : { ...each, overhead: { ...each.settings, defaultGateway, provider } };
  });
  visibility.requireVrf(scope, vrf);

  const { strategy } = spec;
  try {
    const newOne = () => newId('net', random);
    const findOccupied = (cidr: Cidr) => occupied(vrf, cidr);
    const declared = spec.isDeclarative ? declaredBy(options, scope, vrf, spec.name) : undefined;
    const where = { pool, vrf, container, enclosing, declared, findOccupied };
    const found = yield* draft({ ...where, strategy, wanted, newId: newOne, defaultGateway });

    const origin = { at: 0, actor: scope.actor, request_id: scope.requestId };
    visibility.requireAccounts(scope, yield* mapStepwise(found.blocks, COPY, ({ added }) => ({ ...added, ...origin })));

    return {
      ...found,
      vrf,
      strategy,
      ...(container && { container: container.id }),
      ...(inside !== undefined && { inside }),
    };
  } catch (error) {
    throw visibility.conceal(scope, error);
  }
}

/** Collects the blocks of a plan's earlier runs: the applied plans with the same name, or without a name if this plan has none. */
function declaredBy(
  { plans, visibility }: PlanningOptions,
  scope: Scope,
  vrf: string,
  name: string | undefined,
): DeclarativeInput {
  const runs = plans.ofVrf(vrf).filter(({ set, applied }) => applied && set.name === name);
  const earlier = runs.flatMap(({ set: { blocks, existing = [] } }) => [
    ...blocks.map(({ ref, added }) => ({ ref, id: added.network, added })),
    ...existing,
  ]);
  return { earlier, canSee: (block) => visibility.canSee(scope, block) };
}

/** The location of a plan, and all the blocks that it adds there. */
interface Place {
  readonly container: Container | undefined;
  readonly vrf: string;
  /** The CIDR that contains all planned blocks. */
  readonly inside: string | undefined;
  /** The ref of the plan's new container, if that container encloses existing blocks. */
  readonly enclosing?: string | undefined;
  readonly wanted: readonly PlannedNetwork[];
}

function placeOf(
  { pool, visibility }: PlanningOptions,
  scope: Scope,
  { container: text, vrf, wanted, name }: PlanSpec,
): Place {
  if (text === undefined) return { container: undefined, vrf: vrf ?? DEFAULT_VRF, inside: undefined, wanted };
  const cidr = parseCidr(text);
  if (!cidr || visibility.findBlock(scope, text, vrf)) {
    const container = visibility.resolveContainer(scope, text, vrf);
    return { container, vrf: container.vrf, inside: container.cidrText, wanted };
  }
  const ref = formatCidr(cidr);
  const own = vrf ?? DEFAULT_VRF;
  visibility.requireVrf(scope, own);
  const other = pool.tree.within(cidr, own) ?? pool.overlapping(cidr, own);
  // A limited scope must not learn the places of blocks that it cannot see.
  if (other && (other.cidr.prefixLength <= cidr.prefixLength || isLimited(scope))) throw noContainerError(ref, other);
  const all = wanted.map((each) => (each.parent === undefined ? { ...each, parent: ref } : each));
  return {
    container: pool.tree.parent({ kind: 'container', vrf: own, cidr }),
    vrf: own,
    inside: ref,
    enclosing: other && ref,
    wanted: [{ ref, kind: 'container', name, cidr, settings: {} }, ...all],
  };
}

function noContainerError(cidr: string, { kind, id, cidrText }: Block): PoolError {
  const remedy = `specify an existing container, or add one (ippool network add ${cidr} --container)`;
  const text = `container ${cidr} does not exist, and its CIDR overlaps ${kind} ${id} (${cidrText}): ${remedy}`;
  return new PoolError('network_overlap', text, { field: 'container', network: id, cidr: cidrText });
}
