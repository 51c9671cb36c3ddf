import { PoolError } from '../../../src/base/errors.ts';
import type { Scope } from '../../../src/core/engine/scope/scope.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { type AppOptions, createTestApp, NOW, type TestApp } from '../../support/app.ts';
import { seededRandom } from '../../support/site.ts';

export const ADMIN: Scope = { actor: 'admin', requestId: 'test' };

/** A service whose data is a list of events, and hosts that call its use cases as the hook's routes do. */
export class RosterSite {
  app: TestApp;
  events = [];
  isFull = false;
  /** While this is a number, the store does not respond, and the number counts the waits for it. */
  timeouts: number | undefined;
  /** By the name of a folder, which is that of its host unless a test says otherwise. */
  readonly notes = new Map<string, string>();
  readonly #options: AppOptions;
  readonly #random = seededRandom();
  #passed = 0;

  constructor(options: AppOptions) {
    this.#options = options;
  }

  static async open(options: AppOptions = {}): Promise<RosterSite> {
    const site = new RosterSite(options);
    await site.startOn([]);
    return site;
  }

  /** Starts a new process on a copy of the data. */
  async startOn(events = this.events): Promise<void> {
    const store = new MemoryStore();
    const commit = store.commit.bind(store);
    const stored = [];
    store.commit = (batch) => {
      if (this.timeouts !== undefined) return store.barrier();
      if (this.isFull) return Promise.reject(new PoolError('storage_full', 'no room'));
      stored.push(...batch);
      return commit(batch);
    };
    store.barrier = async () => {
      if (this.timeouts === undefined) return;
      this.timeouts++;
      throw new PoolError('store_unavailable', 'no response in time');
    };

    this.app = await createTestApp({ strategy: 'lowest', ...this.#options, store, random: this.#random });
    this.app.pass(this.#passed);
    for (const event of events) await store.commit([event]);
    this.events = stored;
    await this.app.hostNotes.open();
  }

  async restore(backup): Promise<void> {
    await this.startOn(backup);
    await this.startOn([...this.events, ...this.app.reducers.afterRestore(NOW + this.#passed)]);
  }

  pass(ms: number): void {
    this.#passed += ms;
    this.app.pass(ms);
  }

  get awaited(): string[] {
    return this.app.hostWait.report?.hosts ?? [];
  }

  allocate(vm_id: string, { host = undefined, network = 'default', scope = ADMIN, ...more } = {}) {
    const report = host === undefined ? undefined : { host };
    return this.app.allocations.allocate(scope, {
      network,
      owner: { vm_id, nic: '' },
      attributes: {},
      report,
      ...more,
    });
  }

  /** Makes a start, or without a VM an offer. Returns why the host is still awaited, or the code of the refusal. */
  async call(host: string, vm?: string, { scope = ADMIN, folder = host, network = 'default', ...more } = {}) {
    const { hostLists } = this.app;
    const visit = await hostLists.visit(scope, {
      host,
      program: 'hook',
      command: vm === undefined ? 'offer' : 'start',
      note: this.notes.get(folder),
      obstacle: undefined,
      hasResponses: false,
      ...more,
    });
    const offer = visit.isAwaited ? await hostLists.offer(scope, { hosts: new Set([host]), live: [], visit }) : {};

    let refusal;
    if (vm !== undefined) await this.allocate(vm, { host, network, scope }).catch(({ code }) => (refusal = code));
    const note = visit.note();
    if (note !== undefined) this.notes.set(folder, note);
    return offer.not_heard ?? refusal;
  }

  /** Starts a VM on each host, and then lets each renew its note. */
  async fill(...hosts: string[]): Promise<void> {
    for (const host of hosts) await this.call(host, `first-of-${host}`);
    for (const host of hosts) await this.call(host);
  }
}
