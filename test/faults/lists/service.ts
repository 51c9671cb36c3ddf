import { parseCidr } from '../../../src/base/net/cidr.ts';
import { Applier } from '../../../src/core/engine/commit/applier.ts';
import { Clock } from '../../../src/core/engine/time/clock.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { liveListOf, offeredEntriesOf } from '../../../src/server/http/requests/live-list.ts';
import { SidecarCalls } from '../../../src/server/http/sidecar/hook-calls.ts';
import { Views } from '../../../src/server/http/views/view.ts';
import { useCases } from '../../../src/server/use-cases.ts';
import { reducersWithStates } from '../../../src/server/wiring/reducers.ts';
import { feedOf } from '../../support/feed.ts';
import type { Random } from '../random.ts';

export const OPERATOR = { actor: 'operator', requestId: 'r' };
export const LAN = 'lan';
/** A second network, in a VRF of the same name. */
export const LAB = 'lab';

const asJson = (value) => JSON.parse(JSON.stringify(value));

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

  /** Starts on the given data, or on the data that it has. Like `serve --network`, it adds the networks to an empty folder. */
  async start(events = this.events, heapLimit?: number): Promise<void> {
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
    this.cases = useCases({
      ...states,
      pool,
      store,
      feed,
      applier,
      clock,
      random,
      heapLimit,
      position: () => feed.position,
    });
    if (events.length > 0) return;
    const cidr = parseCidr(this.#network.cidr)!;
    await this.cases.networks.add(OPERATOR, { ...this.#network, name: LAN, cidr, gateway: 'first' });
    await this.cases.networks.add(OPERATOR, { name: LAB, vrf: LAB, cidr: parseCidr('10.1.0.0/27')!, gateway: 'first' });
  }

  /** Moves the network `lan` out of the default VRF, and gives its range to a new network there. */
  async moveLan(): Promise<void> {
    await this.cases.reshaping.move(OPERATOR, LAN, 'moved', {});
    await this.cases.networks.add(OPERATOR, { name: 'new', cidr: parseCidr(this.#network.cidr)!, gateway: 'first' });
  }

  vrfOf(name: string): string {
    return [...this.pool.networks].find(({ settings }) => settings.name === name).vrf;
  }

  /** As `POST /ip/allocate`. */
  async allocate(scope, body) {
    return asJson((await new SidecarCalls(this.cases).allocate(scope, LAN, body)).body);
  }

  /** As `POST /allocations` with a `ttl`, which also renews the lease. */
  lease(scope, { network, vm_id, hostname, host }, ttl: number, ip?: string) {
    const owner = { vm_id, nic: '' };
    const attributes = { hostname, mac: 'auto' };
    return this.#create(scope, { network, owner, attributes, report: { host }, takesOver: false, ttl, ip });
  }

  /** Gives a floating address to a VM. */
  float(vm_id: string, host: string, ip: string) {
    const owner = { vm_id, nic: 'vip' };
    return this.#create(OPERATOR, { network: LAN, owner, attributes: { floating: true }, report: { host }, ip });
  }

  async #create(scope, request) {
    return asJson(new Views().allocation(await this.cases.allocations.allocate(scope, request)));
  }

  /** Returns the address that a new VM would get if it wished for `ip`. */
  async nextAddress(network: string, ip: string): Promise<string | undefined> {
    const request = { network, owner: { vm_id: 'next', nic: '' }, attributes: {}, wishes: { ip } };
    try {
      return new Views().sidecar(await this.cases.dryAllocations.allocate(OPERATOR, request)).ip;
    } catch (error) {
      if (error.code !== 'pool_exhausted' && error.code !== 'agents_pending') throw error;
      return undefined;
    }
  }

  /** As `POST /reconcile` with a complete list. A refusal has the same findings as a response. */
  async send(scope, host: string, live, network: string | undefined, claims: object) {
    const list = liveListOf({ live, complete: true });
    const request = { live: list, network, hosts: new Set([host]), isComplete: true, graceSeconds: 600, dryRun: false };
    try {
      return {
        ...(await this.cases.hostLists.reconcile(scope, { ...request, ...claims })),
        missing: undefined,
        isRefused: false,
      };
    } catch (error) {
      if (error.code !== 'unsafe_reconcile') throw error;
      return { ...error.details, isRefused: true };
    }
  }

  /** As `POST /reconcile/offer`. */
  offer(scope, host: string, saved) {
    return this.cases.hostLists.offer(scope, { live: offeredEntriesOf(saved), hosts: new Set([host]) });
  }

  /** Returns what `ippool status` says about the lists, or `ippool why` about one VM. */
  alarms(vmId?: string) {
    return this.cases.hostLists.conflicts(OPERATOR, vmId);
  }

  /** The allocations, each with its attributes. */
  get allocations() {
    const { events, pool } = this;
    if (this.#listed?.events === events && this.#listed.length === events.length) return this.#listed.allocations;
    const allocations = [...pool.networks].flatMap((network) =>
      [...network.allocations()].map(({ vm_id, offset, attributes }) => {
        return { vm_id, ip: network.ipAt(offset), network: network.settings.name, ...attributes };
      }),
    );
    this.#listed = { events, length: events.length, allocations };
    return allocations;
  }
}
