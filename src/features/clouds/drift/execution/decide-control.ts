import { PoolError } from '../../../../base/errors.ts';
import { resolveSource } from '../../../observed/decide.ts';
import type { Observed } from '../../../observed/observed.ts';
import { canonicalJson } from '../proposals/conflict.ts';
import type { ProposalEvent } from '../proposals/events.ts';
import { approvalsOf, proposalStatusOf } from '../proposals/proposal.ts';
import type { ProposalTable } from '../proposals/table.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import type { ChangeLimits, ControlEvent, FreezeSet } from './control-events.ts';
import { checkQuietHours } from './quiet-hours.ts';

interface State {
  readonly table: ProposalTable;
  readonly observed: Observed;
}

/** Once there are this many freezes, or this many limits, a new entry evicts the entry of a provider that has been removed. */
const MAX_NAMES = 1000;

/**
 * Freezes one provider, or all providers if the request names none. Returns no event if that freeze already exists.
 *
 * @throws PoolError `provider_not_found`
 */
export function decideFreeze(
  { table, observed }: State,
  request: Pick<FreezeSet, 'provider' | 'reason'>,
  origin: DriftOrigin,
): ControlEvent[] {
  const { freezes } = table.controls;
  if (request.provider !== undefined) resolveSource(observed, request.provider);
  if (freezes.has(request.provider)) return [];
  return [
    ...findSurplus(freezes, observed).map((provider) => ({ type: 'freeze_lifted', provider, ...origin }) as const),
    { type: 'freeze_set', ...request, ...origin },
  ];
}

/**
 * Lifts the freeze of a provider, or every freeze; no event if there is none.
 *
 * @throws PoolError `provider_not_found`; `provider_conflict` for one provider while all are frozen
 */
export function decideUnfreeze(
  { table, observed }: State,
  provider: string | undefined,
  origin: DriftOrigin,
): ProposalEvent[] {
  const { freezes } = table.controls;
  if (provider === undefined) return freezes.size > 0 ? [{ type: 'freeze_lifted', ...origin }] : [];
  if (!freezes.has(provider)) resolveSource(observed, provider);
  if (freezes.has(undefined)) {
    const text = `All providers are frozen, so ${provider} cannot be unfrozen alone: unfreeze all of them (ippool provider unfreeze without a name)`;
    throw new PoolError('provider_conflict', text, { provider });
  }
  return freezes.has(provider) ? [{ type: 'freeze_lifted', provider, ...origin }] : [];
}

/** Replaces the limits of a provider. Returns no event if they are unchanged. @throws PoolError `provider_not_found`, `invalid_request` */
export function decideSetLimits(
  { table, observed }: State,
  provider: string,
  limits: ChangeLimits,
  origin: DriftOrigin,
): ControlEvent[] {
  resolveSource(observed, provider);
  if (limits.quiet_hours) checkQuietHours(limits.quiet_hours);
  const all = table.controls.limits;
  const eventOf = (name: string) => ({ type: 'provider_limits_set', provider: name, ...origin }) as const;
  const event = { ...eventOf(provider), ...limits };
  if (canonicalJson({ ...all.get(provider), ...eventOf(provider) }) === canonicalJson(event)) return [];
  return [...findSurplus(all, observed).map(eventOf), event];
}

/**
 * Returns the events that a restore adds to the state of a backup. The providers have changed since the backup: an approved action may have
 * been carried out and undone, and the plan is outdated. So approved proposals are ended, and all providers are frozen until an admin has
 * reviewed them. Returns no event if the backup has no proposals, policies, or realizations.
 *
 * @param at the time of the restore, in milliseconds since 1970
 */
export function decideAfterRestore(table: ProposalTable, at: number): ProposalEvent[] {
  if (table.all.size + table.policies.length + table.realizations.all.size === 0) return [];
  const origin = { at, actor: 'ippool', request_id: 'restore' };
  const ends = [...table.open.values()]
    .filter((proposal) => proposalStatusOf(proposal) !== 'pending' || approvalsOf(proposal).length > 0)
    .map(({ made: { proposal, action } }): ProposalEvent => {
      // The restore has reset ippool's own state, so a destruction cannot be half done.
      const status = action.provider === undefined ? 'withdrawn' : 'half_done';
      const reason = 'It was approved before a backup that has been restored, and may have been carried out since';
      return { type: 'proposal_ended', proposal, status, reason, ...origin };
    });
  const reason = 'a backup was restored; sync the providers, and look at the drift first';
  return table.controls.freezes.has(undefined) ? ends : [...ends, { type: 'freeze_set', reason, ...origin }];
}

function findSurplus(byName: ReadonlyMap<string | undefined, unknown>, { sources }: Observed): string[] {
  if (byName.size < MAX_NAMES) return [];
  return [...byName.keys()].filter((name): name is string => name !== undefined && !sources.has(name)).slice(0, 1);
}
