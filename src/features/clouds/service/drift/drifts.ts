import { bisect } from '../../../../base/collections/bisect.ts';
import { blockKindOf, type Drift } from '../../drift/diff/drift.ts';
import { DRIFT_KINDS, DRIFT_SEVERITY_ORDER, type DriftKind, type DriftSeverity } from '../../../observed/kind.ts';
import type { DriftIgnored } from '../../../observed/records/events.ts';
import type { Observation } from '../../../observed/resource.ts';
import { PoolError } from '../../../../base/errors.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import { type AddressFilter, isAnyPlaced } from '../../../../base/net/placement.ts';
import { nextSlice, TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import {
  type MetadataFilter,
  metadataMatcherOf,
  regionMatcherOf,
} from '../../../../core/engine/queries/network-filter.ts';
import { isLimited, type Scope } from '../../../../core/engine/scope/scope.ts';
import { isSighted } from '../../../observed/agents.ts';
import type { ProviderConflict } from '../../../hypervisors/why/other-conflicts.ts';
import { describeDrift } from '../../drift/diff/problem.ts';
import type { DriftOptions } from './options.ts';
import type { PositionedDrift } from './reports.ts';

/*
 * This folder serves drift: the differences between the plan (ippool's networks, containers, and allocations) and the resources that
 * providers report. A block is a network or a container. The comparison itself is in src/features/clouds/drift/diff/.
 *
 * `DriftReports` computes and caches the diff. `Drifts`, in this file, filters it for a caller, and `DriftAnnouncer` turns new drift
 * into events. `Remedies` resolves drift by changing the plan, with the decisions in decide-*.ts. `DriftLinks` and `DriftRules` control
 * how resources are matched and rated. To change the provider instead, see ../realization/drift-proposals.ts.
 */

export { adviceOn, describeDrift } from '../../drift/diff/problem.ts';
export type { Drift, Observation };

/**
 * Selects drifts; unset fields match everything. The account and the region are compared with the location at which the drift was observed.
 * All other metadata is compared with the drift's network in ippool.
 */
export interface DriftCriteria extends MetadataFilter, AddressFilter {
  readonly kind?: readonly DriftKind[] | undefined;
  readonly severity?: readonly DriftSeverity[] | undefined;
  readonly provider?: string | undefined;
  readonly vrf?: string | undefined;
  /** Id, name, or CIDR of a network or container. */
  readonly network?: string | undefined;
  /** Defaults to `open`, which selects the drifts that are not ignored. */
  readonly status?: 'open' | 'ignored' | 'all' | undefined;
}

export interface DriftCounts {
  readonly total: number;
  readonly ignored: number;
  readonly by_severity: Record<DriftSeverity, number>;
  readonly by_kind: Record<DriftKind, number>;
}

interface CriticalDrifts {
  /** The number of those that are not ignored. */
  open: number;
  /** The open drifts in which another device uses an allocated address. */
  readonly conflicts: Drift[];
  /** The conflicts that an operator has accepted by ignoring them. */
  readonly accepted: Drift[];
  /** The first open drift that is not a conflict. */
  firstOther?: Drift;
}

/** The cost of checking whether a drift still applies, in steps of the time slicer. */
const RECHECK = 8;
/** The number of drifts that are filtered in one turn of the event loop. */
const SLICE = 2000;

/** Lists, counts, and ignores drifts. */
export class Drifts {
  readonly #options: DriftOptions;

  constructor(options: DriftOptions) {
    this.#options = options;
  }

  /**
   * Lists drifts in slices, the most severe first.
   *
   * @param after the position of the last drift of the previous page
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  async *list(scope: Scope, filter: DriftCriteria, after?: string): AsyncGenerator<PositionedDrift[]> {
    const { reports } = this.#options;
    const all = await (after === undefined ? reports.list(scope) : reports.listAgain(scope));
    const isSelected = this.#selector(scope, filter);
    const start = bisect(all, ({ position }) => position > (after ?? ''));
    for await (const slice of pausedSlicesOf(all.slice(start))) yield slice.filter(({ drift }) => isSelected(drift));
  }

  /** @throws PoolError as {@link list} */
  async count(scope: Scope, filter: DriftCriteria): Promise<DriftCounts> {
    const { drifts } = await this.#options.reports.latest(scope);
    return this.#count(drifts, this.#selector(scope, { ...filter, status: 'all' }));
  }

  /** Counts all drifts in the last diff, so that a metrics scrape does not trigger a new diff. Returns undefined before the first diff. */
  async countLast(): Promise<DriftCounts | undefined> {
    const { last } = this.#options.reports;
    return last && this.#count(last.drifts, () => true);
  }

  /** Sums up the critical drifts that the last diff found and that still apply, so that reading the summary does not trigger a new diff. */
  async lastCritical(scope: Scope, filter: Pick<DriftCriteria, 'vrf' | 'account'>): Promise<CriticalDrifts> {
    const isSelected = this.#selector(scope, { ...filter, status: 'all' });
    const found: CriticalDrifts = { open: 0, conflicts: [], accepted: [] };
    await new TimeSlicer(scope.isAbandoned).each(
      this.#options.reports.lastCritical,
      (drift) => {
        if (!isSelected(drift) || this.#isOutdated(drift)) return;
        const isOpen = !this.findIgnored(drift);
        if (isOpen) found.open++;
        if (drift.kind === 'mac_mismatch') found[isOpen ? 'conflicts' : 'accepted'].push(drift);
        else if (isOpen) found.firstOther ??= drift;
      },
      RECHECK,
    );
    return found;
  }

  /** The conflicts of {@link lastCritical} that a provider or a lease file has reported, rather than an agent. */
  async providerConflicts(scope: Scope): Promise<ProviderConflict[]> {
    const { conflicts, accepted } = await this.lastCritical(scope, {});
    return [...conflicts, ...accepted].flatMap((drift, index) => {
      const { vrf, subject: ip, allocation, observation } = drift;
      const resource = observation?.resource;
      if (!observation || resource?.kind !== 'address' || isSighted(observation)) return [];

      const isAccepted = index >= conflicts.length;
      return { vrf, ip, owner: allocation?.vm_id, mac: resource.mac, problem: describeDrift(drift), isAccepted };
    });
  }

  /** Whether a change in ippool has ended a drift since the diff: its network or link has changed, or its address has been recorded or given up. */
  #isOutdated({ kind, vrf, block, link, subject, allocation, observation }: Drift): boolean {
    const { pool, desired, records } = this.#options;
    const planned = block && desired.find(block.id);
    if (block && !planned) return true;
    if (planned && kind === 'cidr_mismatch') {
      const isLinked = records.links.get(planned.id)?.some((each) => each.observation === link?.observation);
      return !isLinked || planned.cidrText === subject;
    }
    if (planned && observation && kind === 'overlap') {
      const cidr = parseCidr(subject);
      const blockKind = blockKindOf(observation);
      return !!cidr && (!!desired.findExact(blockKind, cidr, vrf) || !desired.findConflict(blockKind, cidr, vrf));
    }
    const isOfAddress =
      kind === 'mac_mismatch' || (kind === 'in_use_but_free' && observation?.resource.kind === 'address');
    const network = block && isOfAddress ? pool.find(block.id) : undefined;
    const offset = network?.offsetOf(subject);
    if (!network || offset === undefined) return false;
    const current = network.byOffset(offset);
    if (!allocation) return current !== undefined || network.assignable.unassignableAt(offset) !== undefined;
    return current?.allocated_at !== allocation.allocated_at || current.attributes.mac !== allocation.mac;
  }

  /** @throws PoolError `drift_not_found` */
  async get(scope: Scope, id: string): Promise<Drift> {
    const { drifts } = await this.#options.reports.latest(scope);
    const found = drifts.find((drift) => drift.id === id);
    if (found && this.#canSee(scope, found)) return found;
    const drift = id.slice(0, 64);
    throw new PoolError(
      'drift_not_found',
      `Drift ${drift} not found; it may have been resolved: see ippool drift list`,
      {
        drift,
      },
    );
  }

  /** Returns the record that says why a drift is ignored, or undefined if the drift is open. */
  findIgnored({ id }: Drift): DriftIgnored | undefined {
    return this.#options.records.findIgnored(id, this.#options.transactions.now());
  }

  /** Milliseconds since 1970. */
  lastSeen(observation: Observation): number {
    return this.#options.observed.lastSeen(observation);
  }

  /** @param until milliseconds since 1970 @throws PoolError `drift_not_found`; `invalid_request` if that time has passed */
  async ignore(scope: Scope, id: string, reason: string, until: number): Promise<Drift> {
    const drift = await this.get(scope, id);
    await this.#options.changes.run(scope, (origin) => {
      if (until <= origin.at) {
        throw new PoolError('invalid_request', 'until is invalid: it must be in the future', { field: 'until' });
      }
      const known = this.findIgnored(drift);
      if (known?.reason === reason && known.until === until) return [];
      return [{ type: 'drift_ignored', drift: id, reason, until, ...origin }];
    });
    return drift;
  }

  /** A repeated call changes nothing. @throws PoolError `drift_not_found` */
  async unignore(scope: Scope, id: string): Promise<void> {
    const drift = await this.get(scope, id);
    await this.#options.changes.run(scope, (origin) =>
      this.findIgnored(drift) ? [{ type: 'drift_unignored', drift: id, ...origin }] : [],
    );
  }

  /** A limited scope sees a drift only if it can see the drift's block, and that block is linked to the drift's resource. */
  #canSee(scope: Scope, { block, link }: Drift): boolean {
    if (!isLimited(scope)) return true;
    const current = block && link && this.#options.desired.find(block.id);
    return current !== undefined && this.#options.visibility.canSee(scope, current);
  }

  #selector(scope: Scope, filter: DriftCriteria): (drift: Drift) => boolean {
    const { kind, severity, provider, account, region, vrf, network, status = 'open', ...others } = filter;
    const isInRegion = regionMatcherOf(region);
    const hasMetadata = metadataMatcherOf(others);
    const id = network === undefined ? undefined : this.#options.visibility.resolveBlock(scope, network, vrf).id;
    return (drift) => {
      const source = drift.observation ?? drift.link;
      const place = source ?? drift.block?.settings.meta;
      return (
        (kind?.includes(drift.kind) ?? true) &&
        (severity?.includes(drift.severity) ?? true) &&
        (provider === undefined || provider === (source ?? drift.declined)?.provider) &&
        (account === undefined || account === place?.account) &&
        isInRegion(place?.region) &&
        hasMetadata(drift.block?.settings.meta) &&
        isAnyPlaced([drift.subject], filter) &&
        (vrf === undefined || vrf === drift.vrf) &&
        (id === undefined || id === drift.block?.id) &&
        (status === 'all' || (status === 'ignored') === (this.findIgnored(drift) !== undefined)) &&
        this.#canSee(scope, drift)
      );
    };
  }

  async #count(drifts: readonly Drift[], isSelected: (drift: Drift) => boolean): Promise<DriftCounts> {
    const counts = { total: 0, ignored: 0, by_severity: zeros(DRIFT_SEVERITY_ORDER), by_kind: zeros(DRIFT_KINDS) };
    for await (const slice of pausedSlicesOf(drifts)) {
      for (const drift of slice.filter(isSelected)) {
        if (this.findIgnored(drift)) {
          counts.ignored++;
        } else {
          counts.total++;
          counts.by_severity[drift.severity]++;
          counts.by_kind[drift.kind]++;
        }
      }
    }
    return counts;
  }
}

function zeros<Name extends string>(names: readonly Name[]): Record<Name, number> {
  return Object.fromEntries(names.map((name) => [name, 0])) as Record<Name, number>;
}

/** Yields the entries in slices, and lets other requests run between slices. */
export async function* pausedSlicesOf<T>(entries: readonly T[]): AsyncGenerator<T[]> {
  for (let first = 0; first < entries.length; first += SLICE) {
    if (first > 0) await nextSlice();
    yield entries.slice(first, first + SLICE);
  }
}
