/*
 * The engine provides what all use cases share, and knows no feature. This file is its center: a use case passes `Transactions` a function
 * that returns a `Decision` (decision.ts), and gets the result when the decision's events are durable.
 *
 * On the way, a change waits for its locks (inflight.ts), passes the checks of the features (checks.ts), earmarks its addresses
 * (earmarks.ts), and enters the store through gate.ts. Then applier.ts applies the stored events, and feed.ts passes them to listeners.
 * Changes outside the pool use serial-changes.ts instead of a transaction.
 *
 * A `Scope` (scope.ts) describes the caller, and `Visibility` (visibility.ts) finds the networks and allocations that the caller may see.
 */

import { finish, type Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { IpReleased, NetworksReshaped, Origin, PoolEvent } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';
import { type IsAbandoned, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { DecisionAttempts, LocalConflict } from './attempts.ts';
import type { DecisionChecks } from './checks.ts';
import { serviceUnavailable, withTimeout } from './deadline.ts';
import { type Affected, allEventsOf, type Decide, type DecideExclusive, type Decision, hasEvents } from './decision.ts';
import { Earmarks } from './earmarks.ts';
import { Expiry } from '../time/expiry.ts';
import type { Gate } from './gate.ts';
import { ALL, type Exclusive, InFlight } from './inflight.ts';
import { networksChangedBy } from './network-events.ts';
import { RequestOrder, type Turn } from './request-order.ts';
import type { Scope } from '../scope/scope.ts';
import { isStaleError, networksToSweep } from './stale-errors.ts';
import type { Thresholds } from '../thresholds.ts';
import type { CoreState } from '../state.ts';

export interface TransactionsOptions {
  readonly checks: DecisionChecks;
  readonly gate: Gate;
  readonly thresholds: Thresholds;
  /** Called when a transaction has succeeded, even without events, with the IDs of the networks that it has affected. */
  readonly onCommit?: ((scope: Scope, networks: readonly string[]) => void) | undefined;
  /** The time limit of a whole transaction, in milliseconds. Without it, only the store's own limits apply. */
  readonly timeoutMs?: number | undefined;
  readonly warn?: ((facts: object, message: string) => void) | undefined;
}

/** Predicts the split, merge, or move that a decision will return. */
type Draft = (origin: Origin) => NetworksReshaped | undefined;

/** The state of a transaction, which all its attempts share. */
interface Run {
  readonly scope: Scope;
  readonly turn: Turn;
  /** Whether the caller has already received a timeout. */
  readonly isLate: () => boolean;
  /** Whether the state is known to be the newest, so that an error or a decision without events is final. */
  isFinal: boolean;
  /** Whether the gate has made an attempt wait for another commit. */
  hasConflicted: boolean;
}

/**
 * Takes a change of the pool from its decision to a durable commit: {@link commit} for allocations, and {@link commitExclusive} for
 * networks. The locks here keep a decision from ignoring a change in flight, and make conflicts rare. A missing lock cannot corrupt the
 * data, because the gate checks every commit.
 */
export class Transactions {
  readonly order = new RequestOrder();
  readonly #state: CoreState;
  readonly #options: TransactionsOptions;
  readonly #inFlight = new InFlight();
  readonly #expiry: Expiry;

  constructor(state: CoreState, options: TransactionsOptions) {
    this.#state = state;
    this.#options = options;
    this.#expiry = new Expiry({
      pool: state.pool,
      inFlight: this.#inFlight,
      checks: options.checks,
      gate: options.gate,
      originOf: (scope) => this.#origin(scope),
      now: () => this.now(),
      batch: options.thresholds.batch,
    });
  }

  /**
   * Returns the time by which leases expire, in milliseconds since 1970. On a single server, it is never earlier than the newest event. A
   * node of a cluster ignores the times of events, because another node's clock may have been a day ahead, and all leases would then expire
   * at once.
   */
  now(): number {
    const { store, clock, pool } = this.#state;
    if (!store.isShared) clock.notBefore(pool.time);
    return clock.now();
  }

  /** The state as this node has it at this instant. It may be out of date in a cluster, or contain part of a large commit. */
  local(): AddressSpace {
    this.#state.pool.advance(this.now());
    return this.#state.pool;
  }

  /** As {@link local}, but waits until a large commit is fully applied. The state then matches the feed until the next `await`. */
  async applied(): Promise<AddressSpace> {
    const { backlog } = this.#state.store;
    while (backlog?.pending) await backlog.pending;
    return this.local();
  }

  /**
   * As {@link applied}, with everything that any node had committed before this call. A read calls it if it must fail rather than be stale.
   *
   * @param scope lets a read reuse the barrier of its request, instead of asking the database again
   * @throws PoolError `store_unavailable`
   */
  async latest(scope?: Scope): Promise<AddressSpace> {
    await (scope?.catchUp?.barrier ?? this.#state.store.barrier());
    return this.applied();
  }

  /** As {@link Visibility.resolveNetwork}, but also finds a network that another node added a moment ago. */
  async resolveNetwork(scope: Scope, text: string, vrf?: string): Promise<Network> {
    const { visibility } = this.#state;
    this.local();
    const [known, another] = visibility.named(scope, text, vrf);
    if (known && !another) return known;
    await this.latest(scope);
    return visibility.resolveNetwork(scope, text, vrf);
  }

  /**
   * Changes allocations, and resolves with the result of the decision when its events are durable. Each attempt takes these steps:
   *
   * 1. Find the networks and owners that the change affects.
   * 2. If one of these networks is closed, or another change of one of these owners is in flight, wait and start again.
   * 3. If one of these owners has an expired lease, release it and start again.
   * 4. Decide, and run the checks. Refuse a release that comes too late; see request-order.ts.
   * 5. Earmark the chosen addresses, so that later decisions skip them, and pass the events to the gate.
   *
   * An attempt that reaches step 5 has not awaited anything since step 1. That is why an allocation needs no mutex, and why all
   * requests that arrive during one sync share the next one.
   *
   * @param turn from {@link order}, if the request is a release, or has awaited anything since it arrived
   * @throws PoolError what `decide` or a check throws, and the errors of the gate
   */
  commit<T, A extends Affected>(
    scope: Scope,
    affected: () => A,
    decide: Decide<T, A>,
    turn = this.order.nextTurn(),
  ): Promise<T> {
    return this.#run(scope, turn, false, (run) => this.#attempt(run, affected, decide));
  }

  /**
   * Changes a network, or several, while no other change in it is in flight. Such changes run one at a time, and the allocations in
   * that network wait for them. With {@link ALL}, every allocation waits, and the change may be large.
   *
   * @param id returns the ID of the network, or ALL
   * @param decide may take several turns of the event loop
   * @param draft lets the work of a split, merge, or move be done first, while only the networks that it replaces are closed
   */
  commitExclusive<T>(scope: Scope, id: () => string, decide: DecideExclusive<T>, draft?: Draft): Promise<T> {
    // On a single server, the first decision is final: the state is current once the network is closed and its expired leases are released.
    // So a long decision need not be repeated.
    return this.#run(scope, this.order.nextTurn(), !this.#state.store.isShared, (run) =>
      this.#inFlight.exclusively((access) => this.#attemptExclusive(run, access, id, decide, draft)),
    );
  }

  /**
   * Releases expired leases, and then decides a change and runs the checks without committing it. No network is closed and nothing is
   * earmarked, so other requests do not wait for the decision, and the state may change while `decide` pauses.
   */
  rehearse<T>(scope: Scope, decide: (origin: Origin) => Promise<Decision<T>>): Promise<T> {
    return this.#run(scope, this.order.nextTurn(), true, async () => {
      const pool = await this.latest();
      for (const each of this.#expiredIn(ALL)) await this.#expiry.sweep(each);

      const origin = this.#origin(scope);
      pool.advance(origin.at);
      const decision = await decide(origin);

      await this.applied();
      return this.#options.checks.run(scope, { ...decision, isDryRun: true }, origin);
    });
  }

  /** Whether a change with this many parts or events should be processed in slices; see {@link inSlices}. */
  isLarge(count: number): boolean {
    return count > this.#options.thresholds.largeCommit && !this.#state.store.isShared;
  }

  /**
   * Runs the steps of an exclusive decision in time slices. A node of a cluster runs them without pausing, because other nodes do not wait
   * for it, and its claims must describe the state on which it has decided.
   */
  inSlices<T>(steps: Steps<T>, isAbandoned?: IsAbandoned): T | Promise<T> {
    return this.#state.store.isShared ? finish(steps) : new TimeSlicer(isAbandoned).run(steps);
  }

  /** Runs the steps of a long read while this node changes no network or container. Allocations do not wait for it. */
  study<T>(scope: Scope, steps: Steps<T>): Promise<T> {
    return this.#inFlight.exclusively(async () => this.inSlices(steps, scope.isAbandoned));
  }

  /** Runs a change of state outside the pool while all networks are closed, so that no change of the pool can conflict with it. */
  alone<T>(change: () => Promise<T>): Promise<T> {
    return this.#inFlight.exclusively(async (access) => {
      await access.close([ALL]);
      return change();
    });
  }

  /** Resolves when the exclusive changes that are queued now have ended, and the commits in flight too. It blocks nothing. */
  async drained(): Promise<void> {
    await this.#inFlight.exclusively(() => Promise.resolve());
    await this.#options.gate.drained();
  }

  /** Releases the expired leases of a network. @throws PoolError if that cannot be committed */
  sweep(network: Network): Promise<void> {
    return this.#expiry.sweep(network);
  }

  /** As {@link sweep}, but ignores failures. It is meant for requests that only read. */
  async settle(network: Network): Promise<void> {
    if (this.#expiry.hasExpired(network) && !this.#isAway) await this.sweep(network).catch(nothing);
  }

  /**
   * Repeats an attempt until its outcome is final. Only a commit can detect that this node's state was outdated. So an outcome that commits
   * nothing, such as "not found" or "already allocated", is decided once more on the newest state.
   *
   * @param attempt resolves with undefined if it had to wait and has decided nothing
   */
  #run<T>(
    scope: Scope,
    turn: Turn,
    isFinal: boolean,
    attempt: (run: Run) => Promise<Decision<T> | undefined>,
  ): Promise<T> {
    const { store, visibility } = this.#state;
    const { timeoutMs } = this.#options;

    return withTimeout(timeoutMs, async (isLate) => {
      const run = { scope, turn, isLate, isFinal, hasConflicted: false };
      for (const attempts = new DecisionAttempts(); !isLate();) {
        try {
          const decision = await attempt(run);
          if (!decision) continue;
          if (run.isFinal || hasEvents(decision)) return decision.result;
        } catch (error) {
          run.hasConflicted ||= error instanceof LocalConflict;
          if (attempts.mayRetry(error)) continue;
          if (run.isFinal || !isStaleError(error)) throw visibility.conceal(scope, error);
        }

        // Nothing was committed, so the state may have been out of date.
        await store.barrier();
        run.isFinal = true;
      }

      throw serviceUnavailable('the request has timed out'); // The caller already has the error of the timeout.
    });
  }

  async #attempt<T, A extends Affected>(
    run: Run,
    affected: () => A,
    decide: Decide<T, A>,
  ): Promise<Decision<T> | undefined> {
    const { pool } = this.#state;
    const { checks, gate, onCommit } = this.#options;

    // After a stall, a start or a release first finds out whether its sender is still waiting.
    const refreshed = run.scope.sender?.refresh();
    if (refreshed) return refreshed.then(nothing);

    // A large commit may be half applied, so even the networks of this change cannot be looked up yet.
    if (this.#inFlight.allClosed) return this.#inFlight.allClosed.then(nothing);
    const own = affected();
    const all = checks.widen(run.scope, own);
    const earlier = this.#inFlight.before(all);
    if (earlier) return earlier.then(nothing);

    const now = this.now();
    const expired = this.#expiry.expiredOf(all, now);
    if (expired.length > 0) {
      if (this.#isAway && !gate.isFull) throw serviceUnavailable(this.#state.store.health().reason);
      return this.#expiry.release(expired, all).then(nothing);
    }

    // Nothing is awaited from here until the events have reached the gate.
    const origin = this.#origin(run.scope, now);
    for (const network of all.networks) network.advance(origin.at);

    const earmarks = new Earmarks(pool);
    let decision: Decision<T>;
    let committed: Promise<void> | undefined;
    try {
      decision = checks.run(
        run.scope,
        decide(origin, (events) => earmarks.add(events), own),
        origin,
      );
      if (earmarks.size === 0) earmarks.add(decision.events);
      committed = this.#submit(run, decision, all, earmarks);
    } catch (error) {
      earmarks.clear();
      await this.#prepareRetry(run, all.networks, error);
      throw error;
    }

    if (committed) await committed;
    else earmarks.clear();
    this.order.noteCommit(run.turn, decision);
    onCommit?.(
      run.scope,
      all.networks.map(({ id }) => id),
    );
    return decision;
  }

  /** Passes a decision to the gate, and keeps its locks and earmarks until the commit has ended. Returns undefined if it has no events. */
  #submit(run: Run, decision: Decision<unknown>, locks: Affected, earmarks: Earmarks): Promise<void> | undefined {
    const { store } = this.#state;

    const freed = decision.events.filter((event) => event.type === 'ip_released');
    if (run.scope.sender?.hasGivenUp()) this.#dropAbandoned(run.scope, decision.events, freed);
    this.order.refuseOvertaken(run.turn, decision);
    this.order.noteGrants(run.turn, decision);
    if (!hasEvents(decision)) return undefined;

    const committed = this.#options.gate.commit(allEventsOf(decision));
    // In a cluster, a release that has timed out may still take effect. It keeps its locks, so that no request confirms the address meanwhile.
    const ended = freed.length > 0 && store.isShared ? committed.catch(() => store.outcomesKnown?.()) : committed;
    void this.#inFlight.track(locks, ended, earmarks);
    return committed;
  }

  /** Refuses to free an address or to place a VM, because the VM may have started or ended since the request was sent. */
  #dropAbandoned(scope: Scope, events: readonly PoolEvent[], freed: readonly IpReleased[]): void {
    if (freed.length === 0 && !events.some(placesVm)) return;

    for (const { network, ip, vm_id } of freed) {
      const text = `dropped a release of ${ip}${vm_id && ` from ${vm_id}`}: its sender left during a stall. If the VM is gone, release it again`;
      this.#options.warn?.({ network, ip, vm_id, request_id: scope.requestId }, text);
    }
    throw new PoolError('invalid_request', 'The client has disconnected');
  }

  /**
   * Prepares a retry. A decision may have failed only because of an earmark or an expired lease, so this waits for a change in flight and
   * releases expired leases.
   */
  async #prepareRetry({ isFinal }: Run, networks: readonly Network[], error: unknown): Promise<void> {
    if (!(error instanceof PoolError)) return;
    if (error.code === 'conflict') await this.#inFlight.anyIn(networks.map(({ id }) => id));
    if (isFinal) return;
    for (const each of networksToSweep(error.code, networks, () => this.#expiry.dueNetworks())) await this.settle(each);
  }

  async #attemptExclusive<T>(
    { scope, turn, isLate, hasConflicted }: Run,
    access: Exclusive,
    id: () => string,
    decide: DecideExclusive<T>,
    draft: Draft | undefined,
  ): Promise<Decision<T> | undefined> {
    const { pool } = this.#state;
    const { checks, onCommit } = this.#options;
    const network = id();
    // After a conflict, close all networks. Otherwise allocations in other networks could starve this change, for example if they share a
    // quota with it.
    const closed = hasConflicted ? ALL : network;

    // Release most expired leases before closing the networks, so that allocations need not wait for that. Release the rest afterwards.
    for (const each of this.#expiredIn(network)) await this.#expiry.sweep(each);
    await access.close([closed]);
    for (const each of this.#expiredIn(network)) await this.#expiry.sweepClosed(each);

    const earmarks = new Earmarks(pool);
    let leftovers: Steps | undefined;
    try {
      const reshaped = draft && id() === network ? draft(this.#origin(scope)) : undefined;
      if (reshaped) {
        await access.close([reshaped.network, ...(reshaped.merged ?? [])]);
        leftovers = await new TimeSlicer().run(pool.prepare(reshaped));
        await access.close([closed]);
      }

      // In a cluster, the name in the request may belong to another network by now.
      if (isLate() || id() !== network) return undefined;

      const origin = this.#origin(scope);
      pool.advance(origin.at);
      const decision = checks.run(scope, await decide(origin, (events) => earmarks.add(events)), origin);

      this.order.noteGrants(turn, decision);
      const changed = hasEvents(decision) ? await this.#write(decision, closed) : [];
      this.order.noteCommit(turn, decision);
      onCommit?.(scope, [...changed, ...(decision.concerns ?? [])]);
      return decision;
    } finally {
      if (this.isLarge(earmarks.size)) await new TimeSlicer().run(earmarks.clearStepwise());
      else earmarks.clear();
      if (leftovers) void new TimeSlicer().run(leftovers); // No request depends on this work.
    }
  }

  /** Yields the networks with expired leases. @param id the ID of the only network to consider, or {@link ALL} */
  *#expiredIn(id: string): Generator<Network, void, void> {
    for (const each of id === ALL ? this.#expiry.dueNetworks() : [this.#state.pool.find(id)]) {
      if (each && this.#expiry.hasExpired(each)) yield each;
    }
  }

  /** Commits an exclusive decision, and returns the IDs of the networks that it has changed. */
  async #write(decision: Decision<unknown>, closed: string): Promise<string[]> {
    const { pool } = this.#state;
    const { gate } = this.#options;
    const events = allEventsOf(decision);

    // Apply a commit in slices only if all networks are closed, because another decision could otherwise see it half applied.
    if (closed !== ALL || !this.isLarge(events.length)) {
      await gate.commit(events);
      return finish(networksChangedBy(events));
    }

    const slicer = new TimeSlicer();
    const changed = await slicer.run(networksChangedBy(events));
    await slicer.run(pool.prepareAdditions(decision.events));
    await gate.commitLarge(events);
    return changed;
  }

  /** Whether a shared store is known to be unreachable, so that waiting for it again would only repeat the error. */
  get #isAway(): boolean {
    const { store } = this.#state;
    return store.isShared === true && !store.health().writable;
  }

  #origin({ actor, requestId }: Scope, now = this.now()): Origin {
    return { at: Math.max(now, this.#state.pool.time), actor, request_id: requestId };
  }
}

/** Whether an event records where a VM runs, or that it has stopped. */
function placesVm(event: PoolEvent): boolean {
  if (event.type === 'ip_allocated') return event.host !== undefined;
  return (
    event.type === 'ip_updated' &&
    ['host', 'migrating_to', 'running_since'].some((name) => name in (event.before ?? {}))
  );
}

const nothing = () => undefined;
