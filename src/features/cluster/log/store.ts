import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import { TIME_LIMITS } from '../../../base/timing/time-limits.ts';
import type { Deliver } from '../../../core/store/delivered.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { History } from '../../../core/store/history.ts';
import type { ReplicatedStore } from '../replicated-store.ts';
import type { StoreHealth } from '../../../core/store/store.ts';
import { storeUnavailable } from '../../../core/store/unavailable.ts';
import { ConsistencyChecker } from './consistency-checker.ts';
import type { Document, DocumentView } from './engine.ts';
import { Fence, FenceLost } from './fence.ts';
import { LogFollower } from './follower.ts';
import { FORMAT, OLDEST_WRITTEN, segmentText } from './format.ts';
import { LogHistory } from './history.ts';
import { Compactor } from './compactor.ts';
import { applyAll, applyParts, readAll, readParts } from './load.ts';
import { numberAfterPrefix, numbered, RECORD, ROLLBACK, SEGMENT } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import { unitOf } from './record.ts';
import { retryAtStart } from './retry.ts';
import { Registration } from './registration.ts';
import { Replica } from './replica.ts';
import { RollbackReports } from './rollbacks.ts';
import { LogWriter } from './writer.ts';
import { sleep, within } from '../../../base/timing/retry.ts';

/*
 * This folder is the store for a cluster. It keeps a shared log in any database that implements `Engine` (engine.ts), a small key-value
 * interface whose entries are called documents (names.ts lists them). Each commit is stored as a unit: its events and their claims. A
 * record (record.ts) is one document with the units that a node appended together.
 *
 * `LogStore` (below) connects the parts. `LogWriter` appends records, guarded by the `Fence`, whose unique token is called its word.
 * `LogFollower` watches the log, and `Replica` tests each unit with rule.ts and applies those that pass. `Compactor` turns finished
 * segments into archives and snapshots, which load.ts reads at startup and history.ts searches. Through `Registration`, the nodes exchange
 * their clocks, formats, and digests. rollbacks.ts deals with a database that has gone back.
 */

const HEARTBEAT_MS = 1000;
/** How often a read-only node polls its standby database for a revision that a client has already seen. */
const BEHIND_MS = 50;
const ASLEEP = 'this node was disconnected for longer than the history is kept: restart it';
const OUTVOTED = "this node's state differs from that of most other nodes: restart it to load their state";
/** The errors that a rollback can cause. A node may notice it first by its fence, which has gone back too. */
const AFTER_ROLLBACK: ReadonlySet<ErrorCode> = new Set(['store_unavailable', 'data_locked']);
const READS_ONLY = 'this node is read-only: send changes to another node';
const DISPUTED = "two nodes have different states: restart the node whose state is wrong, so that it loads the other's";

/**
 * A store that several nodes share through a log of records. Every node decides on its own replica, and a commit takes effect if its claims
 * hold at the position where it lands in the log.
 *
 *     commit ──► writer ──► engine orders the records ──► follower ──► replica: admit, apply ──► the commit resolves
 *                                      ▲
 *                      other nodes ────┘
 */
export class LogStore implements ReplicatedStore {
  readonly #options: LogStoreOptions;
  readonly #timeoutMs: number;
  readonly #oldestFormat: number;
  readonly #fence: Fence;
  readonly #replica: Replica;
  readonly #follower: LogFollower;
  readonly #writer: LogWriter;
  readonly #compactor: Compactor;
  readonly #registration: Registration;
  readonly #consistency: ConsistencyChecker;
  readonly history: History;
  readonly rollbacks: RollbackReports;
  readonly isShared = true;
  #state: 'closed' | 'open' | 'dead' = 'closed';
  #deliver: Deliver = () => undefined;
  #heartbeat: NodeJS.Timeout | undefined;
  #isDisputed = false;
  #hasMissedBarrier = false;
  #closing: Promise<void> | undefined;
  /** Set while the node checks for lost changes before it exits. */
  #dying: Promise<void> | undefined;

  constructor(options: LogStoreOptions) {
    const { engine, node, reducers, word, format = FORMAT, timeLimits = TIME_LIMITS } = options;
    this.#options = options;
    this.#timeoutMs = timeLimits.commitMs;
    this.#oldestFormat = Math.min(OLDEST_WRITTEN, format);
    const common = { ...options, timeLimits, fatal: (error: PoolError): void => this.#die(error) };

    this.#consistency = new ConsistencyChecker(() => this.#registration.endings);
    this.#fence = new Fence(engine, node, word);
    this.#replica = new Replica({
      ...common,
      deliver: (delivered) => this.#deliver(delivered),
      format,
      own: (record) => this.#writer.take(record),
      ended: (ending) => this.#consistency.add(ending),
    });

    this.#follower = new LogFollower({
      ...common,
      deliver: (document) => this.#receive(document),
      newest: () => this.#replica.segments.at(-1)?.newest,
      readOn: () => this.#readOn(),
    });

    this.#writer = new LogWriter({
      ...common,
      fence: this.#fence,
      replica: this.#replica,
      reached: (position) => this.#follower.reached(position),
      following: () => this.#follower.following(),
      catchUp: () => this.#follower.catchUp(),
    });

    this.#registration = new Registration({
      ...common,
      format,
      oldestFormat: this.#oldestFormat,
      ending: () => this.#consistency.last,
    });
    this.#compactor = new Compactor({
      ...common,
      fence: this.#fence,
      replica: this.#replica,
      snapshot: () => reducers.snapshot(),
      commonFormat: () => this.#registration.commonFormat,
      isConfirmed: (segment) => this.#consistency.confirms(segment),
      slowest: () => this.#registration.slowest,
    });
    this.history = new LogHistory(engine, this.#replica);
    this.rollbacks = new RollbackReports(options, this.#replica);
  }

  get revision(): number {
    return this.#follower.position;
  }

  get sharedFormat(): number {
    return this.#replica.format;
  }

  get hasUnrecordedLoss(): boolean {
    return this.rollbacks.isPending;
  }

  get replicas(): ReplicatedStore['replicas'] {
    return this.#consistency.replicas;
  }

  get isRegistered(): boolean {
    return this.#registration.isListed;
  }

  /** A barrier must have failed too, because the store also seems silent after a pause of this process. */
  get isCutOff(): boolean {
    return this.#hasMissedBarrier && this.#isSilent;
  }

  get #isSilent(): boolean {
    return this.#options.clock() - this.#follower.heard > this.#timeoutMs;
  }

  get time(): number {
    return this.#registration.time;
  }

  async open(deliver: Deliver): Promise<void> {
    const { engine, clock, log, readsOnly = false } = this.#options;
    this.#deliver = deliver;
    const started = clock();

    await retryAtStart(this.#options, () => engine.open(readsOnly));
    if (!readsOnly) {
      await retryAtStart(this.#options, () => this.#registration.alone());
      await retryAtStart(this.#options, () => this.#registration.withoutOlderNodes());
      await retryAtStart(this.#options, () => this.#fence.take());
    }
    await retryAtStart(this.#options, () => this.#registration.poll());
    if (!readsOnly) await retryAtStart(this.#options, () => this.#beginLog());

    const { position, stored } = await retryAtStart(this.#options, async () => {
      const view = await engine.view();
      await this.#findReports(view);
      return { position: view.position, stored: await readAll(view) };
    });
    await applyAll(stored, this.#replica, deliver);
    this.#follower.open(position);
    await retryAtStart(this.#options, () => this.#registration.confirmTime());
    if (!readsOnly) await retryAtStart(this.#options, () => this.#fence.confirm()); // another process may have taken the fence meanwhile

    this.#state = 'open';
    await (readsOnly ? this.#compactor.close() : retryAtStart(this.#options, () => this.#compactor.open()));
    if (!readsOnly) await retryAtStart(this.#options, () => this.#raiseFormat());
    this.#heartbeat = setInterval(() => this.#beat(), HEARTBEAT_MS).unref();
    log('info', { revision: position, ms: Math.round(clock() - started) }, 'the state of the cluster is loaded');
  }

  async commit(events: readonly DomainEvent[]): Promise<void> {
    if (this.#state !== 'open') throw storeUnavailable('this node is starting or has stopped');
    if (this.#options.readsOnly) throw storeUnavailable(READS_ONLY);
    if (this.#isDisputed) throw storeUnavailable(DISPUTED);
    const { formatOfEvent, format = FORMAT } = this.#options;
    const shared = this.#replica.format;
    if (shared < format && events.some((event) => (formatOfEvent?.(event) ?? 1) > shared)) {
      throw storeUnavailable('some nodes run an older version that does not support this kind of change: upgrade them');
    }
    await this.#writer.commit(unitOf(events, this.#options.reducers, this.#replica.position));
  }

  outcomesKnown(): Promise<void> {
    return this.#writer.outcomesKnown();
  }

  async barrier(): Promise<void> {
    if (this.#state !== 'open') throw storeUnavailable('this node is starting or has stopped');
    const late = (): never => {
      throw storeUnavailable('no response in time');
    };
    try {
      await within(this.#timeoutMs, () => this.#follower.catchUp(), late);
      this.#hasMissedBarrier = false;
    } catch (error) {
      this.#hasMissedBarrier = true;
      throw error;
    }
  }

  async reached(revision: number): Promise<void> {
    const { clock, readsOnly = false } = this.#options;
    for (const began = clock(); revision > this.#follower.position;) {
      await this.barrier();
      if (!readsOnly) return; // one barrier is enough: a client can only know a revision that was already written
      if (clock() - began > this.#timeoutMs) {
        throw storeUnavailable('the standby has not yet caught up to the requested revision');
      }
      await sleep(BEHIND_MS);
    }
  }

  health(): StoreHealth {
    if (this.#state === 'closed') return { writable: false, reason: 'not open' };
    const reason = this.#options.readsOnly ? READS_ONLY : this.#isDisputed ? DISPUTED : this.#writer.trouble;
    if (reason !== undefined) return { writable: false, reason };
    return this.#isSilent
      ? { writable: false, reason: 'the store does not respond' }
      : { writable: true, reason: 'ok' };
  }

  register(facts: () => object): Promise<void> {
    return within(
      this.#timeoutMs,
      () => this.#registration.open(facts),
      () => undefined,
    );
  }

  async close(): Promise<void> {
    this.#state = 'closed';
    this.#closing ??= this.#close();
    await this.#closing;
  }

  async #close(): Promise<void> {
    clearInterval(this.#heartbeat);
    await this.#dying;
    await this.#writer.close();
    await this.#compactor.close();
    await this.#registration.close();
    this.#follower.close();
    await this.#options.engine.close();
  }

  async #beginLog(): Promise<void> {
    const { engine, format = FORMAT } = this.#options;
    if ((await (await engine.view()).list(SEGMENT)).length > 0) return; // segment 1 may have expired, so look for any segment
    const first = numbered(SEGMENT, 1);
    await engine.change({
      when: [[first, undefined]],
      put: [[first, segmentText(this.#fence.word, format)]],
    });
  }

  /** Brings an older log to a format in which this version writes. */
  async #raiseFormat(): Promise<void> {
    while (this.#state === 'open' && this.#replica.format < this.#oldestFormat) {
      await this.#compactor.beginNextSegment();
      await this.#follower.catchUp();
    }
  }

  #receive(document: Document): void {
    const { name, value } = document;
    try {
      if (name.startsWith(RECORD)) {
        const isOwn = this.#replica.record(document);
        this.#compactor.recorded(isOwn);
      } else if (name.startsWith(SEGMENT)) {
        const number = numberAfterPrefix(SEGMENT, name);
        if (number !== this.#replica.number + 1) throw storeUnavailable('the log was reinitialized: restart this node');
        this.#replica.begin(number, document);
        this.#compactor.began(document);
      } else if (name.startsWith(ROLLBACK)) {
        this.rollbacks.see(document);
      } else if (name === this.#fence.name && !this.#fence.isOwn(value.toString())) {
        this.#writer.die(new FenceLost(document));
      }
    } catch (error) {
      const isKnown = error instanceof PoolError;
      this.#die(isKnown ? error : new PoolError('internal', 'A record could not be applied', {}, error));
    }
  }

  async #readOn(): Promise<number> {
    const view = await this.#options.engine.view();
    const from = this.#follower.position;
    const { number } = this.#replica;
    if (!(await view.get(numbered(SEGMENT, number)))) throw storeUnavailable(ASLEEP);
    await this.#findReports(view);
    const isBlind = await applyParts(await readParts(view, number), this.#replica);
    if (isBlind) this.#writer.loseTrack();
    this.#options.log('info', { from, to: view.position }, 'the log was compacted: caught up');
    return view.position;
  }

  async #findReports(view: DocumentView): Promise<void> {
    for (const report of await view.list(ROLLBACK)) this.rollbacks.see(report);
  }

  #beat(): void {
    this.barrier().catch(() => undefined); // health() reports it
    void this.#writer.probe();
    this.#compactor.review();
    const dispute = this.#consistency.dispute;
    this.#isDisputed = dispute !== undefined;
    if (dispute === 'by most') this.#die(storeUnavailable(OUTVOTED));
  }

  #die(error: PoolError): void {
    if (this.#state === 'dead' || this.#dying) return;
    const { fatal, readsOnly = false } = this.#options;
    const mustCheck = this.#state === 'open' && !readsOnly && AFTER_ROLLBACK.has(error.code);

    this.#state = 'dead';
    clearInterval(this.#heartbeat);
    this.#writer.stop();
    this.#follower.close();
    if (!mustCheck) {
      fatal(error);
      return;
    }

    this.#registration.stop();
    void this.#compactor.close();
    this.#dying = this.rollbacks.leave(() => this.#state === 'closed').then(() => fatal(error));
  }
}
