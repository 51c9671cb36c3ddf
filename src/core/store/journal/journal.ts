import type { FileHandle } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PoolError } from '../../../base/errors.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { Backlog } from '../backlog.ts';
import { Delivery, type Deliver } from '../delivered.ts';
import type { OnBatch } from '../batches.ts';
import type { OpenDoubts, Store, StoreHealth } from '../store.ts';
import type { DomainEvent } from '../reducers.ts';
import { Replay } from '../replay.ts';
import type { History } from '../history.ts';
import { Compaction, type CompactionOptions } from './compaction.ts';
import { replayFolder, storeCorrections } from './corrections.ts';
import { encodeCommit, type EncodedCommit } from './codec/encoded-commit.ts';
import { FORMAT_VERSION } from './codec/format.ts';
import { deleteUnfinished, ioError, makeFolder, syncDataFolder } from './folder.ts';
import { JournalHistory } from './history/history.ts';
import type { Committed } from './history/indexes.ts';
import { noteStop } from './last-stop.ts';
import { LoadProgress } from './load-progress.ts';
import { LOCKING } from './file.ts';
import { isSigned, lockDataFolder, signLock } from './lock.ts';
import { JournalLog, type LogCommit } from './log.ts';
import { journalUnavailable, lostJournalError, openError, refuseEmpty, unregisteredError } from './refusals.ts';
import { endCrash } from './torn.ts';

/*
 * This folder is the store for a single server, which keeps its data in one folder on disk (folder.ts lists the files). A commit goes from
 * `Journal` (below) to `JournalLog` (log.ts), which encodes it with codec/ and appends it with `AppendFile` (file.ts). At startup,
 * recover.ts loads the newest snapshot and then reads the later journals with scan.ts, which tells a write torn by a crash from real
 * damage.
 *
 * `Compaction` starts a new generation, which is a snapshot and the journal that follows it. history/ keeps, indexes, and searches the
 * older journals. offline.ts is the entry point for the commands that verify, repair, or read a folder while no server is running.
 */

export interface JournalOptions extends CompactionOptions {
  /** Refuse a folder without a journal: an unmounted volume must not look like an empty pool. */
  readonly requireExisting: boolean;
  /** How long to wait while another process uses the folder. */
  readonly lockWaitMs?: number;
  /** Called after the replay and before anything in the folder changes. Throws to refuse the folder. */
  readonly accept: () => void;
  /** Called when the contents of the disk are unknown. No further commit is acknowledged, and the process must exit. */
  readonly fatal: (error: PoolError) => void;
  readonly onBatch?: OnBatch | undefined;
}

interface Commit extends LogCommit {
  readonly resolve: () => void;
  readonly reject: (error: PoolError) => void;
}

type State = 'closed' | 'open' | 'full' | 'displaced' | 'dead';

const REASONS: Readonly<Record<State, string>> = {
  open: 'ok',
  full: 'the disk is full',
  displaced:
    'the journal was deleted, moved, or replaced while ippool was running. Do not restart ippool before you have saved its state ' +
    'with: ippool backup FILE. If the disk with the real data was only mounted late, do not restore that backup. See docs/operate/data-folder.md',
  dead: 'the disk failed',
  closed: 'not open',
};
const PROBE_MS = 1000;
/** Once a batch has this many commits, it is written without waiting for more. */
const FULL_BATCH = 32;

/**
 * A store on one machine: an append-only journal with group commit, and snapshots that keep it short.
 *
 * One batch is written at a time. All commits that arrive meanwhile form the next batch and share its sync. There is no
 * timer to wait for, and a commit to an idle journal is written at the end of the current turn of the event loop.
 *
 * Linux lets a process write to a file that has been deleted or replaced, so the path is checked before each batch, and every second.
 * A journal that is no longer in its place refuses commits. The process keeps running, because it may have the only copy of the state.
 */
export class Journal implements Store {
  readonly #options: JournalOptions;
  #state: State = 'closed';
  #deliver: Deliver = () => undefined;
  #lock: FileHandle | undefined;
  /** The loading progress, set only while the folder is being read. */
  #loading: LoadProgress | undefined;
  #log: JournalLog | undefined;
  #compaction: Compaction | undefined;
  /**
   * The end of the data that searches may read. It lags behind acknowledged commits while the backlog is pending, so searches wait for the
   * backlog first.
   */
  #committed: Committed | undefined;
  readonly history: History;
  readonly backlog = new Backlog();
  doubts: OpenDoubts = 'all';
  /** See {@link prepare}. */
  readonly #encoded = new WeakMap<readonly DomainEvent[], EncodedCommit>();
  #pending: Commit[] = [];
  /** The running task, which has exclusive use of the log. */
  #running: Promise<void> | undefined;
  #probe: NodeJS.Timeout | undefined;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.history = new JournalHistory(options.dir, async () => {
      await this.backlog.pending; // a search must find every commit that has been acknowledged
      if (!this.hasHistory()) throw new PoolError('store_unavailable', `Cannot read the history: ${REASONS.displaced}`);
      return this.#committed;
    });
  }

  async open(deliver: Deliver): Promise<void> {
    const { dir, requireExisting, lockWaitMs } = this.#options;
    this.#deliver = deliver;

    if (requireExisting) {
      await refuseEmpty(
        dir,
        'To begin with an empty pool, start the server once with its setting require-existing off',
      );
    }
    await makeFolder(dir);
    const lock = await lockDataFolder(dir, LOCKING, lockWaitMs);

    try {
      await this.#load(lock);
      this.#lock = lock;
      this.#state = 'open';
      this.#probe = setInterval(() => this.#probeIfIdle(), PROBE_MS).unref();
    } catch (error) {
      await lock.close();
      throw openError(dir, error);
    }
  }

  async prepare(events: readonly DomainEvent[]): Promise<void> {
    this.#encoded.set(events, await new TimeSlicer().run(encodeCommit(events)));
  }

  commit(events: readonly DomainEvent[]): Promise<void> {
    if (this.#state === 'closed' || this.#state === 'dead') {
      return Promise.reject(journalUnavailable(REASONS[this.#state]));
    }

    const { reducers } = this.#options;
    for (const { type } of events) if (!reducers.hasType(type)) return Promise.reject(unregisteredError(type));

    return new Promise((resolve, reject) => {
      this.#pending.push({ events, encoded: this.#encoded.get(events), resolve, reject });
      this.#encoded.delete(events); // the feed keeps the events for a while
      // Write at the end of this turn of the event loop, so that all requests of the turn share one sync.
      if (this.#pending.length === 1) setImmediate(() => this.#run(() => this.#drain()));
    });
  }

  barrier(): Promise<void> {
    return Promise.resolve(); // there is no other writer: everything committed has been delivered
  }

  health(): StoreHealth {
    const health = { writable: this.#state === 'open', reason: REASONS[this.#state] };
    return this.#loading ? { ...health, progress: this.#loading } : health;
  }

  hasHistory(): boolean {
    if (!this.#running) this.#checkPlace();
    return this.#state !== 'displaced';
  }

  async close(): Promise<void> {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    clearInterval(this.#probe);

    this.#run(() => this.#drain());
    while (this.#running) await this.#running;
    await this.backlog.pending;

    await this.#compaction?.abort();
    await using lock = this.#lock;
    if (lock && this.#log?.isInPlace()) await noteStop(lock, this.#options.dir, this.#log.seq, this.doubts);
    await this.#log?.close();
  }

  async #load(lock: FileHandle): Promise<void> {
    const { dir, reducers, accept, now, log } = this.#options;
    const started = now();

    const replay = new Replay(reducers, (event, seq = 0) => this.#deliver(new Delivery(seq, 'replay', [event])));
    this.#loading = new LoadProgress((facts, message) => log('info', { dir, ...facts }, message), now);
    const found = await replayFolder(dir, replay, this.#loading).finally(() => (this.#loading = undefined));

    if (!found.last && (await isSigned(lock))) throw lostJournalError(dir);
    accept();
    this.doubts = found.doubts;

    await deleteUnfinished(dir, found.contents);
    if (found.last && found.last.length > found.last.end) await endCrash(found.last, this.#options);

    const time = new Date(now()).toISOString();
    this.#log = found.last ? await JournalLog.resume(found.last) : await JournalLog.create(dir, 0, 0, time);
    await syncDataFolder(dir);
    await signLock(lock, process.pid);

    this.#compaction = new Compaction(this.#options, found, (error) => this.#die(error));
    if (found.last && found.last.v < FORMAT_VERSION) {
      // If the replay found contradictions, write no snapshot yet. Their corrections are stored only below, and after a crash in between,
      // the snapshot would hide the contradictions from the next start.
      this.#log = await (replay.tolerated.length === 0
        ? this.#compaction.renew(this.#log, found.last)
        : this.#compaction.renewWithoutSnapshot(this.#log, found.last));
      log('info', { dir, from: found.last.v, to: FORMAT_VERSION }, 'converted the journal to a newer format');
    }
    await storeCorrections(replay, this.#log, this.#options);

    this.#committed = endOf(this.#log);
    this.#compaction.tidy();

    const message = found.last
      ? 'journal opened'
      : `created a new data folder at ${dir}. If you expected existing data, check --data`;
    log('info', { dir, records: this.#log.seq, ms: now() - started }, message);
  }

  /** Runs one piece of work at a time; commits that arrive meanwhile start when it ends. */
  #run(work: () => Promise<void>): void {
    this.#running ??= this.#runAlone(work);
  }

  async #runAlone(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } finally {
      this.#running = undefined;
      if (this.#pending.length > 0) this.#run(() => this.#drain());
    }
  }

  async #drain(): Promise<void> {
    while (this.#pending.length > 0 && this.#log && this.#state !== 'dead') {
      const batch = this.#pending;
      this.#pending = [];
      await this.#write(this.#log, batch);
      if (this.#isCompactionDue) await this.#rotate();
      if (this.#pending.length > 0) await this.#gather();
    }
  }

  /**
   * Lets the next batch grow for as long as each turn of the event loop adds to it. Node accepts only one connection in a turn, so
   * callers that connect for each request would otherwise get nearly a sync each, which costs as much CPU as the request itself.
   */
  async #gather(): Promise<void> {
    for (let before = 0; before < this.#pending.length && this.#pending.length < FULL_BATCH;) {
      before = this.#pending.length;
      await nextTurn();
    }
  }

  /** Compaction waits for the backlog to drain, because until then the state in memory lags behind the journal. */
  get #isCompactionDue(): boolean {
    if (this.#state !== 'open' || this.backlog.pending || !this.#log) return false;
    return this.#compaction?.isDue(this.#log) ?? false;
  }

  async #write(log: JournalLog, batch: readonly Commit[]): Promise<void> {
    if (!this.#checkPlace()) {
      for (const { reject } of batch) reject(journalUnavailable(REASONS.displaced));
      return;
    }

    let { seq } = log;
    try {
      const written = log.append(batch, this.backlog);
      this.#options.onBatch?.(batch.length, written);
      await written;
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'storage_full') {
        this.#die(error);
        return;
      }
      this.#full(error);
      for (const { reject } of batch) reject(error);
      return;
    }

    this.#hasRoom();
    for (const { events, resolve } of batch) {
      seq += events.length;
      this.#deliver(new Delivery(seq, 'own', events));
      resolve();
    }

    const { bytes } = log;
    this.backlog.after(() => {
      const before = this.#committed;
      // Avoid a spread that overrides a property: V8 takes a slow path for it, and this code runs after every sync.
      if (before) this.#committed = { base: before.base, bytes, places: before.places };
    });
    void this.backlog.pending?.then(() => {
      if (this.#isCompactionDue) this.#run(() => this.#rotate());
    });
  }

  async #rotate(): Promise<void> {
    const compaction = this.#compaction;
    const log = this.#log;
    if (!compaction || !log || !this.#checkPlace()) return;
    try {
      this.#log = await compaction.rotate(log);
      this.#committed = endOf(this.#log, log);
    } catch (error) {
      this.#die(error);
    }
  }

  #full(error: PoolError): void {
    if (this.#state === 'open') {
      this.#state = 'full';
      this.#options.log('warn', error.details, 'the disk is full: refusing changes, serving reads');
    }
  }

  /**
   * Checks that the journal file is still at its path, so that a restart would read new writes, and updates `#state`. Do not call it during
   * a write.
   */
  #checkPlace(): boolean {
    const { dir, log } = this.#options;
    const isInPlace = this.#log?.isInPlace() ?? false;
    if (isInPlace && this.#state === 'displaced') {
      this.#state = 'open';
      log('info', { dir }, 'the journal is back in its place: accepting changes');
    } else if (!isInPlace && (this.#state === 'open' || this.#state === 'full')) {
      this.#state = 'displaced';
      log('error', { dir }, `refusing changes: ${REASONS.displaced}`);
    }
    return isInPlace;
  }

  /**
   * Checks whether the journal is still in place, and whether a full disk has room again. Commits also check this, but none may arrive,
   * because a load balancer sends no requests to a server that is not ready.
   */
  #probeIfIdle(): void {
    if (this.#running) return;
    this.#checkPlace();
    if (this.#state === 'full') this.#run(() => this.#probeRoom());
  }

  async #probeRoom(): Promise<void> {
    try {
      if (await this.#log?.hasRoom()) this.#hasRoom();
    } catch (error) {
      this.#die(error);
    }
  }

  #hasRoom(): void {
    if (this.#state !== 'full') return;
    this.#state = 'open';
    this.#options.log('info', {}, 'the disk has space again: accepting changes');
  }

  /** Stops the journal at the first disk error. After a failed sync, the kernel may drop the dirty pages and let the next sync succeed. */
  #die(cause: unknown): void {
    this.#state = 'dead';
    // Reject the queued commits, which were never written. Those of the failed batch stay unsettled, because their outcome is unknown.
    const waiting = this.#pending;
    this.#pending = [];
    for (const { reject } of waiting) reject(journalUnavailable(REASONS.dead));
    this.#options.fatal(cause instanceof PoolError ? cause : ioError(`write to ${this.#options.dir}`, cause));
  }
}

/** @param before the previous journal, if this process created the current one */
function endOf(log: JournalLog, before = log): Committed {
  const places = new Map([before, log].map((each) => [each.base, each.places]));
  return { base: log.base, bytes: log.bytes, places };
}
