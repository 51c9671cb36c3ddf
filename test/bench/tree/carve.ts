import { finish } from '../../../src/collections/steps.ts';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { decideAllocate } from '../../../src/pool/decide/allocate.ts';
import { decideCarve, PendingBlocks } from '../../../src/pool/decide/carve.ts';
import { decideRemoveNetwork } from '../../../src/pool/decide/network.ts';
import { decideRelease } from '../../../src/pool/decide/release.ts';
import type { NetworkAdded, PoolEvent } from '../../../src/pool/events/events.ts';
import { CARVE_STRATEGIES, type CarveStrategy } from '../../../src/pool/tree/free-blocks.ts';
import type { Metadata } from '../../../src/pool/network/metadata.ts';
import { AddressSpace } from '../../../src/pool/address-space.ts';
import { roundRobin } from '../../../src/pool/space/strategy.ts';
import { type Spread, spreadOf } from '../spread.ts';

const BATCH = 100;
const ORIGIN = { at: 1_767_225_600_000, actor: 'bench', request_id: 'bench' };
const META: Metadata = { role: 'web', site: 'ams1', labels: { team: 'core', tier: 'gold', app: 'shop' } };

export interface CarveFigures {
  /** Microseconds, to decide and apply. */
  readonly allocate: Spread;
  readonly carve: readonly { readonly strategy: CarveStrategy; readonly time: Spread; readonly ratio: Spread }[];
  /** Allocating in a network with metadata ÷ in one without. */
  readonly metadata: Spread;
  /** Bytes of the heap for each network, which has neither metadata nor allocations. */
  readonly memory: number;
}

/** Carves and allocates in turn, in a site in which every other block of a container is a network. */
export function measureCarve(children: number, rounds: number): CarveFigures {
  const before = usedHeap();
  const site = new Site(children);
  const memory = (usedHeap() - before) / children;
  const times = CARVE_STRATEGIES.map((strategy) => ({ strategy, time: [] as number[], ratio: [] as number[] }));
  const allocate: number[] = [];
  const metadata: number[] = [];
  for (let round = -Math.ceil(rounds / 5); round < rounds; round++) {
    const plain = meanOf(() => site.allocate('plain'));
    const described = meanOf(() => site.allocate('described'));
    const carved = CARVE_STRATEGIES.map((strategy) => meanOf(() => site.carve(strategy)));
    if (round < 0) continue;
    allocate.push(plain);
    metadata.push(described / plain);
    for (const [nth, time] of carved.entries()) {
      times[nth]?.time.push(time);
      times[nth]?.ratio.push(time / plain);
    }
  }
  const carve = times.map(({ strategy, time, ratio }) => ({ strategy, time: spreadOf(time), ratio: spreadOf(ratio) }));
  return { allocate: spreadOf(allocate), carve, metadata: spreadOf(metadata), memory };
}

function usedHeap(): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  collect();
  return process.memoryUsage().heapUsed;
}

function meanOf(work: () => number): number {
  let sum = 0;
  for (let n = 0; n < BATCH; n++) sum += work();
  return (sum / BATCH) * 1000;
}

/** Each of its methods returns the milliseconds of one change, which it takes back. */
class Site {
  readonly #pool = new AddressSpace();
  #last = 0;

  constructor(children: number) {
    this.#apply([
      { ...ORIGIN, type: 'container_added', network: 'all', cidr: '10.0.0.0/8' },
      added('plain', '172.16.0.0/16'),
      { ...added('described', '172.17.0.0/16'), meta: META },
    ]);
    for (let n = 0; n < children; n++)
      this.#apply([added(`net-${n}`, `10.${n >>> 13}.${(n >>> 5) & 255}.${(n & 31) * 8}/30`)]);
  }

  allocate(id: 'plain' | 'described'): number {
    const owner = { vm_id: `vm-${this.#last++}`, nic: '' };
    const network = this.#pool.network(id);
    const began = performance.now();
    this.#apply(decideAllocate(this.#pool, network, { owner, attributes: {} }, roundRobin, ORIGIN));
    const time = performance.now() - began;
    const allocation = network.byOwner(owner);
    if (allocation) this.#apply(decideRelease(network, allocation, 'released', ORIGIN));
    return time;
  }

  carve(strategy: CarveStrategy): number {
    const id = `new-${this.#last++}`;
    const pending = new PendingBlocks();
    const spec = { kind: 'network', prefixLength: 30, strategy, settings: {} } as const;
    const began = performance.now();
    const container = this.#pool.tree.container('all');
    const events = finish(decideCarve(this.#pool, container, spec, [{ id }], pending, Math.random, ORIGIN));
    pending.release(0);
    this.#apply(events);
    const time = performance.now() - began;
    this.#apply(decideRemoveNetwork(this.#pool.network(id), false, ORIGIN));
    return time;
  }

  #apply(events: readonly PoolEvent[]): void {
    for (const event of events) this.#pool.apply(event);
  }
}

function added(network: string, cidr: string): NetworkAdded {
  return { ...ORIGIN, type: 'network_added', network, cidr, excluded: [], strategy: 'round-robin' };
}
