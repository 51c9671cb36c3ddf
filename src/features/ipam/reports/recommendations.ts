import { PoolError } from '../../../base/errors.ts';
import { subjectOf } from '../../checks/finding.ts';
import {
  CONSOLIDATE,
  consolidations,
  furtherNetwork,
  recommendationOf,
  type ScoredRecommendation,
} from '../../checks/recommendations/recommend.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { Unmovable } from '../../checks/recommendations/defragment.ts';
import { type PlanStep, stepsOf } from '../../checks/recommendations/steps.ts';
import { RoomFinder } from '../../../core/pool/tree/surroundings.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { DismissedRecommendation } from '../../../core/installation/events.ts';
import type { Checks } from './checks.ts';
import { findFree } from '../networks/free-space.ts';
import type { Occupancy } from '../../../core/engine/ports/occupied.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Core } from '../../../core/engine/core.ts';

export { type ScoredRecommendation };

export interface RecommendationsOptions {
  readonly renumberings: RenumberingTable;
  readonly occupancy: Occupancy;
  /** The realized networks, by ID. They must keep the CIDR of their subnet. */
  readonly realized: ReadonlyMap<string, unknown>;
  readonly checks: Checks;
}

/** The cost of comparing two networks, in steps of the time slicer. */
const COMPARE = 8;
/** The cost of planning one recommendation. */
const PLAN = 500;

/** Recommends how to make better use of the addresses. */
export class Recommendations {
  readonly #core: Core;
  readonly #options: RecommendationsOptions;

  constructor(core: Core, options: RecommendationsOptions) {
    this.#core = core;
    this.#options = options;
  }

  /** Lists the recommendations that have not been dismissed, highest score first. */
  async *list(scope: Scope): AsyncGenerator<ScoredRecommendation & { plan: PlanStep[] }> {
    const { tokens } = this.#core;
    const { renumberings, realized } = this.#options;
    const forwarded = [...renumberings.all.values()].flatMap(({ source, target }) => [source, target]);
    const pinned = new Set([...tokens.namedNetworks(), ...forwarded, ...realized.keys()]);
    const going = [...renumberings.all.values()].filter(({ status }) => status !== 'aborting' && status !== 'aborted');
    const leaving = new Set(going.map(({ source }) => source));

    const slicer = new TimeSlicer(scope.isAbandoned);
    const found = (await this.#find(scope)).filter((each) => !this.#isDismissed(each));
    const further = new Set(found.flatMap(({ kind, objects }) => (kind === 'allocate' ? objects[0]?.id : [])));
    for await (const each of this.#withConsolidations(scope, found, slicer)) {
      if (this.#isDismissed(each)) continue;
      if (slicer.isDue(PLAN)) await slicer.pause();
      const plan = await this.#planOf(scope, each, { pinned, leaving });
      // If a network cannot grow, omit the resize in favor of the recommendation to add another network.
      if (each.kind !== 'resize' || plan.length > 0 || !further.has(each.objects[0]?.id)) yield { ...each, plan };
    }
  }

  async #planOf(scope: Scope, recommendation: ScoredRecommendation, unmovable: Unmovable): Promise<PlanStep[]> {
    const { pool, transactions, visibility } = this.#core;
    const { renumberings, occupancy } = this.#options;
    const [first] = recommendation.objects;
    // Whether a step is possible depends on neighboring networks, so only a caller that sees the whole VRF gets the steps.
    if (!first || !visibility.canSee(scope, { id: '', vrf: first.vrf })) return [];
    if (renumberings.all.has(first.id)) return []; // hooks may still refer to the old network of a renumbering
    const findOccupied = await occupancy.load();
    const container = pool.tree.find(first.id);
    if (container) await findFree(pool.tree, container);
    return stepsOf({ pool, findOccupied }, recommendation, unmovable, {
      at: transactions.now(),
      actor: scope.actor,
      request_id: scope.requestId,
    });
  }

  #isDismissed({ id, facts }: ScoredRecommendation): boolean {
    return this.#core.installation.dismissals.get(id)?.facts === facts;
  }

  /**
   * Hides a recommendation until the facts that it is based on change.
   *
   * @throws PoolError `recommendation_not_found`
   */
  async dismiss(scope: Scope, id: string, reason: string): Promise<void> {
    let found: ScoredRecommendation | undefined;
    for await (const each of this.#withConsolidations(scope, await this.#find(scope), new TimeSlicer())) {
      if (each.id !== id) continue;
      found = each;
      break;
    }
    if (!found || this.#isDismissed(found)) {
      const shown = id.slice(0, 128);
      const text = `Recommendation ${shown} not found: see ippool recommendation list`;
      throw new PoolError('recommendation_not_found', text, { recommendation: shown });
    }
    const { facts } = found;
    await this.#core.changes.run(scope, (origin): DismissedRecommendation[] => [
      { type: 'recommendation_dismissed', recommendation: id, reason, facts, ...origin },
    ]);
  }

  /** Merges the consolidations into a list, by score. They are generated lazily, because a large site has tens of thousands. */
  async *#withConsolidations(
    scope: Scope,
    others: readonly ScoredRecommendation[],
    slicer: TimeSlicer,
  ): AsyncGenerator<ScoredRecommendation> {
    const { transactions, visibility } = this.#core;
    const { realized } = this.#options;
    const sorted = await slicer.sort(others, (a, b) => b.score - a.score);
    yield* sorted.filter(({ score }) => score >= CONSOLIDATE);
    function* current() {
      // Skip a network that a split, merge, or move has replaced, because it is being emptied.
      for (const each of visibility.ordered(scope)) if (visibility.find(scope, each.id) === each) yield each;
    }
    for (const each of consolidations(current(), transactions.now())) {
      if (each?.objects.every(({ id }) => !realized.has(id))) yield each;
      if (slicer.isDue(each ? 4 * COMPARE : COMPARE)) await slicer.pause();
    }
    yield* sorted.filter(({ score }) => score < CONSOLIDATE);
  }

  /** Runs a health check, and returns the recommendations that follow from its findings. The check lists up to 1,000 per rule. */
  async #find(scope: Scope): Promise<ScoredRecommendation[]> {
    const { visibility } = this.#core;
    const { checks } = this.#options;
    const { findings } = await checks.run(scope, {});
    const found = findings.flatMap((finding) => recommendationOf(finding) ?? []);
    const nearlyFull = new Set(findings.flatMap(({ rule, objects }) => (rule === 'undersized' ? objects[0]?.id : [])));
    const slicer = new TimeSlicer(scope.isAbandoned);
    // The free space in a container depends on networks that a limited scope cannot see.
    if (isLimited(scope)) return found;
    const rooms = new RoomFinder();
    for (const network of await slicer.filter(visibility.ordered(scope), ({ id }) => nearlyFull.has(id))) {
      found.push(...(await this.#further(network, rooms)));
      if (slicer.isDue(PLAN)) await slicer.pause();
    }
    return found;
  }

  async #further(network: Network, rooms: RoomFinder): Promise<ScoredRecommendation[]> {
    const { pool } = this.#core;
    const { occupancy } = this.#options;
    const findOccupied = await occupancy.load();
    const container = pool.tree.parent(network);
    if (!container) return [];
    await findFree(pool.tree, container);
    const block = rooms.find({ pool, findOccupied }, container, network.cidr.prefixLength);
    return block ? [furtherNetwork(network, subjectOf(container), formatCidr(block))] : [];
  }
}
