import { PoolError } from '../../base/errors.ts';
import { AGENTS } from './agents.ts';
import type { ObservationOrigin, ProviderEvent, ProviderSpec, SyncEvent, SyncProblem, SyncStatus } from './events.ts';
import type { Observed } from './observed.ts';
import { isSame } from './reading.ts';
import { type ProviderSource, runningSync } from './source.ts';

/** The limit allows one provider for each hypervisor of a large site. */
const MAX_PROVIDERS = 1000;

/** @throws PoolError `provider_not_found` */
export function resolveSource({ sources }: Observed, name: string): ProviderSource {
  const source = sources.get(name);
  if (source) return source;
  const provider = name.slice(0, 64);
  throw new PoolError('provider_not_found', `Provider ${provider} not found: see ippool provider list`, { provider });
}

/**
 * Adds a provider, or replaces its spec and cancels its running sync. Returns no event if nothing changes.
 *
 * @throws PoolError `provider_conflict` if the provider exists with another type, or if there are too many providers
 */
export function decideSetProvider(
  { sources }: Observed,
  spec: ProviderSpec,
  origin: ObservationOrigin,
): ProviderEvent[] {
  const event = { type: 'provider_set', ...spec, ...origin } as const;
  const source = sources.get(spec.provider);
  if (!source) {
    if (sources.size < MAX_PROVIDERS) return [event];
    throw new PoolError('provider_conflict', `The limit of ${MAX_PROVIDERS} providers is reached: remove one first`);
  }
  requireType(source, spec.provider_type);
  return isSame({ ...source.spec, ...origin }, event) ? [] : [...decideCancelSync(source, origin.at), event];
}

/** @throws PoolError `provider_conflict` */
export function refuseReservedName(provider: string): void {
  if (provider !== AGENTS) return;
  const text = `The provider name ${provider} is reserved for what agents see: choose another name`;
  throw new PoolError('provider_conflict', text, { provider });
}

/** @throws PoolError `provider_conflict` */
export function requireType({ spec: { provider, provider_type } }: ProviderSource, type: string): void {
  if (provider_type === type) return;
  const text = `Provider ${provider} already exists with type ${provider_type}, not ${type}: choose another name, or remove it first`;
  throw new PoolError('provider_conflict', text, { provider });
}

/** Begins a sync, and cancels the running one, if any. @param accounts the accounts to read, or undefined for all */
export function decideBeginSync(
  source: ProviderSource,
  origin: ObservationOrigin,
  accounts?: readonly string[],
): SyncEvent[] {
  const begun: SyncEvent = {
    type: 'sync_recorded',
    provider: source.spec.provider,
    sync: (source.syncs.at(-1)?.sync ?? 0) + 1,
    status: 'running',
    began_at: origin.at,
    ...(accounts && { accounts }),
    counts: { listings: 0, listed: 0, created: 0, updated: 0, stale: 0, reclaimed: 0 },
    ...origin,
  };
  return [...decideCancelSync(source, origin.at), begun];
}

/** Cancels the running sync, if there is one. The observations that it has already recorded are kept. */
export function decideCancelSync(source: ProviderSource, at: number): SyncEvent[] {
  const running = runningSync(source);
  return running ? [{ ...running, type: 'provider_synced', at, status: 'cancelled' }] : [];
}

/**
 * Ends a sync. The end appears in the audit log only if the sync found a change, or if its status differs from that of the previous sync.
 */
export function decideEndSync(
  { syncs }: ProviderSource,
  running: SyncEvent,
  status: SyncStatus,
  problems: readonly SyncProblem[],
): SyncEvent {
  const { created, updated, stale, reclaimed } = running.counts;
  const isNews = created + updated + stale + reclaimed > 0 || syncs.at(-2)?.status !== status;
  const type = isNews ? 'provider_synced' : 'sync_recorded';
  return { ...running, type, status, ...(problems.length > 0 && { problems }) };
}
