import { Mutex } from 'async-mutex';
import { finish, mapStepwise, type Steps } from '../../../base/collections/steps.ts';
import { type StoredPlan, MAX_PLANS } from '../plan/plan-table.ts';
import { decideApply } from '../plan/apply.ts';
import { PoolError } from '../../../base/errors.ts';
import { type AddressFilter, isAnyPlaced } from '../../../base/net/placement.ts';
import type { PlanApplied, Planned } from '../plan/events.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { changeMetadata, type MetadataChange } from '../../../core/pool/network/metadata.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';
import { type MetadataFilter, metadataMatcherOf } from '../../../core/engine/queries/network-filter.ts';
import { draftPlan, type PlanSpec } from './plan-draft.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { PlanningOptions } from './options.ts';
import type { ProposalTerms, ProposingResult, Realizer, PlannedSubnetSpec } from './realizer.ts';

/*
 * This folder changes the layout of the address space. `Plans`, in this file, drafts, stores, and applies plans for new networks.
 * `Reshaping` splits, merges, moves, and resizes networks that are in use. `Renumberings` moves VMs to another network:
 * `RenumberingJob` does the work in the background, and `RenumberingMirror` keeps each VM's two addresses consistent meanwhile. The
 * pure decisions are in src/features/ipam/plan/ and src/core/pool/.
 */

export { DIMENSIONS, type BlueprintLevel, repeated, times, type PlannedNetwork } from '../plan/planned-network.ts';
export type { StoredPlan } from '../plan/plan-table.ts';
export type { Planned } from '../plan/events.ts';

/** The options for applying a plan, which affect all of its networks. */
export interface Application {
  /** Whether to create subnets at providers. If undefined, each requirement decides for its own network. */
  readonly realize?: boolean | undefined;
  readonly request?: PlannedSubnetSpec;
  readonly terms?: ProposalTerms;
  /** The default account and region, for networks that do not set their own. */
  readonly meta?: Pick<MetadataChange, 'account' | 'region'>;
}

/** A requested plan, together with the original request, so that the plan can be drafted again. */
export interface RequestedPlan extends PlanSpec {
  readonly description?: string | undefined;
  readonly request: object;
}

/** Plans networks: finds room for them, stores the result as a plan, and later adds all of them atomically. */
export class Plans<P> {
  readonly #options: PlanningOptions;
  readonly #realizer: Realizer<P>;
  /** Keeps applying a plan from overlapping with rebasing or discarding it. `SerialChanges` cannot, because applying may bypass it. */
  readonly #mutex = new Mutex();

  constructor(options: PlanningOptions, realizer: Realizer<P>) {
    this.#options = options;
    this.#realizer = realizer;
  }

  /** Finds room without changing anything. @throws the errors of {@link draftPlan} */
  async preview(scope: Scope, spec: PlanSpec): Promise<Planned> {
    const { transactions, occupancy } = this.#options;
    await transactions.latest();
    return transactions.study(scope, draftPlan(this.#options, scope, spec, await occupancy.load()));
  }

  /**
   * Returns the proposals that applying a plan would make, or the error that would prevent them, and changes nothing. The error is not
   * thrown, because the user can still specify a provider or a region when applying the plan.
   */
  async previewProposals(scope: Scope, planned: Planned): Promise<readonly P[] | PoolError> {
    const requests = requestsOf(planned.blocks, {});
    if (requests.size === 0) return [];
    const decide = (origin: Origin): Decision<undefined> => ({
      events: planned.blocks.map(({ added }) => ({ ...added, ...origin })),
      result: undefined,
    });
    try {
      const all = [...requests.values()];
      return (await this.#realizer.add(scope, { isDryRun: true }, all, decide, (id) => requests.get(id))).proposing;
    } catch (error) {
      if (error instanceof PoolError) return error;
      throw error;
    }
  }

  /** Lists the plans that the caller may see, including applied plans, oldest first. */
  list(scope: Scope, filter: MetadataFilter & AddressFilter = {}): StoredPlan[] {
    const visible = [...this.#options.plans.all.values()].filter((plan) => this.#canSee(scope, plan));
    if (Object.values(filter).every((value) => value === undefined)) return visible;
    const hasMetadata = metadataMatcherOf(filter);
    return visible.filter(({ set }) =>
      set.blocks.some(({ added }) => hasMetadata(added.meta) && isAnyPlaced([added.cidr], filter)),
    );
  }

  /** @throws PoolError `plan_not_found` */
  async get(scope: Scope, id: string): Promise<StoredPlan> {
    await this.#options.transactions.latest(scope);
    return this.#require(scope, id);
  }

  /**
   * Drafts and stores a plan.
   *
   * @param key makes a repeated request return the same plan, unless that has been applied
   * @throws the errors of {@link preview}; PoolError `quota_exceeded` if there are too many unapplied plans
   */
  async add(scope: Scope, request: RequestedPlan, key?: string): Promise<StoredPlan> {
    const { plans, random, transactions } = this.#options;
    await transactions.latest();

    const numbers = key === undefined ? random : numbersFrom(key);
    let id = newId('plan', numbers);
    for (let known = plans.all.get(id); known && key !== undefined; known = plans.all.get(id)) {
      if (!known.applied && this.#canSee(scope, known)) return known;
      id = newId('plan', numbers);
    }

    await this.#set(scope, request, id, ({ vrf }) => {
      const open = plans.ofVrf(vrf).filter((plan) => !plan.applied && this.#canSee(scope, plan));
      if (open.length < MAX_PLANS) return;
      const text = `The VRF ${vrf} has reached the limit of ${MAX_PLANS} unapplied plans: discard one first (ippool plan list)`;
      throw new PoolError('quota_exceeded', text);
    });
    return this.#require(scope, id);
  }

  /**
   * Drafts a stored plan again, using the space that is free now.
   *
   * @param read parses the plan's stored request
   *
   * @throws PoolError `plan_not_found`; `plan_outdated` if the plan has been applied; the errors of {@link preview}
   */
  async rebase(scope: Scope, id: string, read: (request: object) => RequestedPlan): Promise<StoredPlan> {
    await this.#options.transactions.latest();
    const { set } = this.#require(scope, id);
    const check = () => refuseApplied(this.#require(scope, id));
    await this.#mutex.runExclusive(() => this.#set(scope, read(set.request), id, check));
    return this.#require(scope, id);
  }

  /**
   * Adds the networks of a plan, all or none, and proposes the subnets of those that are to be realized. A repeated call changes
   * nothing.
   *
   * @throws PoolError `plan_not_found`; as {@link decideApply} and {@link Realizer.add}; `forbidden` as for any other addition
   */
  async apply(scope: Scope, id: string, application: Application = {}): Promise<ProposingResult<StoredPlan, P>> {
    const { pool, transactions, visibility, occupancy } = this.#options;
    const { terms = {}, meta } = application;
    await transactions.latest();
    const findOccupied = await occupancy.load();

    const find = () => this.#require(scope, id);
    const decide = function* (origin: Origin): Steps<Decision<undefined>> {
      const { set, applied } = find();
      if (applied || set.blocks.length === 0) return { events: [], result: undefined };
      visibility.requireVrf(scope, set.vrf);
      const events = yield* withDefaults(yield* decideApply({ pool, findOccupied }, set, origin), meta);
      const applying: PlanApplied = { type: 'plan_applied', plan: id, ...origin };
      return { events, also: [applying], result: undefined };
    };

    const realized = await this.#mutex.runExclusive(async () => {
      const { set, applied } = this.#require(scope, id);
      const requests = requestsOf(applied ? [] : set.blocks, application);
      if (requests.size > 0 || terms.isDryRun) {
        return this.#realizer.add(
          scope,
          { ...terms, plan: id },
          [...requests.values()],
          (origin) => finish(decide(origin)),
          (network) => requests.get(network),
        );
      }

      await transactions.commitExclusive(
        scope,
        () => '',
        (origin) => transactions.inSlices(decide(origin)),
      );
      return { isDryRun: false, networks: new Map<string, never>(), proposing: [] };
    });

    return { ...realized, result: this.#require(scope, id) };
  }

  /** Deletes a plan. The networks that it has added are kept. @throws PoolError `plan_not_found` */
  async discard(scope: Scope, id: string): Promise<void> {
    await this.#mutex.runExclusive(() =>
      this.#options.changes.run(scope, (origin) => {
        this.#require(scope, id);
        return [{ type: 'plan_discarded', plan: id, ...origin }];
      }),
    );
  }

  async #set(
    scope: Scope,
    { request, description, ...spec }: RequestedPlan,
    id: string,
    check: (found: Planned) => void,
  ) {
    const { name } = spec;
    const found = await this.preview(scope, spec);
    await this.#options.changes.run(scope, (origin) => {
      check(found);
      const texts = { ...(name !== undefined && { name }), ...(description !== undefined && { description }) };
      return [{ type: 'plan_set', plan: id, ...texts, ...found, request, ...origin }];
    });
  }

  /** A tenant cannot see the plans that were made before it got the VRF. */
  #canSee(scope: Scope, { set: { plan: id, vrf }, created_at: at }: StoredPlan): boolean {
    return this.#options.visibility.canSee(scope, { id, vrf, at });
  }

  #require(scope: Scope, id: string): StoredPlan {
    const found = this.#options.plans.all.get(id);
    if (found && this.#canSee(scope, found)) return found;
    const plan = id.slice(0, 64);
    throw new PoolError('plan_not_found', `Plan ${plan} not found: see ippool plan list`, { plan });
  }
}

function refuseApplied({ set: { plan }, applied }: StoredPlan): void {
  if (!applied) return;
  throw new PoolError('plan_outdated', `Plan ${plan} has already been applied: create a new plan`, { plan });
}

/** Returns the realization requests by network ID. A requirement's own settings override the settings given when the plan is applied. */
function requestsOf(planned: Planned['blocks'], { realize, request }: Application): Map<string, PlannedSubnetSpec> {
  const blocks = realize === false ? [] : planned;
  return new Map(
    blocks.flatMap(({ added, subnet, hosts }) => {
      if (added.type !== 'network_added' || !(subnet ?? realize)) return [];
      const { provider = request?.provider, parent = request?.parent, zone = request?.zone } = subnet ?? {};
      return [[added.network, { provider, parent, zone, hosts }]];
    }),
  );
}

function withDefaults(events: readonly PoolEvent[], defaults: Application['meta']): Steps<PoolEvent[]> {
  return mapStepwise(events, 10, (event) => {
    if (event.type !== 'network_added') return event;
    const meta = changeMetadata(changeMetadata(undefined, defaults), event.meta);
    return meta ? { ...event, meta } : event;
  });
}
