import type { ListingId, SyncEvent } from '../../../drift/observed/events.ts';
import { listingKey } from '../../../drift/observed/key.ts';
import type { Observed } from '../../../drift/observed/observed.ts';
import type { KnownListing, Source } from '../../../drift/observed/source.ts';
import { PoolError } from '../../../errors.ts';
import type { Reclaim } from '../../allocations/reclaim.ts';

export interface Reclaimed {
  /** How many addresses were released. */
  readonly reclaimed?: number;
  /** Why the list was not applied. */
  readonly refusal?: string;
}

const REMEDY = 'if that is right, release the addresses with ippool reconcile --force';

/** Feeds the two-phase reclaim with the VMs that a sync has listed. */
export class VmReclaim {
  readonly #observed: Observed;
  readonly #reclaim: Reclaim;

  constructor(observed: Observed, reclaim: Reclaim) {
    this.#observed = observed;
    this.#reclaim = reclaim;
  }

  /**
   * Does nothing unless the provider has a rule for it, and this very sync has completed every listing of its VMs. Only allocations
   * of the hosts of the rule are compared. A VM is live if any provider has it, by id or by name: it may have moved without a hook.
   *
   * @param listings those that the sync was to read
   */
  async run(source: Source, sync: SyncEvent, listings: readonly ListingId[]): Promise<Reclaimed> {
    const { reclaim: rule, provider } = source.spec;
    if (!rule || sync.accounts !== undefined) return {};
    const known = [...source.listings.values()].filter((listing) => vmsIn(listing).length > 0);
    const needed = [...listings.filter(({ kind }) => kind === 'vm'), ...known];
    const isComplete = (listing: ListingId) => source.listings.get(listingKey(listing))?.completed?.sync === sync.sync;
    if (needed.length === 0 || !needed.every(isComplete)) return {};
    try {
      // With an empty list of its own, those of others must not make it look safe.
      const sources = vmsOf(source).length === 0 ? [] : [...this.#observed.sources.values()];
      const { missing } = await this.#reclaim.run(
        { actor: `provider:${provider}`, requestId: sync.request_id },
        {
          ...{ network: undefined, vmIdPrefix: undefined, tag: undefined, dryRun: false, force: false },
          hosts: new Set(rule.hosts),
          live: new Set(sources.flatMap(vmsOf)),
          graceSeconds: rule.grace_seconds,
          listedAt: sync.began_at,
        },
      );
      return { reclaimed: missing.filter(({ released }) => released).length };
    } catch (error) {
      if (error instanceof PoolError && error.code === 'approval_required') return { refusal: error.message };
      if (!(error instanceof PoolError) || error.code !== 'unsafe_reconcile') throw error;
      const { checked, missing } = error.details as { checked: number; missing: number };
      if (missing === 0) return {};
      return {
        refusal: `The list of VMs lacks ${missing} of ${checked} allocations, so nothing was reclaimed: ${REMEDY}`,
      };
    }
  }
}

function vmsOf({ listings }: Source): string[] {
  return [...listings.values()].flatMap(vmsIn);
}

/** The ids and the names of the VMs that a listing has. */
function vmsIn({ kind, sightings }: KnownListing): string[] {
  const all = kind === 'vm' ? [...sightings.values()] : [];
  return all.flatMap(({ stale_since, resource: { id, name = id } }) => (stale_since === undefined ? [id, name] : []));
}
