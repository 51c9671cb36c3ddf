import { PoolError } from '../../base/errors.ts';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';
import { Replay } from '../../core/store/replay.ts';
import { ArchiveIndexer } from '../../features/cluster/log/archive-indexer.ts';
import type { History, Past } from '../../core/store/history.ts';
import { formatPosition } from '../../core/store/position.ts';
import { packed, unpackedEach } from '../../features/cluster/log/chunks.ts';
import { type Condition, type DocumentChange, type Engine, EngineError } from '../../features/cluster/log/engine.ts';
import { FORMAT, segmentText } from '../../features/cluster/log/format.ts';
import { LogHistory } from '../../features/cluster/log/history.ts';
import {
  applyAll,
  type ArchivedUnit,
  type ArchiveHead,
  type LogSnapshotHead,
  readAll,
} from '../../features/cluster/log/load.ts';
import {
  ARCHIVE,
  FENCE,
  FILTER,
  INDEX,
  MIGRATION,
  NODE,
  numbered,
  SEGMENT,
  SNAPSHOT,
  STATE,
  textIn,
} from '../../features/cluster/log/names.ts';
import { Replica } from '../../features/cluster/log/replica.ts';
import { retry } from '../../base/timing/retry.ts';

/** The names of the documents that a migration writes: the initial state and its history as segment 0, and the start of segment 1. */
const FIRST = {
  state: `${numbered(STATE, 0)}/`,
  snapshot: numbered(SNAPSHOT, 0),
  segment: numbered(SEGMENT, 1),
  archive: `${numbered(ARCHIVE, 0)}/`,
  index: numbered(INDEX, 0),
  filter: numbered(FILTER, 0),
} as const;

/**
 * The imported history is grouped into at most this many units, so that their positions precede the first segment's, which is 1024 or more.
 */
const UNITS = 1000;
/** A commit with more events may be divided among several units. A single server has no limit for a commit, but a unit must fit a chunk. */
const LARGE_COMMIT = 2000;
/** The maximum number of attempts for a change whose outcome is unknown. */
const ATTEMPTS = 20;
const RETRY_MS = 500;

/** The position of a cluster's state, and the history that leads up to it. */
export interface ClusterOrigin {
  readonly position: string;
  readonly history: Pick<History, 'after'>;
  /** The events that are part of the state, but not of the history; see {@link Replay.correct}. */
  readonly corrections?: readonly DomainEvent[];
}

/** A cluster that is only read; see {@link ClusterState} for the methods. */
export interface ClusterSource {
  readonly place: string;
  read(reducers: Reducers): Promise<ClusterOrigin>;
  refuseLive(): Promise<void>;
}

/**
 * Reads or writes the whole state of a cluster, for a migration while no node is running.
 *
 * The first segment's document holds the migration's unique word, and every write is conditional on it. So if two migrations run at once,
 * only the later one continues. The word also keeps nodes from starting on an incomplete state: see features/cluster/log/load.ts.
 */
export class ClusterState implements ClusterSource {
  /** Describes the cluster's database in error messages. */
  readonly place: string;
  readonly #engine: Engine;
  readonly #word: string;
  #read: number | undefined;

  /** @param word a string that has never been used before, which identifies this migration */
  constructor(engine: Engine, place: string, word: string) {
    this.#engine = engine;
    this.place = place;
    this.#word = segmentText(MIGRATION + word, FORMAT);
  }

  /**
   * Writes a state, replacing the leftovers of an interrupted migration. No node can start on it until {@link publish} is called.
   *
   * @throws PoolError `data_mismatch` when the cluster has data already
   */
  async write(events: Iterable<DomainEvent>): Promise<void> {
    await this.#engine.open();
    const view = await this.#engine.view();
    const [before, ...others] = (await view.list(SEGMENT)).map(({ value }) => value.toString());
    const isInUse = others.length > 0 || (await view.list(SNAPSHOT)).length > 0;
    if (isInUse || before?.startsWith(MIGRATION) === false) throw this.#occupied();
    const remove = [FIRST.state, FIRST.archive, FIRST.index, FIRST.filter];
    await this.#change({ when: [[FIRST.segment, before]], put: [[FIRST.segment, this.#word]], remove, past: [] });
    let count = 0;
    for await (const { items, value } of packed(events, this.#engine.maxDocumentBytes)) {
      const name = numbered(FIRST.state, count++);
      const when: Condition[] = [
        [FIRST.segment, this.#word],
        [name, undefined],
      ];
      await this.#change({ when, put: [[name, value]], state: items });
    }
  }

  /** Reads back the events that {@link write} has stored. */
  async *written(): AsyncIterable<DomainEvent> {
    const view = await this.#engine.view();
    for await (const events of unpackedEach<DomainEvent>(await view.list(FIRST.state))) yield* events;
  }

  /** Writes the state's history as the archive before the first segment. Call it after {@link write}. */
  async writeHistory({ count, read }: Past): Promise<void> {
    if (count === 0) return;

    const indexer = new ArchiveIndexer();
    let until = 0;
    let chunks = 0;
    let bytes = 0;
    let events: DomainEvent[] = [];

    const put = async (units: readonly ArchivedUnit[]) => {
      for await (const { items, value } of packed(units, this.#engine.maxDocumentBytes)) {
        bytes += value.length;
        indexer.add(items, chunks);
        const name = numbered(FIRST.archive, chunks++);
        const past = items.flatMap(([, each]) => each);
        await this.#change({ when: [this.#isOwn, [name, undefined]], put: [[name, value]], past });
      }
    };

    await read(async (commits) => {
      const units: ArchivedUnit[] = [];
      const endUnitAt = (length: number) => {
        if (events.length < length) return;
        units.push([++until, events]);
        events = [];
      };

      for (const commit of commits) {
        for (const event of commit.events) {
          events.push(event);
          endUnitAt(count / UNITS + LARGE_COMMIT);
        }
        endUnitAt(count / UNITS);
      }
      await put(units);
    });
    if (events.length > 0) await put([[++until, events]]);

    const { from, to, text } = await indexer.index(0, this.#engine.maxDocumentBytes);
    // The archive gets the same empty digest as the snapshot, because a snapshot is trusted only if the two digests match.
    const head: ArchiveHead = { since: 0, until, from, to, digest: '', chunks, bytes };
    const documents = [
      [FIRST.index, JSON.stringify(head)],
      [FIRST.filter, text],
    ] as const;
    await this.#change({ when: [this.#isOwn], put: documents });
  }

  /** Completes the migration, so that nodes can start. @throws PoolError `data_mismatch` when another migration has begun meanwhile */
  async publish(): Promise<void> {
    const chunks = await (await this.#engine.view()).list(FIRST.state);
    const bytes = chunks.reduce((sum, { value }) => sum + value.length, 0);
    const head: LogSnapshotHead = { position: 0, digest: '', chunks: chunks.length, bytes };
    await this.#change({ when: [[FIRST.segment, this.#word]], put: [[FIRST.snapshot, JSON.stringify(head)]] });
  }

  /** Whether another migration writes to the cluster, or has written to it. */
  async isTakenOver(): Promise<boolean> {
    const first = await (await this.#engine.view()).get(FIRST.segment);
    return first !== undefined && first.value.toString() !== this.#word;
  }

  /** Loads the current state into empty reducers, and returns its position and history. Nodes may be running meanwhile. */
  async read(reducers: Reducers): Promise<ClusterOrigin> {
    const replay = new Replay(reducers);
    const deliver = ({ events }: { readonly events: readonly DomainEvent[] }) => {
      for (const event of events) {
        const violation = replay.admit(event);
        if (violation !== undefined) throw new PoolError('data_corrupt', `${this.place}: ${violation}`);
      }
    };
    const ignore = () => undefined;
    const replica = new Replica({ reducers, deliver, format: FORMAT, own: ignore, overtaken: ignore, ended: ignore });
    await this.#engine.open(true);
    const view = await this.#engine.view();
    await applyAll(await readAll(view), replica, deliver);
    this.#read = view.position;
    const history = new LogHistory(this.#engine, replica);
    return { position: formatPosition(replica.position), history, corrections: replay.correct() };
  }

  /**
   * @throws PoolError `data_locked` if a node is registered, or has taken its fence since {@link read}. The fence is checked too, because a
   * starting node registers only later.
   */
  async refuseLive(): Promise<void> {
    await this.#engine.open(true);
    const view = await this.#engine.view();
    const read = this.#read ?? Number.POSITIVE_INFINITY;
    const running = (await view.list(NODE)).map(({ name }) => textIn(NODE, name));
    const started = (await view.list(FENCE)).filter(({ position }) => position > read);
    const nodes = [...new Set([...running, ...started.map(({ name }) => textIn(FENCE, name))])];
    if (nodes.length === 0) return;
    throw new PoolError('data_locked', `Stop ippool first: it is running as node ${nodes.join(', ')}`, { nodes });
  }

  /**
   * Makes a change, and retries it if its outcome is unknown. The change's first condition must be on the first segment's document, so that
   * a retry can recognize this migration's word there.
   */
  async #change(change: DocumentChange): Promise<void> {
    const send = async (): Promise<void> => {
      const { isDone, found } = await this.#engine.change({
        ...change,
        when: [...(change.when ?? []), [FIRST.snapshot, undefined]],
      });
      // A refusal is fine if this migration's word is there: an earlier attempt with an unknown outcome may have made the change.
      if (isDone || found[0]?.value.toString() === this.#word) return;
      throw this.#occupied();
    };
    await retry(send, (error, attempt) => {
      const isUnknown = error instanceof EngineError && error.failure === 'unknown';
      return isUnknown && attempt < ATTEMPTS ? RETRY_MS : undefined;
    });
  }

  get #isOwn(): Condition {
    return [FIRST.segment, this.#word];
  }

  #occupied(): PoolError {
    const text = `${this.place} already contains data: nothing was changed. Choose another --etcd-prefix or --postgres-schema, or delete the data first`;
    return new PoolError('data_mismatch', text, { place: this.place });
  }
}
