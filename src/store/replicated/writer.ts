import { PoolError } from '../../errors.ts';
import { unavailable } from '../unavailable.ts';
import { Commit } from './commit.ts';
import { EngineError } from './engine.ts';
import { type Fence, FenceLost } from './fence.ts';
import { numbered, RECORD, SEGMENT } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import { MAX_UNITS, RECORD_BYTES, recordOf, type Unit } from './record.ts';
import type { Replica } from './replica.ts';
import { sleep } from '../../retry.ts';

/** A client gets its response within 3 s. */
export const TIMEOUT_MS = 2500;
const EXPIRE_MS = 250;
const RETRY_MS = 200;
/** Changes of a record that are not worth waiting for. */
const FEW = 4;
const GATHER_MS = 3;

export interface WriterOptions extends Pick<LogStoreOptions, 'engine' | 'fatal' | 'clock' | 'log' | 'onBatch'> {
  readonly fence: Fence;
  readonly replica: Pick<Replica, 'number' | 'accepts'>;
  /** Waits until a position, and everything before it, has been delivered. */
  readonly reached: (position: number) => Promise<void>;
  /** Waits until the log is followed: a store that was restored from a backup gets no record before that is noticed. */
  readonly following: () => Promise<void>;
  /** Waits until everything that is written now has been delivered. */
  readonly catchUp: () => Promise<void>;
}

/**
 * Appends changes to the log, all that arrived meanwhile in one record; one append is under way at a time.
 *
 * A change took effect when its record is delivered and its claims hold, and at no other sign. No record is sent twice: when
 * the outcome of an append is unknown, the node moves its fence, behind which a late record cannot arrive any more, and waits
 * until the move is delivered.
 */
export class Writer {
  readonly #options: WriterOptions;
  #queue: Commit[] = [];
  /** Changes in records that were sent and not delivered yet, by the name of the record. */
  readonly #sent = new Map<string, readonly Commit[]>();
  #running: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #trouble: string | undefined;
  #isClosed = false;
  #records = 0;

  constructor(options: WriterOptions) {
    this.#options = options;
  }

  /** Why nothing can be written now. */
  get trouble(): string | undefined {
    return this.#trouble;
  }

  /** @throws PoolError `conflict`, `commit_too_large`, `storage_full`, `store_unavailable` */
  commit(unit: Unit): Promise<void> {
    const commit = new Commit(unit, this.#options.clock());
    this.#queue.push(commit);
    this.#timer ??= setInterval(() => this.#expire(), EXPIRE_MS).unref();
    // At the end of this turn of the event loop, so that all requests that it brought share a record.
    if (this.#queue.length === 1) setImmediate(() => this.#run());
    return commit.settled;
  }

  /** The changes in a record of this process, which is being delivered. */
  take(record: string): readonly Commit[] | undefined {
    const commits = this.#sent.get(record);
    this.#sent.delete(record);
    return commits;
  }

  /** Called when records were missed: their outcome will never be known here. */
  loseTrack(): void {
    for (const name of [...this.#sent.keys()])
      this.#drop(name, unavailable('this node missed records while it was disconnected'));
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

  /** Resolves when everything is settled. */
  async close(): Promise<void> {
    if (this.#queue.length > 0) this.#run();
    await Promise.allSettled(this.#open().map(({ settled }) => settled));
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  /** Writes nothing more. */
  stop(): void {
    this.#isClosed = true;
    this.#trouble = 'this node is shutting down';
    for (const commit of this.#open()) commit.reject(unavailable(this.#trouble));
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
    let [bytes, taken] = [0, 0];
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
   * Clients that get a response soon send their next request. Waiting for those of the last record makes records twice as
   * large, and the store does half the work.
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
        value: recordOf(batch.map(({ text }) => text)),
        units: batch.map(({ unit }) => unit),
        fence: [fence.name, fence.word],
        next: numbered(SEGMENT, number + 1),
      });
      onBatch?.(batch.length, appended);
      const outcome = await appended;
      if (outcome === 'fenced') await fence.confirm(); // throws, and says who has it
      this.#recovered();
      if (outcome === 'appended') return;
      await catchUp();
      this.#drop(name);
    } catch (error) {
      await this.#failed(name, error as Error);
    }
  }

  /** A database with rules of its own may refuse one change of several. */
  async #sendEach(name: string): Promise<void> {
    for (const commit of this.take(name) ?? []) if (!commit.isSettled) await this.#send([commit]);
  }

  async #failed(name: string, error: Error): Promise<void> {
    this.#troubled(error);
    const isDecided = error instanceof EngineError && error.failure !== 'unknown';
    try {
      // The store has answered. One that is full may have applied the change nevertheless.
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

  /** What has not been delivered of a record by now never will be. */
  #drop(name: string, error?: PoolError): void {
    for (const commit of this.take(name) ?? []) commit.reject(error);
  }

  #open(): Commit[] {
    return [...this.#queue, ...[...this.#sent.values()].flat()].filter(({ isSettled }) => !isSettled);
  }

  /** Nobody waits longer than {@link TIMEOUT_MS}. What was sent may take effect nevertheless, and is delivered then. */
  #expire(): void {
    const open = this.#open();
    const before = this.#options.clock() - TIMEOUT_MS;
    for (const commit of open)
      if (commit.since <= before) commit.reject(unavailable(this.#trouble ?? 'no response in time'));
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
