import { type ErrorCode, PoolError } from '../../base/errors.ts';
import { hasFixedMacs } from '../pool/decide/fixed-macs.ts';
import type { RequestedAllocation } from './request-types.ts';
import type { Feed, FeedSubscription } from '../engine/feed.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { NetworkSelector } from './network-picker.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import { sleep } from '../../base/timing/retry.ts';
import type { Core } from '../engine/core.ts';

/** The maximum number of requests that wait on one node. Each uses a connection and a few kilobytes. */
const MAX_WAITERS = 1000;
/** The polling interval in milliseconds. It is needed because a cool-down can end, or a quota free up, without an event in the network. */
const RETRY_MS = 1000;
/** The pause between two rounds of a queue, in milliseconds. It limits the retries when many addresses are released in its networks. */
const PAUSE_MS = 10;
/** The types of events that may make an address available. */
const FREEING: ReadonlySet<string> = new Set(['ip_released', 'network_updated', 'reservation_removed']);

/** How long a request may wait for an address. */
export interface Wait {
  /** Aborted when the time is over, or the client has gone. */
  readonly signal: AbortSignal;
  /** Whether the client has disconnected, so that nobody would learn the address. */
  readonly isGone: () => boolean;
  /** Called when the request begins to wait. */
  readonly begins: () => void;
}

interface Waiter {
  /** The caller's tenant, or its token if it has no tenant. Waiters of one caller share a quota. Undefined if no token is required. */
  readonly caller: string | undefined;
  /** Tries to allocate. Returns the error code if there is still no room, or undefined if the request has stopped waiting. */
  attempt(): Promise<ErrorCode | undefined>;
  giveUp(): void;
}

/**
 * Lets requests wait until an address is free. Requests with the same needs are served in the order in which they reached this node. Across
 * nodes, the first waiters compete like any other changes. A waiting request holds no locks or addresses.
 */
export class AllocationWaitQueue {
  readonly #feed: Feed;
  readonly #visibility: Visibility;
  readonly #queues = new Map<string, Queue>();
  #subscription: FeedSubscription | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor({ feed, visibility }: Core) {
    this.#feed = feed;
    this.#visibility = visibility;
  }

  /**
   * Allocates as soon as there is room.
   *
   * @param select the network selector, if there is a single request and it has one
   * @param wait if undefined, the request fails at once when there is no room
   * @param allocate called again after a refusal for lack of room
   * @throws the errors of `allocate`. Lack of room is reported only when the time is up, the client disconnects, this node stops, or the
   * queue is full. `invalid_request` if the client has disconnected before the first attempt
   */
  allocate<T>(
    scope: Scope,
    requests: readonly RequestedAllocation[],
    select: NetworkSelector | undefined,
    wait: Wait | undefined,
    allocate: () => Promise<T>,
  ): Promise<T> {
    return wait ? this.#allocate(scope, requests, select, wait, allocate) : allocate();
  }

  async #allocate<T>(
    scope: Scope,
    requests: readonly RequestedAllocation[],
    select: NetworkSelector | undefined,
    { signal, isGone, begins }: Wait,
    allocate: () => Promise<T>,
  ): Promise<T> {
    const caller = scope.role && (scope.tenant ?? scope.actor);
    const networks = select ? undefined : this.#networksOf(scope, requests);

    // In a network with fixed MACs, requests with different MACs wait in separate queues, because a free address may suit a later request
    // although it does not suit the first.
    const macOf = ({ network, vrf, attributes }: RequestedAllocation) => {
      if (!attributes.mac) return undefined;
      const candidates = select
        ? this.#visibility.networks(scope, vrf, select)
        : this.#visibility.named(scope, network, vrf);
      return candidates.some(hasFixedMacs) ? attributes.mac : undefined;
    };
    const needs = requests.map((request) => [request.pool, request.count, request.prefixLength, macOf(request)]);
    const name = JSON.stringify([
      needs,
      networks ?? [select, requests[0]?.vrf, scope.tenant, scope.networks && caller],
    ]);

    await this.#queues.get(name)?.serve(); // earlier waiters get the first chance at an address that has just become free
    if (isGone()) throw new PoolError('invalid_request', 'The client has disconnected');

    try {
      return await allocate();
    } catch (error) {
      if (!isFull(error) || signal.aborted || !this.#makeRoom(caller)) throw error;

      begins();
      const queue = this.#queues.getOrInsertComputed(name, () => new Queue(networks));
      this.#start();
      return await waitIn(queue, { caller, signal, refusal: error }, allocate).finally(() => {
        if (queue.size === 0 && this.#queues.get(name) === queue) this.#queues.delete(name);
        if (this.#queues.size === 0) this.#stop();
      });
    }
  }

  /**
   * Returns whether one more request may wait. When the queue is full, it evicts a waiter of the caller with the most waiters, provided
   * that caller has at least two more waiters than `caller`. This guarantees each caller a fair share of the queue.
   */
  #makeRoom(caller: string | undefined): boolean {
    const all = [...this.#queues.values()].flatMap((queue) => [...queue]);
    if (all.length < MAX_WAITERS) return true;
    const places = new Map<string | undefined, number>([[caller, 0]]);
    for (const waiter of all) places.set(waiter.caller, (places.get(waiter.caller) ?? 0) + 1);
    const [[first, most] = [caller, 0]] = [...places].sort(([, a], [, b]) => b - a);
    if ((places.get(caller) ?? 0) + 1 >= most) return false;
    all.findLast((waiter) => waiter.caller === first)?.giveUp();
    return true;
  }

  #start(): void {
    this.#timer ??= setInterval(() => this.#queues.forEach((queue) => queue.wake()), RETRY_MS);
    this.#subscription ??= this.#feed.subscribe({
      name: 'waiting requests',
      receive: ({ events }) => {
        for (const event of events) {
          if (!FREEING.has(event.type) || !('network' in event)) continue;
          for (const queue of this.#queues.values()) if (queue.concerns(event.network)) queue.wake();
        }
      },
      ended: () => this.#queues.forEach((queue) => queue.forEach((waiter) => waiter.giveUp())),
    });
  }

  #stop(): void {
    clearInterval(this.#timer);
    this.#subscription?.close();
    this.#timer = this.#subscription = undefined;
  }

  /** Returns the IDs of the requested networks, whether the requests name them by ID, name, or CIDR. */
  #networksOf(scope: Scope, requests: readonly RequestedAllocation[]): string[] {
    return requests.flatMap(({ network, vrf }) => this.#visibility.named(scope, network, vrf).map(({ id }) => id));
  }
}

/** The waiters that have the same needs, in order of arrival. */
class Queue extends Set<Waiter> {
  readonly #networks: readonly string[] | undefined;
  #serving: Promise<void> | undefined;
  #isWoken = false;

  /** @param networks the IDs of the networks whose events wake this queue, or undefined for all networks */
  constructor(networks: readonly string[] | undefined) {
    super();
    this.#networks = networks;
  }

  concerns(network: string): boolean {
    return this.#networks?.includes(network) ?? true;
  }

  /** Lets the waiters try in order until one finds the pool exhausted. Concurrent calls share one round. */
  serve(): Promise<void> {
    this.#serving ??= this.#serve().finally(() => {
      this.#serving = undefined;
      if (this.#isWoken) this.wake();
    });
    return this.#serving;
  }

  /** As {@link serve}, but if a round is under way, another follows it, because the running round may miss the address that was freed. */
  wake(): void {
    this.#isWoken = this.#serving !== undefined;
    if (!this.#isWoken) void this.serve();
  }

  async #serve(): Promise<void> {
    const limited = new Set<string | undefined>();
    for (const waiter of this) {
      if (limited.has(waiter.caller)) continue;
      const refusal = await waiter.attempt();
      if (refusal === 'pool_exhausted') break;
      if (refusal) limited.add(waiter.caller); // the exceeded quota may not apply to other callers
    }
    if (this.size > 0) await sleep(PAUSE_MS);
  }
}

interface Waited {
  readonly caller: string | undefined;
  readonly signal: AbortSignal;
  readonly refusal: PoolError;
}

function waitIn<T>(queue: Queue, { caller, signal, refusal }: Waited, allocate: () => Promise<T>): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    let latest = refusal;
    let isTrying = false;

    const giveUp = () => {
      leave();
      if (!isTrying) reject(latest); // a running attempt may still get an address, so its outcome decides
    };
    const leave = () => {
      queue.delete(waiter);
      signal.removeEventListener('abort', giveUp);
    };

    const attempt = async () => {
      const outcome = allocate();
      isTrying = true;
      try {
        await outcome;
      } catch (error) {
        isTrying = false;
        if (isFull(error) && queue.has(waiter)) {
          latest = error;
          return error.code;
        }
      }

      leave();
      resolve(outcome);
      return undefined;
    };

    const waiter: Waiter = { caller, attempt, giveUp };
    queue.add(waiter);
    signal.addEventListener('abort', giveUp);
  });
}

function isFull(error: unknown): error is PoolError {
  return error instanceof PoolError && (error.code === 'pool_exhausted' || error.code === 'quota_exceeded');
}
