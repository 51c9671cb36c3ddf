import { parseCidr } from '../../../src/base/net/cidr.ts';
import { Applier } from '../../../src/core/engine/commit/applier.ts';
import { Clock } from '../../../src/core/engine/time/clock.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { liveListOf } from '../../../src/server/http/requests/live-list.ts';
import { SidecarCalls } from '../../../src/server/http/sidecar/hook-calls.ts';
import { Views } from '../../../src/server/http/views/view.ts';
import { useCases } from '../../../src/server/use-cases.ts';
import { reducersWithStates } from '../../../src/server/wiring/reducers.ts';
import { feedOf } from '../../support/feed.ts';
import type { Random } from '../random.ts';

export const OPERATOR = { actor: 'operator', requestId: 'r' };
export const NETWORK = 'lan';

export const asJson = (value) => JSON.parse(JSON.stringify(value));

/** The real use cases, behind the conversions of the routes. The data is a list of events, which a test can copy, cut, or lose. */
export class Service {
  /** The stored events. A backup is a copy of them. */
  events = [];
  cases;
  pool: AddressSpace;
  readonly #now: () => number;
  readonly #random: Random;
  readonly #network;
  #listed;

  constructor(now: () => number, random: Random, network: { cidr: string; [setting: string]: unknown }) {
    this.#now = now;
    this.#random = random;
    this.#network = network;
  }

  /** Starts on the given data, or on the data that it has. Like `serve --network`, it adds the network to an empty folder. */
  async start(events = this.events): Promise<void> {
    this.events = [...events];
    const pool = new AddressSpace();
    const states = reducersWithStates(pool);
    const store = new MemoryStore();
    const feed = feedOf(store);
    const applier = new Applier(states.reducers);
    for (const event of events) states.reducers.apply(event);
    await store.open((delivered) => feed.publish(delivered));
    if (events.length > 0) await store.commit([...events]);
    const publish = (delivered) => {
      this.events.push(...delivered.events);
      feed.publish(delivered);
    };
    await store.open(applier.deliverTo({ publish }, store.backlog));
    const clock = new Clock(this.#now, this.#now);
    const random = () => this.#random.next();
    this.pool = pool;
    this.cases = useCases({ ...states, pool, store, feed, applier, clock, random, position: () => feed.position });
    if (events.length > 0) return;
    const cidr = parseCidr(this.#network.cidr)!;
    await this.cases.networks.add(OPERATOR, { ...this.#network, name: NETWORK, cidr, gateway: 'first' });
  }

  /** As `POST /ip/allocate`. */
  async allocate(scope, body) {
    return asJson((await new SidecarCalls(this.cases).allocate(scope, NETWORK, body)).body);
  }

  /** As `POST /allocations` with a `ttl`, which also renews the lease. */
  async lease(scope, { vm_id, hostname, host }, ttl: number, ip?: string) {
    const owner = { vm_id, nic: '' };
    const attributes = { hostname, mac: 'auto' };
    const request = { network: NETWORK, owner, attributes, report: { host }, takesOver: false, ttl, ip };
    return asJson(new Views().allocation(await this.cases.allocations.allocate(scope, request)));
  }

  /** As `POST /reconcile` with a complete list. A refusal has the same findings as a response. */
  async send(scope, host: string, live) {
    const list = await liveListOf({ live, complete: true }, true);
    const request = { ...list, hosts: new Set([host]), isComplete: true, graceSeconds: 600, dryRun: false };
    try {
      return { ...(await this.cases.reclaim.run(scope, request)).findings, isRefused: false };
    } catch (error) {
      if (error.code !== 'unsafe_reconcile') throw error;
      return { ...error.details, isRefused: true };
    }
  }

  /** The allocations, with the attributes that the checks need. */
  get allocations() {
    const { events, pool } = this;
    if (this.#listed?.events === events && this.#listed.length === events.length) return this.#listed.allocations;
    const allocations = [...pool.networks].flatMap((network) =>
      [...network.allocations()].map(({ vm_id, offset, attributes: { host, expires_at } }) => {
        return { vm_id, ip: network.ipAt(offset), host, expires_at };
      }),
    );
    this.#listed = { events, length: events.length, allocations };
    return allocations;
  }
}
