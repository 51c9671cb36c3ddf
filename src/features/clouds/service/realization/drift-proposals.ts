import type { DeleteSubnet, TagSubnet } from '../../drift/action.ts';
import type { Drift } from '../../drift/diff/drift.ts';
import { labelsOf } from '../../drift/diff/naming.ts';
import { PUSH } from '../../../observed/events.ts';
import { findPermit } from '../../drift/proposals/policy.ts';
import type { Proposal } from '../../drift/proposals/proposal.ts';
import type { SubnetId } from '../../drift/realizations/events.ts';
import { type ErrorCode, PoolError, invalid } from '../../../../base/errors.ts';
import { findLinkable } from '../drift/decide-link.ts';
import type { DriftCriteria, Drifts } from '../drift/drifts.ts';
import { isLimited, requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import { providerTagsOf, type RealizationSpec } from './decide-creation.ts';
import type { RealizationOptions } from './options.ts';
import type { Realizations } from './realizations.ts';

/** For each kind of drift, the action that makes the provider match the plan. */
const ACTIONS = { missing: 'create_subnet', unmanaged: 'delete_subnet', tag_mismatch: 'tag_subnet' } as const;
export type DriftAction = (typeof ACTIONS)[keyof typeof ACTIONS];

export interface DriftsToPropose {
  readonly action: DriftAction;
  readonly filter: DriftCriteria;
  /** Selects only these drifts, even if they are ignored. By default, selects all open drifts to which the action applies. */
  readonly ids?: readonly string[] | undefined;
  readonly reason?: string | undefined;
  readonly isDryRun: boolean;
  /** The maximum number of proposals to make, and of results to list for each outcome. */
  readonly limit: number;
}

export interface DriftProposalOutcome {
  /** The ID of the drift. */
  readonly id: string;
  /** Undefined if the drift was not found. */
  readonly subject?: string;
  /** `unchanged` means that the drift already has an open proposal, or no longer exists. */
  readonly outcome: 'proposed' | 'unchanged' | 'failed';
  readonly proposal?: Proposal;
  /** Set if nobody can approve the proposal, and explains why. */
  readonly warning?: string | undefined;
  readonly error?: PoolError;
}

export interface ProposedDrifts extends Record<DriftProposalOutcome['outcome'] | 'remaining', number> {
  readonly results: DriftProposalOutcome[];
}

/** Returns the action at the provider that could resolve a drift, and the ID of the drift's open proposal. */
export type Prospects = (drift: Drift) => {
  readonly action?: DriftAction | undefined;
  readonly proposal?: string | undefined;
};

/** These errors are not specific to one drift, so they fail the whole request. */
const OUTAGES: ReadonlySet<ErrorCode> = new Set(['store_unavailable', 'storage_full', 'internal']);

/** Proposes changes at providers that resolve drift. Each proposal is one commit, so a run can safely be interrupted and repeated. */
export class DriftProposals {
  readonly #options: RealizationOptions;
  readonly #drifts: Drifts;
  readonly #realizations: Realizations;

  constructor(options: RealizationOptions, drifts: Drifts, realizations: Realizations) {
    this.#options = options;
    this.#drifts = drifts;
    this.#realizations = realizations;
  }

  /**
   * Returns a function that finds a drift's open proposal, and the action at the provider that could resolve the drift. Use the function
   * for one response only, because it caches the open proposals. For a limited scope, it returns neither.
   */
  prospects(scope: Scope): Prospects {
    if (isLimited(scope)) return () => ({});
    const open = this.#openByDrift();
    return (drift) => {
      const action = this.#actionOf(drift);
      const isPossible = action !== 'delete_subnet' || !(this.#deletionOf(drift) instanceof PoolError);
      return { action: isPossible ? action : undefined, proposal: open.get(drift.id)?.made.proposal };
    };
  }

  /**
   * @throws the errors of {@link Drifts.list}; PoolError `forbidden`; `store_unavailable` or `storage_full`, in which case the
   * proposals made so far are kept
   */
  async propose(scope: Scope, request: DriftsToPropose): Promise<ProposedDrifts> {
    requireWholeSite(scope, 'proposals');
    const { action, filter, ids, limit } = request;
    const report: ProposedDrifts = { proposed: 0, unchanged: 0, failed: 0, remaining: 0, results: [] };
    const add = (result: DriftProposalOutcome) => {
      const warning = result.proposal && this.#options.proposals.findWarning(result.proposal);
      if (++report[result.outcome] <= limit) report.results.push({ ...result, warning });
    };
    const unknown = new Set(ids);
    const open = this.#openByDrift();
    for await (const slice of this.#drifts.list(scope, { ...filter, status: ids ? 'all' : 'open' })) {
      for (const { drift } of slice) {
        if (ids ? !unknown.delete(drift.id) : this.#actionOf(drift) !== action) continue;
        const { id, subject } = drift;
        const proposal = open.get(id);
        if (proposal) add({ id, subject, outcome: 'unchanged', proposal });
        else if (report.proposed >= limit) report.remaining++;
        else add({ id, subject, ...(await this.#propose(scope, request, drift).catch(failure)) });
      }
    }
    for (const id of unknown) add({ id, outcome: 'unchanged' });
    return report;
  }

  async #propose(scope: Scope, { action, reason, isDryRun }: DriftsToPropose, drift: Drift) {
    if (this.#actionOf(drift) !== action) throw invalid('action', `${action} does not apply to this ${drift.kind}`);
    const cause = { drift: drift.id, severity: drift.severity, ...(reason !== undefined && { reason }) };
    if (action === 'create_subnet') {
      const choice = { network: drift.block?.id ?? '' };
      const request = this.#creationOf(drift);
      const terms = { ...cause, isDryRun };
      // Reuse the observed networks (`domains`) from the last diff. A proposal outdates the diff but not these networks, and a new diff
      // would visit every network.
      const domains = this.#options.reports.last?.domains;
      const { proposing } = await this.#realizations.realize(scope, choice, {}, request, terms, domains);
      const [{ proposal } = {}] = proposing;
      return proposal ? { outcome: 'proposed' as const, proposal } : { outcome: 'unchanged' as const };
    }
    const change = action === 'delete_subnet' ? this.#deletionOf(drift) : this.#taggingOf(drift);
    if (change instanceof PoolError) throw change;
    const { proposal, isNew } = await this.#options.proposals.propose(scope, { ...cause, action: change }, isDryRun);
    return { outcome: isNew ? ('proposed' as const) : ('unchanged' as const), proposal };
  }

  /** Returns the action that resolves a drift, or undefined if none applies. Actions change only subnets, never VPCs. */
  #actionOf({ kind, block, observation, link }: Drift): DriftAction | undefined {
    if (kind !== 'missing' && kind !== 'unmanaged' && kind !== 'tag_mismatch') return undefined;
    if (kind === 'missing' ? block?.kind !== 'network' : observation?.resource.kind !== 'subnet') return undefined;
    const source = this.#options.observed.sources.get((observation ?? link)?.provider ?? '');
    return source?.spec.provider_type === PUSH ? undefined : ACTIONS[kind];
  }

  /**
   * Chooses where to create a missing subnet: where the linked subnet was or, without a link, at the only provider that lists the
   * network's account and region.
   */
  #creationOf({ block, link, observation }: Drift): RealizationSpec {
    const { observed, records, table, pool } = this.#options;
    if (table.realizations.all.has(block?.id ?? '')) return {};

    if (link) {
      const { provider } = link;
      const others = records.linksOf(link.observation).filter((each) => each !== link && pool.find(each.block));
      if (findLinkable(this.#options, link.observation) && others[0]) return { rangeOf: others[0].block };

      const resource = observation?.resource.kind === 'subnet' ? observation.resource : undefined;
      const parent = this.#options.reports.last?.domains.find((domain) => {
        return (
          domain.provider === provider && domain.id === resource?.network && domain.network?.stale_since === undefined
        );
      });
      return { provider, parent: parent?.network?.resource.id, zone: resource?.zone };
    }

    const { account = '', region = '' } = block?.settings.meta ?? {};
    const providers = [...observed.sources].filter(([name, { spec }]) => {
      return spec.provider_type !== PUSH && observed.listedAt(name, { account, region }, 'subnet') !== undefined;
    });
    if (providers.length === 1) return { provider: providers[0]?.[0] };
    throw invalid(
      'action',
      `${providers.length} providers could create the subnet; choose one (ippool network update ${block?.id} --realize --provider NAME)`,
    );
  }

  /** Returns the action that deletes the drift's subnet, or an error that says why it must not be deleted. */
  #deletionOf(drift: Drift): DeleteSubnet | PoolError {
    const action = { kind: 'delete_subnet', ...this.#subjectOf(drift) } as const;
    const resource = drift.observation?.resource;
    if (resource?.kind === 'subnet' && resource.cidrs.length > 1) {
      return invalid('action', `${action.subnet} has other CIDRs, which would be deleted along with ${action.cidr}`);
    }
    if (action.mark !== undefined || findPermit(this.#options.table.policies, action)) return action;
    const text = `ippool did not create the subnet ${action.subnet}: import it, or list it in may_delete of a policy`;
    return new PoolError('forbidden', text);
  }

  #taggingOf(drift: Drift): TagSubnet {
    const { block, observation } = drift;
    const labels = new Map(block && providerTagsOf(block));
    const tags = [...labels].filter(([name, value]) => observation?.resource.tags?.[name] !== value);
    const untags = (observation ? labelsOf(observation.resource) : []).flatMap(([name]) =>
      labels.has(name) ? [] : name,
    );
    return {
      kind: 'tag_subnet',
      ...this.#subjectOf(drift),
      ...(block && { block: block.id }),
      ...(tags.length > 0 && { tags: Object.fromEntries(tags) }),
      ...(untags.length > 0 && { untags }),
    };
  }

  #subjectOf({ observation, subject: cidr }: Drift) {
    const { provider = '', account = '', region = '', resource } = observation ?? {};
    const id: SubnetId = { provider, account, region, subnet: resource?.id ?? '' };
    const mark = this.#options.table.realizations.findMark(id);
    return { ...id, cidr, ...(mark !== undefined && { mark }) };
  }

  #openByDrift(): Map<string | undefined, Proposal> {
    return new Map([...this.#options.table.open.values()].map((proposal) => [proposal.made.drift, proposal]));
  }
}

/** Converts the refusal of one drift's proposal into a result. @throws any other error, such as a failure of the store */
function failure(error: unknown) {
  if (!(error instanceof PoolError) || OUTAGES.has(error.code)) throw error;
  return { outcome: 'failed' as const, error };
}
