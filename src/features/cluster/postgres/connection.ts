import { Socket } from 'node:net';
import { Mutex } from 'async-mutex';
import { Client, type QueryResult } from 'pg';
import type { PoolError } from '../../../base/errors.ts';
import { environment } from '../../../config/environment.ts';
import { EngineError } from '../log/engine.ts';
import { enforceChannelBinding, requiresChannelBinding } from './channel-binding.ts';
import { postgresFailureOf } from './failure.ts';
import { openInTlsMode } from './tls-modes.ts';

/**
 * The name of the PostgreSQL routine that warns when a commit stops waiting for its standby and succeeds anyway. The warning is recognized
 * by this name, because its severity and text are localized, and unrelated warnings, such as an overdue vacuum, may accompany any change.
 */
const WAIT_FOR_STANDBY = 'SyncRepWaitForLSN';

/** Finds a server that accepts writes. Every new connection of a node first tries the server that worked last. */
export class Servers {
  readonly #urls: readonly string[];
  readonly #readsOnly: boolean;
  #current = 0;

  /**
   * @param url a libpq URL, which may name several servers: `postgresql://user@db1:5432,db2:5432/name`
   * @param readsOnly if true, a standby is accepted too
   */
  constructor(url: string, readsOnly = false) {
    this.#readsOnly = readsOnly;
    const [, scheme = '', hosts = '', rest = ''] = /^(\w+:\/\/(?:[^@/?]*@)?)([^/?]*)(.*)$/s.exec(url) ?? [];
    this.#urls = hosts.split(',').map((host) => scheme + host + rest);
  }

  /** @throws PoolError from the last server tried, if none of them is usable */
  async connect(timeoutMs: number): Promise<PostgresSession> {
    let failure: unknown;
    for (let left = this.#urls.length; left > 0; left--) {
      try {
        return await openInTlsMode(this.#urls[this.#current] ?? '', environment(), (url) => this.#open(url, timeoutMs));
      } catch (error) {
        failure = error;
        this.#current = (this.#current + 1) % this.#urls.length;
      }
    }
    throw failure;
  }

  async #open(url: string, timeoutMs: number): Promise<PostgresSession> {
    const session = new PostgresSession(url);
    try {
      await session.open(timeoutMs);
      const [found] = await session.query('SHOW transaction_read_only', timeoutMs);
      if (this.#readsOnly || found?.rows[0]?.[0] === 'off') return session;
      throw postgresFailureOf(
        { message: 'the server is read-only: it is a standby, or default_transaction_read_only is on' },
        session.name,
      );
    } catch (error) {
      session.destroy();
      throw error;
    }
  }
}

/** One connection to one server. Once the connection has failed, the session cannot be used again. */
export class PostgresSession {
  /** host:port, for messages. */
  readonly name: string;
  readonly #client: Client;
  readonly #socket = new Socket();
  #doubts: string[] = [];
  #failure: PoolError | undefined;
  /** Called once when the connection has ended. */
  ended: () => void = () => undefined;
  /** Called with the text of each notification. */
  notified: (text: string) => void = () => undefined;

  constructor(url: string) {
    const stream = () => this.#socket;
    const enableChannelBinding = requiresChannelBinding(url, environment());
    this.#client = new Client({
      application_name: 'ippool',
      connectionString: url,
      stream,
      keepAlive: true,
      enableChannelBinding,
    });
    if (enableChannelBinding) enforceChannelBinding(this.#client.connection, (reason) => this.#end(reason));
    this.name = `${this.#client.host}:${this.#client.port}`;
    this.#client.on('error', (error) => this.#end(error));
    this.#client.on('end', () => this.#end({ message: 'the connection has ended' }));
    this.#client.on('notification', ({ payload = '' }) => this.notified(payload));
    this.#client.on('notice', ({ routine, message }) => {
      if (routine === WAIT_FOR_STANDBY) this.#doubts.push(message ?? routine);
    });
  }

  get isUsable(): boolean {
    return this.#failure === undefined;
  }

  async open(timeoutMs: number): Promise<void> {
    const connected = this.#client.connect().catch((error: unknown) => {
      // A missing password fails in the driver, without an error code, before the server can reject it.
      const hasPassword = typeof (this.#client as { readonly password?: unknown }).password === 'string';
      const { code, message } = error as NodeJS.ErrnoException;
      throw hasPassword || code || message.includes('SSL')
        ? error
        : { message: 'a password is required', code: '28P01' };
    });
    await this.#within(timeoutMs, connected);
  }

  /**
   * Sends statements as one message of the simple protocol. The server begins when it has the whole message, so a client that
   * is suspended halfway cannot leave a transaction open, and with it the lock that orders all changes.
   *
   * @returns a result for each statement; each row is an array of values as the driver parses them, with a `bigint` column as text
   * @throws PoolError of {@link postgresFailureOf}
   */
  async query(text: string, timeoutMs: number): Promise<QueryResult<unknown[]>[]> {
    this.#doubts = [];
    const results = await this.#within(timeoutMs, this.#client.query<unknown[]>({ text, rowMode: 'array' }));
    const [message] = this.#doubts.splice(0);
    if (message !== undefined) throw postgresFailureOf({ message }, this.name);
    return Array.isArray(results) ? (results as QueryResult<unknown[]>[]) : [results];
  }

  destroy(): void {
    this.#end({ message: 'the connection was closed' });
  }

  async #within<T>(timeoutMs: number, work: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.#end({ message: `no response within ${timeoutMs} ms` }), timeoutMs);
    try {
      return await work;
    } catch (error) {
      const failure = this.#failure ?? postgresFailureOf(error as Error, this.name);
      // Drop the connection: the server may have become a standby or be shutting down, and another server may have replaced it.
      if (failure instanceof EngineError && failure.failure === 'unknown') this.#end(error as Error);
      throw failure;
    } finally {
      clearTimeout(timer);
    }
  }

  #end(reason: { readonly message?: string; readonly code?: string }): void {
    if (this.#failure) return;
    this.#failure = postgresFailureOf(reason, this.name);
    this.#socket.destroy();
    this.ended();
  }
}

/** A connection that is opened when it is needed, and again after a failure. Its calls are carried out one after the other. */
export class SessionLane {
  readonly #servers: Servers;
  readonly #timeoutMs: number;
  readonly #opened: (session: PostgresSession) => Promise<void>;
  readonly #mutex = new Mutex();
  #session: Promise<PostgresSession> | undefined;
  #isClosed = false;

  /** @param opened prepares each new connection */
  constructor(
    servers: Servers,
    timeoutMs: number,
    opened: (session: PostgresSession) => Promise<void> = () => Promise.resolve(),
  ) {
    this.#servers = servers;
    this.#timeoutMs = timeoutMs;
    this.#opened = opened;
  }

  /** See {@link PostgresSession.query}. A query is never retried, because a failed query may still have taken effect. */
  query(text: string): Promise<QueryResult<unknown[]>[]> {
    return this.#mutex.runExclusive(async () => (await (this.#session ??= this.#open())).query(text, this.#timeoutMs));
  }

  /** Ends the connection. The next call opens another one. */
  leave(): void {
    void this.#session?.then((session) => session.destroy()).catch(() => undefined);
    this.#session = undefined;
  }

  /** Closes the connection and prevents reconnecting, because a new connection would keep the process alive. */
  close(): void {
    this.#isClosed = true;
    this.leave();
  }

  async #open(): Promise<PostgresSession> {
    try {
      if (this.#isClosed) throw postgresFailureOf({ message: 'this node has closed the connection' }, 'its address');
      const session = await this.#servers.connect(this.#timeoutMs);
      session.ended = () => (this.#session = undefined);
      await this.#opened(session);
      if (!session.isUsable) this.#session = undefined;
      return session;
    } catch (error) {
      this.#session = undefined;
      throw error;
    }
  }
}
