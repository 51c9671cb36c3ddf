import type { Fetch } from '../../../../src/client/client.ts';
import { reducersWithStates } from '../../../../src/server/wiring/reducers.ts';
import { byToken } from '../../../../src/server/http/access.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Applier } from '../../../../src/core/engine/commit/applier.ts';
import { Clock } from '../../../../src/core/engine/time/clock.ts';
import { Health } from '../../../../src/core/engine/health.ts';
import type { HostFeeds } from '../../../../src/features/hypervisors/hosts/feed/host-feeds.ts';
import { useCases } from '../../../../src/server/use-cases.ts';
import type { Deliver } from '../../../../src/core/store/delivered.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import type { DomainEvent, Reducers } from '../../../../src/core/store/reducers.ts';
import { feedOf } from '../../../support/feed.ts';
import { newProcess, type Process, type Stage, START } from '../stage.ts';
import { Ledger } from './ledger.ts';
import type { Routes } from './routes.ts';

/** How long a commit takes on a healthy disk; milliseconds. */
const COMMIT_MS = 2;

/** One run of the service, from its start to its crash. */
export interface ServiceRun {
  readonly process: Process;
  /** Call it as that process. */
  readonly fetch: Fetch;
  readonly reducers: Reducers;
  readonly releaseExpired: () => Promise<unknown>;
  /** Each breaks an open connection. */
  readonly connections: Set<() => void>;
}

export interface Backup {
  readonly state: readonly DomainEvent[];
  readonly history: readonly DomainEvent[];
}

/** The real service on a store in memory, whose log and history survive a crash. */
export class Service {
  ledger: Ledger;
  run: ServiceRun | undefined;
  /** How far its clock is ahead; milliseconds. */
  skewMs = 0;
  hasSlowReaders = false;
  /** Until a moment, each write takes longer; milliseconds. */
  slowness = { until: -Infinity, writeMs: COMMIT_MS };
  /** The IDs of the requests for a start, except those that the network has delayed or repeated. */
  readonly starts = new Set<string>();
  onCommit: () => void = () => undefined;
  readonly #stage: Stage;
  readonly #routes: Routes;
  #history: DomainEvent[] = [];
  #requests = 0;
  #compared = 0;
  /** How often the data has gone back. */
  #losses = 0;

  constructor(stage: Stage, routes: Routes) {
    this.#stage = stage;
    this.#routes = routes;
    this.ledger = new Ledger(stage);
  }

  /** The IDs of holds are derived from those of requests, which would otherwise be random. */
  nextRequestId(): string {
    return `r${++this.#requests}`;
  }

  /** Does nothing if it runs. */
  async start(): Promise<void> {
    if (this.run) return;
    const stage = this.#stage;
    const process = { ...newProcess(), usesStreams: true };
    const pool = new AddressSpace();
    const states = reducersWithStates(pool);
    const { reducers, tokens } = states;
    for (const event of this.ledger.log) reducers.apply(event);
    let busyUntil = 0;
    const store = new DurableStore(async (events) => {
      const { until, writeMs } = this.slowness;
      // Writes end in their order, also when the disk recovers.
      busyUntil = Math.max(busyUntil, stage.time.now + (stage.time.now < until ? writeMs : COMMIT_MS));
      await stage.wait(busyUntil - stage.time.now, process);
      this.#store(events);
    });
    const feed = feedOf(store);
    const applier = new Applier(reducers);
    await store.loadHistory(this.#history, (delivered) => feed.publish(delivered));
    await store.open(applier.deliverTo({ publish: (delivered) => feed.publish(delivered) }, store.backlog));
    const clock = new Clock(
      () => this.#wallClock(),
      () => stage.time.now,
    );
    clock.notBefore(pool.time);
    const now = () => clock.now();
    const ignore = () => undefined;
    const error = (facts: { err?: Error }, message: string) =>
      stage.fail('500', `${message}: ${facts.err?.stack ?? JSON.stringify(facts)}`);
    const log = { debug: ignore, info: ignore, warn: ignore, error };
    const random = () => stage.random.next();
    const cases = useCases({
      ...states,
      pool,
      store,
      feed,
      applier,
      clock,
      log,
      random,
      position: () => feed.position,
    });
    stage.spawn(cases.hostNotes.open());
    this.#slowDown(cases.hostFeeds, process);
    const health = new Health(store, now);
    health.phase = 'ready';
    const fetch = this.#routes.serve({ useCases: cases, health, log, identify: byToken({ tokens, now }) });
    const releaseExpired = () => cases.networks.sweep({ actor: 'ippool', requestId: this.nextRequestId() });
    this.run = { process, fetch, reducers, releaseExpired, connections: new Set() };
    // In the other profiles, only requests release expired leases, so that their seeds keep their steps.
    if (stage.hasFilter) stage.spawn(this.#sweep(this.run));
  }

  /** Releases expired leases every second, as a real service does. */
  async #sweep({ process, releaseExpired }: ServiceRun): Promise<void> {
    for (;;) {
      await this.#stage.wait(1000, process);
      await releaseExpired();
    }
  }

  async crash(): Promise<void> {
    // Nothing else happens between two whole milliseconds, so the time slicer, which all runs share, has no job of this one.
    await this.#stage.wait(0.5);
    const { run } = this;
    this.run = undefined;
    if (run) run.process.isKilled = true;
    await this.#stage.wait(0.5);
    for (const reset of [...(run?.connections ?? [])]) reset();
  }

  /** The addresses whose allocation to a VM is in the history. A restore loses the history since its backup. */
  addressesInHistoryOf(vmId: string): string[] {
    return this.#history.flatMap(({ type, vm_id, ip }) =>
      type === 'ip_allocated' && vm_id === vmId ? (ip ?? []) : [],
    );
  }

  /** While the service is down, this copies what it has stored. */
  backUp(): Backup {
    const state = this.run ? [...this.run.reducers.snapshot().events] : this.ledger.snapshot();
    return { state, history: [...this.#history] };
  }

  /** Call it while the service is down. */
  restore(backup: Backup): void {
    this.#goBack(backup);
    this.ledger.disarm(this.#wallClock());
    this.onCommit();
  }

  /** As {@link restore}, but only the agents can tell the service. */
  useOldCopy(copy: Backup): void {
    this.#goBack(copy);
    this.ledger.hasUnnoticedLoss = true;
    this.onCommit();
  }

  #goBack({ state, history }: Backup): void {
    this.#history = [...history];
    this.ledger = new Ledger(this.#stage, state);
    this.#compared = 0;
    this.#losses++;
  }

  /** Call it from a timer, so that no commit is half applied. */
  checkReplay(): void {
    if (!this.run || this.#compared === this.ledger.log.length) return;
    this.#compared = this.ledger.log.length;
    this.ledger.compareWith(this.run.reducers);
  }

  /** The messages are too short to fill a socket, so this makes the feeds wait as they would for an agent that reads slowly. */
  #slowDown(feeds: HostFeeds, process: Process): void {
    const stage = this.#stage;
    const open = feeds.open.bind(feeds);
    const lag = () => (this.hasSlowReaders ? stage.wait(stage.between(1, 1500), process) : undefined);
    feeds.open = (scope, request, sink) =>
      open(scope, request, { ...sink, send: (message) => sink.send(message) ?? lag() });
  }

  #wallClock(): number {
    return START + Math.floor(this.#stage.time.now) + this.skewMs;
  }

  #store(events: readonly DomainEvent[]): void {
    if (events.some(({ type }) => type === 'loss_noticed')) {
      // After several losses, the data may lack earlier ones, and each agent may know of another.
      const isNeeded = this.ledger.hasUnnoticedLoss || this.#losses > 1;
      if (!isNeeded) this.#stage.fail('needless wait', 'A note has begun a wait, but no loss was unknown');
      this.ledger.hasUnnoticedLoss = false;
    }
    this.ledger.add(events);
    this.#history.push(...events);
    for (const event of events) this.#stage.note('detail', `  stored ${describe(event)}`);
    this.onCommit();
  }
}

class DurableStore extends MemoryStore {
  readonly #write: (events: readonly DomainEvent[]) => Promise<void>;

  constructor(write: (events: readonly DomainEvent[]) => Promise<void>) {
    super();
    this.#write = write;
  }

  /** Call it before {@link open}. The events are neither written nor applied again. */
  async loadHistory(events: readonly DomainEvent[], deliver: Deliver): Promise<void> {
    await this.open(deliver);
    if (events.length > 0) await super.commit([...events]);
  }

  override async commit(events: readonly DomainEvent[]): Promise<void> {
    await this.#write(events);
    await super.commit(events);
  }
}

const SHOWN = ['name', 'ip', 'range', 'reservation', 'vm_id', 'host', 'migrating_to', 'reason', 'epoch', 'restored_at'];

function describe(event: DomainEvent): string {
  const fields = event as unknown as Record<string, unknown>;
  const shown = SHOWN.flatMap((name) => (fields[name] === undefined ? [] : [`${name}=${String(fields[name])}`]));
  return `${event.type} ${shown.join(' ')}`;
}
