import { type ErrorCode, PoolError } from '../../errors.ts';
import { hasFixedMacs } from '../../pool/decide/fixed-macs.ts';
import type { AllocationRequest } from './allocation-request.ts';
import type { Feed, Subscription } from '../core/feed.ts';
import type { Scope } from '../core/scope.ts';
import type { NetworkSelector } from './network-picker.ts';
import type { Visibility } from '../core/visibility.ts';
import { sleep } from '../../retry.ts';

/** Requests that wait on a node at the same time. Each has a connection and a few kilobytes. */
const MAX_WAITERS = 1000;
/** Cool-downs and quotas end without an event of their network. Milliseconds. */
const RETRY_MS = 1000;
/** Between two attempts of a queue, however many addresses are released elsewhere in its networks; milliseconds. */
const PAUSE_MS = 10;
/** After them, there may be room. */
const FREEING: ReadonlySet<string> = new Set(['ip_released', 'network_updated', 'reservation_removed']);

/** How long a request may wait for an address. */
export interface Wait {
  /** Aborted when the time is over, or the client has gone. */
  readonly signal: AbortSignal;
  /** Whether the client has disconnected: nobody would learn the address. */
  readonly isGone: () => boolean;
  /** Called when it begins to wait. */
  readonly begins: () => void;
}

interface Waiter {
  /** The tenant, or the token without one, whose quota it shares; undefined: nobody needs a token. */
  readonly caller: string | undefined;
  /** Returns why there is still no room; undefined: it waits no longer. */
  attempt(): Promise<ErrorCode | undefined>;
  giveUp(): void;
}

/**
 * Requests that wait until an address is free. Those that wait for the same are served in the order in which they came to this
 * node; the first ones of several nodes compete, as all changes do. While they wait, they hold nothing that others need.
 */
export class AllocationWaitQueue {
  readonly #feed: Feed;
  readonly #visibility: Visibility;
  readonly #queues = new Map<string, Queue>();
  #subscription: Subscription | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor({ feed, visibility }: { readonly feed: Feed; readonly visibility: Visibility }) {
    this.#feed = feed;
    this.#visibility = visibility;
  }

  /**
   * Allocates as soon as there is room.
   *
   * @param select that of the only request, if it has one
   * @param wait undefined: at once, or not at all
   * @param allocate called again after a refusal for lack of room
   * @throws what `allocate` throws; for lack of room only when the time is over, the client or this node goes, or others
   *   need its place; `invalid_request` when the client has gone before there was room
   */
  allocate<T>(
    scope: Scope,
    requests: readonly AllocationRequest[],
    select: NetworkSelector | undefined,
    wait: Wait | undefined,
    allocate: () => Promise<T>,
  ): Promise<T> {
    return wait ? this.#allocate(scope, requests, select, wait, allocate) : allocate();
  }

  async #allocate<T>(
    scope: Scope,
    requests: readonly AllocationRequest[],
    select: NetworkSelector | undefined,
    { signal, isGone, begins }: Wait,
    allocate: () => Promise<T>,
  ): Promise<T> {
    const caller = scope.role && (scope.tenant ?? scope.actor);
    const networks = select ? undefined : this.#networksOf(scope, requests);
    // An address with a fixed MAC may suit a later request although it does not suit the first.
    const macOf = ({ network, vrf, attributes }: AllocationRequest) => {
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
    await this.#queues.get(name)?.serve(); // an address that has just become free is for those that came earlier
    if (isGone()) throw new PoolError('invalid_request', 'The client has disconnected');
    try {
      return await allocate();
    } catch (error) {
      if (!isFull(error) || signal.aborted || !this.#makeRoom(caller)) throw error;
      begins();
      const queue = this.#queues.get(name) ?? new Queue(networks);
      this.#queues.set(name, queue);
      this.#start();
      return await waitIn(queue, { caller, signal, refusal: error }, allocate).finally(() => {
        if (queue.size === 0 && this.#queues.get(name) === queue) this.#queues.delete(name);
        if (this.#queues.size === 0) this.#stop();
      });
    }
  }

  /**
   * Whether one more may wait. When all places are taken, a caller gets one of whoever has the most, as long as that has more
   * afterwards: so nobody, and no group of others, can keep a caller from its share.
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

  /** Their ids, whatever text names them. */
  #networksOf(scope: Scope, requests: readonly AllocationRequest[]): string[] {
    return requests.flatMap(({ network, vrf }) => this.#visibility.named(scope, network, vrf).map(({ id }) => id));
  }
}

/** Those that wait for the same, in the order in which they came. */
class Queue extends Set<Waiter> {
  readonly #networks: readonly string[] | undefined;
  #serving: Promise<void> | undefined;
  #isWoken = false;

  /** @param networks undefined: any */
  constructor(networks: readonly string[] | undefined) {
    super();
    this.#networks = networks;
  }

  concerns(network: string): boolean {
    return this.#networks?.includes(network) ?? true;
  }

  /** Lets them try until there is no room for one. Concurrent calls share this. */
  serve(): Promise<void> {
    this.#serving ??= this.#serve().finally(() => {
      this.#serving = undefined;
      if (this.#isWoken) this.wake();
    });
    return this.#serving;
  }

  /** As {@link serve}, and once more if that is under way: what has become free may have come too late for it. */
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
      if (refusal) limited.add(waiter.caller); // its quota may concern nobody else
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
      if (!isTrying) reject(latest); // otherwise, the outcome counts: it may be an address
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
