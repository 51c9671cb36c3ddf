import { PoolError } from '../../../base/errors.ts';
import type { TimeLimits } from '../../../base/timing/time-limits.ts';
import { storeUnavailable } from '../../../core/store/unavailable.ts';
import { Commit } from './commit.ts';
import { EngineError } from './engine.ts';
import { type Fence, FenceLost } from './fence.ts';
import { numbered, RECORD, SEGMENT } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import { type CommitUnit, encodeLogRecord, MAX_UNITS, RECORD_BYTES } from './record.ts';
import type { Replica } from './replica.ts';
import { sleep, waitWhile } from '../../../base/timing/retry.ts';

const EXPIRE_MS = 250;
const RETRY_MS = 200;
/** After a record with fewer commits than this, the writer does not wait to gather the next batch. */
const FEW = 4;
const GATHER_MS = 3;

export interface WriterOptions extends Pick<LogStoreOptions, 'engine' | 'fatal' | 'clock' | 'log' | 'onBatch'> {
  readonly timeLimits: TimeLimits;
  readonly fence: Fence;
  readonly replica: Pick<Replica, 'number' | 'accepts'>;
  /** Waits until a position, and everything before it, has been delivered. */
  readonly reached: (position: number) => Promise<void>;
  /** Waits until the watch is running, so that no record is written to a store that was restored from a backup before that is detected. */
  readonly following: () => Promise<void>;
  /** Waits until everything that is written now has been delivered. */
  readonly catchUp: () => Promise<void>;
}

/**
 * Appends commits to the log. Only one append runs at a time, and the commits that arrive meanwhile share the next record.
 *
 * A commit counts as successful only when its record is delivered and its claims hold. No record is ever sent twice. If the outcome of an
 * append is unknown, the node moves its fence so that the record can no longer arrive, and waits until that move is delivered.
 */
export class LogWriter {
  readonly #options: WriterOptions;
  #queue: Commit[] = [];
  /** The commits of the records that have been sent but not delivered yet, by record name. */
  readonly #sent = new Map<string, readonly Commit[]>();
  #running: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #trouble: string | undefined;
  #isClosed = false;
  #records = 0;

  constructor(options: WriterOptions) {
    this.#options = options;
  }

  /** The reason why writes currently fail, or undefined if they work. */
  get trouble(): string | undefined {
    return this.#trouble;
  }

  /** @throws PoolError `conflict`, `commit_too_large`, `storage_full`, `store_unavailable` */
  commit(unit: CommitUnit): Promise<void> {
    const commit = new Commit(unit, this.#options.clock());
    this.#queue.push(commit);
    this.#timer ??= setInterval(() => this.#expire(), EXPIRE_MS).unref();
    // Send at the end of this turn of the event loop, so that all requests of the turn share a record.
    if (this.#queue.length === 1) setImmediate(() => this.#run());
    return commit.settled;
  }

  /** Removes and returns the pending commits of a record, or undefined if this process is not waiting for that record. */
  take(record: string): readonly Commit[] | undefined {
    const commits = this.#sent.get(record);
    this.#sent.delete(record);
    return commits;
  }

  /** Rejects all sent commits. Called when this node has missed records, and so can never learn the outcome of those commits. */
  loseTrack(): void {
    for (const name of [...this.#sent.keys()]) {
      this.#drop(name, storeUnavailable('this node missed records while it was disconnected'));
    }
  }

  /** Resolves when the commits that have timed out after they were sent have been delivered, or can no longer be. */
  outcomesKnown(): Promise<void> {
    const inDoubt = [...this.#sent].filter(([, commits]) => commits.some(({ isSettled }) => isSettled));
    return waitWhile(() => !this.#isClosed && inDoubt.some(([name]) => this.#sent.has(name)), Infinity, RETRY_MS);
  }

  /** Finds out whether writing works again. */
  async probe(): Promise<void> {
    if (this.#trouble === undefined || this.#running) return;
    try {
      await this.#options.fence.confirm();
      this.#recovered();
    } catch (error) {
      if (error instanceof FenceLost) this.die(error);
    }
  }

  /** Sends the queued commits, and resolves when all pending commits have succeeded or failed. */
  async close(): Promise<void> {
    if (this.#queue.length > 0) this.#run();
    await Promise.allSettled(this.#open().map(({ settled }) => settled));
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  /** Stops writing, and rejects all pending commits. */
  stop(): void {
    this.#isClosed = true;
    this.#trouble = 'this node is shutting down';
    for (const commit of this.#open()) commit.reject(storeUnavailable(this.#trouble));
  }

  die(error: FenceLost): void {
    if (!this.#isClosed) this.#options.fatal(error);
  }

  #run(): void {
    if (this.#isClosed) return;
    this.#running ??= this.#drain().finally(() => {
      this.#running = undefined;
      if (this.#queue.length > 0) this.#run();
    });
  }

  async #drain(): Promise<void> {
    while (this.#queue.length > 0) {
      await this.#options.following();
      if (this.#isClosed) return;
      const batch = this.#takeBatch();
      if (batch.length > 0) await this.#send(batch);
      if (batch.length >= FEW) await this.#gather(batch);
    }
  }

  #takeBatch(): Commit[] {
    const batch: Commit[] = [];
    let bytes = 0;
    let taken = 0;
    for (const commit of this.#queue) {
      bytes += commit.text.length;
      if (batch.length >= MAX_UNITS || (batch.length > 0 && bytes > RECORD_BYTES)) break;
      taken++;
      if (commit.isSettled) continue;
      if (this.#options.replica.accepts(commit.unit)) batch.push(commit);
      else commit.reject(); // a new segment has begun since the decision
    }
    this.#queue = this.#queue.slice(taken);
    return batch;
  }

  /**
   * Waits briefly for more commits, because the clients of the previous record usually send their next request soon. This makes records
   * twice as large, and halves the store's work.
   */
  async #gather(last: readonly Commit[]): Promise<void> {
    await Promise.allSettled(last.map(({ settled }) => settled));
    for (let ms = 0; ms < GATHER_MS && this.#queue.length < last.length; ms++) await sleep(1);
  }

  async #send(batch: readonly Commit[]): Promise<void> {
    const { engine, fence, replica, catchUp, onBatch } = this.#options;
    const { number } = replica;
    const name = `${numbered(RECORD, number)}/${fence.place}/${++this.#records}`;
    this.#sent.set(name, batch);
    try {
      const appended = engine.append({
        name,
        value: encodeLogRecord(batch.map(({ text }) => text)),
        units: batch.map(({ unit }) => unit),
        fence: [fence.name, fence.word],
        next: numbered(SEGMENT, number + 1),
      });
      onBatch?.(batch.length, appended);
      const outcome = await appended;
      if (outcome === 'fenced') await fence.confirm(); // throws FenceLost with the reason
      this.#recovered();
      if (outcome === 'appended') return;
      await catchUp();
      this.#drop(name);
    } catch (error) {
      await this.#failed(name, error as Error);
    }
  }

  /** Resends the commits of a refused record one by one, because a database with its own constraints may object to only one of them. */
  async #sendEach(name: string): Promise<void> {
    for (const commit of this.take(name) ?? []) if (!commit.isSettled) await this.#send([commit]);
  }

  async #failed(name: string, error: Error): Promise<void> {
    this.#troubled(error);
    const isDecided = error instanceof EngineError && error.failure !== 'unknown';
    try {
      // If the store gave a definite error, catch up before rejecting, because a full store may have applied the change anyway.
      if (!isDecided) throw error;
      await this.#options.catchUp();
      if (error.failure === 'refused' && (this.#sent.get(name)?.length ?? 0) > 1) await this.#sendEach(name);
      else this.#drop(name, error.failure === 'full' ? storageFullError(error) : error);
    } catch {
      await this.#fenceOff(name);
    }
  }

  async #fenceOff(name: string): Promise<void> {
    const { fence, reached, log } = this.#options;
    log('warn', { record: name }, 'the outcome of a write is unknown: moving the fence');
    const word = fence.nextWord();
    while (!this.#isClosed) {
      try {
        await reached(await fence.move(word));
        this.#recovered();
        this.#drop(name);
        return;
      } catch (error) {
        if (error instanceof FenceLost) this.die(error);
        else this.#troubled(error as Error);
        await sleep(RETRY_MS);
      }
    }
  }

  /** Rejects the commits of a record that is still undelivered. Call it only once the record can no longer be delivered. */
  #drop(name: string, error?: PoolError): void {
    for (const commit of this.take(name) ?? []) commit.reject(error);
  }

  #open(): Commit[] {
    return [...this.#queue, ...[...this.#sent.values()].flat()].filter(({ isSettled }) => !isSettled);
  }

  /** Rejects commits that have reached their time limit. A commit that was already sent may still take effect and be delivered. */
  #expire(): void {
    const open = this.#open();
    const before = this.#options.clock() - this.#options.timeLimits.commitMs;
    for (const commit of open) {
      if (commit.since <= before) commit.reject(storeUnavailable(this.#trouble ?? 'no response in time'));
    }
    if (open.length > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #troubled(error: Error): void {
    if (this.#trouble === undefined) this.#options.log('warn', { err: error }, `changes are refused: ${error.message}`);
    this.#trouble = error.message;
  }

  #recovered(): void {
    if (this.#trouble !== undefined) this.#options.log('info', {}, 'the store accepts changes again');
    this.#trouble = undefined;
  }
}

function storageFullError(cause: EngineError): PoolError {
  const text =
    "Nothing was changed: the cluster's database is full. Compact and defragment it and disarm the alarm, or increase its quota";
  return new PoolError('storage_full', text, {}, cause);
}
