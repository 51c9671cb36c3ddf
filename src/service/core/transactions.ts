import { finish, type Steps } from '../../collections/steps.ts';
import { type ErrorCode, PoolError } from '../../errors.ts';
import type { NetworksReshaped, Origin } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { Store } from '../../store/store.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { AgentGuard } from './agent-guard.ts';
import type { Clock } from './clock.ts';
import { Committer, type SlicedApplier } from './committer.ts';
import { unavailable, withTimeout } from './deadline.ts';
import {
  type Affected,
  inOneStep,
  type Decide,
  type DecideExclusive,
  type DecideStepwise,
  type Decision,
  hasEvents,
  type Earmark,
  refuseOtherOwners,
} from './decision.ts';
import { Expiry } from './expiry.ts';
import { refuseFirstUse, refuseGrowth } from './heap-limit.ts';
import { ALL, type Exclusive, InFlight } from './inflight.ts';
import { networksChangedBy } from './network-events.ts';
import type { Quotas } from './quotas.ts';
import type { RenumberingMirror } from './renumbering-mirror.ts';
import type { Scope } from './scope.ts';
import { NEEDS_BARRIER, networksToSweep } from './stale-errors.ts';
import { nextSlice, TimeSlicer } from '../../time-slicer.ts';
import { THRESHOLDS } from './thresholds.ts';
import type { Visibility } from './visibility.ts';

/** How often a transaction is decided again after a conflict. After each of them, another node has made progress. */
const ATTEMPTS = 16;
/** The cost of ending the earmark of an address; see {@link Steps}. */
const UNHOLD = 20;

/** Checks every change of networks before it is committed. Allocations do not pass through it. */
export interface NetworkGuard {
  /** Returns the decision, with any events that the change implies. @throws PoolError if the change is not allowed */
  permit<T>(scope: Scope, decision: Decision<T>): Decision<T>;
}

export interface TransactionsOptions {
  readonly pool: AddressSpace;
  readonly visibility: Visibility;
  readonly quotas: Quotas;
  readonly mirror: RenumberingMirror;
  readonly guard: NetworkGuard;
  /** Absent: there are no agents. */
  readonly agents?: AgentGuard;
  /** Called when a transaction has succeeded, even without events, with the IDs of the networks that it has affected. */
  readonly onCommit?: ((scope: Scope, networks: readonly string[]) => void) | undefined;
  /** How much of the heap's limit is in use, 0 to 1. Absent: networks are added however full it is. */
  readonly heapShare?: (() => number) | undefined;
  readonly store: Store;
  /** Absent: every commit is applied when it is delivered. */
  readonly applier?: SlicedApplier | undefined;
  readonly clock: Clock;
  /** Leases that one commit ends at most. */
  readonly atOnce?: number | undefined;
  readonly largeCommit?: number;
  /** Time limit of a request with everything that it needs; milliseconds. Absent: the store's own limits. */
  readonly timeoutMs?: number | undefined;
}

/**
 * Decides changes one at a time and commits them. Decisions are synchronous; the commits of all requests that arrive
 * during one sync share the next one. A change never builds on another change of the same owner that is not durable yet.
 */
export class Transactions {
  readonly #pool: AddressSpace;
  readonly #visibility: Visibility;
  readonly #quotas: Quotas;
  readonly #mirror: RenumberingMirror;
  readonly #guard: NetworkGuard;
  readonly #agents: AgentGuard | undefined;
  readonly #onCommit: TransactionsOptions['onCommit'];
  readonly #heapShare: TransactionsOptions['heapShare'];
  readonly #store: Store;
  readonly #committer: Committer;
  readonly #clock: Clock;
  readonly #inFlight: InFlight;
  readonly #expiry: Expiry;
  readonly #largeCommit: number;
  readonly #timeoutMs: number | undefined;

  constructor({
    pool,
    visibility,
    quotas,
    mirror,
    guard,
    agents,
    onCommit,
    heapShare,
    store,
    applier,
    clock,
    atOnce,
    largeCommit = THRESHOLDS.largeCommit,
    timeoutMs,
  }: TransactionsOptions) {
    this.#visibility = visibility;
    this.#quotas = quotas;
    this.#mirror = mirror;
    this.#guard = guard;
    this.#agents = agents;
    this.#onCommit = onCommit;
    this.#heapShare = heapShare;
    this.#timeoutMs = timeoutMs;
    this.#largeCommit = largeCommit;
    this.#pool = pool;
    this.#store = store;
    this.#committer = new Committer(pool, store, applier);
    this.#clock = clock;
    this.#inFlight = new InFlight(pool);
    this.#expiry = new Expiry({
      pool,
      inFlight: this.#inFlight,
      commit: (events) => this.#committer.commit(events),
      originOf: (scope) => this.#origin(scope),
      now: () => this.now(),
      atOnce,
    });
  }

  /**
   * The time by which leases end, in milliseconds since 1970. It continues from the newest event of this node, but not from that
   * of another one: its clock may have been a day ahead, and all leases would end at once.
   */
  now(): number {
    if (!this.#isShared) this.#clock.notBefore(this.#pool.time);
    return this.#clock.now();
  }

  /** The newest state: everything that any node had committed before this call. Waits while a large commit is being applied. */
  async latest(): Promise<AddressSpace> {
    await this.#store.barrier();
    return this.readWhole(() => this.local());
  }

  /**
   * As {@link latest}, before a lookup. It waits for a large commit only if that may change one of the networks to be read.
   *
   * @param networks may throw, because a network is missing while an import replaces it
   */
  async latestIn(networks: () => readonly Network[]): Promise<void> {
    await this.catchUp();
    if (!this.#backlog) return;
    try {
      if (!this.#inFlight.before(networks(), [])) return;
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
    }
    await this.latest();
  }

  /** As {@link latest}, before a {@link commit}. That waits for a large commit only if it is in the same network. */
  async catchUp(): Promise<void> {
    await this.#store.barrier();
    this.local();
  }

  /** Reads at a moment when the state is exactly that of the feed's position, with no commit partly applied. */
  async readWhole<T>(read: () => T): Promise<T> {
    while (this.#backlog) await this.#backlog;
    return read();
  }

  /** The state as this node knows it, without asking the store: for lists, which may be stale or have part of a large commit. */
  local(): AddressSpace {
    this.#pool.advance(this.now());
    return this.#pool;
  }

  /** As {@link Visibility.resolveNetwork}, also for a network that another node added a moment ago. @throws as that does */
  async resolveNetwork(scope: Scope, text: string, vrf?: string): Promise<Network> {
    this.local();
    const [known, another] = this.#visibility.named(scope, text, vrf);
    if (known && !another) return known;
    await this.latest();
    return this.#visibility.resolveNetwork(scope, text, vrf);
  }

  /**
   * Changes allocations, and resolves with the result of the decision when its events are durable. Each attempt takes these steps:
   *
   * 1. Find the networks and owners that the change affects, including those of a renumbering and of quotas.
   * 2. If another change of one of them is in flight, wait for it and start again.
   * 3. If one of these owners has an expired lease, release it and start again.
   * 4. Decide, add the events that a renumbering mirrors and the holds that agents need, and charge the quotas.
   * 5. Earmark the chosen addresses, so that later decisions skip them, and start the commit.
   *
   * An attempt that reaches step 5 has not awaited anything since step 1. That is why an allocation needs no mutex.
   *
   * @throws PoolError what `decide` throws, and the errors of the store
   */
  commit<T, A extends Affected>(scope: Scope, affected: () => A, decide: Decide<T, A>): Promise<T> {
    let all: Affected | undefined;
    const step = (): Step<T> | Promise<Step<T>> => {
      const own = affected();
      all = this.#withQuotas(scope, this.#mirror.withPartners(own));
      const earlier = this.#inFlight.before(all.networks, all.owners);
      if (earlier) return { earlier };
      const now = this.now();
      const expired = this.#expiry.expiredOf(all, now);
      if (expired.length > 0) return this.#releaseExpired(all, expired);
      return this.#decideAndCommit(scope, this.#origin(scope, now), own, all, decide);
    };
    const committed = this.#run(scope, step, async (code) => {
      const due = () => this.#expiry.dueNetworks();
      for (const each of networksToSweep(code, all?.networks ?? [], due)) await this.settle(each);
    });
    if (!this.#onCommit) return committed;
    return committed.then((result) => {
      this.#onCommit?.(scope, all?.networks.map(({ id }) => id) ?? []);
      return result;
    });
  }

  /**
   * As {@link commit}, for a change that may have thousands of parts. It then decides in slices, during which only the changes of its
   * own owners and quotas have to wait.
   *
   * @param decide must earmark the events of each step within that step
   * @param count how many parts it has
   */
  commitStepwise<T, A extends Affected>(
    scope: Scope,
    affected: () => A,
    decide: DecideStepwise<T, A>,
    count: number,
  ): Promise<T> {
    if (!this.#isSliced(count)) return this.commit(scope, affected, inOneStep(decide));
    return this.commitExclusive(
      scope,
      () => ALL,
      async (origin, earmark, access) => {
        const own = affected();
        const all = this.#mirror.withPartners(own);
        const owners = new Set(all.owners);
        access.open({ owners }, this.#quotas.lockKeysOf(scope, all.networks));
        await this.#expiry.releaseAllOf(all); // they may have expired during the wait for access
        await nextSlice(); // finding thousands of owners was a long step
        const holdOwn: Earmark = (events) => {
          refuseOtherOwners(this.#pool, events, owners);
          earmark(events);
        };
        const decision = await this.inSlices(decide(() => this.#origin(scope), holdOwn, own));
        const events = this.#mirror.withMirroredEvents(scope, decision.events, origin);
        return { ...decision, events, concerns: all.networks.map(({ id }) => id) };
      },
    );
  }

  /**
   * Takes the steps of a decision with exclusive access. A node of a cluster takes them at once: the changes of other nodes do not
   * wait for it, and its claims must be those of the state on which it has decided.
   */
  inSlices<T>(steps: Steps<T>): T | Promise<T> {
    return this.#isShared ? finish(steps) : new TimeSlicer().run(steps);
  }

  /** Takes steps that read the networks and containers, none of which changes meanwhile. Allocations do not wait. */
  async study<T>(steps: Steps<T>): Promise<T> {
    const access = await this.#inFlight.alone('');
    try {
      return await this.inSlices(steps);
    } finally {
      access.end();
    }
  }

  /** Decides as {@link commit} does, after the same changes and with the same errors, and commits nothing. */
  dryRun<T, A extends Affected>(scope: Scope, affected: () => A, decide: Decide<T, A>): Promise<T> {
    return this.commit(scope, affected, (origin, earmark, own) => {
      const { events, assurances, result } = decide(origin, earmark, own);
      const mirrored = this.#mirror.withMirroredEvents(scope, events, origin);
      this.#quotas.charge(scope, this.#agents?.protect(mirrored, origin, assurances) ?? mirrored);
      if (this.#heapShare) refuseFirstUse(this.#pool, mirrored, this.#heapShare);
      return { events: [], result };
    });
  }

  /**
   * Changes a network itself, or several of them, while no other change of it is in flight: take exclusive access, decide, let the
   * guard check the decision, charge the quotas, and commit.
   *
   * @param id the network, or ALL
   * @param decide may take several turns of the event loop
   * @param draft the split, merge, or move that `decide` is expected to return. Its work is done first, in slices, during which only
   *   changes in the networks that it replaces have to wait
   */
  commitExclusive<T>(scope: Scope, id: () => string, decide: DecideExclusive<T>, draft?: Draft): Promise<T> {
    return this.#run(scope, async (isLate): Promise<Step<T>> => {
      const network = id();
      for (const each of network === ALL ? this.#expiry.dueNetworks() : [this.#pool.find(network)]) {
        if (each && this.#expiry.hasExpired(each)) await this.sweep(each);
      }
      const access = await this.#inFlight.alone(network);
      const holds: (() => void)[] = [];
      const heldIn = new Set<string>();
      const earmark: Earmark = (some) => {
        holds.push(this.#inFlight.earmark(some));
        for (const event of some) if ('network' in event) heldIn.add(event.network);
      };
      let leftovers: Steps | undefined;
      try {
        if (draft && id() === network) leftovers = await this.#prepare(draft(this.#origin(scope)), access);
        if (isLate() || id() !== network) return { earlier: AT_ONCE }; // the text may name another network by now
        const origin = this.#origin(scope);
        this.#pool.advance(origin.at);
        const decided = await decide(origin, earmark, access);
        const decision = this.#guard.permit(scope, decided);
        if (decided.uncommitted) this.#agents?.protect(decided.uncommitted, origin, decided.assurances);
        const guarded = this.#agents?.protect(decision.events, origin, decided.assurances) ?? decision.events;
        const events = this.#quotas.charge(scope, this.#visibility.requireAccounts(scope, guarded));
        if (this.#heapShare) {
          refuseGrowth(events, this.#heapShare);
          refuseFirstUse(this.#pool, events, this.#heapShare);
        }
        if (decided.reserved) access.open(decided.reserved, this.#quotas.lockKeysFor(scope, events));
        const all = decision.also?.length ? [...events, ...decision.also] : events;
        const notify = (changed: string[]) => this.#onCommit?.(scope, [...changed, ...(decided.concerns ?? [])]);
        if (this.#isSliced(events.length)) await this.#committer.commitLarge(events, all, access, notify);
        else {
          if (hasEvents(decision)) await this.#committer.commit(events, all);
          notify(finish(networksChangedBy(all)));
        }
        return { decision, committed: undefined };
      } finally {
        if (this.#isSliced(holds.length)) {
          access.open({ networks: heldIn }, []);
          await new TimeSlicer().each(holds, (release) => release(), UNHOLD);
        } else for (const release of holds) release();
        access.end();
        if (leftovers) void new TimeSlicer().run(leftovers); // no request depends on it
      }
    });
  }

  /** @returns as {@link AddressSpace.prepare} */
  async #prepare(event: NetworksReshaped | undefined, access: Exclusive): Promise<Steps | undefined> {
    if (!event) return undefined;
    const networks = [event.network, ...(event.merged ?? [])];
    return access.share({ networks }, () => new TimeSlicer().run(this.#pool.prepare(event)));
  }

  /** Releases everything in a network that has expired. @throws PoolError if that cannot be committed */
  sweep(network: Network): Promise<void> {
    return this.#expiry.sweep(network);
  }

  /** As {@link sweep}, but ignores failures; for requests that only read. */
  async settle(network: Network): Promise<void> {
    if (this.#expiry.hasExpired(network) && !this.#isAway) await this.sweep(network).catch(nothing);
  }

  get #isShared(): boolean {
    return this.#timeoutMs !== undefined;
  }

  /** Whether work with this many parts is done in slices; see {@link inSlices}. */
  #isSliced(count: number): boolean {
    return count > this.#largeCommit && !this.#isShared;
  }

  /** Resolves when every delivery has been applied and published. Undefined if that is already so. */
  get #backlog(): Promise<void> | undefined {
    return this.#store.backlog?.pending;
  }

  /** Whether a shared store is known to be out of reach: waiting for it again would only repeat the error. */
  get #isAway(): boolean {
    return this.#isShared && !this.#store.health().writable;
  }

  /** An expired allocation is released durably before its owner gets a response. @throws PoolError if it cannot be */
  async #releaseExpired(all: Affected, expired: readonly LocatedAllocation[]): Promise<Waiting> {
    if (this.#isAway && !this.#committer.isFull) throw unavailable(this.#store.health().reason);
    await this.#expiry.release(expired, all);
    return { earlier: AT_ONCE };
  }

  /** @param makeRoom called before a decision is repeated that has failed */
  #run<T>(scope: Scope, step: Attempt<T>, makeRoom?: MakeRoom): Promise<T> {
    return withTimeout(this.#timeoutMs, (isLate) => this.#retry(scope, step, isLate, makeRoom));
  }

  async #retry<T>(scope: Scope, step: Attempt<T>, isLate: IsLate, makeRoom?: MakeRoom): Promise<T> {
    let isExact = false;
    for (let attempt = 1; !isLate();) {
      try {
        const made = step(isLate);
        const result = made instanceof Promise ? await made : made; // most are made at once
        if ('earlier' in result) {
          await result.earlier.catch(nothing); // its own caller handles the outcome
          if (result.conflict && attempt++ >= ATTEMPTS) throw result.conflict;
          continue;
        }
        if (hasEvents(result.decision) || isExact) {
          await result.committed;
          return result.decision.result;
        }
      } catch (error) {
        const code = codeOf(error);
        if (code === 'conflict' && attempt++ < ATTEMPTS) continue;
        if (code === 'network_not_found' && this.#backlog) {
          await this.#backlog; // an import may have removed the network, and not yet added its replacement
          continue;
        }
        if (isExact || code === undefined || !NEEDS_BARRIER.has(code)) throw this.#visibility.conceal(scope, error);
        await makeRoom?.(code);
      }
      await this.#store.barrier();
      isExact = true;
    }
    throw unavailable('the request has timed out'); // nobody receives this: its caller has the timeout error
  }

  /** Adds the quotas that a change counts against, so that the changes of one quota wait for each other. */
  #withQuotas(scope: Scope, affected: Affected): Affected {
    const keys = this.#quotas.lockKeysOf(scope, affected.networks);
    return keys.length === 0 ? affected : { networks: affected.networks, owners: [...affected.owners, ...keys] };
  }

  /** Steps 4 and 5 of {@link commit}. */
  #decideAndCommit<T, A>(
    scope: Scope,
    origin: Origin,
    own: A,
    { networks, owners }: Affected,
    decide: Decide<T, A>,
  ): Step<T> {
    for (const network of networks) network.advance(origin.at);
    const holds: (() => void)[] = [];
    const releaseHolds = () => holds.forEach((release) => release());
    try {
      const decision = decide(origin, (some) => holds.push(this.#inFlight.earmark(some)), own);
      if (decision.events.length === 0) {
        releaseHolds();
        return { decision, committed: undefined };
      }
      const mirrored = this.#mirror.withMirroredEvents(scope, decision.events, origin);
      const guarded = this.#agents?.protect(mirrored, origin, decision.assurances) ?? mirrored;
      const events = this.#quotas.charge(scope, guarded);
      if (this.#heapShare) refuseFirstUse(this.#pool, events, this.#heapShare);
      if (holds.length === 0) holds.push(this.#inFlight.earmark(events));
      const committed = this.#inFlight.track(networks, owners, this.#committer.commit(events), releaseHolds);
      return { decision, committed };
    } catch (error) {
      releaseHolds();
      if (!(error instanceof PoolError) || error.code !== 'conflict') throw error;
      // The address may be free once the other request has ended.
      const other = networks.map(({ id }) => this.#inFlight.holderIn(id)).find((change) => change !== undefined);
      if (other) return { earlier: other, conflict: error };
      throw error;
    }
  }

  #origin({ actor, requestId }: Scope, now = this.now()): Origin {
    return { at: Math.max(now, this.#pool.time), actor, request_id: requestId };
  }
}

type Draft = (origin: Origin) => NetworksReshaped | undefined;
type IsLate = () => boolean;
type MakeRoom = (code: ErrorCode) => Promise<void>;
type Attempt<T> = (isLate: IsLate) => Promise<Step<T>> | Step<T>;
type Waiting = { readonly earlier: Promise<void>; readonly conflict?: PoolError };
type Step<T> = Waiting | { readonly decision: Decision<T>; readonly committed: Promise<void> | undefined };

const nothing = () => undefined;
const AT_ONCE = Promise.resolve();
const codeOf = (error: unknown) => (error instanceof PoolError ? error.code : undefined);
