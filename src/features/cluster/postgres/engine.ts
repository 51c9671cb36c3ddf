import { TIME_LIMITS } from '../../../base/timing/time-limits.ts';
import type {
  Changed,
  Document,
  DocumentChange,
  DocumentListener,
  DocumentView,
  Engine,
  NewRecord,
} from '../log/engine.ts';
import { EngineError, WATCHED } from '../log/engine.ts';
import { numberAfterPrefix, numbered, RECORD, SEGMENT } from '../log/names.ts';
import { withPastRows } from './history.sql.ts';
import { areApart, rowsText, unitsText } from './judgement.ts';
import { type PostgresSession, type Servers, SessionLane } from './connection.ts';
import { bytes, bytesArray, identifier, literal, textArray } from './literal.ts';
import { migrateSchema, readSchemaState, refuseOther } from './migration.ts';
import { NotificationSubscription } from './subscription.ts';

/*
 * This folder connects the shared log of ../log/ to PostgreSQL. `PostgresEngine` (below) implements `Engine` by calling the SQL
 * functions in documents.sql.ts, through the connections of connection.ts, and follows the log with LISTEN and polling.
 *
 * Unlike etcd, the database also tests the claims of each record, which the code calls judging: judgement.ts encodes the units, and
 * rule.sql.ts repeats the rule in SQL. The database applies the accepted events to ordinary tables that people can query (tables.sql.ts,
 * tree.sql.ts, history.sql.ts). migration.ts installs and upgrades the schema.
 */

/** Reading a page of documents may take this many times as long as a query, because each may have 0.5 MiB or more. */
const PAGE_TIME_FACTOR = 5;
const PAGE = 32;
/** How often the log is polled. Polling is needed because a notification may be lost. */
const POLL_MS = 1000;
/** How long a document written by {@link Engine.announce} lasts unless it is renewed. */
const LIFETIME = `'15 s'`;
/** How long replaced versions of documents are kept for nodes that are still reading them. */
const PAST = `'5 min'`;

export interface PostgresOptions {
  readonly servers: Servers;
  readonly schema: string;
  /** The timeout for queries that a client is waiting for, in milliseconds. */
  readonly queryMs?: number;
  /** A longer timeout for changes, in milliseconds, for uses where no client is waiting. */
  readonly changeMs?: number;
  /** If true, the engine only reads, so the server may be a standby. */
  readonly readsOnly?: boolean;
  /** Returns how long the rows of the `history` table are kept; forever by default. They are deleted a whole month at a time. */
  readonly retentionMs?: () => number;
  /** Version of this ippool. */
  readonly application: string;
}

interface Watch {
  position: number;
  readonly listener: DocumentListener;
  isReading: boolean;
  isBehind: boolean;
}

/**
 * The newest change that this node has seen. Reads and writes of documents verify that the database still has it, because a proxy may
 * switch servers without notice.
 */
interface Known {
  readonly position: number;
  readonly mark: string;
}

/** The log in PostgreSQL; see {@link ./documents.sql.ts}. */
export class PostgresEngine implements Engine {
  readonly #options: PostgresOptions;
  readonly #place: string;
  readonly #queryMs: number;
  readonly #writes: SessionLane;
  readonly #follows: SessionLane;
  readonly #pages: SessionLane;
  readonly #subscription: NotificationSubscription;
  readonly #poll: NodeJS.Timeout;
  /** Name of the fence of this node. */
  #fence = '';
  #known: Known | undefined;
  #watch: Watch | undefined;
  #isAppending = false;

  constructor(options: PostgresOptions) {
    const { servers, schema, queryMs = TIME_LIMITS.postgresQueryMs } = options;
    this.#options = options;
    this.#queryMs = queryMs;
    this.#place = identifier(schema);
    this.#writes = new SessionLane(servers, options.changeMs ?? queryMs);
    this.#follows = new SessionLane(servers, queryMs, (session) => this.#listen(session));
    this.#pages = new SessionLane(servers, PAGE_TIME_FACTOR * queryMs);
    this.#subscription = new NotificationSubscription({
      lane: this.#follows,
      channel: this.#place,
      isAppending: () => this.#isAppending,
      resumed: () => void this.#read(),
    });
    this.#poll = setInterval(() => void this.#read(), POLL_MS).unref();
  }

  async open(isReadOnly = false): Promise<void> {
    const { servers, schema, application } = this.#options;
    const session = await servers.connect(this.#queryMs);
    try {
      if (isReadOnly) refuseOther(await readSchemaState(session, schema), schema);
      else await migrateSchema(session, schema, application);
    } finally {
      session.destroy();
    }
  }

  /**
   * Appends a record. Notifications that arrive during the append do not start a read; one query afterwards fetches all the records that
   * they announced. That causes no delay, because this record cannot be delivered before the earlier ones anyway.
   */
  async append(record: NewRecord): Promise<'appended' | 'fenced' | 'closed'> {
    this.#isAppending = true;
    try {
      return await this.#append(record);
    } finally {
      this.#isAppending = false;
      if (this.#watch?.isBehind) void this.#read();
    }
  }

  async #append({
    name,
    value,
    units,
    fence: [fence, word],
    next,
  }: NewRecord): Promise<'appended' | 'fenced' | 'closed'> {
    this.#fence = fence;
    const segment = numbered(SEGMENT, numberAfterPrefix(RECORD, name));
    const words = [literal(name), bytes(value), literal(fence), bytes(word), literal(segment), literal(next)];
    const values = [...words, literal(unitsText(units)), String(areApart(units))];
    const call = `SELECT * FROM ${this.#place}.append(${[this.#seen(), ...values].join()})`;
    const after = this.#watch?.position ?? Number.POSITIVE_INFINITY;
    const [called, ...rest] = await this.#writes.query(call + this.#readAfterCommit(name));
    const [outcome, position, mark, logged, judged] = called?.rows[0] as [
      'appended' | 'present' | 'fenced' | 'closed',
      ...[position: string, mark: string, logged: string],
      judged: string | null,
    ];
    this.#learn(position, mark);
    if (outcome === 'present') return 'appended';
    if (outcome === 'appended') {
      if (Number(logged) > after) this.#subscription.pause(); // other nodes are writing, too
      const own = { name, value, position: Number(position), outcome: judged ?? undefined };
      this.#deliverOwn(own, Number(logged), rest.at(-1)?.rows.map((row) => this.#documentOf(row)) ?? []);
    }
    return outcome;
  }

  /**
   * Statements that follow an append in the same message, and read other nodes' records without another round trip.
   *
   * BEGIN and COMMIT end the append's transaction first, so that a client that is slow to receive the records does not hold the lock.
   * If BEGIN came before the append, an error would leave the connection in an aborted transaction.
   */
  #readAfterCommit(own: string): string {
    if (!this.#subscription.isPaused || !this.#watch) return '';
    const others = `name <> ${literal(own)} AND ${loggedAfter(this.#watch.position)}`;
    return `; BEGIN; COMMIT; ${this.#documentsQuery(others)}`;
  }

  async change({ when = [], put = [], remove = [], state = [], past }: DocumentChange): Promise<Changed> {
    const conditions = [textArray(when.map(([name]) => name)), bytesArray(when.map(([, value]) => value))];
    const documents = [textArray(put.map(([name]) => name)), bytesArray(put.map(([, value]) => value))];
    const values = [...conditions, ...documents, textArray(remove), literal(rowsText(state))].join();
    const call = `${this.#place}.change_documents(${this.#seen()}, ${values})`;
    const text = past && (await this.#ownsTables()) ? withPastRows(this.#place, call, past) : `SELECT * FROM ${call}`;

    const [row] = (await this.#writes.query(text)).at(-1)?.rows ?? [];
    const [isDone, position, mark, found] = row as [boolean, string, string, ([number, string] | null)[] | null];
    this.#learn(position, mark);
    const foundOf = (there: [number, string] | null, i: number): Document | undefined =>
      there ? { name: when[i]?.[0] ?? '', position: there[0], value: Buffer.from(there[1], 'hex') } : undefined;
    return { isDone, position: Number(position), found: isDone ? [] : (found ?? []).map(foundOf) };
  }

  async #ownsTables(): Promise<boolean> {
    const [found] = await this.#writes.query(
      `SELECT FROM pg_class WHERE oid = ${literal(`${this.#place}.history`)}::regclass AND pg_has_role(relowner, 'USAGE')`,
    );
    return found?.rowCount === 1;
  }

  async view(): Promise<DocumentView> {
    const { position } = await this.last();
    const read = async (condition: string): Promise<Document[]> => {
      const valid = `revision <= ${position} AND (until IS NULL OR until > ${position}) AND (expires IS NULL OR expires > now())`;
      return this.#documents(this.#pages, `${condition} AND ${valid} ORDER BY name`, position);
    };
    return {
      position,
      get: async (name) => (await read(`name = ${literal(name)}`))[0],
      list: async (prefix, from = prefix) => {
        const documents: Document[] = [];
        const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
        for (let start = `name >= ${literal(from)}`; ;) {
          const page = await read(`${start} AND name < ${literal(end)}`);
          documents.push(...page);
          const last = page.at(-1);
          if (!last || page.length < PAGE) return documents;
          start = `name > ${literal(last.name)}`;
        }
      },
    };
  }

  watch(after: number, listener: DocumentListener): (isFault?: boolean) => void {
    const watch: Watch = { position: after, listener, isReading: false, isBehind: false };
    this.#watch = watch;
    void this.#read();
    return (isFault = false) => {
      if (this.#watch === watch) this.#watch = undefined;
      if (isFault) this.#follows.leave();
    };
  }

  async last(): Promise<{ position: number; newest: number }> {
    const text = `SELECT revision, mark, logged FROM ${this.#place}.change ORDER BY revision DESC LIMIT 1`;
    const [found] = await this.#select(this.#follows, text);
    const [position, mark, newest] = found as [string, string, string];
    this.#learn(position, mark);
    if (this.#watch && this.#watch.position < Number(newest)) void this.#read();
    return { position: Number(position), newest: Number(newest) };
  }

  async announce(name: string, value: string): Promise<void> {
    await this.#call(this.#writes, `announce(${this.#seen()}, ${literal(name)}, ${bytes(value)}, ${LIFETIME})`);

    // With NULL, no month counts as expired.
    const retentionMs = this.#options.retentionMs?.() ?? Infinity;
    await this.#call(this.#writes, `purge(${PAST}, ${retentionMs === Infinity ? 'NULL' : `'${retentionMs} ms'`})`);
  }

  /** Runs a query about the connected server itself, and returns its rows. */
  async ask(text: string): Promise<unknown[][]> {
    return (await this.#follows.query(text))[0]?.rows ?? [];
  }

  fresh(): Engine {
    return new PostgresEngine(this.#options);
  }

  close(): void {
    clearInterval(this.#poll);
    this.#watch = undefined;
    for (const lane of [this.#writes, this.#follows, this.#pages]) lane.close();
  }

  async #listen(session: PostgresSession): Promise<void> {
    session.notified = (by) => {
      if (by === this.#fence) return; // append() delivers the records of this node
      if (this.#isAppending && this.#watch) this.#watch.isBehind = true;
      else void this.#read();
    };
    if (!this.#options.readsOnly) await session.query(`LISTEN ${this.#place}`, this.#queryMs); // a standby does not support LISTEN
  }

  /** Reads and delivers the documents that were put after the watch's position. */
  async #read(): Promise<void> {
    const watch = this.#watch;
    if (!watch) return;
    watch.isBehind = true;
    if (watch.isReading) return;
    watch.isReading = true;
    try {
      while (watch.isBehind) {
        watch.isBehind = false;
        const after = watch.position;
        const documents = await this.#documents(this.#follows, loggedAfter(after), after);
        for (const document of documents) this.#deliver(watch, document);
        if (documents.length === PAGE) watch.isBehind = true;
      }
    } catch (error) {
      if (this.#watch !== watch) return;
      this.#watch = undefined;
      // If the database was rolled back, the next call detects and reports that.
      watch.listener.ended(error instanceof EngineError ? error : new EngineError('unknown', String(error)));
    } finally {
      watch.isReading = false;
    }
  }

  /**
   * Delivers a record that this node has just appended. If it directly follows the delivered documents, no further read is needed.
   *
   * @param before the position of the newest log document before the record
   * @param others the documents read along with the append. A gap in their positions may be a purged record, which only `#read` detects
   */
  #deliverOwn(own: Document, before: number, others: readonly Document[]): void {
    const watch = this.#watch;
    if (!watch) return;
    for (const other of others) if (other.position === watch.position + 1) this.#deliver(watch, other);
    if (watch.position >= before) this.#deliver(watch, own);
    else void this.#read();
  }

  #deliver(watch: Watch, document: Document): void {
    if (this.#watch !== watch || document.position <= watch.position) return;
    watch.position = document.position;
    watch.listener.put(document);
  }

  /**
   * @param condition an SQL condition followed by ORDER BY
   * @param position the query fails if the document versions of this position have been purged
   */
  async #documents(lane: SessionLane, condition: string, position: number): Promise<Document[]> {
    const checks = `${this.#place}.require_versions(${position}), `;
    return (await this.#select(lane, this.#documentsQuery(condition), checks)).map((row) => this.#documentOf(row));
  }

  #documentsQuery(condition: string): string {
    const mark = `(SELECT mark FROM ${this.#place}.change WHERE change.revision = document.revision)`;
    return `SELECT name, revision, value, outcome, ${mark} FROM ${this.#place}.document WHERE ${condition} LIMIT ${PAGE}`;
  }

  /** Converts a row of {@link #documentsQuery} to a document, and updates the newest change that this node has seen ({@link Known}). */
  #documentOf(row: unknown[]): Document {
    const [name, at, value, outcome, mark] = row as [string, string, Buffer, string | null, string | null];
    if (mark !== null) this.#learn(at, mark); // the mark is null if its change was purged
    return { name, position: Number(at), value, outcome: outcome ?? undefined };
  }

  /**
   * Runs a query, and verifies that the database still has the last change this node saw. One statement does both, on the same snapshot.
   */
  async #select(lane: SessionLane, text: string, checks = ''): Promise<unknown[][]> {
    const all = `SELECT found.* FROM ${checks}${this.#place}.verify(${this.#seen()}) LEFT JOIN (${text}) AS found ON true`;
    return ((await lane.query(all))[0]?.rows ?? []).filter(([first]) => first !== null);
  }

  async #call(lane: SessionLane, call: string): Promise<unknown[][]> {
    return (await lane.query(`SELECT * FROM ${this.#place}.${call}`))[0]?.rows ?? [];
  }

  #seen(): string {
    return this.#known ? `${this.#known.position}, '${this.#known.mark}'` : 'NULL, NULL';
  }

  #learn(position: string, mark: string): void {
    if (Number(position) > (this.#known?.position ?? 0)) this.#known = { position: Number(position), mark };
  }
}

/** Returns the SQL condition and ORDER BY clause that select the watched documents after a position. */
function loggedAfter(position: number): string {
  return `name >= '${WATCHED}' AND name < 'log0' AND revision > ${position} ORDER BY revision`;
}
