import { PoolError } from '../../../../base/errors.ts';
import { DESTRUCTIONS } from '../../../../core/engine/ports/approvals.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import { canonicalJson } from './conflict.ts';
import type { Policy, PolicyEvent, PolicySet, PolicyTerms, ProposalsTightened } from './policy-events.ts';
import { policyTermsOf } from './policy.ts';
import { hasBegun } from './proposal.ts';
import type { ProposalTable } from './table.ts';

/** The number of policies is limited because each proposal is matched against all of them. */
const MAX_POLICIES = 100;

/** Decides to add a policy, or to replace the one with its name. @throws PoolError `invalid_request`, `quota_exceeded` */
export function decideSetPolicy(table: ProposalTable, policy: Policy, origin: DriftOrigin): PolicyEvent[] {
  refuseMistake(policy);
  const known = table.policies.find(({ name }) => name === policy.name);
  if (known && canonicalJson(toPolicy(known)) === canonicalJson(policy)) return [];
  const others = table.policies.filter((each) => each !== known);
  if (others.length >= MAX_POLICIES) {
    throw new PoolError(
      'quota_exceeded',
      `The limit of ${MAX_POLICIES} policies is reached: remove one first (ippool policy list)`,
    );
  }
  const all = [...others, policy].sort((a, b) => (a.name < b.name ? -1 : 1));
  return [{ type: 'policy_set', ...policy, ...origin }, ...tighten(table, all, origin)];
}

/** Removes a policy. Removing one that required no approval can make open proposals stricter. @throws PoolError `policy_not_found` */
export function decideRemovePolicy(table: ProposalTable, name: string, origin: DriftOrigin): PolicyEvent[] {
  const others = table.policies.filter((each) => each.name !== name);
  if (others.length < table.policies.length) {
    return [{ type: 'policy_removed', name, ...origin }, ...tighten(table, others, origin)];
  }
  const policy = name.slice(0, 64);
  throw new PoolError('policy_not_found', `Policy ${policy} not found: see ippool policy list`, { policy });
}

/** Extracts the policy from its event, without the type, time, actor, and request ID. */
export function toPolicy({ type: _, at: __, actor: ___, request_id: ____, ...policy }: PolicySet): Policy {
  return policy;
}

/**
 * Applies changed policies to the open proposals that have not begun. A proposal can only need more approvals or expire sooner. Otherwise,
 * a policy that is too lax for just a minute would start every proposal that is waiting for approval.
 */
function tighten(table: ProposalTable, policies: readonly Policy[], origin: DriftOrigin): ProposalsTightened[] {
  const terms: Record<string, PolicyTerms> = {};
  for (const [id, proposal] of table.open) {
    if (hasBegun(proposal)) continue;
    const { made } = proposal;
    const now = policyTermsOf(policies, made, made.at);
    if (now.required <= made.required && now.expires_at >= made.expires_at) continue;
    const { required, policy } = now.required > made.required ? now : made;
    const expires_at = Math.min(now.expires_at, made.expires_at);
    terms[id] = { required, ...(policy !== undefined && { policy }), expires_at };
  }
  return Object.keys(terms).length > 0 ? [{ type: 'proposals_tightened', terms, ...origin }] : [];
}

/** Refuses a policy that could never take effect, or that would apply more widely than it appears to. */
function refuseMistake(policy: Policy): void {
  const { approvals, expires_seconds, may_delete, min_size = 0, max_size = Infinity } = policy;

  if ((approvals ?? expires_seconds ?? may_delete) === undefined) {
    throw refuse('approvals', 'The policy sets nothing: add approvals, expires_seconds, or may_delete');
  }
  if (min_size > max_size) throw refuse('max_size', `max_size is invalid: it must be at least min_size, ${min_size}`);

  const idle = (['provider', 'severity'] as const).find((field) => policy[field] !== undefined);
  if (idle && DESTRUCTIONS.some((kind) => kind === policy.kind)) {
    throw refuse(idle, `${idle} is invalid: it does not apply to a policy of kind ${policy.kind}; omit it`);
  }
  if (policy.kind === 'release_addresses' && policy.account !== undefined) {
    throw refuse('account', 'account is invalid: a release_addresses proposal can span several accounts; omit it');
  }

  if (may_delete !== undefined) refuseInvalidDeletion(policy);
}

/** Refuses a policy with `may_delete` whose other fields do not suit that permission. */
function refuseInvalidDeletion(policy: Policy): void {
  if (policy.provider === undefined) {
    throw refuse(
      'provider',
      'provider is missing: may_delete requires it, because two providers can use the same subnet IDs',
    );
  }
  if (policy.severity !== undefined) {
    throw refuse(
      'severity',
      'severity is invalid: it cannot be combined with may_delete; omit it, or create two policies',
    );
  }
  if ((policy.kind ?? 'delete_subnet') !== 'delete_subnet') {
    throw refuse(
      'kind',
      'kind is invalid: may_delete applies only to delete_subnet; omit kind, or create two policies',
    );
  }
}

function refuse(field: keyof Policy, text: string): PoolError {
  return new PoolError('invalid_request', text, { field });
}
