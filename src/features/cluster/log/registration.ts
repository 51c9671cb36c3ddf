import { tryParseJson } from '../../../base/try-parse-json.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Document } from './engine.ts';
import { escapedName, NODE, textIn } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import { skewOf, TOLERANCE_MS } from './skew.ts';
import { sleep } from '../../../base/timing/retry.ts';

const RENEW_MS = 5000;
const POLL_INTERVAL_MS = 500;
const RAISE_MS = 60_000;
/** Every running node renews its facts within this many polls. */
const RENEWAL_POLLS = RENEW_MS / POLL_INTERVAL_MS + 2;

/** A finished segment and the digest at its end, which must be the same on all nodes. */
export interface SegmentEnding {
  readonly segment: number;
  readonly digest: string;
}

export interface RegistrationOptions extends Pick<
  LogStoreOptions,
  'engine' | 'node' | 'self' | 'now' | 'clock' | 'log' | 'readsOnly'
> {
  /** The newest format that this version knows. */
  readonly format: number;
  /** The oldest format in which this version writes. */
  readonly oldestFormat: number;
  /** Returns the last segment that has ended on this node, with its digest. */
  readonly ending: () => SegmentEnding | undefined;
}

/** What a node publishes. */
interface Facts {
  readonly url?: string;
  readonly clock?: number | undefined;
  readonly process?: string;
  readonly ending?: SegmentEnding;
  readonly format?: number;
}

/** The facts that another node has published, and when this node first saw them, from which their age is computed. */
interface Seen extends Facts {
  readonly position: number;
  readonly at: number;
  /** Whether the first poll found them. They may be of any age, because etcd expires nothing while it has no quorum. */
  readonly mayBeOld: boolean;
}

/** Publishes this node's facts while it runs, and reads those of the other nodes. A failed renewal does not stop the node. */
export class Registration {
  readonly #options: RegistrationOptions;
  #others = new Map<string, Seen>();
  #hasPolled = false;
  /** Whether {@link time} differs from this machine's clock because of facts that may be old. */
  #isTimeInDoubt = false;
  #skew = 0;
  /**
   * The result of the last poll: `at` is its time on the monotonic clock, `most` was the cluster's {@link time} at that moment, and
   * `slowest` was the time on the slowest clock. Until the first poll, both are this machine's time.
   */
  #looked: { readonly at: number; readonly most: number; readonly slowest: number };
  #commonFormat: number;
  /**
   * When a poll last found a node that prevents raising `#commonFormat`, or initially when this node started. The format is raised only
   * once `RAISE_MS` have passed since then.
   */
  #limited: number;
  #isListed = false;
  #isClosed = false;
  #lastFailure: unknown;
  readonly #noteFailure = (error: unknown): void => {
    this.#lastFailure = error;
  };
  #timer: NodeJS.Timeout | undefined;

  constructor(options: RegistrationOptions) {
    this.#options = options;
    const own = options.now();
    const at = options.clock();
    this.#looked = { at, most: own, slowest: own };
    this.#limited = at;
    this.#commonFormat = options.oldestFormat;
  }

  /**
   * The cluster's time, on which most nodes' clocks agree. If only two nodes disagree, the earlier clock is used. A jump of the local
   * clock has no effect until the next poll compares it with the others.
   */
  get time(): number {
    return this.#looked.most + this.#options.clock() - this.#looked.at;
  }

  /** The time on the slowest clock in the cluster, which is used for irreversible decisions. */
  get slowest(): number {
    return this.#looked.slowest + this.#options.clock() - this.#looked.at;
  }

  /** The newest format that all nodes support. It rises only after a delay, because after an outage other nodes need time to register. */
  get commonFormat(): number {
    return this.#commonFormat;
  }

  /** Whether a poll has ever found this process among the nodes. */
  get isListed(): boolean {
    return this.#isListed;
  }

  /** The last finished segment, with its digest, that each other node has published. */
  get endings(): readonly (SegmentEnding | undefined)[] {
    return [...this.#others.values()].map(({ ending }) => ending);
  }

  /**
   * Waits until no other process is registered with this node ID. A killed process stays registered for a while, and is waited for unless
   * it is known to have exited.
   *
   * @throws PoolError `data_locked` when the other process is still running
   */
  async alone(): Promise<void> {
    const { engine, node, self, log } = this.#options;
    let seen: number | undefined;
    for (;;) {
      const there = await (await engine.view()).get(escapedName(NODE, node));
      if (!there || self.hasEnded(factsIn(there).process ?? '')) return;
      if (seen === undefined) {
        log('warn', { node }, 'this node ID was registered recently: waiting for the other process to exit');
      } else if (seen !== there.position) {
        throw inUseError(there);
      }
      seen = there.position;
      await sleep(POLL_INTERVAL_MS);
    }
  }

  /**
   * Waits until every registered node knows the oldest format in which this one writes. A killed node stays registered for a while.
   *
   * @throws PoolError `data_mismatch` when an older node is still running
   */
  async withoutOlderNodes(): Promise<void> {
    const { oldestFormat, log } = this.#options;
    const firstSeen = new Map<string, number>();
    for (;;) {
      await this.poll();
      const older = [...this.#others].filter(([, { format = 1 }]) => format < oldestFormat);
      if (older.length === 0) return;

      for (const [name, { position }] of older) {
        const node = textIn(NODE, name);
        if (!firstSeen.has(name)) {
          firstSeen.set(name, position);
          log('warn', { node }, 'a node of an old release was registered recently: waiting for it to exit');
        } else if (firstSeen.get(name) !== position) {
          throw olderNodeError(node);
        }
      }
      await sleep(POLL_INTERVAL_MS);
    }
  }

  /** Reads what the other nodes publish. */
  async poll(): Promise<void> {
    const { engine, node, self, clock } = this.#options;
    const others = new Map<string, Seen>();
    for (const document of await (await engine.view()).list(NODE)) {
      if (document.name === escapedName(NODE, node)) {
        this.#isListed ||= factsIn(document).process === self.name;
        continue;
      }
      const before = this.#others.get(document.name);
      const isNew = before?.position !== document.position;
      const seen = { position: document.position, at: clock(), mayBeOld: !this.#hasPolled };
      others.set(document.name, isNew ? { ...factsIn(document), ...seen } : before);
    }
    this.#others = others;
    this.#hasPolled = true;
    const known = Math.min(this.#options.format, ...[...others.values()].map((other) => other.format ?? 1));
    const format = Math.max(known, this.#options.oldestFormat);
    if (format <= this.#commonFormat) this.#limited = clock();
    if (format < this.#commonFormat || clock() - this.#limited > RAISE_MS) this.#commonFormat = format;
    this.#compareClocks();
  }

  /**
   * Waits until {@link time} is reliable. If the first poll has found clocks that contradict this machine's, they count only once their
   * nodes have published them again. Otherwise the time would be that at which the cluster has stopped.
   */
  async confirmTime(): Promise<void> {
    for (let polls = 0; this.#isTimeInDoubt && polls < RENEWAL_POLLS; polls++) {
      await sleep(POLL_INTERVAL_MS);
      await this.poll();
    }
    if (!this.#isTimeInDoubt) return;
    for (const [name, seen] of this.#others) if (seen.mayBeOld) this.#others.set(name, { ...seen, clock: undefined });
    this.#compareClocks();
  }

  /** Resolves when the first publication has succeeded or failed. @param facts called anew for each publication */
  async open(facts: () => object): Promise<void> {
    const renew = () => this.#renew(facts).catch(this.#noteFailure);
    this.#timer = setInterval(() => void renew(), RENEW_MS).unref();
    await renew();
    if (!this.#isListed && !this.#isClosed && !this.#options.readsOnly) void this.#repeatUntilListed(renew);
  }

  /** Publishes no more, and leaves the document, which may belong to another process by now. */
  stop(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  async close(): Promise<void> {
    this.stop();
    const { engine, node } = this.#options;
    if (this.#timer) await engine.change({ remove: [escapedName(NODE, node)] }).catch(() => undefined); // on failure, the document expires
  }

  #compareClocks(): void {
    const { now, clock, log } = this.#options;
    const own = now();
    const at = clock(); // in this order, or a pause in between would make `time` run ahead
    const others = [...this.#others.values()].filter((other) => Number.isFinite(other.clock));
    const clocks = others.map((other) => Number(other.clock) + at - other.at);
    const skew = skewOf(own, clocks);
    const slowest = Math.min(own, ...clocks);
    const most = clocks.length === 1 && own - slowest > TOLERANCE_MS ? slowest : own + skew;
    this.#looked = { at, most, slowest };
    this.#isTimeInDoubt = most !== own && others.some(({ mayBeOld }) => mayBeOld);
    if (this.#isTimeInDoubt) return;
    if (skew !== 0 && this.#skew === 0) {
      log(
        'warn',
        { ahead_seconds: Math.round(-skew / 1000) },
        "this node's clock differs from that of most other nodes: using their time",
      );
    } else if (skew === 0 && this.#skew !== 0) {
      log('info', {}, 'the clock of this machine agrees with the others again');
    }
    this.#skew = skew;
  }

  /** Retries sooner than the regular renewal, because the node is not ready until it is listed. */
  async #repeatUntilListed(renew: () => Promise<void>): Promise<void> {
    this.#options.log(
      'warn',
      { err: this.#lastFailure },
      'this node could not register with the cluster, and is not ready: trying again',
    );
    for (;;) {
      await sleep(POLL_INTERVAL_MS);
      if (this.#isListed || this.#isClosed) return;
      await renew();
    }
  }

  async #renew(facts: () => object): Promise<void> {
    const { engine, node, now, self, ending, format } = this.#options;
    const published = { ...facts(), clock: now(), process: self.name, ending: ending(), format };
    await engine.announce(escapedName(NODE, node), JSON.stringify(published)).catch(this.#noteFailure);
    await this.poll();
  }
}

function factsIn({ value }: Document): Facts {
  return tryParseJson(value.toString()) ?? {};
}

function olderNodeError(node: string): PoolError {
  const why = `Node ${node} runs a release before 2.0.0, which cannot share a cluster with this one`;
  return new PoolError('data_mismatch', `${why}. Stop all nodes of that release, or first upgrade them to 2.0.0`, {
    node,
  });
}

function inUseError(document: Document): PoolError {
  const why = `Node id ${textIn(NODE, document.name)} is in use: another node runs at ${factsIn(document).url ?? 'an unknown address'}`;
  return new PoolError('data_locked', `${why}. Give every node a unique --node-id`, { field: 'node-id' });
}
