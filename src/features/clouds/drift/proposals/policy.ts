import { parseCidr, sizeOf } from '../../../../base/net/cidr.ts';
import { DAY_SECONDS } from '../../../../base/time-units.ts';
import type { DeleteSubnet, RemoveRange } from '../action.ts';
import { DRIFT_SEVERITY_ORDER, type DriftSeverity } from '../../../observed/kind.ts';
import type { Action } from './events.ts';
import { APPROVALS, type Policy, type PolicyTerms } from './policy-events.ts';

/** The facts about a proposal that policies are matched against. */
export interface PolicySubject {
  readonly action: Action;
  /** The severity of the drift that the proposal comes from. Absent if it does not come from a drift. */
  readonly severity?: DriftSeverity | undefined;
}

/** A proposal expires after a week, unless a policy sets another time. */
const DEFAULT_EXPIRES_SECONDS = 7 * DAY_SECONDS;

/**
 * Returns what the policies require of a proposal. The strictest matching policy wins, so that a broad policy never weakens a narrow one;
 * if several are equally strict, the first is named. A proposal without a severity must meet the terms of every severity, because omitting
 * the drift would otherwise evade a policy.
 *
 * @param at when the proposal was made, in milliseconds since 1970
 */
export function policyTermsOf(
  policies: readonly Policy[],
  { action, severity }: PolicySubject,
  at: number,
): PolicyTerms {
  const matching = policies.filter((policy) => matches(policy, action));
  if (action.provider === undefined) {
    // A destructive request to ippool itself needs approval only if a policy explicitly names its kind.
    const named = matching.filter(({ kind }) => kind !== undefined);
    return { ...approvalsOf(named, 0), expires_at: at + lifetimeOf(named) * 1000 };
  }
  const bySeverity = (severity ? [severity] : DRIFT_SEVERITY_ORDER).map((each) =>
    matching.filter((policy) => (policy.severity ?? each) === each),
  );
  const seconds = Math.min(...bySeverity.map(lifetimeOf));
  return { ...bySeverity.map((some) => approvalsOf(some, 1)).reduce(stricter), expires_at: at + seconds * 1000 };
}

/** Returns the first policy, if any, that allows deleting the subnet or removing its range even if it lacks our mark or is not empty. */
export function findPermit(policies: readonly Policy[], action: DeleteSubnet | RemoveRange): Policy | undefined {
  return policies.find((policy) => policy.may_delete?.includes(action.subnet) && matches(policy, action));
}

type Approvals = Omit<PolicyTerms, 'expires_at'>;

function approvalsOf(policies: readonly Policy[], byDefault: PolicyTerms['required']): Approvals {
  const all = policies.flatMap(({ name, approvals }): Approvals[] =>
    approvals ? [{ required: APPROVALS.indexOf(approvals) as PolicyTerms['required'], policy: name }] : [],
  );
  return all.length > 0 ? all.reduce(stricter) : { required: byDefault };
}

function stricter(first: Approvals, second: Approvals): Approvals {
  return second.required > first.required ? second : first;
}

function lifetimeOf(policies: readonly Policy[]): number {
  const all = policies.flatMap(({ expires_seconds }) => expires_seconds ?? []);
  return all.length > 0 ? Math.min(...all) : DEFAULT_EXPIRES_SECONDS;
}

function matches({ provider, account, kind, min_size = 0, max_size = Infinity }: Policy, action: Action): boolean {
  if ((provider ?? action.provider) !== action.provider) return false;
  if ((account ?? action.account) !== action.account) return false;
  // A policy on deletions also matches a purge that removes allocations, because a purge would otherwise evade it.
  const isDeletion = action.kind === 'purge_network' && (action.size ?? 0) > 0;
  if ((kind ?? action.kind) !== action.kind && !(isDeletion && kind === 'delete_network')) return false;
  const size = action.provider === undefined ? action.size : addressesIn(action.cidr);
  return size === undefined || (size >= min_size && size <= max_size);
}

function addressesIn(text: string): number {
  const cidr = parseCidr(text);
  return cidr ? Number(sizeOf(cidr)) : 0;
}
