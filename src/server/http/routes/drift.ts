import type { Context } from 'koa';
import { PROPOSAL_LIMIT, REMEDY_LIMIT } from '../../../api/wording/drift-words.ts';
import { timeField } from '../../../api/validation/fields.ts';
import type { DRIFT_OPERATIONS } from '../../../api/operations/drift.ts';
import type { Drift, Drifts } from '../../../features/clouds/service/drift/drifts.ts';
import type { Remedies } from '../../../features/clouds/service/drift/remedies.ts';
import type { DriftLinks } from '../../../features/clouds/service/drift/links.ts';
import type { DriftRules } from '../../../features/clouds/service/drift/rules.ts';
import type { DriftProposals } from '../../../features/clouds/service/realization/drift-proposals.ts';
import { scopeOf } from '../access.ts';
import { viewDrift, viewDriftProposal, viewLink, viewMapping } from '../views/drift-view.ts';
import type { Handlers } from '../endpoints.ts';
import { parseCursor, respondAll, respondList, pageRequestOf } from '../pagination.ts';
import { respondEmpty, respondJson } from '../respond.ts';

interface Services {
  readonly drifts: Drifts;
  readonly remedies: Remedies;
  readonly links: DriftLinks;
  readonly driftRules: DriftRules;
  readonly driftProposals: DriftProposals;
}

/** The default number of drifts in a page. */
const PAGE = 100;

/** The handlers of drift, its remedies, links, VRF mappings, and rules. */
export function driftHandlers({
  drifts,
  remedies,
  links,
  driftRules: rules,
  driftProposals,
}: Services): Handlers<typeof DRIFT_OPERATIONS> {
  const viewOne = (ctx: Context, drift: Drift) => viewDrift(drifts, driftProposals.prospects(scopeOf(ctx)), drift);

  return {
    'GET /api/v1/drift': async (ctx, { query: { limit, cursor, ...filter } }) => {
      const after = parseCursor(cursor, (text) => (/^\d .* drift-[0-9a-f]{16}$/.test(text) ? text : undefined));
      const slices = drifts.list(scopeOf(ctx), filter, after);
      const prospects = driftProposals.prospects(scopeOf(ctx));
      await respondList(
        ctx,
        pageRequestOf(ctx, limit, PAGE),
        slices,
        ({ drift }) => viewDrift(drifts, prospects, drift),
        ({ position }) => position,
      );
    },

    'GET /api/v1/drift/summary': async (ctx, { query }) => {
      respondJson(ctx, 200, await drifts.count(scopeOf(ctx), query));
    },

    'GET /api/v1/drift/items/{drift}': async (ctx, { params }) => {
      respondJson(ctx, 200, viewOne(ctx, await drifts.get(scopeOf(ctx), params.drift)));
    },

    'POST /api/v1/drift/items/{drift}/ignore': async (ctx, { params, body }) => {
      const drift = await drifts.ignore(scopeOf(ctx), params.drift, body.reason, timeField('until', body.until));
      respondJson(ctx, 200, viewOne(ctx, drift));
    },

    'DELETE /api/v1/drift/items/{drift}/ignore': async (ctx, { params }) => {
      await drifts.unignore(scopeOf(ctx), params.drift);
      respondEmpty(ctx);
    },

    'POST /api/v1/drift/remedies': async (ctx, { query: filter, body: { remedy, ids, dry_run = true } }) => {
      const request = { remedy, ids, filter, limit: REMEDY_LIMIT };
      const { results, applied, unchanged, failed, remaining, further_addresses } = await remedies[
        dry_run ? 'preview' : 'apply'
      ](scopeOf(ctx), request);
      respondJson(ctx, 200, {
        dry_run,
        applied,
        unchanged,
        failed,
        remaining,
        further_addresses,
        results: results.map(({ subject = null, code = null, ...result }) => ({ ...result, subject, code })),
      });
    },

    'POST /api/v1/drift/proposals': async (ctx, { query: filter, body: { dry_run = true, ...body } }) => {
      const request = { ...body, filter, isDryRun: dry_run, limit: PROPOSAL_LIMIT };
      const { results, ...counts } = await driftProposals.propose(scopeOf(ctx), request);
      respondJson(ctx, 200, { dry_run, ...counts, results: results.map((each) => viewDriftProposal(each, dry_run)) });
    },

    'GET /api/v1/drift/links': async (ctx) => {
      await respondList(ctx, pageRequestOf(ctx, undefined), links.list(scopeOf(ctx)), viewLink);
    },

    'POST /api/v1/drift/links': async (ctx, { body }) => {
      respondJson(ctx, 200, viewLink(await links.link(scopeOf(ctx), body.observation, body.network, body.vrf)));
    },

    'DELETE /api/v1/drift/links/{network}': async (ctx, { params, query }) => {
      await links.unlink(scopeOf(ctx), params.network, query.vrf, query.observation);
      respondEmpty(ctx);
    },

    'GET /api/v1/drift/vrfs': async (ctx) => {
      await respondList(ctx, pageRequestOf(ctx, undefined), links.mappings(scopeOf(ctx)), viewMapping);
    },

    'POST /api/v1/drift/vrfs': async (ctx, { body }) => {
      respondJson(ctx, 200, viewMapping(await links.map(scopeOf(ctx), body.observation, body.vrf ?? undefined)));
    },

    'GET /api/v1/drift/rules': async (ctx) => {
      await respondAll(ctx, await rules.list(scopeOf(ctx)));
    },

    'POST /api/v1/drift/rules': async (ctx, { query, body }) => {
      respondJson(ctx, 200, await rules.set(scopeOf(ctx), body, query));
    },

    'DELETE /api/v1/drift/rules/{rule}': async (ctx, { params }) => {
      await rules.remove(scopeOf(ctx), params.rule);
      respondEmpty(ctx);
    },
  };
}
