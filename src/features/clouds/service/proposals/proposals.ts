import { MARK_TAG, type ProviderAction } from '../../drift/action.ts';
import { resolveSource } from '../../../observed/decide.ts';
import { decidePropose, type ProposalDraft } from '../../drift/proposals/decide-proposal.ts';
import { descriptionOf } from '../../drift/proposals/describe.ts';
import type { Action, ProposalMade } from '../../drift/proposals/events.ts';
import type { Proposal } from '../../drift/proposals/proposal.ts';
import { PoolError } from '../../../../base/errors.ts';
import { newId, newUuid } from '../../../../core/engine/id.ts';
import { peopleOf, requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { ProposalOptions } from './options.ts';
import { resolveAction, type SubnetChange } from './subnet-change.ts';

/*
 * A proposal is a change that awaits approval, such as the creation of a subnet at a provider. `Proposals`, in this file, drafts and
 * stores proposals, `ProposalPolicies` sets the approvals that they need, `Reviews` lists, approves, and rejects them, and
 * `ProposalCleanup` expires them. The decisions are in src/features/clouds/drift/proposals/, and ../execution/ carries out approved proposals.
 */

/** The action to propose, and the drift, plan, or reason that led to it. */
export type ActionToPropose = Pick<ProposalMade<ProviderAction>, 'action' | 'drift' | 'severity' | 'plan' | 'reason'>;

export interface ProposalResult {
  /** In a dry run, this is the proposal that would be created, with a meaningless ID, unless an identical proposal is already open. */
  readonly proposal: Proposal;
  /** False if an identical proposal was already open. */
  readonly isNew: boolean;
}

/** Makes proposals. Each method throws PoolError `forbidden` for a limited scope. */
export class Proposals {
  readonly #options: ProposalOptions;

  constructor(options: ProposalOptions) {
    this.#options = options;
  }

  /**
   * Stores a proposal without calling the provider. A repeated request returns the proposal that is already open.
   *
   * @throws the errors of {@link drafter} and `decidePropose`
   */
  async propose(scope: Scope, request: ActionToPropose, isDryRun: boolean): Promise<ProposalResult> {
    const { table, changes } = this.#options;
    const draft = (await this.drafter(scope, request.action.provider))(request);
    let result: ProposalResult | undefined;
    await changes.run(scope, (origin) => {
      const { proposals, events } = decidePropose(table, [draft], origin);
      result = { proposal: proposals[0] as Proposal, isNew: events.length > 0 };
      return isDryRun ? [] : events;
    });
    return result as ProposalResult;
  }

  /** Like {@link propose}, for a change that a client has sent. @throws also the errors of `resolveAction` */
  async proposeChange(scope: Scope, change: SubnetChange, isDryRun: boolean): Promise<ProposalResult> {
    requireWholeSite(scope, 'proposals');
    await this.#options.transactions.latest();
    const { reason } = change;
    const action = resolveAction(this.#options, change);
    return this.propose(scope, { action, ...(reason !== undefined && { reason }) }, isDryRun);
  }

  /** Returns a warning with advice if a proposal needs an approval that nobody can give, because users cannot sign in. */
  findWarning({ made: { required, policy, action } }: Proposal): string | undefined {
    if (required === 0 || this.#options.hasSignIn) return undefined;
    const waive =
      policy === undefined
        ? `turn approvals off (ippool policy set NAME --provider ${action.provider} --approvals none)`
        : `set --approvals none in the policy ${policy}`;
    const again =
      action.kind === 'create_subnet' && action.block !== undefined
        ? ' (ippool network update NETWORK --realize --apply)'
        : '';
    return (
      `Nobody can approve this, because approval requires a signed-in user. Start the server with --oidc-issuer, or ${waive}. ` +
      `A looser policy does not affect an open proposal: withdraw it (ippool proposal withdraw ID), and propose it again${again}.`
    );
  }

  /**
   * Loads a provider, and resolves with a synchronous function that drafts proposals for it. A decision can then pass drafts to
   * `decidePropose`, and commit the proposals together with its own events.
   *
   * @throws PoolError `provider_not_found`, `provider_conflict`. The returned function throws `provider_conflict` for an action that
   * the provider does not support, and `invalid_request` for an action that the provider would refuse.
   */
  async drafter(scope: Scope, provider: string): Promise<(request: ActionToPropose) => ProposalDraft> {
    requireWholeSite(scope, 'proposals');
    const { observed, connections, transactions, random } = this.#options;
    await transactions.latest();

    const { spec } = resolveSource(observed, provider);
    const { writer } = await connections.of(spec);
    const { provider_type, settings } = spec;
    const people = peopleOf(scope);

    return (request) => {
      const { action } = request;
      if (action.provider !== provider) throw new Error(`A draft for ${action.provider} was requested of ${provider}`);
      if (!writer?.actions.includes(action.kind)) {
        const text = `The provider ${provider} does not support ${action.kind}: its type ${provider_type} supports ${writer?.actions.join(', ') ?? 'no actions'}`;
        throw new PoolError('provider_conflict', text, { provider });
      }
      refuseMark(action);

      return {
        ...request,
        proposal: newId('prop', random),
        token: newUuid(random),
        target: { provider_type, settings },
        description: descriptionOf(action),
        calls: writer.callsOf(action),
        ...(people && { people }),
      };
    };
  }
}

/**
 * Refuses changes to the tag that marks the subnets that ippool created. Otherwise, a user could mark any subnet and then have it
 * deleted. The comparison ignores case, as some providers do.
 */
function refuseMark(action: Action): void {
  const isMark = (name: string) => name.toLowerCase() === MARK_TAG;
  const isSet = 'tags' in action && Object.keys(action.tags ?? {}).some(isMark);
  if (!isSet && !('untags' in action && action.untags.some(isMark))) return;
  const field = isSet ? 'tags' : 'untags';
  const text = `${field} is invalid: the tag ${MARK_TAG} is reserved to mark the subnets that ippool created; omit it`;
  throw new PoolError('invalid_request', text, { field });
}
