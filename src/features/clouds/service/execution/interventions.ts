import type { ChangeLimits, FreezeSet } from '../../drift/execution/control-events.ts';
import { decideFreeze, decideSetLimits, decideUnfreeze } from '../../drift/execution/decide-control.ts';
import { DEFAULT_CHANGES_PER_HOUR, ExecutionHolds } from '../../drift/execution/holds.ts';
import { resolveSource } from '../../../observed/decide.ts';
import { proposalStatusOf } from '../../drift/proposals/proposal.ts';
import { PoolError } from '../../../../base/errors.ts';
import { present } from '../../provider/present.ts';
import type { ProposalResult, Proposals } from '../proposals/proposals.ts';
import type { Reviews } from '../proposals/reviews.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { CloudOptions } from '../options.ts';

export interface InterventionOptions extends CloudOptions {
  readonly proposals: Proposals;
  readonly reviews: Reviews;
}

export interface ActiveFreeze extends FreezeSet {
  /** The IDs of the proposals that the freeze has paused midway. Each may still have a call in progress. */
  readonly running: readonly string[];
}

/** The limits on changes at a provider, and the number of changes in the last hour. */
export interface ProviderLimitUse extends ChangeLimits {
  readonly provider: string;
  readonly changes_per_hour: number;
  readonly changes_last_hour: number;
}

interface RequestedLimits {
  readonly changes_per_hour?: number;
  readonly quiet_hours?: { readonly from: string; readonly to: string; readonly time_zone?: string } | null;
}

/** Lets operators freeze, rate-limit, and retry changes at providers. Each method throws PoolError `forbidden` for a limited scope. */
export class Interventions {
  readonly #options: InterventionOptions;

  constructor(options: InterventionOptions) {
    this.#options = options;
  }

  /** Returns the active freezes, oldest first. */
  async freezes(scope: Scope): Promise<ActiveFreeze[]> {
    requireWholeSite(scope, 'providers');
    const { table, transactions } = this.#options;
    await transactions.latest(scope);
    const running = [...table.open.values()].filter((proposal) => proposalStatusOf(proposal) === 'running');
    return [...table.controls.freezes.values()].map((freeze) => ({
      ...freeze,
      running: running
        .filter(({ made: { action } }) => (freeze.provider ?? action.provider) === action.provider)
        .map(({ made }) => made.proposal),
    }));
  }

  /**
   * Freezes changes at one provider or at all of them. Calls that have already begun may still finish, and providers are still read.
   *
   * @throws the errors of {@link decideFreeze}
   */
  async freeze(scope: Scope, request: Pick<FreezeSet, 'provider' | 'reason'>): Promise<ActiveFreeze[]> {
    requireWholeSite(scope, 'providers');
    await this.#options.changes.run(scope, (origin) => decideFreeze(this.#options, request, origin));
    return this.freezes(scope);
  }

  /** @param provider undefined means all providers @throws the errors of {@link decideUnfreeze} */
  async unfreeze(scope: Scope, provider: string | undefined): Promise<ActiveFreeze[]> {
    requireWholeSite(scope, 'providers');
    await this.#options.changes.run(scope, (origin) => decideUnfreeze(this.#options, provider, origin));
    return this.freezes(scope);
  }

  /** @throws PoolError `provider_not_found` */
  async limits(scope: Scope, provider: string): Promise<ProviderLimitUse> {
    requireWholeSite(scope, 'providers');
    const { table, observed, transactions } = this.#options;
    await transactions.latest(scope);
    resolveSource(observed, provider);
    const { changes_per_hour = DEFAULT_CHANGES_PER_HOUR, quiet_hours } = table.controls.limits.get(provider) ?? {};
    const changes_last_hour = new ExecutionHolds(table, transactions.now()).countChanges(provider);
    return { provider, changes_per_hour, changes_last_hour, ...present({ quiet_hours }) };
  }

  /** With `merge`, the provider keeps the limits that the request omits. @throws PoolError as {@link decideSetLimits} */
  async setLimits(
    scope: Scope,
    provider: string,
    request: RequestedLimits,
    { merge }: { readonly merge?: boolean | undefined } = {},
  ): Promise<ProviderLimitUse> {
    requireWholeSite(scope, 'providers');
    const { changes, table } = this.#options;
    await changes.run(scope, (origin) => {
      const limits = limitsOf(request, merge ? table.controls.limits.get(provider) : undefined);
      return decideSetLimits(this.#options, provider, limits, origin);
    });
    return this.limits(scope, provider);
  }

  /**
   * Proposes the action of a proposal again, under the current policies. A creation keeps its mark, the tag value that identifies the
   * subnet, so it finds and continues with the subnet that the earlier attempt left behind.
   *
   * @throws PoolError `proposal_not_found`; `proposal_conflict` unless the proposal has failed or is half done; the errors of
   * `Proposals.propose`
   */
  async retry(scope: Scope, id: string, isDryRun: boolean): Promise<ProposalResult> {
    const { table, proposals, reviews } = this.#options;
    const proposal = await reviews.get(scope, id);
    const { action, drift, severity, plan } = proposal.made;
    const conflict = (text: string) => new PoolError('proposal_conflict', text, { proposal: id });
    const status = proposalStatusOf(proposal);
    if (action.provider === undefined || (status !== 'failed' && status !== 'half_done')) {
      throw conflict(`The proposal ${id} is ${status}: only a failed or half-done proposal can be retried`);
    }
    // A realized network tracks only the proposal that its realization made, so it would ignore a retry.
    if (action.kind !== 'tag_subnet' && action.block !== undefined && table.realizations.all.has(action.block)) {
      const isCreation = action.kind === 'create_subnet' || action.kind === 'add_range';
      const command = isCreation ? `update ${action.block} --realize` : `decommission ${action.block}`;
      throw conflict(`The proposal ${id} belongs to a network: use ippool network ${command}`);
    }
    const request = { action, ...present({ drift, severity, plan }), reason: `Retry of ${id}` };
    return proposals.propose(scope, request, isDryRun);
  }
}

function limitsOf(request: RequestedLimits, kept: ChangeLimits | undefined): ChangeLimits {
  const { changes_per_hour, quiet_hours } = { ...kept, ...request };
  const time_zone = quiet_hours?.time_zone ?? kept?.quiet_hours?.time_zone ?? 'UTC';
  return present({ changes_per_hour, quiet_hours: quiet_hours ? { ...quiet_hours, time_zone } : undefined });
}
