import type { Steps } from '../../../../base/collections/steps.ts';
import { foldVm } from '../../../../base/uuid.ts';
import type { Lane } from '../../../../base/timing/time-slicer.ts';
import type { LocalVms, VmOnHost } from '../local-vm.ts';
import type { Directories, NameListener } from './directories.ts';
import type { Directory } from './directory.ts';
import type { FeedMessage, FeedSink } from './message.ts';
import type { VmWatches } from './vm-watches.ts';

/** A feed ends if more than this many names or VMs are queued for its agent. The limit exceeds the size of the largest import. */
export const MAX_BACKLOG = 65_536;
const VMS_PER_MESSAGE = 50;
/** The cost of sending a message; see {@link Steps}. */
const SEND = 100;
/** The cost of looking up and encoding a VM. */
const VIEW = 80;
/** Sent at once when a feed opens, so that an agent that is waiting for its turn does not assume that the node is dead. */
const OPENING: FeedMessage = { names: [], vms: [], isComplete: false };
const HEARTBEAT: FeedMessage = { names: [], vms: [], isComplete: true };

/** What all readers share. */
export interface ReaderOptions {
  readonly directories: Directories;
  readonly watches: VmWatches<Reader>;
  /** Initial loads and later changes have separate queues, so that a change does not wait for agents that are still connecting. */
  readonly loading: Lane;
  readonly changes: Lane;
}

/** Sends one agent the state that it lacks, and then the changes, as fast as the agent reads them. */
export class Reader implements NameListener {
  readonly local: LocalVms;
  readonly #options: ReaderOptions;
  readonly #sink: FeedSink;
  readonly #directories: readonly Directory[];
  /** Yields the initial messages, and between them the cost of the work done. Undefined once all of them have been sent. */
  #load: Iterator<FeedMessage | number, void> | undefined;
  /** The messages with changed names that have yet to be sent, and how many names they contain. Other feeds share the same objects. */
  #queue: FeedMessage[] = [];
  #queuedNames = 0;
  /** The IDs of the VMs that have changed, by {@link foldVm}. */
  readonly #changed = new Map<string, string>();
  /** Whether this reader is queued in a lane, or is waiting for the agent to read. */
  #isBusy = false;
  #isQuiet = false;
  #isStopped = false;

  /** @param known the digests of the blocks of names that the agent has; undefined if it asks for all names */
  constructor(options: ReaderOptions, local: LocalVms, known: readonly string[] | undefined, sink: FeedSink) {
    const { served } = local;
    this.local = local;
    this.#options = options;
    this.#sink = sink;
    this.#directories = served.all.map((network) => options.directories.join(network, served.sourceOf(network), this));
    this.#load = this.#everything(known);
    void sink.send(OPENING);
    this.#wake();
  }

  noteNames(message: FeedMessage): void {
    this.#queue.push(message);
    this.#queuedNames += message.names.length;
    this.#wake();
  }

  noteVm(id: string): void {
    if (this.#isStopped) return;
    this.#changed.set(foldVm(id), id);
    this.#wake();
  }

  /** Sends an empty message if nothing has been sent since the last call. */
  keepAlive(): void {
    if (this.#isQuiet && !this.#isBusy && !this.#isStopped) this.noteNames(HEARTBEAT);
    this.#isQuiet = true;
  }

  /** Sends nothing more, but leaves the connection open. */
  stop(): void {
    this.#isStopped = true;
    this.#load = undefined;
    this.#queue = [];
    this.#changed.clear();
    for (const directory of this.#directories) this.#options.directories.leave(directory, this);
    this.#options.watches.clear(this);
  }

  end(): void {
    this.stop();
    this.#sink.end();
  }

  fail(error: unknown): void {
    this.stop();
    this.#sink.fail(error);
  }

  #wake(): void {
    if (Math.max(this.#queuedNames, this.#changed.size) > MAX_BACKLOG) this.end();
    else if (!this.#isBusy) this.#enqueue();
  }

  #enqueue(): void {
    const { loading, changes } = this.#options;
    this.#isBusy = true;
    (this.#load ? loading : changes).add(this.#send(), (error) => this.fail(error));
  }

  *#send(): Steps {
    for (let next = this.#next(); next !== undefined; next = this.#next()) {
      if (typeof next === 'number') {
        yield next;
        continue;
      }
      this.#isQuiet = false;
      const lag = this.#sink.send(next);
      yield SEND + next.names.length + VIEW * next.vms.length;
      if (!lag) continue;
      void lag.then(() => this.#enqueue());
      return;
    }
    this.#isBusy = false;
  }

  #next(): FeedMessage | number | undefined {
    const first = this.#load?.next();
    if (first && !first.done) return first.value;
    this.#load = undefined;
    if (this.#changed.size > 0) return { names: [], vms: this.#take(this.#changed), isComplete: true };
    const message = this.#queue.shift();
    this.#queuedNames -= message?.names.length ?? 0;
    return message;
  }

  *#everything(known: readonly string[] | undefined): Generator<FeedMessage | number, void, void> {
    const unmatched = new Set(known);
    const ids = new Map<string, string>();
    yield unmatched.size;
    for (const directory of this.#directories) {
      yield* directory.refresh();
      for (const id of directory.vmsOn(this.local.name)) ids.set(foldVm(id), id);
      yield* directory.missingNames(unmatched);
    }
    if (known) yield { names: [], vms: [], stale: [...unmatched], isComplete: false };
    // Read the holds last, so that a VM that is released in the meantime is found either in a directory or among the holds.
    for (const { owner } of this.local.held()) ids.set(foldVm(owner.vm_id), owner.vm_id);
    for (const [key, id] of this.#changed) ids.set(key, id);
    this.#changed.clear();
    do {
      const vms = this.#take(ids);
      yield { names: [], vms, isComplete: ids.size === 0 };
    } while (ids.size > 0);
  }

  /** Removes the first VMs from a map, and looks them up. */
  #take(ids: Map<string, string>): VmOnHost[] {
    const vms: VmOnHost[] = [];
    for (const [key, id] of ids) {
      if (vms.length === VMS_PER_MESSAGE) break;
      ids.delete(key);
      const vm = this.local.get(id);
      this.#options.watches.update(this, id, vm);
      vms.push(vm);
    }
    return vms;
  }
}
