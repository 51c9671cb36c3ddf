import assert from 'node:assert/strict';
import { it } from 'node:test';
import { finish } from '../../../../src/base/collections/steps.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { BITS } from '../../../../src/base/net/address.ts';
import { type Cidr, contains, formatCidr, lastAddress, parseCidr, sizeOf } from '../../../../src/base/net/cidr.ts';
import { BLOCK_STATUSES, type BlockFilter, containerBlocksOf } from '../../../../src/core/pool/tree/blocks.ts';
import type { Container } from '../../../../src/core/pool/tree/container.ts';
import { decideCarve, PendingBlocks } from '../../../../src/core/pool/decide/carve.ts';
import { decideAddContainer, decideRemoveContainer } from '../../../../src/core/pool/decide/container.ts';
import { decideRemoveNetwork } from '../../../../src/core/pool/decide/network.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { CARVE_STRATEGIES, type CarveStrategy } from '../../../../src/core/pool/tree/free-blocks.ts';
import { violation } from '../../../../src/core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Random, SEED } from '../../../faults/random.ts';

const ORIGIN = { at: 1, actor: 'ci', request_id: 'r' };
const VRFS = ['default', 'blue'] as const;
/** 64 addresses of each family in each VRF. */
const WHOLE = { 4: parseCidr('10.0.0.0/26'), 6: parseCidr('fd00::/122') };

it(`choosing free CIDRs in a container gives the same result as a naive search of all blocks, seed ${SEED}`, () => {
  const seen = { carved: 0, full: 0, several: 0 };
  for (let round = 0; round < 30; round++) {
    const random = new Random(SEED + round);
    const pool = new AddressSpace();
    const apply = (events: readonly PoolEvent[]) => {
      for (const event of events) {
        assert.equal(violation(pool, event), undefined);
        pool.apply(event);
      }
    };
    for (const vrf of VRFS) {
      for (const cidr of Object.values(WHOLE)) {
        apply(decideAddContainer(pool, `${vrf}${cidr?.family}`, { cidr: cidr ?? assert.fail(), vrf }, ORIGIN));
      }
    }
    for (let step = 0; step < 40; step++) {
      const networks = [...pool.networks];
      const containers = [...pool.tree.containers];
      const container = random.pick(containers);
      if (random.below(4) === 0 && networks.length > 0) {
        apply(decideRemoveNetwork(random.pick(networks), false, ORIGIN));
        continue;
      }
      if (random.below(8) === 0 && containers.length > 4) {
        apply(decideRemoveContainer(containers[4] ?? assert.fail(), ORIGIN));
        continue;
      }
      const kind = random.below(5) === 0 ? 'container' : 'network';
      const shortest = container.cidr.prefixLength + (kind === 'container' ? 1 : 0);
      const prefixLength = Math.min(BITS[container.cidr.family], shortest + random.below(5));
      if (prefixLength < shortest) continue;
      const strategy = random.pick(CARVE_STRATEGIES);
      const children = Array.from({ length: 1 + random.below(2) * random.below(4) }, (_, nth) => ({
        id: `${step}-${nth}`,
      }));
      const expected = carveNaively(pool, container, prefixLength, strategy, children.length);
      const free = [...pool.tree.free(container).from(0n)].map(formatCidr);
      const spec = { kind, prefixLength, strategy, settings: {} } as const;
      const decide = () => {
        const pending = new PendingBlocks();
        try {
          return finish(decideCarve(pool, container, spec, children, pending, () => random.next(), ORIGIN));
        } finally {
          pending.release(0);
        }
      };
      if (expected === undefined) {
        seen.full++;
        assert.throws(decide, (error) => error instanceof PoolError && error.code === 'pool_exhausted');
        assert.deepEqual([...pool.tree.free(container).from(0n)].map(formatCidr), free);
        continue;
      }
      const events = decide();
      assert.deepEqual([...pool.tree.free(container).from(0n)].map(formatCidr), free, 'a decision changes nothing');
      const made = events.map((event) => ('cidr' in event ? event.cidr : assert.fail()));
      if (strategy !== 'random') assert.deepEqual(made, expected.map(formatCidr), `${strategy} in ${free.join(' ')}`);
      apply(events); // the invariants refuse an overlap
      checkBlocks(pool, container, random);
      seen.carved++;
      if (children.length > 1) seen.several++;
    }
  }
  assert.ok(
    Object.values(seen).every((count) => count > 20),
    JSON.stringify(seen),
  );
});

/** Compares the blocks of a container with its addresses. */
function checkBlocks(pool: AddressSpace, container: Container, random: Random): void {
  const { cidr: whole } = container;
  const bits = BITS[whole.family];
  const owners = Array.from({ length: Number(sizeOf(whole)) }, (_, nth) => {
    const address = { family: whole.family, base: whole.base + BigInt(nth), prefixLength: bits };
    return [...pool.tree.children(container)].find(({ cidr }) => contains(cidr, address))?.id;
  });
  const prefixLength = whole.prefixLength + random.below(bits - whole.prefixLength + 1);
  const size = Number(sizeOf({ ...whole, prefixLength }));
  const expected = Array.from({ length: owners.length / size }, (_, nth) => {
    const here = owners.slice(nth * size, (nth + 1) * size);
    const holders = [...new Set(here.filter((owner) => owner !== undefined))].slice(0, 10);
    const status = holders.length === 0 ? 'free' : here.includes(undefined) ? 'partial' : 'used';
    return { cidr: formatCidr({ ...whole, base: whole.base + BigInt(nth * size), prefixLength }), status, holders };
  });
  const list = (filter: BlockFilter, from?: bigint) =>
    [...containerBlocksOf(pool.tree, container, filter, from)].flatMap((block) =>
      block ? [{ ...block, cidr: formatCidr(block.cidr), holders: block.holders.map(({ id }) => id) }] : [],
    );
  assert.deepEqual(list({ prefixLength }), expected);
  const status = random.pick(BLOCK_STATUSES);
  const some = expected.filter((block) => block.status === status);
  assert.deepEqual(list({ prefixLength, status }), some);
  const half = expected.length >> 1;
  assert.deepEqual(list({ prefixLength }, whole.base + BigInt(half * size)), expected.slice(half));
  const parts = list({});
  const sum = parts.reduce((all, { cidr }) => all + sizeOf(parseCidr(cidr) ?? assert.fail()), 0n);
  assert.equal(sum, sizeOf(whole), 'all of it, once');
  assert.ok(parts.every((block) => block.status !== 'partial'));
}

/** The blocks that a strategy chooses one after the other; undefined: they do not fit. Any that fit stand for `random`. */
function carveNaively(
  pool: AddressSpace,
  { id, vrf, cidr: whole }: Container,
  prefixLength: number,
  strategy: CarveStrategy,
  count: number,
): Cidr[] | undefined {
  const taken = [...pool.networks, ...pool.tree.containers]
    .filter((block) => block.vrf === vrf && block.id !== id && contains(whole, block.cidr))
    .filter((block) => block.kind === 'network' || block.cidr.prefixLength > whole.prefixLength)
    .map(({ cidr }) => cidr);
  const found: Cidr[] = [];
  for (let nth = 0; nth < count; nth++) {
    const used = [...taken, ...found];
    const isFree = (block: Cidr) => !used.some((other) => contains(other, block) || contains(block, other));
    const blocks = Array.from({ length: BITS[whole.family] - whole.prefixLength + 1 }, (_, more) => {
      const size = sizeOf({ ...whole, prefixLength: whole.prefixLength + more });
      return Array.from({ length: Number(sizeOf(whole) / size) }, (_, at) => ({
        ...whole,
        base: whole.base + BigInt(at) * size,
        prefixLength: whole.prefixLength + more,
      }));
    });
    const free = blocks.flat().filter(isFree);
    const fits = free.filter((block) => block.prefixLength === prefixLength);
    if (!fits[0]) return undefined;
    /** The largest free block that one lies in. */
    const roomOf = (block: Cidr) => free.find((outer) => contains(outer, block)) ?? assert.fail();
    const lengths = fits.map((block) => roomOf(block).prefixLength);
    const firstIn = (length: number) => fits[lengths.indexOf(length)];
    const largest = roomOf(firstIn(Math.min(...lengths)) ?? assert.fail());
    let chosen: Cidr | undefined = fits[0];
    if (strategy === 'best') chosen = firstIn(Math.max(...lengths));
    if (strategy === 'sparse') chosen = fits.find(({ base }) => base === largest.base);
    if (strategy === 'largest') {
      let first = largest.base;
      while (first > whole.base && isFree({ ...whole, base: first - 1n, prefixLength: BITS[whole.family] })) first--;
      chosen = fits.find(({ base }) => base >= first);
    }
    assert.ok(chosen && lastAddress(chosen) <= lastAddress(whole));
    found.push(chosen);
  }
  return found;
}
