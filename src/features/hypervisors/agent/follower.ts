import { type DisputedAddress, type HostFeedMessage, MAX_KNOWN } from '../../../api/schemas/hosts.ts';
import type { Client } from '../../../client/client.ts';
import { KeyedHash } from '../../../base/collections/keyed-hash.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { foldVm } from '../../../base/uuid.ts';
import { backoffMs, sleep } from '../../../base/timing/retry.ts';
import type { AddressBook } from './address-book.ts';
import { withPossibleLease } from './memory.ts';
import type { Ownership } from './ownership.ts';
import type { ServiceReconciler } from './reconciler.ts';
import type { Records } from './records.ts';
import type { Reporter } from './reporter.ts';

// The pause before reconnecting grows with each failure, from the first value to the second.
const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 3000;

/**
 * Returns the pause before reconnecting, in milliseconds. All agents lose the service at the same moment, so the pause has jitter: it is 50
 * to 100 % of the backoff, depending on a hash of the host's name.
 */
export function reconnectPauseMs(host: string, failures: number): number {
  const share = new KeyedHash(failures).of(host) / 2 ** 32;
  return Math.round((backoffMs(failures + 1, FIRST_PAUSE_MS, MAX_PAUSE_MS) * (1 + share)) / 2);
}

interface FollowerOptions {
  readonly client: Client;
  readonly host: string;
  readonly book: AddressBook;
  readonly ownership: Ownership;
  readonly records: Records;
  readonly reporter: Reporter;
  readonly reconciler: ServiceReconciler;
  readonly log: TextLog;
  /** Called when a new connection has brought everything up to date. */
  readonly onCaughtUp: () => void;
}

/** Follows this host's feed, the stream in which the service sends changes of VMs and DNS names, and reconnects whenever it ends. */
export class FeedFollower {
  readonly #options: FollowerOptions;
  readonly #stopped = new AbortController();
  #connection = new AbortController();
  #running: Promise<void> | undefined;
  #isConnected = false;
  #problem: string | undefined = 'The agent has not reached the service yet';
  #checkedAfter: string | undefined;

  constructor(options: FollowerOptions) {
    this.#options = options;
  }

  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Why the last connection has failed. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Identifies, by its time, the last restore of a backup for which the agent has finished comparing all its VMs with the pool. */
  get checkedAfter(): string | undefined {
    return this.#checkedAfter;
  }

  /** Resolves when the first connection has brought everything up to date, or has failed. */
  start(): Promise<void> {
    return new Promise((resolve) => {
      this.#running = this.#run(resolve);
    });
  }

  /** Connects again, and compares everything with the service. */
  restart(): void {
    this.#connection.abort();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#connection.abort();
    await this.#running;
  }

  async #run(onOutcome: () => void): Promise<void> {
    const { signal } = this.#stopped;
    for (let failures = 0; !signal.aborted;) {
      try {
        await this.#follow(onOutcome);
        failures = 0;
      } catch (error) {
        const { message } = error as Error;
        const effect = this.#options.ownership.isForeign
          ? 'No VM can start here, but running guests keep their leases'
          : 'Known VMs can start, and guests keep their leases';
        if (message !== this.#problem) this.#options.log.warn(`${message}. ${effect}`);
        failures = this.#isConnected ? 1 : failures + 1;
        this.#problem = message;
        this.#isConnected = false;
        onOutcome();
      }
      await sleep(reconnectPauseMs(this.#options.host, failures), signal);
    }
  }

  async #follow(onOutcome: () => void): Promise<void> {
    const { client, host, book, reporter, reconciler, onCaughtUp } = this.#options;
    const { disputed = [] } = await reporter.report();
    const { restoredAt } = reporter;

    this.#connection = new AbortController();
    const signal = AbortSignal.any([this.#connection.signal, this.#stopped.signal]);
    const known = book.digests.slice(0, MAX_KNOWN);
    // The feed begins with the whole state. Its messages are collected here until they are complete; later ones are changes.
    let first: HostFeedMessage[] | undefined = [];
    try {
      for await (const message of client.hosts.resumeFeed(host, known, signal)) {
        if (!first) {
          book.changeNames(message.names);
          for (const view of message.vms) void reconciler.reconcile(view.vm.vm_id, view);
          continue;
        }

        first.push(message);
        if (!message.complete) continue;
        book.replaceNames(
          first.flatMap(({ names }) => names),
          confirmedOf(known, first),
        );
        await this.#catchUp(first, restoredAt, disputed);
        first = undefined;
        onCaughtUp();
        onOutcome();
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Reconciles all VMs after connecting. @param messages the first messages of the feed, which together hold its complete state */
  async #catchUp(
    messages: readonly HostFeedMessage[],
    restoredAt: string | undefined,
    disputed: readonly DisputedAddress[],
  ): Promise<void> {
    const { book, records, reporter, reconciler, client, log } = this.#options;
    if (!this.#isConnected) log.info(`Connected to ${client.server}`);
    this.#isConnected = true;
    this.#problem = undefined;
    const views = new Map(messages.flatMap(({ vms }) => vms).map((view) => [foldVm(view.vm.vm_id), view]));
    const ids = new Set([...records.all.map(({ id }) => id), ...views.keys()]);
    await Promise.all([...ids].map((id) => reconciler.reconcile(id, views.get(id))));
    const unread = book.isComplete ? undefined : [...views.keys()].find((id) => reconciler.isUnread(id));
    if (unread !== undefined) throw new Error(`Cannot read VM ${unread} from ${client.server}`);
    if (!book.isComplete) await this.#recall(disputed);
    book.complete();
    this.#checkedAfter = restoredAt;
    await Promise.all([book.save(), ...book.segments.map(({ keeper }) => keeper.start())]);
    // Report again, because the response shows whether a network changed between the first report and the start of the feed.
    await reporter.report();
  }

  /** After the loss of the cache, only the service knows this host's disputes. Guests may still have those addresses. */
  async #recall(disputed: readonly DisputedAddress[]): Promise<void> {
    const { records, reconciler } = this.#options;
    for (const { vm_id, vrf = DEFAULT_VRF, ip, mac } of disputed) {
      await records.lock(vm_id, (record) => records.put(withPossibleLease(record, { vrf, ip, mac })));
      await reconciler.reconcile(vm_id);
    }
  }
}

/** Returns the digests of the blocks of names that the service confirms as current. */
function confirmedOf(known: readonly string[], messages: readonly HostFeedMessage[]): Set<string> {
  const confirmed = new Set(known);
  for (const digest of messages.find(({ stale }) => stale)?.stale ?? known) confirmed.delete(digest);
  return confirmed;
}
