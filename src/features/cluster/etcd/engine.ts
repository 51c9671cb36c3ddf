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
import { PoolError } from '../../../base/errors.ts';
import type { EtcdClient } from './client.ts';
import { etcdFailureOf } from './failure.ts';
import type { Compare, KeyValue, RequestOp, WatchResponse } from './messages.ts';

/*
 * This folder connects the shared log of ../log/ to etcd. `EtcdEngine` (below) maps the `Engine` interface to etcd's keys,
 * transactions, watches, and leases. It calls `EtcdClient` (client.ts), which fails over between several `EtcdEndpoint`s, each a gRPC
 * connection. proto.ts and messages.ts describe the part of etcd's API that ippool uses, and failure.ts classifies its errors.
 * server/migration/legacy-keys.ts reads the key layout of 0.1.0.
 */

/** The lifetime of a document written by {@link Engine.announce}, in seconds. */
const LEASE_SECONDS = 15;
/** The number of keys to read per request. It is small because one value, such as a chunk of a snapshot, may have 0.5 MiB or more. */
const PAGE = 64;
/**
 * The name of the key that says which layout a prefix has, and the key's two values. The key is named `moving` to lock out releases with
 * the legacy layout (server/migration/legacy-keys.ts). They write that key, with a random value, while they migrate data to the prefix,
 * and so they refuse to start wherever it exists.
 */
export const LAYOUT = { key: 'moving', log: 'log', converting: 'converting' } as const;

/**
 * The log in etcd. A document is a key below the prefix, and a position is a revision. A record is put once and never
 * rewritten, so its place in the log is the revision that created it.
 */
export class EtcdEngine implements Engine {
  /** etcd's default limit for a request is 1.5 MiB, which must also hold the keys and the conditions. */
  readonly maxDocumentBytes = 1_500_000;
  /** The prefix of all keys. It ends with a slash. */
  readonly prefix: string;
  readonly #client: EtcdClient;
  /** A key that is updated with every watched put, so that reading this one key shows how far the log goes. */
  readonly #newest: string;
  #lease: string | undefined;

  constructor(client: EtcdClient, prefix: string) {
    this.#client = client;
    this.prefix = prefix.endsWith('/') ? prefix : `${prefix}/`;
    this.#newest = `${this.prefix}newest`;
  }

  /** Marks an empty prefix as holding a log, and refuses a prefix that has the legacy layout. */
  async open(isReadOnly = false): Promise<void> {
    const mark = this.#key(LAYOUT.key);
    const { succeeded, responses } = await this.#client.txn({
      compare: [
        ...[LAYOUT.key, 'moved', 'head'].map((name) => this.#condition(name, undefined)),
        { ...this.#below('fence/'), target: 'CREATE', result: 'EQUAL', create_revision: 0 },
      ],
      success: isReadOnly ? [] : [{ request_put: { key: mark, value: Buffer.from(LAYOUT.log) } }],
      failure: [{ request_range: { key: mark } }],
    });
    const layout = responses[0]?.response_range?.kvs[0]?.value.toString();
    if (succeeded || layout === LAYOUT.log) return;
    const text =
      layout === undefined || layout === LAYOUT.converting
        ? `etcd contains data from an older ippool at ${this.prefix}: nothing was changed. ` +
          'To convert the data, stop the older nodes and start a node of this version that is not read-only'
        : `etcd contains an unfinished migration by an older ippool at ${this.prefix}: nothing was changed. ` +
          'Migrate its data folder to another prefix (ippool migrate --from DIR --to-etcd … --etcd-prefix …)';
    throw new PoolError('data_mismatch', text, { prefix: this.prefix });
  }

  async append({ name, value, fence, next }: NewRecord): Promise<'appended' | 'fenced' | 'closed'> {
    const { isDone, found } = await this.change({
      when: [fence, [next, undefined], [name, undefined]],
      put: [[name, value]],
    });
    const [there, ended, record] = found;
    if (isDone || record) return 'appended';
    return ended && there?.value.toString() === fence[1] ? 'closed' : 'fenced';
  }

  async change({ when = [], put = [], remove = [] }: DocumentChange): Promise<Changed> {
    const isWatched = put.some(([name]) => name.startsWith(WATCHED));
    const documents = isWatched ? [...put, ['', ''] as const] : put;
    const { succeeded, header, responses } = await this.#client.txn({
      compare: when.map(([name, value]) => this.#condition(name, value)),
      success: [
        ...documents.map(([name, value]) => ({
          request_put: { key: name === '' ? this.#newest : this.#key(name), value: Buffer.from(value) },
        })),
        ...remove.map((name) => ({
          request_delete_range: name.endsWith('/') ? this.#below(name) : { key: this.#key(name) },
        })),
      ],
      failure: when.map(([name]): RequestOp => ({ request_range: { key: this.#key(name) } })),
    });
    const found = succeeded ? [] : responses.map(({ response_range: range }) => this.#document(range?.kvs[0]));
    return { isDone: succeeded, position: Number(header.revision), found };
  }

  async view(isLocal = false): Promise<DocumentView> {
    const position = Number((await this.#client.range({ key: this.#newest, serializable: isLocal })).header.revision);
    const read = async (request: { key: string; range_end?: string; limit?: number }) =>
      this.#client.range({ ...request, revision: position, serializable: isLocal });
    return {
      position,
      get: async (name) => this.#document((await read({ key: this.#key(name) })).kvs[0]),
      list: async (prefix, from = prefix) => {
        const documents: Document[] = [];
        const { range_end } = this.#below(prefix);
        for (let key = this.#key(from); ;) {
          const { kvs, more } = await read({ key, range_end, limit: PAGE });
          for (const kv of kvs) documents.push(this.#documentOf(kv));
          const last = kvs.at(-1);
          if (!more || !last) return documents;
          key = `${last.key}\0`;
        }
      },
    };
  }

  watch(after: number, { put, ended }: DocumentListener): (isFault?: boolean) => void {
    const { stream, leave } = this.#client.watch();
    let isOpen = true;
    const end = (isFault = false) => {
      isOpen = false;
      stream.cancel();
      if (isFault) leave();
    };
    const fail = (error: EngineError) => {
      if (!isOpen) return;
      end(error.failure !== 'compacted');
      ended(error);
    };

    stream.on('error', (error: Error) => fail(etcdFailureOf(error, 'watch')));
    stream.on('end', () => fail(new EngineError('unknown', 'etcd has ended the watch')));
    stream.on('data', ({ events, canceled, compact_revision, cancel_reason }: WatchResponse) => {
      if (canceled) {
        const failure = compact_revision === '0' ? 'unknown' : 'compacted';
        fail(new EngineError(failure, `etcd has ended the watch: ${cancel_reason}`));
        return;
      }
      for (const { kv } of events) if (isOpen) put(this.#documentOf(kv));
    });

    const range = this.#below(WATCHED);
    stream.write({ create_request: { ...range, start_revision: after + 1, filters: ['NODELETE'], fragment: true } });
    return end;
  }

  async last() {
    const { header, kvs } = await this.#client.range({ key: this.#newest });
    return { position: Number(header.revision), newest: Number(kvs[0]?.mod_revision ?? 0) };
  }

  async announce(name: string, value: string): Promise<void> {
    // Renew the lease before the put, so that the node stays registered even when the store is full and the put fails.
    if (this.#lease !== undefined && (await this.#client.keepLease(this.#lease)) === 0) this.#lease = undefined;
    this.#lease ??= (await this.#client.grantLease(LEASE_SECONDS)).ID;
    const put = { key: this.#key(name), value: Buffer.from(value), lease: this.#lease };
    await this.#client.txn({ compare: [], success: [{ request_put: put }], failure: [] });
  }

  async close(): Promise<void> {
    if (this.#lease !== undefined) await this.#client.revokeLease(this.#lease).catch(() => undefined); // on failure, it expires
    this.#client.close();
  }

  #condition(name: string, value: string | undefined): Compare {
    const key = this.#key(name);
    return value === undefined
      ? { target: 'CREATE', result: 'EQUAL', key, create_revision: 0 }
      : { target: 'VALUE', result: 'EQUAL', key, value: Buffer.from(value) };
  }

  #key(name: string): string {
    return this.prefix + name;
  }

  /** Returns the key range of all names that start with `prefix`, which must end with a letter, a digit, or a slash. */
  #below(prefix: string): { key: string; range_end: string } {
    const last = prefix.charCodeAt(prefix.length - 1);
    return { key: this.#key(prefix), range_end: this.#key(prefix.slice(0, -1) + String.fromCharCode(last + 1)) };
  }

  #document(kv: KeyValue | undefined): Document | undefined {
    return kv && this.#documentOf(kv);
  }

  #documentOf({ key, mod_revision, value }: KeyValue): Document {
    return { name: key.slice(this.prefix.length), position: Number(mod_revision), value };
  }
}
