import {
  type Changed,
  type Document,
  type DocumentChange,
  type DocumentListener,
  type DocumentView,
  type Engine,
  EngineError,
  type NewRecord,
  WATCHED,
} from '../../../../src/features/cluster/log/engine.ts';

/** An announced document disappears after this; milliseconds. */
const LEASE_MS = 15_000;

/** What nodes of a simulated cluster share: documents, and every put below `log/`. */
export class Shelf {
  position = 0;
  newest = 0;
  isFull = false;
  /** Runs something of the store itself after some milliseconds. */
  readonly after: (ms: number, callback: () => void) => void;
  readonly #leases = new Map<string, object>();
  readonly documents = new Map<string, Document>();
  /** All that the watch delivers, in order; what is compacted has left it. */
  log: Document[] = [];
  compacted = 0;
  readonly watchers = new Set<() => void>();

  constructor(after: Shelf['after'] = (ms, callback) => void setTimeout(callback, ms).unref()) {
    this.after = after;
  }

  /** Puts a document that disappears unless this is repeated in time. */
  announce(name: string, value: string): void {
    const lease = {};
    this.#leases.set(name, lease);
    this.after(LEASE_MS, () => this.#leases.get(name) === lease && this.change({ remove: [name] }));
    this.change({ put: [[name, value]] });
  }

  /** Applies a change at once. */
  change({ when = [], put = [], remove = [] }: DocumentChange): Changed {
    const found = when.map(([name]) => this.documents.get(name));
    const isDone = when.every(([, value], i) => found[i]?.value.toString() === value);
    if (!isDone) return { isDone, position: this.position, found };
    if (this.isFull && put.length > 0) throw new EngineError('full', 'simulated');
    this.position++;
    for (const [name, value] of put) {
      const document = { name, position: this.position, value: Buffer.from(value) };
      this.documents.set(name, document);
      if (!name.startsWith(WATCHED)) continue;
      this.log.push(document);
      this.newest = this.position;
    }
    for (const name of remove) {
      for (const key of this.documents.keys()) {
        if (key === name || (name.endsWith('/') && key.startsWith(name))) this.documents.delete(key);
      }
    }
    for (const wake of this.watchers) wake();
    return { isDone, position: this.position, found: [] };
  }

  /** Watches from before now on have to read on from documents. */
  compact(): void {
    this.compacted = this.position;
    this.log = [];
  }
}

/** Decides when, whether, and how often something happens; tests make it hostile. */
export interface Weather {
  /**
   * Called before a change or a read arrives and before its response does, and before each delivery of the watch. May reject with
   * a {@link EngineError}.
   */
  pass(what: 'request' | 'response' | 'read' | 'delivery'): Promise<void>;
  /** After how many milliseconds a copy of a change arrives, whatever becomes of the change itself; undefined: there is none. */
  copy?(): number | undefined;
}

const FAIR: Weather = { pass: () => Promise.resolve() };

/** An engine in the memory of this process. */
export class MemoryEngine implements Engine {
  readonly #shelf: Shelf;
  readonly #weather: Weather;

  constructor(shelf = new Shelf(), weather = FAIR) {
    this.#shelf = shelf;
    this.#weather = weather;
  }

  open(): Promise<void> {
    return Promise.resolve();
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

  async change(change: DocumentChange): Promise<Changed> {
    const copy = this.#weather.copy?.();
    if (copy !== undefined) this.#shelf.after(copy, () => this.#shelf.isFull || this.#shelf.change(change));
    await this.#weather.pass('request');
    let changed: Changed | EngineError;
    try {
      changed = this.#shelf.change(change);
    } catch (error) {
      changed = error as EngineError;
    }
    await this.#weather.pass('response');
    if (changed instanceof Error) throw changed;
    return changed;
  }

  async view(): Promise<DocumentView> {
    await this.#weather.pass('read');
    const { position, documents: current } = this.#shelf;
    const documents = new Map(current);
    await this.#weather.pass('read');
    const read = async <T>(what: () => T): Promise<T> => {
      await this.#weather.pass('read');
      if (position < this.#shelf.compacted) throw new EngineError('compacted', 'simulated');
      return what();
    };
    return {
      position,
      get: (name) => read(() => documents.get(name)),
      list: (prefix, from = prefix) =>
        read(() =>
          [...documents.values()]
            .filter(({ name }) => name.startsWith(prefix) && name >= from)
            .sort((a, b) => (a.name < b.name ? -1 : 1)),
        ),
    };
  }

  watch(after: number, listener: DocumentListener): () => void {
    const shelf = this.#shelf;
    let next = after;
    let isOpen = true;
    let isRunning = false;
    const end = () => {
      isOpen = false;
      shelf.watchers.delete(wake);
    };
    const run = async () => {
      try {
        for (;;) {
          await this.#weather.pass('delivery');
          if (next < shelf.compacted) throw new EngineError('compacted', 'simulated');
          const document = shelf.log.find(({ position }) => position > next);
          if (!document || !isOpen) return;
          next = document.position;
          listener.put(document);
        }
      } catch (error) {
        if (!isOpen) return;
        end();
        listener.ended(error as EngineError);
      } finally {
        isRunning = false;
      }
    };
    const wake = () => {
      if (isRunning) return;
      isRunning = true;
      void run();
    };
    shelf.watchers.add(wake);
    wake();
    return end;
  }

  async last() {
    await this.#weather.pass('read');
    const { position, newest } = this.#shelf;
    await this.#weather.pass('read');
    return { position, newest };
  }

  async announce(name: string, value: string): Promise<void> {
    await this.#weather.pass('request');
    this.#shelf.announce(name, value);
    await this.#weather.pass('response');
  }

  close(): void {
    // Nothing is open.
  }
}
