import type { ProviderAction } from '../../drift/action.ts';
import type { MappedDomain } from '../../../observed/routing-domain.ts';
import { decidePropose, type ProposalDraft } from '../../drift/proposals/decide-proposal.ts';
import type { ProposalEvent } from '../../drift/proposals/events.ts';
import type { Proposal } from '../../drift/proposals/proposal.ts';
import { resolveSource } from '../../../observed/decide.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import type { StoredRealization } from '../../drift/realizations/events.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { ProviderWriter } from '../../provider/writer.ts';
import type { ActionToPropose } from '../proposals/proposals.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { Destinations, missingChoice } from './destinations.ts';
import type { RealizationOptions } from './options.ts';

/** The drift, plan, or reason that led to a proposal. */
export type Cause = Omit<ActionToPropose, 'action'>;

/** A realization that does not have the ID of its proposal yet. */
export type Intent = Omit<StoredRealization, 'type' | 'proposed_in' | 'outcome' | keyof DriftOrigin>;

/** The parts of a provider that a decision needs. They are loaded beforehand, because decisions are synchronous. */
export interface LoadedProvider {
  readonly writer: ProviderWriter;
  readonly destinations: Destinations;
  readonly draft: (request: ActionToPropose) => ProposalDraft;
}

export type LoadedProviders = ReadonlyMap<string, LoadedProvider>;

/** A realization that a commit sets, together with its proposal. */
export interface Proposing {
  readonly realization: StoredRealization;
  readonly proposal: Proposal;
  /** Set if nobody can approve the proposal, and explains why. */
  readonly warning: string | undefined;
}

/**
 * @param domains the observed networks from the last diff; empty for a deletion, which needs no destination
 *
 * @throws PoolError `forbidden`, `provider_not_found`; `provider_conflict` for a provider that ippool cannot change
 */
export async function loadProviders(
  options: RealizationOptions,
  scope: Scope,
  names: readonly (string | undefined)[],
  domains: readonly MappedDomain[],
): Promise<LoadedProviders> {
  const loaded = new Map<string, LoadedProvider>();
  for (const provider of new Set(names.flatMap((name) => name ?? []))) {
    const draft = await options.proposals.drafter(scope, provider);
    const { writer } = await options.connections.of(resolveSource(options.observed, provider).spec);
    if (!writer) {
      throw new PoolError(
        'provider_conflict',
        `The provider ${provider} is read-only: ippool cannot make changes through it`,
        { provider },
      );
    }
    loaded.set(provider, { draft, writer, destinations: new Destinations(options, provider, domains) });
  }
  return loaded;
}

/** The proposals of one commit, each with the realization that it belongs to. */
export class ProposalBatch {
  readonly #options: RealizationOptions;
  readonly #providers: LoadedProviders;
  readonly #cause: Cause;
  readonly #entries: { readonly intent: Intent; readonly draft: ProposalDraft }[] = [];

  constructor(options: RealizationOptions, providers: LoadedProviders, cause: Cause) {
    this.#options = options;
    this.#providers = providers;
    this.#cause = cause;
  }

  get isForDrift(): boolean {
    return this.#cause.drift !== undefined;
  }

  /** @throws PoolError `conflict` if the network's provider has changed since the providers were loaded */
  provider(name: string): LoadedProvider {
    const loaded = this.#providers.get(name);
    if (loaded) return loaded;
    throw new PoolError('conflict', 'The network was changed by a concurrent request: try again');
  }

  /** @throws PoolError `invalid_request` for an action that the provider would refuse; `provider_conflict` */
  add(intent: Intent, action: ProviderAction): void {
    try {
      this.#entries.push({ intent, draft: this.provider(action.provider).draft({ ...this.#cause, action }) });
    } catch (error) {
      const lacksParent = action.kind === 'create_subnet' && action.parent === undefined;
      if (!lacksParent || !(error instanceof PoolError) || error.details.field !== 'parent') throw error;
      throw missingChoice(
        'provider_network',
        `no network of ${action.provider} in this VRF has room for ${action.cidr}`,
      );
    }
  }

  /** @throws PoolError as {@link decidePropose} */
  decide(origin: DriftOrigin): { readonly also: ProposalEvent[]; readonly proposing: Proposing[] } {
    const drafts = this.#entries.map(({ draft }) => draft);
    const { proposals, events } = decidePropose(this.#options.table, drafts, origin);
    const proposing = this.#entries.map(({ intent }, nth): Proposing => {
      const proposal = proposals[nth] as Proposal;
      const { action, proposal: id } = proposal.made;
      // If an identical proposal was already open, it is reused, so take the mark from the proposal instead of the draft.
      const mark = action.kind === 'create_subnet' && { mark: action.mark };
      return {
        proposal,
        warning: this.#options.proposals.findWarning(proposal),
        realization: { ...intent, type: 'realization_set', ...mark, proposed_in: id, ...origin },
      };
    });
    return { also: [...events, ...proposing.map(({ realization }) => realization)], proposing };
  }
}
