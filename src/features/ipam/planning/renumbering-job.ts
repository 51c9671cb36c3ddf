import { PoolError } from '../../../base/errors.ts';
import { decideNewAddress, findTwin, type Stage, stageOf } from '../../../core/renumbering/addresses.ts';
import {
  decideAborted,
  decideChange,
  decideMoved,
  decideUndo,
  NO_STEP,
  type RenumberingCommit,
} from '../plan/decide-renumbering.ts';
import type { Renumbering } from '../../../core/renumbering/events.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { nextSlice } from '../../../base/timing/time-slicer.ts';
import type { Earmark } from '../../../core/engine/commit/decision.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { findUnreadyHost } from './renumbering-agents.ts';
import type { PlanningOptions } from './options.ts';

/**
 * The number of addresses per commit. It is small because other changes wait for the commit, and because the commit, with two events per
 * address, must fit into one record of a cluster's log.
 */
const BATCH = 100;
/** The number of addresses that are read in one turn of the event loop. */
const SLICE = 1000;
/** The pause between passes over an unchanged renumbering, in milliseconds. It is needed because each pass reads the whole network. */
const REST_MS = 10_000;
const SELF: Scope = { actor: 'ippool', requestId: 'renumbering' };

type DecideBatch = (current: Renumbering, old: Allocation[], origin: Origin, earmark: Earmark) => RenumberingCommit;

/** Carries out renumberings. Each commit depends only on the stored state, so several nodes may run the job, and may crash at any time. */
export class RenumberingJob {
  readonly #options: PlanningOptions;
  readonly #batch: number;
  readonly #restsUntil = new WeakMap<Renumbering, number>();
  #running: Promise<void> | undefined;
  #isClosed = false;

  /** @param options its `batch` may lower the number of addresses in one commit */
  constructor(options: PlanningOptions) {
    this.#options = options;
    this.#batch = Math.min(options.batch, BATCH);
  }

  /**
   * Advances each renumbering as far as it can go now, unless it is unchanged and was visited within {@link REST_MS}. Concurrent calls
   * share one pass.
   *
   * @throws PoolError when the store refuses
   */
  run(): Promise<void> {
    return (this.#running ??= this.#run().finally(() => (this.#running = undefined)));
  }

  /** Stops after the current commit. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running?.catch(() => undefined); // the caller of run() gets the error
  }

  async #run(): Promise<void> {
    const { renumberings, transactions } = this.#options;
    for (const renumbering of [...renumberings.all.values()]) {
      if (transactions.now() < (this.#restsUntil.get(renumbering) ?? 0)) continue;
      this.#restsUntil.set(renumbering, transactions.now() + REST_MS); // set first, so a failure cannot starve the others
      await this.#advance(renumbering);
    }
  }

  async #advance(renumbering: Renumbering): Promise<void> {
    const { pool } = this.#options;
    const source = pool.find(renumbering.source);
    if (!source) {
      await this.#commit(renumbering, () => NO_STEP);
    } else if (renumbering.status === 'aborting') {
      await this.#inBatches(renumbering, this.#inStage(renumbering, source, 'both'), (current, old, origin) =>
        decideUndo(pool, current, old, origin),
      );
      await this.#commit(renumbering, (current, origin) => decideAborted(pool, current, origin));
    } else if (renumbering.status === 'running') {
      await this.#allocate(renumbering, source);
      await this.#releaseOnDate(renumbering, source);
      if (source.count === 0) {
        await this.#commit(renumbering, (current, origin) => decideMoved(pool, current, [], origin));
      }
    }
  }

  /** Allocates new addresses for the waiting VMs, and records the first failure as the renumbering's problem. */
  async #allocate(renumbering: Renumbering, source: Network): Promise<void> {
    const { pool, quotas, random, obstacles, visibility } = this.#options;
    // Anyone who can see both networks can read the problem, so it must reveal neither hosts nor the usage in other networks.
    const reader = { ...SELF, networks: new Set([renumbering.source, renumbering.target]) };

    let problem: string | undefined;
    await this.#inBatches(
      renumbering,
      this.#inStage(renumbering, source, 'waiting'),
      (current, old, origin, earmark) => {
        const network = pool.network(current.source);
        const events: PoolEvent[] = [];
        for (const allocation of old) {
          try {
            const target = requireTarget(this.#options, network, pool.find(current.target));
            const more = decideNewAddress(pool, { network, allocation }, target, random, origin, obstacles);
            quotas.charge(reader, [...events, ...more]);
            earmark(more);
            events.push(...more);
          } catch (caught) {
            const error = visibility.conceal(reader, caught);
            if (!(error instanceof PoolError)) throw error;
            problem ??= `${allocation.vm_id} gets no new address: ${error.message}`;
          }
        }
        return decideChange(current, {}, origin, events);
      },
    );

    if (problem !== renumbering.problem) {
      await this.#commit(renumbering, (current, origin) => decideChange(current, { problem }, origin));
    }
  }

  async #releaseOnDate(renumbering: Renumbering, source: Network): Promise<void> {
    const { pool, transactions, hosts } = this.#options;
    const isTime = ({ release_at = Infinity }: Renumbering) => release_at <= transactions.now();
    if (!isTime(renumbering)) return;
    // Skip a VM that got its new address after the release date, because it has had no time to switch to that address.
    const isDue = (allocation: Allocation) => {
      const twin = findTwin(pool.find(renumbering.target), { network: source, allocation });
      return (twin?.allocated_at ?? Infinity) < (renumbering.release_at ?? 0);
    };
    const isServed = (old: Allocation) =>
      findUnreadyHost(hosts, source, pool.network(renumbering.target), old) === undefined;
    const isReleased = (old: Allocation) => isDue(old) && isServed(old);
    await this.#inBatches(renumbering, isReleased, (current, old, origin) =>
      isTime(current) ? decideMoved(pool, current, old, origin) : NO_STEP,
    );
  }

  #inStage({ target }: Renumbering, source: Network, stage: Stage): (old: Allocation) => boolean {
    return (allocation) => stageOf(this.#options.pool.find(target), { network: source, allocation }) === stage;
  }

  /** Commits decisions for the selected old addresses in batches. It stops early when a full batch produces no events. */
  async #inBatches(
    renumbering: Renumbering,
    isSelected: (old: Allocation) => boolean,
    decide: DecideBatch,
  ): Promise<void> {
    const { pool } = this.#options;
    const source = pool.find(renumbering.source);
    if (!source) return;

    for await (const slice of allocationSlicesOf(source)) {
      for (const found = slice.filter(isSelected); found.length > 0;) {
        const batch = found.splice(0, this.#batch);
        let old = batch;
        const { events } = await this.#commit(renumbering, (current, origin, earmark) => {
          old = batch.flatMap((each) => pool.network(current.source).byOwner(each) ?? []).filter(isSelected);
          return decide(current, old, origin, earmark);
        });
        if (events.length === 0 && old.length === this.#batch) return;
        await nextSlice(); // the changes that have waited for this commit go first
      }
    }
  }

  /**
   * Commits a step, unless the renumbering's status has changed in the meantime. Removes the renumbering if its old network is deleted. The
   * reservations of an abort stay then, because only the operator knows whether guests use those addresses.
   */
  #commit(
    { source, status, created_at }: Renumbering,
    decide: (current: Renumbering, origin: Origin, earmark: Earmark) => RenumberingCommit,
  ): Promise<RenumberingCommit> {
    const { pool, renumberings, transactions } = this.#options;
    const stepOf = (origin: Origin, earmark: Earmark): RenumberingCommit => {
      const current = renumberings.all.get(source);
      if (this.#isClosed || current?.status !== status || current.created_at !== created_at) return NO_STEP;
      if (pool.find(source)) return decide(current, origin, earmark);
      return { events: [], also: [{ type: 'renumbering_removed', source, ...origin }] };
    };
    return transactions.commitExclusive(
      SELF,
      () => ALL,
      (origin, earmark) => {
        const step = stepOf(origin, earmark);
        return { ...step, isUnrequested: true, result: step };
      },
    );
  }
}

/** Yields the allocations of a network, starting at an offset, in slices. Other requests are served between slices. */
export async function* allocationSlicesOf(network: Network, from?: bigint): AsyncGenerator<Allocation[], void, void> {
  let slice: Allocation[] = [];
  for (const allocation of network.allocations(from)) {
    if (slice.push(allocation) < SLICE) continue;
    yield slice;
    slice = [];
    await nextSlice();
  }
  yield slice;
}

/** @throws PoolError `network_not_found`; `invalid_request` if the target belongs to another tenant, which would then see the VMs */
export function requireTarget({ tenants }: PlanningOptions, source: Network, target: Network | undefined): Network {
  if (!target) {
    throw new PoolError('network_not_found', 'The new network has been deleted: restore it, or abort the renumbering');
  }
  if (tenants.nameOf(source) === tenants.nameOf(target)) return target;
  const text = `to is invalid: ${target.cidrText} must belong to the same tenant as ${source.cidrText}`;
  throw new PoolError('invalid_request', text, { field: 'to' });
}
