import type { Drift } from '../../../drift/diff/drift.ts';
import { problemOf } from '../../../drift/diff/problem.ts';
import type { DriftEvent } from '../../../drift/records/events.ts';
import type { Scope } from '../../core/scope.ts';
import { slicesOf } from './drifts.ts';
import type { DriftOptions } from './options.ts';

const SELF: Scope = { actor: 'ippool', requestId: 'drift' };
/** Events of one commit, which fit into a record of a cluster. */
const BATCH = 100;
/** Announcements after one sync: the first sync of a large site must not flood a webhook. The next sync continues. */
const MAX_FOUND = 1000;
/** For how long a round waits for a moment without a sync; milliseconds. */
const LONGEST_WAIT_MS = 300_000;

/**
 * Turns new drift into events, once, for webhooks and the event stream. It looks right after a sync: later, a released address
 * would seem to be in use, only because the observation is old.
 */
export class DriftAnnouncer {
  readonly #options: DriftOptions;
  /** Versions of the observed state: at the last call, at the last diff, and at the last announcement. 0: nothing was ever observed. */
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
   * Call it every few seconds. It compares when the observed state has changed, and has then stayed the same from one call to the
   * next: halfway through a sync, a subnet may lack its network.
   *
   * @param isLeader whether this node announces; the others only compare, for their metrics
   * @throws PoolError when the store refuses; the next call tries again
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
    for await (const slice of slicesOf(drifts)) {
      const now = transactions.now();
      for (const drift of slice) {
        if (gone.delete(drift.id) || drift.severity === 'info' || records.findIgnored(drift.id, now)) continue;
        found[drift.severity].push(drift);
      }
    }
    const all = [...gone, ...found.critical.concat(found.warning).slice(0, MAX_FOUND)];
    for (let first = 0; first < all.length && !this.#isClosed; first += BATCH) {
      // Another node may have been first.
      await changes.run(SELF, (origin) =>
        all.slice(first, first + BATCH).flatMap((each): DriftEvent[] => {
          const known = records.announced.get(typeof each === 'string' ? each : each.id);
          if (typeof each === 'string')
            return known
              ? [{ type: 'drift_resolved', drift: each, kind: known.kind, subject: known.subject, ...origin }]
              : [];
          const { id: drift, kind, severity, subject } = each;
          return known
            ? []
            : [{ type: 'drift_found', drift, kind, severity, subject, problem: problemOf(each), ...origin }];
        }),
      );
    }
  }
}
