import type { ListingId, SyncEvent } from '../../../observed/events.ts';
import { listingKey } from '../../../observed/key.ts';
import type { Observed } from '../../../observed/observed.ts';
import type { KnownListing, ProviderSource } from '../../../observed/source.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { HostLists } from '../../../../core/host-lists/host-lists.ts';

export interface Reclaimed {
  /** How many addresses were released. */
  readonly reclaimed?: number;
  /** The reason why the list of VMs was not used to reclaim addresses. */
  readonly refusal?: string;
}

const REMEDY =
  'to see the missing VMs of a host, run ippool reconcile --live FILE --host HOST --force, and add --apply if they are gone';

/** Reclaims the addresses of deleted VMs after a sync, by passing the VMs that providers list to {@link HostLists} as the live VMs. */
export class VmReclaim {
  readonly #observed: Observed;
  readonly #hostLists: HostLists;

  constructor(observed: Observed, hostLists: HostLists) {
    this.#observed = observed;
    this.#hostLists = hostLists;
  }

  /**
   * Does nothing unless the provider has a reclaim rule and this sync has completed all of the provider's VM listings. Only allocations
   * on the rule's hosts are checked. A VM counts as live if any provider lists its ID or name, because it may have moved without a hook
   * being called.
   *
   * @param listings the listings that the sync had to read
   */
  async run(source: ProviderSource, sync: SyncEvent, listings: readonly ListingId[]): Promise<Reclaimed> {
    const { reclaim: rule, provider } = source.spec;
    if (!rule || sync.accounts !== undefined) return {};

    const known = [...source.listings.values()].filter((listing) => vmsIn(listing).length > 0);
    const needed = [...listings.filter(({ kind }) => kind === 'vm'), ...known];
    const isComplete = (listing: ListingId) => source.listings.get(listingKey(listing))?.completed?.sync === sync.sync;
    if (needed.length === 0 || !needed.every(isComplete)) return {};

    try {
      // If this provider lists no VMs, pass an empty list. Adding the VMs of other providers would make that list look plausible.
      const sources = vmsOf(source).length === 0 ? [] : [...this.#observed.sources.values()];
      const { missing } = await this.#hostLists.reconcile(
        { actor: `provider:${provider}`, requestId: sync.request_id },
        {
          dryRun: false,
          force: false,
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

function vmsOf({ listings }: ProviderSource): string[] {
  return [...listings.values()].flatMap(vmsIn);
}

/** Returns the IDs and names of the VMs in a listing, except for stale VMs. */
function vmsIn({ kind, sightings }: KnownListing): string[] {
  const all = kind === 'vm' ? [...sightings.values()] : [];
  return all.flatMap(({ stale_since, resource: { id, name = id } }) => (stale_since === undefined ? [id, name] : []));
}
