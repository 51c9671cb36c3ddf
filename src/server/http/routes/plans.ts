import type { Context } from 'koa';
import type { PLAN_OPERATIONS } from '../../../api/operations/plans.ts';
import { formatPlan, type PlanFormat } from '../../../api/wording/plan-text.ts';
import type { SavedPlan, ListedPlan, Plan, PlannedBlock } from '../../../api/schemas/plans.ts';
import { mapStepwise } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { parseCidr } from '../../../base/net/cidr.ts';
import type { Proposing } from '../../../features/clouds/service/realization/realizations.ts';
import type { StoredPlan, Planned, Plans } from '../../../features/ipam/planning/plans.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { scopeOf, untilAbandoned } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { idPartOf } from '../requests/idempotency-key.ts';
import { planSpecOf } from '../requests/plan-body.ts';
import { viewProposing } from '../realization.ts';
import { respondEmpty, respondLarge, respondText } from '../respond.ts';
import type { Templates } from '../requests/templates.ts';

interface Services {
  readonly plans: Plans<Proposing>;
}

/** The cost of converting a block of a plan, in steps of the time slicer. */
const SHOW = 12;

/** The handlers of plans. */
export function planHandlers({ plans }: Services, templates: Templates): Handlers<typeof PLAN_OPERATIONS> {
  const read = (request: object) => ({ ...planSpecOf(request, templates), request });

  return {
    'GET /api/v1/plans': async (ctx, { query }) => {
      await respondAll(ctx, plans.list(scopeOf(ctx), query).map(listed));
    },

    'POST /api/v1/plans': async (ctx, { query: { save = false, format }, body }) => {
      const scope = untilAbandoned(ctx, scopeOf(ctx), !save);
      const saved = save ? await plans.add(scope, read(body), idPartOf(ctx)) : undefined;
      const planned = saved?.set ?? (await plans.preview(scope, read(body)));
      const plan = await (saved ? viewSaved(saved) : viewPlan(planned, body.name ?? ''));
      const proposing = await plans.previewProposals(scope, planned);
      const more =
        proposing instanceof PoolError
          ? { realization_problem: proposing.message }
          : { blocks: withProposals(plan.blocks, proposing, true) };
      await respond(ctx, saved ? 201 : 200, { ...plan, ...more }, format);
    },

    'GET /api/v1/plans/{plan}': async (ctx, { params, query }) => {
      await respond(ctx, 200, await viewSaved(await plans.get(scopeOf(ctx), params.plan)), query.format);
    },

    'DELETE /api/v1/plans/{plan}': async (ctx, { params }) => {
      await plans.discard(scopeOf(ctx), params.plan);
      respondEmpty(ctx);
    },

    'POST /api/v1/plans/{plan}/apply': async (ctx, { params, body = {} }) => {
      const { realize, provider, provider_network: parent, zone, dry_run, reason, account, region } = body;
      const terms = { isDryRun: dry_run, ...(reason && { reason }) };
      const application = { realize, request: { provider, parent, zone }, terms, meta: { account, region } };
      const { result, proposing, isDryRun } = await plans.apply(scopeOf(ctx), params.plan, application);
      const plan = await viewSaved(result);
      const blocks = withProposals(plan.blocks, proposing, isDryRun);
      await respondLarge(ctx, 200, { ...plan, blocks, ...(isDryRun && { dry_run: true }) });
    },

    'POST /api/v1/plans/{plan}/rebase': async (ctx, { params }) => {
      await respondLarge(ctx, 200, await viewSaved(await plans.rebase(scopeOf(ctx), params.plan, read)));
    },
  };
}

async function respond(ctx: Context, status: number, plan: Plan, format: PlanFormat | 'json' = 'json'): Promise<void> {
  if (format === 'json') {
    await respondLarge(ctx, status, plan);
    return;
  }
  const { type, text } = formatPlan(plan, format);
  respondText(ctx, type, [text]);
  ctx.status = status;
}

function withProposals(blocks: readonly PlannedBlock[], proposing: readonly Proposing[], isDryRun: boolean) {
  const proposed = new Map(proposing.map((each) => [each.realization.block, viewProposing(each, isDryRun)]));
  return blocks.map((block): PlannedBlock => {
    const realization = proposed.get(block.id);
    return realization ? { ...block, realization } : block;
  });
}

function headOf({ vrf, inside, strategy, unplaced }: Planned, name = '') {
  return { name, container: inside ?? null, vrf, strategy, complete: unplaced.length === 0 };
}

async function viewPlan(planned: Planned, name?: string): Promise<Plan> {
  const { unplaced, shortages } = planned;
  return {
    ...headOf(planned, name),
    blocks: await viewBlocks(planned),
    unsatisfied: unplaced.map(({ ref, prefixLength, reason, fits = null }) => ({
      ref,
      prefix_length: prefixLength,
      reason,
      fits,
    })),
    missing: shortages.map(({ parent, prefixLength }) => ({ parent_ref: parent ?? null, prefix_length: prefixLength })),
  };
}

async function viewBlocks({ blocks, existing }: Planned): Promise<PlannedBlock[]> {
  const slicer = new TimeSlicer();
  const map = <T, U>(items: readonly T[], show: (item: T) => U) => slicer.run(mapStepwise(items, SHOW, show));
  const added = await map(blocks, viewBlock);
  if (!existing) return added;
  const found = await map(existing, ({ parent, priority = 1, name = '', purpose = '', ...rest }): PlannedBlock => {
    return { ...rest, parent_ref: parent ?? null, name, purpose, priority, existing: true };
  });
  const placed = await map([...found, ...added], (block) => ({
    block,
    base: 0n,
    prefixLength: 0,
    ...parseCidr(block.cidr),
  }));
  // Sorts by address, with each container before its contents.
  const sorted = await slicer.sort(placed, (a, b) => Number(a.base - b.base) || a.prefixLength - b.prefixLength);
  return sorted.map(({ block }) => block);
}

function viewBlock({
  ref,
  within,
  parent = within?.ref,
  priority = 1,
  added,
}: Planned['blocks'][number]): PlannedBlock {
  const { network: id, cidr, name = '', meta } = added;
  const kind = added.type === 'container_added' ? 'container' : 'network';
  return { id, ref, parent_ref: parent ?? null, kind, cidr, name, purpose: meta?.purpose ?? '', priority };
}

function factsOf({ set, created_at, applied }: StoredPlan) {
  const { at, actor } = applied ?? set;
  return {
    id: set.plan,
    status: applied ? ('applied' as const) : ('open' as const),
    description: set.description ?? '',
    created_at: new Date(created_at).toISOString(),
    updated_at: new Date(at).toISOString(),
    user: actor,
  };
}

async function viewSaved(plan: StoredPlan): Promise<SavedPlan> {
  return { ...factsOf(plan), ...(await viewPlan(plan.set, plan.set.name)) };
}

function listed(plan: StoredPlan): ListedPlan {
  return { ...factsOf(plan), ...headOf(plan.set, plan.set.name), block_count: plan.set.blocks.length };
}
