import type { Steps } from '../../../base/collections/steps.ts';
import type { PoolError } from '../../../base/errors.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { GLANCE, TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { markOf } from '../../own-labels.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { isTiny, type NetworkRoom, roomIn, withinLimits } from '../../pool/decide/choice/room.ts';
import { hasFixedMacs } from '../../pool/decide/fixed-macs.ts';
import type { Network } from '../../pool/network/network.ts';
import type { Obstacles } from '../../pool/network/obstacles.ts';
import type { Scope } from '../scope/scope.ts';
import type { Quotas } from './quotas.ts';

interface RoomsOptions {
  readonly transactions: { local(): AddressSpace; now(): number };
  readonly quotas: Quotas;
  readonly obstacles: Obstacles;
  /** Whether new VMs come to a network without anybody choosing it. It may depend on its settings and on `obstacles.version`. */
  readonly isInDemand: (network: Network) => boolean;
}

/** The room in a network, with the state of the network in which it was counted. */
interface Counted {
  readonly revision: number;
  readonly settings: Network['settings'];
  readonly room: NetworkRoom;
}

/** How long a tiny network that has refused a VM is watched like any other, in milliseconds. */
const WATCHED_MS = DAY_MS;

/** Tells every report, warning, and metric how many new VMs fit. It examines a network again only after a change. */
export class Rooms {
  readonly #options: RoomsOptions;
  #known = new WeakMap<Network, Counted>();
  /** The state outside the networks for which the known counts are valid. */
  #state = '';
  /** When each tiny network has last refused a VM, by the network's ID. It is not stored, and the next refusal renews it. */
  readonly #refusedAt = new Map<string, number>();

  constructor(options: RoomsOptions) {
    this.#options = options;
  }

  /** Notes a `pool_exhausted` error. A tiny network is usually meant to be full, but not if VMs are turned away from it. */
  noteExhausted({ details: { network: id, vm_id } }: PoolError): void {
    const { transactions } = this.#options;
    const network = typeof id === 'string' && vm_id !== undefined ? transactions.local().find(id) : undefined;
    if (network && isTiny(network)) this.#refusedAt.set(network.id, transactions.now());
  }

  async of(scope: Scope, network: Network): Promise<NetworkRoom> {
    const count = await this.counter(scope);
    return new TimeSlicer(scope.isAbandoned).run(count(network));
  }

  async ofAll(scope: Scope, networks: readonly Network[]): Promise<NetworkRoom[]> {
    const count = await this.counter(scope);
    function* countAll(): Steps<NetworkRoom[]> {
      const rooms: NetworkRoom[] = [];
      for (const network of networks) {
        rooms.push(yield* count(network));
        yield GLANCE;
      }
      return rooms;
    }
    return new TimeSlicer(scope.isAbandoned).run(countAll());
  }

  /** Returns a function that counts the room in a network. Use it for one request only, because it reads devices and tenants once. */
  async counter(scope: Scope): Promise<(network: Network) => Steps<NetworkRoom>> {
    const { transactions, quotas, obstacles } = this.#options;
    const isInDemand = (network: Network) => this.#refusedAt.has(network.id) || this.#options.isInDemand(network);
    const known = this.#stillKnown();
    const candidatesIn = await new TimeSlicer(scope.isAbandoned).run(obstacles.candidates());
    const space = transactions.local(); // this ends the cool-downs that are due
    const quotasOf = quotas.remaining(scope);

    function* countOwn(network: Network): Steps<NetworkRoom> {
      const { settings } = network;
      const { revision } = network.freeSpace;
      let counted = known.get(network);
      if (counted?.revision !== revision || counted.settings !== settings) {
        const room = yield* roomIn(network, { space, obstacles, candidatesIn, isInDemand });
        counted = { revision, settings, room };
        // Whether a fixed MAC is in use also depends on other networks.
        if (!hasFixedMacs(network)) known.set(network, counted);
      }
      return withinLimits(counted.room, quotasOf);
    }

    // Of the networks among which hooks choose, only the one with the most room deserves an alarm.
    return function* (network) {
      const room = yield* countOwn(network);
      for (const id of markOf(network.settings.meta, 'alternatives') ?? []) {
        const other = space.find(id);
        if (other && (yield* countOwn(other)).fits > room.fits) return { ...room, isWatched: false };
      }
      return room;
    };
  }

  #stillKnown(): WeakMap<Network, Counted> {
    const { transactions, obstacles } = this.#options;
    const now = transactions.now();
    for (const [id, at] of this.#refusedAt) if (now - at > WATCHED_MS) this.#refusedAt.delete(id);

    const state = [obstacles.version, ...this.#refusedAt.keys()].join();
    if (state !== this.#state) this.#known = new WeakMap();
    this.#state = state;
    return this.#known;
  }
}
