import assert from 'node:assert/strict';
import { PoolError } from '../../../../../src/base/errors.ts';
import type { PoolEvent } from '../../../../../src/core/pool/events/events.ts';
import { PoolReducer } from '../../../../../src/core/pool/reducer.ts';
import { Reducers, type Reducer } from '../../../../../src/core/store/reducers.ts';
import type { LogStoreOptions } from '../../../../../src/features/cluster/log/options.ts';
import { LogStore } from '../../../../../src/features/cluster/log/store.ts';
import { Random } from '../../../../faults/random.ts';
import { decideAny } from '../../../../core/pool/any-change.ts';
import { MemoryEngine, Shelf } from '../memory-engine.ts';
import { Auditor, stateOf } from './auditor.ts';
import { type Process, VirtualTime } from './virtual-time.ts';
import { type Climate, StormyWeather } from './weather.ts';

/** 2026-01-01 */
const EPOCH = 1_767_225_600_000;
/** Errors that end a process by design; its supervisor starts it again. */
const EXPECTED_ENDS = new Set(['data_locked', 'store_unavailable']);

/** A process of a node with a state of its own. */
export class SimulatedNode implements Process {
  isKilled = false;
  suspendedUntil = 0;
  isOpen = false;
  readonly id: string;
  readonly reducer = new PoolReducer();
  readonly store: LogStore;

  constructor(cluster: Cluster, id: string, options: Partial<LogStoreOptions>, others: readonly Reducer[]) {
    this.id = id;
    const { time, random } = cluster;
    const name = `${id}-${random.next()}`;
    const reducers = new Reducers([this.reducer, ...others]);
    this.store = new LogStore({
      engine: new MemoryEngine(cluster.shelf, new StormyWeather(time, this, random, cluster.climate)),
      node: id,
      self: { name, hasEnded: () => false },
      reducers,
      overtaken: () => undefined,
      fatal: (error) => cluster.ended(this, error),
      log: (level, facts, message) => cluster.trace(`${id} ${level} ${message}`, facts),
      retentionMs: () => 20_000,
      now: () => EPOCH + time.now,
      clock: () => time.now,
      word: () => String(random.next()),
      segmentBytes: 3000,
      snapshotBytes: 9000,
      ...options,
    });
    const deliver: Parameters<LogStore['open']>[0] = ({ events }) => {
      for (const event of events) assert.equal(reducers.admit(event), undefined);
    };
    time.after(this, 0, () => {
      this.store.open(deliver).then(
        () => {
          this.store.register(() => ({ url: id }));
          this.isOpen = true;
        },
        (error: unknown) => cluster.ended(this, error),
      );
    });
  }
}

/** Nodes, their clients, and what must be true of them. */
export class Cluster {
  readonly time = new VirtualTime();
  readonly random: Random;
  readonly shelf = new Shelf((ms, callback) => this.time.after(undefined, ms, callback));
  readonly climate: Climate = { lost: 0, slow: 0, copied: 0 };
  readonly auditor = new Auditor();
  /** The process of each node that was started last. */
  readonly nodes = new Map<string, SimulatedNode>();
  readonly #processes: SimulatedNode[] = [];
  /** Processes that ended by themselves, and why. */
  readonly ends: string[] = [];
  readonly outcomes = new Map<string, string>();
  readonly #options: Partial<LogStoreOptions>;
  readonly #isVerbose: boolean;
  #failure: unknown;
  #requests = 0;

  constructor(seed: number, options: Partial<LogStoreOptions> = {}, isVerbose = false) {
    this.random = new Random(seed);
    this.#options = options;
    this.#isVerbose = isVerbose;
    let seen = 0;
    this.shelf.watchers.add(() => {
      for (const document of this.shelf.log.filter(({ position }) => position > seen)) {
        seen = document.position;
        this.trace(`${document.position} ${document.name}`);
        this.#check(() => this.auditor.see(document));
      }
    });
  }

  trace(message: string, facts: unknown = ''): void {
    if (this.#isVerbose) process.stderr.write(`${this.time.now.toFixed(1)} ${message} ${JSON.stringify(facts)}\n`);
  }

  /** @param others families that only this node knows */
  start(id: string, options: Partial<LogStoreOptions> = {}, others: readonly Reducer[] = []): SimulatedNode {
    const node = new SimulatedNode(this, id, { ...this.#options, ...options }, others);
    this.nodes.set(id, node);
    this.#processes.push(node);
    this.trace(`${id} starts`);
    return node;
  }

  kill(node: SimulatedNode): void {
    if (node.isKilled) return;
    this.trace(`${node.id} is killed`);
    node.isKilled = true;
    node.isOpen = false;
  }

  /** A node that does not come back. */
  remove(node: SimulatedNode): void {
    this.kill(node);
    this.nodes.delete(node.id);
  }

  /** A process ended by itself. */
  ended(node: SimulatedNode, error: unknown): void {
    if (node.isKilled) return;
    this.trace(`${node.id} ends`, String(error));
    this.kill(node);
    this.ends.push(`${node.id}: ${error instanceof PoolError ? error.code : String(error)}`);
    if (!(error instanceof PoolError) || !EXPECTED_ENDS.has(error.code)) this.#failure ??= error;
    if (this.nodes.get(node.id) === node) {
      this.time.after(undefined, 1000, () => this.nodes.get(node.id) === node && this.start(node.id));
    }
  }

  /** A client changes something through a node. */
  request(node: SimulatedNode): void {
    this.time.after(node, 0, () => {
      if (!node.isOpen) return;
      const id = `q${++this.#requests}`;
      const { pool } = node.reducer;
      const at = Math.max(EPOCH + Math.floor(this.time.now), pool.time);
      let events: PoolEvent[];
      try {
        pool.advance(at);
        events = decideAny(pool, this.random, { at, actor: node.id, request_id: id });
      } catch (error) {
        if (!(error instanceof PoolError)) this.#failure ??= error;
        return;
      }
      if (events.length === 0) return;
      node.store.commit(events).then(
        () => {
          this.outcomes.set(id, 'done');
          this.#check(() => assert.ok(this.auditor.admitted.has(id), `${id} was acknowledged without effect`));
        },
        (error: unknown) => {
          this.outcomes.set(id, error instanceof PoolError ? error.code : String(error));
        },
      );
    });
  }

  /** Everything works again; all nodes must come to the same state, and nobody must have got a wrong response. */
  async settle(): Promise<void> {
    Object.assign(this.climate, { lost: 0, slow: 0, copied: 0 });
    this.shelf.isFull = false;
    for (const each of this.#processes) if (this.nodes.get(each.id) !== each) this.kill(each);
    await this.time.pass(5000);
    await this.time.pass(() => this.#failure !== undefined || [...this.nodes.values()].every(({ isOpen }) => isOpen));
    await this.time.pass(70_000);
    if (this.#failure !== undefined) throw this.#failure as Error;
    for (const [id, outcome] of this.outcomes) {
      assert.ok(['done', 'conflict', 'store_unavailable', 'storage_full'].includes(outcome), `${id}: ${outcome}`);
      if (outcome === 'conflict') assert.ok(!this.auditor.admitted.has(id), `${id} took effect despite its conflict`);
    }
    const state = stateOf(this.auditor.reducer);
    for (const { id, reducer, isOpen, store } of this.nodes.values()) {
      assert.ok(isOpen && store.health().writable, `${id} is not open: ${store.health().reason}`);
      assert.deepEqual(stateOf(reducer), state, id);
    }
    const { documents } = this.shelf;
    for (const { name, value } of documents.values()) {
      const [, kind, number] = /^(archive|state)\/(\d+)/.exec(name) ?? [];
      const isKept =
        documents.has(`log/segment/${number}`) || (kind === 'state' && documents.has(`snapshot/${number}`));
      assert.ok(kind === undefined || isKept, `${name} is left of a segment that was deleted`);
      if (!name.startsWith('node/')) continue;
      const { ending } = JSON.parse(value.toString()) as { ending?: { segment: number; digest: string } };
      if (ending) {
        assert.equal(ending.digest, this.auditor.digests.get(ending.segment), `${name}, segment ${ending.segment}`);
      }
    }
  }

  #check(assertion: () => void): void {
    try {
      assertion();
    } catch (error) {
      this.#failure ??= error;
    }
  }
}
