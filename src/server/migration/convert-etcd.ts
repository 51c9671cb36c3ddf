import { sleep } from '../../base/timing/retry.ts';
import type { EtcdClient } from '../../features/cluster/etcd/client.ts';
import { EtcdEngine, LAYOUT } from '../../features/cluster/etcd/engine.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import { numbered, SNAPSHOT } from '../../features/cluster/log/names.ts';
import { ClusterState } from './cluster-state.ts';
import { LEGACY_FENCE, LegacyEtcd } from './legacy-etcd.ts';
import { copy } from './migrate.ts';

export interface ConversionOptions {
  readonly client: EtcdClient;
  readonly prefix: string;
  /** The event families that may be in the data; their state is not used. */
  readonly reducers: Reducers;
  readonly log: (level: 'info' | 'warn', facts: object, message: string) => void;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  /** Returns a new unique text. */
  readonly word: () => string;
}

const POLL_MS = 250;
/** How long to wait for the legacy nodes' registrations to end. A killed node stays registered for 15 s. */
const REGISTERED_MS = 20_000;
/** How long another node's conversion may write nothing before this node takes over. Doubles with each attempt. */
const SILENT_MS = 15_000;

/** An engine that skips the layout check, so that it can write the log while the "converting" mark keeps all nodes from starting. */
class ConvertingEngine extends EtcdEngine {
  override open(): Promise<void> {
    return Promise.resolve();
  }
}

/**
 * Converts the legacy layout of etcd to a log at the same prefix, with its history. The legacy keys that hold data stay.
 *
 *     read and check ──► mark "converting" ──► write state and history ──► publish ──► mark "log"
 *
 * The first mark also removes the fences of the legacy nodes, so from then on the source cannot change. No node serves before
 * the second mark. A start after a crash writes the log again, unless it was published. If several nodes convert at once, the
 * last one to begin writing continues, and the others wait for it.
 */
export class EtcdConversion {
  readonly #options: ConversionOptions;
  readonly #engine: EtcdEngine;
  readonly #legacy: LegacyEtcd;

  constructor(options: ConversionOptions) {
    this.#options = options;
    this.#engine = new ConvertingEngine(options.client, options.prefix);
    this.#legacy = new LegacyEtcd(options.client, options.prefix);
  }

  /** Resolves when the prefix has no legacy data left to convert. @throws PoolError `data_locked`, `data_corrupt`; EngineError */
  async run(): Promise<void> {
    for (let silentMs = SILENT_MS; await this.#legacy.isPresent(); silentMs *= 2) {
      if ((await this.#isPublished()) || (await this.#writeLog())) {
        await this.#engine.change({ when: [[LAYOUT.key, LAYOUT.converting]], put: [[LAYOUT.key, LAYOUT.log]] });
      } else {
        await this.#waitForOther(silentMs);
      }
    }
  }

  /** @returns false if another node has taken over */
  async #writeLog(): Promise<boolean> {
    const { log, word } = this.#options;
    const { place } = this.#legacy;
    await this.#waitForLegacyNodes();
    log('info', {}, `converting the data of an older ippool in ${place}`);

    // Read the data before setting the mark, so that if it is unreadable, the older ippool can still start on it.
    let source = await this.#read();
    await this.#legacy.refuseLive();
    await this.#engine.change({
      when: [[LAYOUT.key, undefined]],
      put: [[LAYOUT.key, LAYOUT.converting]],
      remove: [LEGACY_FENCE],
    });
    if (await this.#legacy.hasChanged()) source = await this.#read();

    const { reducers, past } = source;
    const target = new ClusterState(this.#engine, place, word());
    try {
      const { networks, allocations } = await copy(reducers, target, () => target.writeHistory(past));
      log('info', { networks, allocations, events: past.count }, 'converted the data and its history');
      return true;
    } catch (error) {
      if (await target.isTakenOver()) return false;
      throw error;
    }
  }

  async #read() {
    const reducers = this.#options.reducers.empty();
    return { reducers, past: (await this.#legacy.read(reducers)).past };
  }

  async #isPublished(): Promise<boolean> {
    return (await (await this.#engine.view()).get(numbered(SNAPSHOT, 0))) !== undefined;
  }

  async #waitForLegacyNodes(): Promise<void> {
    const { log, clock } = this.#options;
    const nodes = await this.#legacy.nodes();
    if (nodes.length === 0) return;
    log('warn', { nodes }, 'waiting for the nodes of the older ippool to stop');
    for (const end = clock() + REGISTERED_MS; clock() < end && (await this.#legacy.nodes()).length > 0;) {
      await sleep(POLL_MS);
    }
    await this.#legacy.refuseLive();
  }

  /** Returns when the other node has published the log, or seems to have died. */
  async #waitForOther(silentMs: number): Promise<void> {
    const { log, clock } = this.#options;
    log('info', {}, 'another node is converting the data: waiting for it');
    let seen = 0;
    let since = clock();
    while (clock() - since < silentMs) {
      if (!(await this.#legacy.isPresent()) || (await this.#isPublished())) return;
      const { position } = await this.#engine.last();
      if (position !== seen) {
        seen = position;
        since = clock();
      }
      await sleep(POLL_MS);
    }
  }
}
