import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { formatAddress, parseAddress } from '../../../../src/base/net/address.ts';
import { firstHost, lastHost, parseCidr } from '../../../../src/base/net/cidr.ts';
import { parseRange } from '../../../../src/base/net/range.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { decideAllocate } from '../../../../src/core/pool/decide/allocate.ts';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { strategyIn } from '../../../../src/core/pool/space/network-pools.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { strategyNamed } from '../../../../src/core/pool/space/strategy.ts';
import { ownerOf, Setting } from '../setting.ts';
import { sized } from '../../../support/size.ts';

/** The pools as bare facts; addresses by their distance from that of the network. */
interface ModelPool {
  readonly name: string;
  readonly first: number;
  readonly last: number;
  readonly strategy: 'lowest' | 'round-robin';
}

/** A network of 64 addresses as the documentation describes it. */
class Model {
  pools: readonly ModelPool[] = [];
  readonly owners = new Map<number, string>();
  readonly cursors = new Map<string, number>();
  readonly gateway = 1;
  readonly hosts: readonly number[];

  constructor(hosts: readonly number[]) {
    this.hosts = hosts;
  }

  /** The pool of an address; '': none. */
  poolAt(at: number): string {
    return this.pools.find(({ first, last }) => at >= first && at <= last)?.name ?? '';
  }

  /** Where a request without a pool goes. */
  get usual(): string {
    const isAnyOutside = this.hosts.some((at) => at !== this.gateway && this.poolAt(at) === '');
    return isAnyOutside ? '' : (this.pools[0]?.name ?? '');
  }

  /** The first address that a request must get; undefined: none. */
  choose(pool: string | undefined, count: number): number | undefined {
    const region = pool ?? this.usual;
    const isFree = (at: number) =>
      this.hosts.includes(at) && at !== this.gateway && this.poolAt(at) === region && !this.owners.has(at);
    const fits = this.hosts.filter((first) => Array.from({ length: count }, (_, i) => first + i).every(isFree));
    const cursor = this.cursors.get(region) ?? -1;
    const isLowest = this.pools.find(({ name }) => name === region)?.strategy === 'lowest';
    return (isLowest ? undefined : fits.find((at) => at > cursor)) ?? fits[0];
  }

  change(pools: readonly ModelPool[]): void {
    const before = new Set(this.pools.map(({ name }) => name));
    this.pools = pools;
    for (const [region, at] of this.cursors) {
      const isThere = region === '' || (before.has(region) && pools.some(({ name }) => name === region));
      if (!isThere || this.poolAt(at) !== region) this.cursors.delete(region);
    }
  }
}

const NAMES = ['dhcp', 'static', 'vip', 'nat'] as const;
const pools = fc
  .uniqueArray(fc.integer({ min: 0, max: 64 }), { minLength: 2, maxLength: 8 })
  .chain((cuts) => {
    const ends = cuts.sort((a, b) => a - b);
    const spans = ends.flatMap((first, i) => (i % 2 === 0 && ends[i + 1] ? [{ first, last: ends[i + 1]! - 1 }] : []));
    return fc.tuple(
      fc.constant(spans),
      fc.shuffledSubarray([...NAMES], { minLength: spans.length, maxLength: spans.length }),
      fc.array(fc.constantFrom('lowest' as const, 'round-robin' as const), { minLength: 4, maxLength: 4 }),
    );
  })
  .map(([spans, names, strategies]) =>
    spans.map((span, i) => ({ ...span, name: names[i]!, strategy: strategies[i]! })),
  );
const command = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({
      allocate: fc.option(fc.constantFrom(...NAMES), { nil: undefined }),
      count: fc.constantFrom(1, 1, 1, 3),
    }),
  },
  { weight: 4, arbitrary: fc.record({ release: fc.nat() }) },
  { weight: 1, arbitrary: fc.record({ change: pools }) },
  { weight: 1, arbitrary: fc.constant({ restart: true }) },
);

const VRFS = ['red', 'blue'] as const;
type Vrf = (typeof VRFS)[number];
const commands = fc.array(fc.tuple(fc.constantFrom(...VRFS), command), { maxLength: 100, size: 'max' });

describe('pools in a network', () => {
  for (const cidrText of ['10.0.0.0/26', 'fd00::/122']) {
    const cidr = parseCidr(cidrText)!;
    const ip = (at: number) => formatAddress(cidr.family, cidr.base + BigInt(at));
    const hosts = Array.from(
      { length: Number(lastHost(cidr) - firstHost(cidr)) + 1 },
      (_, i) => Number(firstHost(cidr) - cidr.base) + i,
    );

    it(`random allocations from the pools of ${cidrText}, in two VRFs, get the same addresses as in a reference model`, async () => {
      const property = fc.property(fc.tuple(pools, pools), commands, (firsts, steps) => {
        let setting = new Setting();
        const models = { red: new Model(hosts), blue: new Model(hosts) };
        const change = (vrf: Vrf, next: readonly ModelPool[]) => {
          const specs = next.map(({ name, strategy, first, last }) => ({
            name,
            strategy,
            range: parseRange(`${ip(first)}-${ip(last)}`)!,
          }));
          setting.apply(decideUpdateNetwork(setting.pool, setting.pool.network(vrf), { pools: specs }, setting.origin));
          models[vrf].change(next);
        };
        for (const [index, vrf] of VRFS.entries()) {
          setting.add(vrf, cidrText, { vrf, gateway: ip(1) });
          change(vrf, firsts[index]!);
        }
        const vms = { red: 0, blue: 0 }; // the same VMs are in both
        for (const [vrf, each] of steps) {
          const network = setting.pool.network(vrf);
          const model = models[vrf];
          setting.now++;
          if ('allocate' in each) {
            if (each.allocate !== undefined && !model.pools.some(({ name }) => name === each.allocate)) continue;
            const owner = `vm-${vms[vrf]++}`;
            const expected = model.choose(each.allocate, each.count);
            assert.equal(
              allocate(setting, network, owner, each.allocate, each.count),
              expected === undefined ? undefined : ip(expected),
            );
            if (expected === undefined) continue;
            for (let i = 0; i < each.count; i++) model.owners.set(expected + i, owner);
            model.cursors.set(model.poolAt(expected), expected + each.count - 1);
          } else if ('release' in each) {
            const owners = [...new Set(model.owners.values())];
            const owner = owners[each.release % Math.max(1, owners.length)];
            if (owner === undefined) continue;
            setting.release(network, owner);
            for (const [at, other] of model.owners) if (other === owner) model.owners.delete(at);
          } else if ('change' in each) {
            change(vrf, each.change);
          } else {
            const { now, pool } = setting;
            setting = new Setting();
            setting.now = now;
            setting.apply([...snapshotOf(pool)]);
          }
          for (const id of VRFS) assertAmounts(setting.pool.network(id), models[id]);
        }
      });
      await fc.assert(property, { numRuns: sized(20, 150) });
    });
  }
});

function assertAmounts(network: Network, model: Model): void {
  // A range counts where it begins, also after its pool has shrunk.
  const begins = new Map([...model.owners].reverse().map(([at, owner]) => [owner, at]));
  for (const { settings, amount } of network.pools?.all ?? []) {
    const counted = [...model.owners].filter(([, owner]) => model.poolAt(begins.get(owner)!) === settings.name);
    assert.equal(amount.addresses, BigInt(counted.length), `${settings.name} in ${network.vrf}`);
  }
}

function allocate(setting: Setting, network: Network, owner: string, pool: string | undefined, count: number) {
  const strategy = strategyNamed(strategyIn(network, pool), () => 0);
  const spec = { owner: ownerOf(owner), attributes: {}, pool, count };
  try {
    const events = decideAllocate(setting.pool, network, spec, strategy, setting.origin);
    setting.apply(events);
    const [event] = events;
    assert.ok(event?.type === 'ip_allocated' && parseAddress(event.ip));
    return event.ip;
  } catch (error) {
    if (error instanceof PoolError && error.code === 'pool_exhausted') return undefined;
    throw error;
  }
}
