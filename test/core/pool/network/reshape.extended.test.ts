import assert from 'node:assert/strict';
import { it } from 'node:test';
import { finish } from '../../../../src/base/collections/steps.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr, sizeOf } from '../../../../src/base/net/cidr.ts';
import { formatRange, parseRange } from '../../../../src/base/net/range.ts';
import { AllocationIds, findById } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { decideAllocate } from '../../../../src/core/pool/decide/allocate.ts';
import { decideMerge } from '../../../../src/core/pool/decide/merge.ts';
import { decideMove } from '../../../../src/core/pool/decide/move.ts';
import { decideAddNetwork, decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { decideReserve } from '../../../../src/core/pool/decide/reservation.ts';
import { decideSplit } from '../../../../src/core/pool/decide/split.ts';
import type { Origin, PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { checkConsistency } from '../../../../src/core/pool/rules/consistency.ts';
import { violation } from '../../../../src/core/pool/rules/invariants.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { randomStrategy } from '../../../../src/core/pool/space/strategy.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';

/** Of both families, and in two VRFs. */
const NETWORKS = [
  { cidr: '10.0.0.0/26', vrf: 'default' },
  { cidr: '10.0.0.0/26', vrf: 'blue' },
  { cidr: 'fd00::/122', vrf: 'default' },
  // Large enough for indexes with several pages, and for sorted ones.
  { cidr: '10.1.16.0/20', vrf: 'default' },
  { cidr: 'fd01::/64', vrf: 'default' },
];

it(`random splits, merges, resizes, and moves of networks keep every allocation at its address, seed ${SEED}`, () => {
  const seen = { split: 0, merge: 0, resize: 0, move: 0, refused: 0 };
  for (let round = 0; round < sized(12, 120); round++) {
    const random = new Random(SEED + round);
    const pool = new AddressSpace();
    const ids = new AllocationIds();
    /** What there must be, by id: everything that was allocated and not released. */
    const model = new Map<string, string>();
    for (const [index, { cidr, vrf }] of NETWORKS.entries()) {
      const spec = { cidr: parseCidr(cidr)!, vrf, cooldown_seconds: 5, gateway: random.pick(['first', null] as const) };
      apply(pool, decideAddNetwork(pool, `n${index}`, spec, at(0)));
    }
    for (let step = 1; step < 60; step++) {
      pool.advance(at(step).at);
      const network = random.pick([...pool.networks]);
      const choice = random.below(12);
      const events = attempt(() => {
        if (choice === 0) return split(network, random, step);
        if (choice === 11) return decideMerge(pool, network, { prefixLength: network.cidr.prefixLength - 1 }, at(step));
        if (choice === 9) return decideMove(pool, network, random.pick(['default', 'blue', 'green']), at(step));
        if (choice === 10) return resize(pool, network, random, step);
        if (choice === 1) return reserve(network, random, step);
        const allocations = [...network.allocations()];
        if (choice < 5 && allocations.length > 0) {
          return decideRelease(network, random.pick(allocations), 'released', at(step));
        }
        const request = { owner: { vm_id: `vm-${step}`, nic: '' }, attributes: { hostname: `h${step}` } };
        const count = random.below(4) === 0 ? 3 : undefined;
        return decideAllocate(
          pool,
          network,
          { ...request, count },
          randomStrategy(() => random.next()),
          at(step),
        );
      });
      const what =
        choice === 0 ? 'split' : choice === 11 ? 'merge' : choice === 10 ? 'resize' : choice === 9 ? 'move' : undefined;
      if (what) seen[events ? what : 'refused']++;
      const [first] = events ?? [];
      const isPrepared = first?.type === 'networks_reshaped' && random.below(4) > 0;
      const leftovers = isPrepared ? finish(pool.prepare(first)) : undefined;
      check(pool, model);
      if (leftovers && random.below(3) === 0) {
        // It is overtaken by a release, or never committed.
        const [gone] = network.allocations();
        if (gone) events?.unshift(...decideRelease(network, gone, 'released', at(step)));
        else events?.pop();
      }
      apply(pool, events ?? []);
      for (const event of events ?? []) {
        if (event.type === 'ip_allocated') model.set(ids.ofEvent(event), textOf(event));
        if (event.type === 'ip_released') model.delete(ids.ofEvent(event));
      }
      check(pool, model);
      if (!leftovers) continue;
      finish(leftovers);
      check(pool, model);
    }
    const copy = new AddressSpace();
    apply(copy, [...snapshotOf(pool)]);
    check(copy, model);
    assert.deepEqual(freeOf(copy), freeOf(pool));
  }
  assert.ok(
    Object.values(seen).every((count) => count > sized(0, 30)),
    JSON.stringify(seen),
  );
});

function split(network: Network, random: Random, step: number): PoolEvent[] {
  const prefixLength = network.cidr.prefixLength + 1 + random.below(2);
  let count = 0;
  return decideSplit(
    network,
    { prefixLength, gateway: random.pick(['last', null] as const) },
    () => `p${step}-${++count}`,
    at(step),
  );
}

/** To twice its size, or to one of its halves. */
function resize(pool: AddressSpace, network: Network, random: Random, step: number): PoolEvent[] {
  const { family, base, prefixLength } = network.cidr;
  const size = sizeOf(network.cidr);
  const cidr = random.pick([
    { family, base: base - (base % (2n * size)), prefixLength: prefixLength - 1 },
    { family, base, prefixLength: prefixLength + 1 },
    { family, base: base + size / 2n, prefixLength: prefixLength + 1 },
  ]);
  return decideUpdateNetwork(pool, network, { cidr }, at(step));
}

function reserve(network: Network, random: Random, step: number): PoolEvent[] {
  const { family, base } = network.cidr;
  const first = base + BigInt(random.below(64));
  const range = parseRange(formatRange({ family, first, last: first + BigInt(random.below(3)) }))!;
  const spec = { range, reason: 'test', owner: undefined, expires_at: undefined };
  return decideReserve(network, `r${step}`, spec, at(step));
}

/** Compares all allocations, each found by its address, its owner, and in the list, with the model. */
function check(pool: AddressSpace, model: ReadonlyMap<string, string>): void {
  const ids = new AllocationIds();
  const found = new Map<string, string>();
  for (const network of pool.networks) {
    let addresses = 0n;
    for (const allocation of network.allocations()) {
      const { offset, last, vm_id, attributes } = allocation;
      const ip = network.ipAt(offset);
      const id = ids.of({ network, allocation });
      assert.ok(!found.has(id), `${id} is there twice`);
      found.set(
        id,
        textOf({ ip, ...(last > offset && { end_ip: network.ipAt(last) }), vm_id, hostname: attributes.hostname! }),
      );
      assert.equal(network.byOwner(allocation)?.offset, offset);
      assert.deepEqual(findById(pool, id), { network, allocation });
      assert.deepEqual(pool.ofVm(vm_id), [{ network, allocation }]);
      assert.equal(pool.networksAt(ip, network.vrf)[0], network);
      assert.equal(network.free.next(offset) === offset, false, `${ip} is free`);
      addresses += last - offset + 1n;
    }
    assert.equal(network.allocated, addresses);
    const { count, amount } = network.contentsOf(network.assignable.space);
    assert.deepEqual([count, amount], [network.count, network.amount]);
    assert.equal([...checkConsistency(network)].find(Boolean), undefined);
  }
  for (const vrf of ['default', 'blue', 'green']) {
    assert.equal(
      pool.amountIn(vrf).addresses,
      pool.inVrf(vrf).reduce((sum, { allocated }) => sum + allocated, 0n),
    );
  }
  assert.deepEqual([...found].sort(), [...model].sort());
}

const textOf = ({
  ip,
  end_ip = ip,
  vm_id,
  hostname = '',
}: {
  ip: string;
  end_ip?: string;
  vm_id: string;
  hostname?: string;
}) => `${ip}-${end_ip} ${vm_id} ${hostname}`;
const freeOf = (pool: AddressSpace) =>
  [...pool.networks].map(({ id, available, reservations }) => `${id} ${available} ${reservations.size}`);
const at = (step: number): Origin => ({ at: 1000 + step * 1000, actor: 'ci', request_id: `q${step}` });

function apply(pool: AddressSpace, events: readonly PoolEvent[]): void {
  for (const event of events) {
    assert.equal(violation(pool, event), undefined, JSON.stringify(event));
    pool.apply(event);
  }
}

function attempt(decide: () => PoolEvent[]): PoolEvent[] | undefined {
  try {
    return decide();
  } catch (error) {
    if (error instanceof PoolError) return undefined;
    throw error;
  }
}
