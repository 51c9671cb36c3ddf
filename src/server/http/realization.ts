import { invalid } from '../../api/validation/fields.ts';
import type { Network as NetworkBody } from '../../api/schemas/networks.ts';
import type { Confirmation, Realization, RealizationRequest } from '../../api/schemas/realization.ts';
import type { Block } from '../../features/ipam/networks/containers.ts';
import {
  type Proposing,
  type ProposingOptions,
  type Realizations,
  type RealizationSpec,
  type Realized,
  stateOfRealization,
  type StoredRealization,
} from '../../features/clouds/service/realization/realizations.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import type { Views } from './views/view.ts';

const ONLY_WITH = 'it works only with "realize":true';

/** The fields of a request body that concern the network's subnet at a provider. */
export interface Realizing {
  /** Undefined if the body does not set `realize`. */
  readonly realize: boolean | undefined;
  readonly request: RealizationSpec;
  readonly terms: ProposingOptions;
}

/** Separates the realization fields from the rest of a body. @throws PoolError `invalid_request` for a field that would have no effect */
export function takeRealizing<Body extends RealizationRequest>(body: Body) {
  const { realize, provider, provider_network, zone, range_of, dry_run, reason, ...rest } = body;
  const placement = { provider, provider_network, zone, range_of };
  const [stray] = Object.entries(placement).find(([, value]) => value !== undefined) ?? [];
  if (stray !== undefined && !realize) throw invalid(stray, ONLY_WITH);
  if (range_of !== undefined && (provider_network ?? zone) !== undefined) {
    throw invalid('range_of', 'an additional range has the location of its subnet, so omit provider_network and zone');
  }
  if (realize && 'expires_at' in rest && rest.expires_at) {
    throw invalid('expires_at', 'a network becomes active once its subnet exists, so it cannot expire');
  }
  const request = { provider, parent: provider_network, zone, rangeOf: range_of };
  const realizing: Realizing = { realize, request, terms: { isDryRun: dry_run, ...(reason && { reason }) } };
  return { realizing, rest };
}

/** Refuses `dry_run` in a request that has a dry run only for its proposals. @throws PoolError `invalid_request` */
export function refusePlainDryRun({ realize, terms }: Realizing): void {
  if (!realize && terms.isDryRun) throw invalid('dry_run', ONLY_WITH);
}

/** Refuses `realize` in a request for a container. @throws PoolError `invalid_request` */
export function refuseRealizing({ realize }: Realizing): void {
  if (realize) {
    throw invalid('realize', 'only a network can be realized, not a container, because ippool does not create VPCs');
  }
}

/** Returns the `realization` field of a network's response, or undefined if there is none that the scope may see. */
export function realizationFor(realizations: Realizations, scope: Scope, block: Block) {
  const found = realizations.find(scope, block);
  return found && { realization: viewRealization(found) };
}

/** Creates a function that converts a network to its response body, after a request or dry run that changed realizations. */
export function realizedViews(view: Views, realizations: Realizations, scope: Scope, realized: Realized<unknown>) {
  const { networks, proposing, isDryRun } = realized;
  const byBlock = new Map(proposing.map((each) => [each.realization.block, each]));
  return (block: Block): NetworkBody => {
    const own = byBlock.get(block.id);
    return {
      ...view.block((isDryRun || own ? networks.get(block.id) : undefined) ?? block),
      ...(own ? { realization: viewProposing(own, isDryRun) } : realizationFor(realizations, scope, block)),
      ...(isDryRun && { dry_run: true }),
    };
  };
}

/** Converts a realization that has just been proposed, including the confirmation details of its proposal. */
export function viewProposing({ realization, proposal, warning }: Proposing, isDryRun: boolean): Realization {
  return {
    ...viewRealization(realization),
    ...(isDryRun && { proposal: null }),
    confirmation: confirmationOf(proposal, warning),
  };
}

export function confirmationOf({ made }: Proposing['proposal'], warning: string | undefined): Confirmation {
  const { description, calls, required } = made;
  return { description, calls: [...calls], required, ...(warning !== undefined && { warning }) };
}

function viewRealization(realization: StoredRealization): Realization {
  const { provider, account, region, outcome } = realization;
  const { parent = null, zone = null, range_of = null, subnet = null, proposed_in: proposal = null } = realization;
  const ending = outcome?.status === 'done' ? undefined : outcome;
  return {
    state: stateOfRealization(realization),
    provider,
    account,
    region,
    provider_network: parent,
    zone,
    range_of,
    subnet,
    proposal,
    problem: ending ? [ending.status.replace('_', ' '), ending.reason].filter(Boolean).join(': ') : null,
  };
}
