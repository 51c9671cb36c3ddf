import type { Drift } from '../../drift/diff/drift.ts';
import { describeDrift } from '../../drift/diff/problem.ts';
import type { DriftEvent } from '../../../observed/records/events.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { pausedSlicesOf } from './drifts.ts';
import type { DriftOptions } from './options.ts';

const SELF: Scope = { actor: 'ippool', requestId: 'drift' };
/** The maximum number of events in one commit, so that the commit fits into one record of a cluster's log. */
const BATCH = 100;
/** The maximum number of drifts announced after one sync, so that a large site does not flood a webhook. The next sync announces more. */
const MAX_FOUND = 1000;
/** The longest time that a comparison waits for the observed state to stop changing, in milliseconds. */
const LONGEST_WAIT_MS = 300_000;

/**
 * Emits an event, for webhooks and the event stream, when a warning or critical drift appears and when it is resolved. Ignored drifts are
 * not announced. It compares right after a sync: later, a released address would appear to be in use only because the observation is old.
 */
export class DriftAnnouncer {
  readonly #options: DriftOptions;
  /** The version of the observed state at the last call, the last diff, and the last announcement; 0 if nothing was ever observed. */
  #seen = 0;
  #compared = 0;
  #announced = 0;
  #deadline: number | undefined;
  #running: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: DriftOptions) {
    this.#options = options;
  }

  /**
   * Call this every few seconds. It computes the diff when the observed state has changed and then stayed the same between two calls,
   * because halfway through a sync, a subnet may still lack its network.
   *
   * @param isLeader whether this node announces drift; other nodes compute the diff only for their metrics
   *
   * @throws PoolError if the store refuses the commit; the next call tries again
   */
  run(isLeader: () => boolean): Promise<void> {
    return (this.#running ??= this.#run(isLeader).finally(() => (this.#running = undefined)));
  }

  /** Stops after the current commit. It does not wait for a diff. */
  close(): void {
    this.#isClosed = true;
  }

  async #run(isLeader: () => boolean): Promise<void> {
    const { observed, reports, transactions } = this.#options;
    const { version } = observed;
    const isSettled = version === this.#seen;
    this.#seen = version;
    if (version === (isLeader() ? this.#announced : this.#compared)) return;
    this.#deadline ??= transactions.now() + LONGEST_WAIT_MS;
    if (!isSettled && transactions.now() < this.#deadline) return;
    const { drifts } = await reports.inBackground();
    this.#compared = version;
    this.#deadline = undefined;
    if (!isLeader()) return;
    await this.#announce(drifts);
    this.#announced = version;
  }

  async #announce(drifts: readonly Drift[]): Promise<void> {
    const { records, changes, transactions } = this.#options;

    const gone = new Set(records.announced.keys());
    const found = { critical: [] as Drift[], warning: [] as Drift[] };
    for await (const slice of pausedSlicesOf(drifts)) {
      const now = transactions.now();
      for (const drift of slice) {
        if (gone.delete(drift.id) || drift.severity === 'info' || records.findIgnored(drift.id, now)) continue;
        found[drift.severity].push(drift);
      }
    }

    const all = [...gone, ...found.critical.concat(found.warning).slice(0, MAX_FOUND)];
    for (let first = 0; first < all.length && !this.#isClosed; first += BATCH) {
      // Another node may already have announced these drifts.
      await changes.run(SELF, (origin) =>
        all.slice(first, first + BATCH).flatMap((each): DriftEvent[] => {
          const known = records.announced.get(typeof each === 'string' ? each : each.id);
          if (typeof each === 'string') {
            return known
              ? [{ type: 'drift_resolved', drift: each, kind: known.kind, subject: known.subject, ...origin }]
              : [];
          }
          const { id: drift, kind, severity, subject } = each;
          return known
            ? []
            : [{ type: 'drift_found', drift, kind, severity, subject, problem: describeDrift(each), ...origin }];
        }),
      );
    }
  }
}
