import { PoolError } from '../../errors.ts';
import type { Document } from './engine.ts';
import { named, NODE, textIn } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import { skewOf } from './skew.ts';
import { sleep } from '../../retry.ts';

const RENEW_MS = 5000;
const POLL_INTERVAL_MS = 500;
const RAISE_MS = 60_000;

/** The end of a segment: all nodes come to the same digest there. */
export interface Ending {
  readonly segment: number;
  readonly digest: string;
}

export interface RegistrationOptions extends Pick<
  LogStoreOptions,
  'engine' | 'node' | 'self' | 'now' | 'clock' | 'log'
> {
  /** The newest format that this version knows. */
  readonly format: number;
  /** The last segment that has ended here. */
  readonly ending: () => Ending | undefined;
}

/** What a node publishes. */
interface Facts {
  readonly url?: string;
  readonly clock?: number;
  readonly process?: string;
  readonly ending?: Ending;
  readonly format?: number;
}

/** What another node has published, and when this node saw it first: it grows older from then on. */
interface Seen extends Facts {
  readonly position: number;
  readonly at: number;
}

/** Publishes this node to the others for as long as it runs, and reads what they publish. A failure stops nothing. */
export class Registration {
  readonly #options: RegistrationOptions;
  #others: ReadonlyMap<string, Seen> = new Map();
  #skew = 0;
  /** The time of most clocks and of the slowest one, when this node looked last. */
  #looked = { at: 0, most: 0, slowest: 0 };
  #commonFormat = 1;
  /** When a node was seen last that knows nothing newer than that, or when this one started. */
  #limited: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: RegistrationOptions) {
    this.#options = options;
    this.#limited = options.clock();
  }

  /** The time of most clocks; the earlier one of two. A clock that jumps counts when others have been compared with it. */
  get time(): number {
    return this.#looked.most + this.#options.clock() - this.#looked.at;
  }

  /** The time of the slowest clock, which decides about what cannot be undone. */
  get slowest(): number {
    return this.#looked.slowest + this.#options.clock() - this.#looked.at;
  }

  /** The newest format that this node and all others know. It rises late: after an outage, other nodes need time to register. */
  get commonFormat(): number {
    return this.#commonFormat;
  }

  /** The endings that the other nodes have published last. */
  get endings(): readonly (Ending | undefined)[] {
    return [...this.#others.values()].map(({ ending }) => ending);
  }

  /**
   * Waits until no other process runs as this node. A killed one stays registered for a while, unless it is known to have ended.
   *
   * @throws PoolError `data_locked` when another process does
   */
  async alone(): Promise<void> {
    const { engine, node, self, log } = this.#options;
    let seen: number | undefined;
    for (;;) {
      const there = await (await engine.view()).get(named(NODE, node));
      if (!there || self.hasEnded(factsIn(there).process ?? '')) return;
      if (seen === undefined)
        log('warn', { node }, 'this node ID was registered recently: waiting for the other process to exit');
      else if (seen !== there.position) throw inUseError(there);
      seen = there.position;
      await sleep(POLL_INTERVAL_MS);
    }
  }

  /** Reads what the other nodes publish. */
  async poll(): Promise<void> {
    const { engine, node, now, clock, log } = this.#options;
    const others = new Map<string, Seen>();
    for (const document of await (await engine.view()).list(NODE)) {
      if (document.name === named(NODE, node)) continue;
      const before = this.#others.get(document.name);
      const isNew = before?.position !== document.position;
      others.set(document.name, isNew ? { ...factsIn(document), position: document.position, at: clock() } : before);
    }
    this.#others = others;
    const format = Math.min(this.#options.format, ...[...others.values()].map((other) => other.format ?? 1));
    if (format <= this.#commonFormat) this.#limited = clock();
    if (format < this.#commonFormat || clock() - this.#limited > RAISE_MS) this.#commonFormat = format;
    const [own, at] = [now(), clock()]; // in this order: a pause in between would put the time ahead
    const theirs = [...others.values()].map((other) => (other.clock ?? Number.NaN) + at - other.at);
    const clocks = theirs.filter(Number.isFinite);
    const skew = skewOf(own, clocks);
    if (skew !== 0 && this.#skew === 0)
      log(
        'warn',
        { ahead_seconds: Math.round(-skew / 1000) },
        "this node's clock differs from that of most other nodes: using their time",
      );
    else if (skew === 0 && this.#skew !== 0) log('info', {}, 'the clock of this machine agrees with the others again');
    this.#skew = skew;
    const slowest = Math.min(own, ...clocks);
    this.#looked = { at, most: clocks.length === 1 ? slowest : own + skew, slowest };
  }

  /** @param facts called anew for each publication */
  open(facts: () => object): void {
    const renew = () => void this.#renew(facts).catch(() => undefined);
    renew();
    this.#timer = setInterval(renew, RENEW_MS).unref();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    const { engine, node } = this.#options;
    if (this.#timer) await engine.change({ remove: [named(NODE, node)] }).catch(() => undefined); // it disappears by itself
  }

  async #renew(facts: () => object): Promise<void> {
    const { engine, node, now, self, ending, format } = this.#options;
    const published = { ...facts(), clock: now(), process: self.name, ending: ending(), format };
    await engine.announce(named(NODE, node), JSON.stringify(published)).catch(() => undefined);
    await this.poll();
  }
}

function factsIn({ value }: Document): Facts {
  try {
    return (JSON.parse(value.toString()) as Facts | null) ?? {};
  } catch {
    return {};
  }
}

function inUseError(document: Document): PoolError {
  const why = `Node id ${textIn(NODE, document.name)} is in use: another node runs at ${factsIn(document).url ?? 'an unknown address'}`;
  return new PoolError('data_locked', `${why}. Give every node a unique --node-id`, { field: 'node-id' });
}
