import type { Context } from 'koa';
import type { PROPOSAL_OPERATIONS } from '../../../api/operations/proposals.ts';
import { type Proposal, proposalPositionOf } from '../../../features/clouds/service/proposals/reviews.ts';
import type { ProposalUseCases } from '../../../features/clouds/service/proposals/use-cases.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { parseCursor, respondAll, respondList, pageRequestOf, toSlices } from '../pagination.ts';
import { viewProposal, viewProposed } from '../views/proposal-view.ts';
import { respondEmpty, respondJson } from '../respond.ts';

/** The default number of proposals in a page. */
const PAGE = 100;

/** The handlers of proposals and policies. */
export function proposalHandlers({
  proposals,
  reviews,
  policies,
}: ProposalUseCases): Handlers<typeof PROPOSAL_OPERATIONS> {
  const respond = (ctx: Context, proposal: Proposal) =>
    respondJson(ctx, 200, viewProposal(reviews, scopeOf(ctx), proposal));
  return {
    'GET /api/v1/proposals': async (ctx, { query: { limit, cursor, ...filter } }) => {
      const after = parseCursor(cursor, (text) => (/^\d{16} \S+$/.test(text) ? text : undefined));
      const selection = pageRequestOf(ctx, limit, PAGE);
      const all = await reviews.list(scopeOf(ctx), filter, after);
      await respondList(
        ctx,
        selection,
        toSlices(all),
        (each) => viewProposal(reviews, scopeOf(ctx), each),
        proposalPositionOf,
      );
    },

    'POST /api/v1/proposals': async (ctx, { body: { dry_run = true, ...change } }) => {
      const result = await proposals.proposeChange(scopeOf(ctx), change, dry_run);
      respondJson(ctx, result.isNew && !dry_run ? 201 : 200, viewProposed(reviews, scopeOf(ctx), result, dry_run));
    },

    'GET /api/v1/proposals/{proposal}': async (ctx, { params }) => {
      respond(ctx, await reviews.get(scopeOf(ctx), params.proposal));
    },

    'POST /api/v1/proposals/{proposal}/approve': async (ctx, { params }) => {
      respond(ctx, await reviews.approve(scopeOf(ctx), params.proposal));
    },

    'POST /api/v1/proposals/{proposal}/reject': async (ctx, { params, body }) => {
      respond(ctx, await reviews.reject(scopeOf(ctx), params.proposal, body?.reason));
    },

    'POST /api/v1/proposals/{proposal}/withdraw': async (ctx, { params, body }) => {
      respond(ctx, await reviews.withdraw(scopeOf(ctx), params.proposal, body?.reason));
    },

    'POST /api/v1/proposals/{proposal}/comments': async (ctx, { params, body }) => {
      respond(ctx, await reviews.comment(scopeOf(ctx), params.proposal, body.text));
    },

    'GET /api/v1/policies': async (ctx) => {
      await respondAll(ctx, await policies.list(scopeOf(ctx)));
    },

    'POST /api/v1/policies': async (ctx, { query, body }) => {
      respondJson(ctx, 200, await policies.set(scopeOf(ctx), body, query));
    },

    'DELETE /api/v1/policies/{policy}': async (ctx, { params }) => {
      await policies.remove(scopeOf(ctx), params.policy);
      respondEmpty(ctx);
    },
  };
}
