import { remedyText } from '../../../../base/remedy.ts';
import type { Unplanned } from '../../drift/diff/addresses.ts';
import type { Drift } from '../../drift/diff/drift.ts';
import { shortDigestOf } from '../../../../base/collections/short-digest.ts';
import type { Remedy } from '../../../observed/kind.ts';
import { type ErrorCode, PoolError } from '../../../../base/errors.ts';
import { formatAddress } from '../../../../base/net/address.ts';
import type { Origin, PoolEvent } from '../../../../core/pool/events/events.ts';
import { violation } from '../../../../core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../../core/pool/address-space.ts';
import { nextSlice } from '../../../../base/timing/time-slicer.ts';
import { type Affected, type Decision, hasEvents } from '../../../../core/engine/commit/decision.ts';
import { describeRelease, type Permit } from '../../../../core/engine/ports/approvals.ts';
import { regionMatcherOf } from '../../../../core/engine/queries/network-filter.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { AddressRemedy } from './decide-address.ts';
import { BlockRemedies } from './decide-block.ts';
import type { RemedyChange } from './decide-link.ts';
import { DesiredPool } from './desired.ts';
import { adviceOn, type DriftCriteria, type Drifts, pausedSlicesOf } from './drifts.ts';
import type { DriftOptions } from './options.ts';
import { type RemedyOutcome, RemedyTally } from './remedy-report.ts';

export interface DriftsToRemedy {
  readonly remedy: Remedy;
  readonly filter: DriftCriteria;
  /** Selects only these drifts, even if they are ignored. By default, selects all open drifts to which the remedy applies. */
  readonly ids?: readonly string[] | undefined;
  /** The maximum number of remedies to apply, and of results to list for each outcome. */
  readonly limit: number;
}

/** After this many milliseconds, the remaining drifts are left to the next request, so that a client or proxy does not time out. */
const BUDGET_MS = 10_000;
/** The number of drifts decided in one turn of the event loop. The address imports of one batch are committed concurrently. */
const BATCH = 50;
/** These errors are not specific to one drift, so they fail the whole request. */
const OUTAGES: ReadonlySet<ErrorCode> = new Set(['store_unavailable', 'storage_full', 'internal']);
const PLACE = ['provider', 'account'] as const;
const NOTHING: Affected = { networks: [], owners: [] };

/** Resolves drift by changing the plan. Each remedy is committed atomically, so a run can safely be interrupted and repeated. */
export class Remedies {
  readonly #options: DriftOptions;
  readonly #drifts: Drifts;

  constructor(options: DriftOptions, drifts: Drifts) {
    this.#options = options;
    this.#drifts = drifts;
  }

  /** Decides the remedy for each drift independently, and commits nothing. @throws the errors of {@link Drifts.list} */
  async preview(scope: Scope, request: DriftsToRemedy): Promise<RemedyTally> {
    const report = new RemedyTally(request.limit);
    const added = new AddressSpace();
    const drifts = await this.#select(scope, request, report);
    for (const [index, drift] of drifts.entries()) {
      report.add(this.#try(scope, request.remedy, drift, (events) => addNetworks(added, events)));
      if (index % BATCH === BATCH - 1) await nextSlice();
    }
    if (request.remedy === 'import' && !request.ids && (request.filter.kind?.includes('in_use_but_free') ?? true)) {
      report.further_addresses = await countFree(added, this.#options.reports.last?.unplanned ?? [], request.filter);
    }
    return report;
  }

  /**
   * Applies a remedy, to containers and networks before addresses. An import then lists the drifts again, to find the addresses that
   * are in use in the networks that it has added.
   *
   * @throws the errors of {@link Drifts.list}, and of `Approvals.run` for a release; PoolError `store_unavailable` or
   * `storage_full`, in which case the remedies applied so far stay in effect
   */
  apply(scope: Scope, request: DriftsToRemedy): Promise<RemedyTally> {
    return this.#options.destructions.run(scope, (permit) => this.#apply(scope, request, permit));
  }

  async #apply(scope: Scope, request: DriftsToRemedy, permit: Permit): Promise<RemedyTally> {
    const { remedy, limit, ids } = request;
    const { transactions, reports } = this.#options;
    const report = new RemedyTally(limit);
    const tried = new Set<string>();
    let deadline: number | undefined;

    // An import without IDs selects drifts again, for as long as the previous round has applied any.
    for (let applied = -1; applied < report.applied && report.remaining === 0;) {
      applied = report.applied;
      const drifts = (await this.#select(scope, request, report)).filter(({ id }) => !tried.has(id));
      if (remedy === 'release') permitRelease(permit, drifts);

      deadline ??= transactions.now() + BUDGET_MS;
      for (let next = 0; next < drifts.length;) {
        if (report.applied >= limit || (report.applied > 0 && transactions.now() > deadline)) {
          report.remaining = drifts.length - next;
          break;
        }

        const size =
          drifts[next]?.kind === 'in_use_but_free' && remedy === 'import' ? Math.min(BATCH, limit - report.applied) : 1;
        const batch = drifts.slice(next, next + size);
        next += size;
        for (const result of await Promise.all(batch.map((drift) => this.#commit(scope, remedy, drift)))) {
          report.add(result);
        }
        for (const { id } of batch) tried.add(id);
        await nextSlice();
      }

      if (remedy !== 'import' || ids) break;
    }

    // The summary takes its alarms from the last comparison. Compare again, so that it drops the alarms that this request has ended.
    if (report.applied > 0 && report.remaining === 0 && reports.lastCritical.length > 0) await reports.latest();
    return report;
  }

  /** Returns the selected drifts in the order in which to remedy them. Unknown or inapplicable IDs go straight into the report. */
  async #select(scope: Scope, { remedy, filter, ids }: DriftsToRemedy, report: RemedyTally): Promise<Drift[]> {
    const unknown = new Set(ids);
    const phases: [missing: Drift[], blocks: Drift[], addresses: Drift[]] = [[], [], []];
    for await (const slice of this.#drifts.list(scope, { ...filter, status: ids ? 'all' : 'open' })) {
      for (const { drift } of slice) {
        if (ids && !unknown.delete(drift.id)) continue;
        // Deletions come first, because they may make room for networks that are added or grow.
        if (drift.remedies.includes(remedy)) {
          phases[drift.kind === 'missing' ? 0 : isOfAddress(drift) ? 2 : 1].push(drift);
        } else if (ids) {
          report.add(failure(drift, inapplicableError(remedy, drift)));
        }
      }
    }
    for (const id of unknown) report.add(unchanged({ id, subject: undefined }));
    return phases.flat();
  }

  /** Decides a remedy without committing it. @param onDecided receives the events that the remedy would commit */
  #try(scope: Scope, remedy: Remedy, drift: Drift, onDecided?: (events: readonly PoolEvent[]) => void): RemedyOutcome {
    const { transactions, visibility, checks } = this.#options;
    try {
      const origin = { at: transactions.now(), actor: scope.actor, request_id: scope.requestId };
      const decision = this.#decide(scope, remedy, drift, origin);
      checks.run(scope, { ...decision, isDryRun: true }, origin);
      onDecided?.(decision.events);
      return decision.result;
    } catch (error) {
      return failure(drift, visibility.conceal(scope, error));
    }
  }

  async #commit(scope: Scope, remedy: Remedy, drift: Drift): Promise<RemedyOutcome> {
    const { transactions } = this.#options;
    // Try a dry run first, so that a refused remedy neither waits for exclusive access nor makes allocations wait.
    const tried = this.#try(scope, remedy, drift);
    if (tried.outcome === 'failed') return tried;
    const decide = (origin: Origin) => this.#decide(scope, remedy, drift, origin);
    const isAllocation = isOfAddress(drift) && remedy !== 'decline' && drift.kind !== 'declined';
    const committed = isAllocation
      ? transactions.commit(scope, () => AddressRemedy.of(this.#options, drift)?.affected ?? NOTHING, decide)
      : transactions.commitExclusive(scope, () => drift.block?.id ?? '', decide);
    return committed.catch((error: unknown) => failure(drift, error));
  }

  #decide(scope: Scope, remedy: Remedy, drift: Drift, origin: Origin): Decision<RemedyOutcome> {
    const { desired, visibility } = this.#options;
    const block = drift.block && desired.find(drift.block.id);
    let change: RemedyChange | undefined;
    if (block && !visibility.canSee(scope, block)) change = undefined;
    else if (isOfAddress(drift)) change = AddressRemedy.of(this.#options, drift)?.decide(remedy, origin);
    else change = new BlockRemedies(this.#options, scope, origin).decide(remedy, drift);
    if (!change || !hasEvents(change)) return { events: [], result: unchanged(drift) };
    const { id, subject } = drift;
    return { ...change, result: { id, subject, outcome: 'applied', description: change.result } };
  }
}

/** Asks for permission to release the unseen addresses. An approval covers exactly this set of drifts. */
function permitRelease(permit: Permit, drifts: readonly Drift[]): void {
  const unseen = drifts.filter(({ kind }) => kind === 'unseen');
  const subject = `drift ${shortDigestOf(
    unseen
      .map(({ id }) => id)
      .sort()
      .join(),
  )}`;
  const addresses = unseen.map((drift) => drift.subject);
  permit(
    { kind: 'release_addresses', subject, size: unseen.length },
    describeRelease('that no provider has seen in use', addresses),
  );
}

/** Whether a drift concerns a single address. A drift about a subnet's gateway being free counts as a drift of the subnet. */
function isOfAddress({ kind, observation }: Drift): boolean {
  if (observation?.resource.kind === 'subnet') return false;
  return kind === 'in_use_but_free' || kind === 'mac_mismatch' || kind === 'unseen' || kind === 'declined';
}

function unchanged({ id, subject }: Pick<RemedyOutcome, 'id' | 'subject'>): RemedyOutcome {
  return { id, subject, outcome: 'unchanged', description: 'Drift not found; it may have been resolved' };
}

/** Converts the refusal of one drift's remedy into a result. @throws any other error, such as a failure of the store */
function failure({ id, subject }: Drift, error: unknown): RemedyOutcome {
  if (!(error instanceof PoolError) || OUTAGES.has(error.code)) throw error;
  return { id, subject, outcome: 'failed', description: error.message, code: error.code };
}

function inapplicableError(remedy: Remedy, drift: Drift): PoolError {
  const { kind, remedies } = drift;
  const advice = remedyText(adviceOn(drift));
  if (remedy === 'adopt' && advice !== undefined) {
    return new PoolError('invalid_request', `remedy is invalid: the owner may still use ${drift.subject}. ${advice}`);
  }
  const instead =
    remedies.length > 0 ? `use ${remedies.join(' or ')}` : 'see docs/concepts/drift.md for how to resolve it';
  return new PoolError('invalid_request', `remedy is invalid: ${remedy} does not apply to this ${kind}; ${instead}`);
}

/** Adds the new networks to `pool`. If two providers report the same network, it is added only once. */
function addNetworks(pool: AddressSpace, events: readonly PoolEvent[]): void {
  for (const event of events) {
    if (event.type === 'network_added' && violation(pool, event) === undefined) pool.apply(event);
  }
}

/** Counts the distinct observed addresses that are free in `pool` and match the filter's provider, account, and region. */
async function countFree(pool: AddressSpace, addresses: readonly Unplanned[], filter: DriftCriteria): Promise<number> {
  const desired = new DesiredPool(pool);
  const isInRegion = regionMatcherOf(filter.region);
  const free = new Set<string>();
  for await (const slice of pausedSlicesOf(addresses)) {
    for (const { observation, vrf, address } of slice) {
      if (PLACE.some((name) => (filter[name] ?? observation[name]) !== observation[name])) continue;
      if (!isInRegion(observation.region)) continue;
      const network = desired.findNetworkAt(address, vrf);
      if (network && desired.isFree(network, address)) {
        free.add(`${vrf} ${formatAddress(address.family, address.value)}`);
      }
    }
  }
  return free.size;
}
