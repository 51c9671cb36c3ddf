import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { PoolError } from '../../../../src/base/errors.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { decideAllocate } from '../../../../src/core/pool/decide/allocate.ts';
import { decideAddNetwork, decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { decideReserve, decideUnreserve } from '../../../../src/core/pool/decide/reservation.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { checkConsistency } from '../../../../src/core/pool/rules/consistency.ts';
import { admit, violation } from '../../../../src/core/pool/rules/invariants.ts';
import { PoolOverlay } from '../../../../src/core/pool/overlay/pool-overlay.ts';
import { roundRobin } from '../../../../src/core/pool/space/strategy.ts';
import { parseRange } from '../../../../src/base/net/range.ts';

const BASE = 0x0a_00_00_00n;
const ORIGIN = { at: 1, actor: 'test', request_id: 'r' };
const cidrOf = (position: number, prefixLength: number) =>
  ({ family: 4, base: BASE + BigInt(position - (position % 2 ** (32 - prefixLength))), prefixLength }) as const;

const position = fc.nat(63);
const range = fc
  .tuple(position, fc.nat(12))
  .map(([first, more]) => ({ family: 4, first: BASE + BigInt(first), last: BASE + BigInt(first + more) }) as const);
const owner = fc.constantFrom('a', 'b', 'c', 'd', 'e').map((vm_id) => ({ vm_id, nic: '' }));

type Step = (pool: AddressSpace, network: Network, origin: typeof ORIGIN) => PoolEvent[];

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.tuple(owner, fc.option(position, { nil: undefined, freq: 2 })).map(([owner, at]): Step => {
    const spec = { owner, attributes: {}, ip: at === undefined ? undefined : `10.0.0.${at}` };
    return (pool, network, origin) => decideAllocate(pool, network, spec, roundRobin, origin);
  }),
  owner.map((owner): Step => (_, network, origin) => {
    const allocation = network.byOwner(owner);
    return allocation ? decideRelease(network, allocation, 'released', origin) : [];
  }),
  fc.tuple(range, fc.option(owner, { nil: undefined })).map(([range, owner]): Step => (_, network, origin) => {
    return decideReserve(network, `r${origin.at}`, { range, owner, reason: '', expires_at: undefined }, origin);
  }),
  fc.constant<Step>((_, network, origin) =>
    [...network.reservations.keys()].slice(0, 1).flatMap((id) => decideUnreserve(network, id, 'removed', origin)),
  ),
  fc
    .oneof(
      fc.record({ excluded: fc.array(range, { maxLength: 2 }) }),
      fc.record({ ranges: fc.array(range, { maxLength: 3 }) }),
      fc.record({ cidr: fc.tuple(position, fc.integer({ min: 26, max: 30 })).map((each) => cidrOf(...each)) }),
      fc.record({ subnet_length: fc.integer({ min: 29, max: 31 }) }),
    )
    .map(
      (spec): Step =>
        (pool, network, origin) =>
          decideUpdateNetwork(pool, network, spec, origin),
    ),
);

/** The free addresses, found by looking at each address of each subnet. */
function expectedFree(network: Network, length: number): bigint[] {
  const { cidr, origin, settings, reservations } = network;
  const isIn = (texts: readonly string[], address: bigint) =>
    texts.map(parseRange).some((each) => each && each.first <= address && address <= each.last);
  const isOpen = (address: bigint) =>
    isIn(settings.ranges ?? [network.cidrText], address) &&
    !isIn(settings.excluded, address) &&
    ![...reservations.values()].some(({ first, last }) => first <= address - origin && address - origin <= last) &&
    !network.byOffset(address - origin) &&
    !network.released?.at(address - origin);
  const size = 2 ** (32 - length);
  return Array.from({ length: 2 ** (length - cidr.prefixLength) }, (_, index) => cidr.base + BigInt(index * size))
    .filter((start) => Array.from({ length: size }, (_, at) => start + BigInt(at)).every(isOpen))
    .map((start) => start + (length === 31 ? 1n : 2n) - origin);
}

function start(subnet_length: number, more: object = {}) {
  const pool = new AddressSpace();
  for (const event of decideAddNetwork(pool, 'n', { cidr: cidrOf(32, 27), subnet_length, ...more }, ORIGIN)) {
    pool.apply(event);
  }
  return { pool, network: pool.network('n') };
}

it('after random changes to a network that gives each VM its own subnet, exactly the unused subnets count as free', async () => {
  const settings = fc.record({ cooldown_seconds: fc.constantFrom(0, 3), sticky_seconds: fc.constantFrom(0, 6) });
  const steps = fc.array(step, { minLength: 10, maxLength: 40 });
  const property = fc.property(fc.integer({ min: 29, max: 31 }), settings, steps, (length, more, steps) => {
    const { pool, network } = start(length, more);
    for (const [index, decide] of steps.entries()) {
      const origin = { ...ORIGIN, at: 1000 * (index + 1) };
      network.advance(origin.at);
      try {
        for (const event of decide(pool, network, origin)) assert.equal(admit(pool, event), undefined);
      } catch (error) {
        if (!(error instanceof PoolError)) throw error;
      }
      const expected = expectedFree(network, network.settings.subnet_length ?? 0);
      assert.deepEqual([network.available, network.freeSpace.lowest], [BigInt(expected.length), expected[0]]);
      const free: bigint[] = [];
      for (
        let at = network.free.next(network.assignable.space.first);
        at !== undefined;
        at = network.free.next(at + 1n)
      ) {
        free.push(at);
      }
      assert.deepEqual(free, expected);
      assert.deepEqual([...checkConsistency(network)].filter(Boolean), []);
    }
  });
  await fc.assert(property, { numRuns: 300 });
});

it('in a network with per-VM subnets, replaying the journal refuses events that could put two VMs in one subnet', () => {
  const { pool } = start(30);
  const allocated = { type: 'ip_allocated', network: 'n', vm_id: 'a', nic: '', ip: '10.0.0.34', ...ORIGIN } as const;
  const updated = { type: 'network_updated', network: 'n', excluded: [], strategy: 'lowest', ...ORIGIN } as const;
  for (const place of [{ ip: '10.0.0.33' }, { end_ip: '10.0.0.38' }]) {
    assert.ok(violation(pool, { ...allocated, ...place }));
  }
  assert.ok(violation(pool, { ...updated, subnet_length: 30, gateway: '10.0.0.33' }));
  const overlay = new PoolOverlay(pool);
  overlay.apply({ ...updated, subnet_length: 29 });
  assert.ok(overlay.violation({ ...allocated, ip: '10.0.0.38' }));
  assert.equal(admit(pool, allocated), undefined);
  for (const change of [{ subnet_length: 29 }, {}]) assert.ok(violation(pool, { ...updated, ...change }));
});
