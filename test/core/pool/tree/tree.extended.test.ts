import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { BITS } from '../../../../src/base/net/address.ts';
import { type Cidr, contains, formatCidr, lastAddress } from '../../../../src/base/net/cidr.ts';
import { decideAddContainer, decideRemoveContainer } from '../../../../src/core/pool/decide/container.ts';
import {
  decideAddNetwork,
  decideRemoveNetwork,
  decideUpdateNetwork,
} from '../../../../src/core/pool/decide/network.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { violation } from '../../../../src/core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { type Block, placeAfter } from '../../../../src/core/pool/tree/tree.ts';
import { Random, SEED } from '../../../faults/random.ts';

const ORIGIN = { at: 1, actor: 'ci', request_id: 'r' };
const VRFS = ['default', 'blue'] as const;
/** 64 addresses of each family, in blocks of 4 and more. */
const FIRST = { 4: 0x0a000000n, 6: 0xfd00n << 112n };

it(`after random changes, the network tree nests networks and containers as a reference model does, seed ${SEED}`, () => {
  const seen = { containers: 0, networks: 0, both: 0 };
  for (let round = 0; round < 150; round++) {
    const random = new Random(SEED + round);
    const pool = new AddressSpace();
    let finding: Generator<number>[] = [];
    for (let step = 0; step < 40; step++) {
      for (const event of attempt(() => change(pool, random, step))) {
        assert.equal(violation(pool, event), undefined);
        pool.apply(event);
      }
      // What is free is found in steps, between which the tree changes, and kept up to date from then on.
      if (random.below(4) === 0) finding = [...pool.tree.containers].map((each) => pool.tree.findFree(each));
      for (const steps of finding) steps.next();
    }
    check(pool);
    const copy = new AddressSpace();
    for (const event of snapshotOf(pool)) copy.apply(event);
    assert.deepEqual([...copy.tree.containers].map(facts), [...pool.tree.containers].map(facts));
    check(copy);
    for (const container of pool.tree.containers) {
      const children = [...pool.tree.children(container)];
      for (const { kind, cidr } of children) {
        seen[`${kind}s`]++;
        if (kind === 'network' && cidr.prefixLength === container.cidr.prefixLength) seen.both++;
      }
    }
  }
  assert.ok(
    Object.values(seen).every((count) => count > 20),
    JSON.stringify(seen),
  );
});

it('a VRF that has only containers disappears from the list of VRFs when all of them are deleted', () => {
  const pool = new AddressSpace();
  const apply = (events) => events.forEach((event) => pool.apply(event));
  for (const family of [4, 6]) {
    const cidr = { family, base: FIRST[family], prefixLength: 16 };
    apply(decideAddContainer(pool, `c${family}`, { cidr, vrf: 'blue' }, ORIGIN));
  }
  for (const container of [...pool.tree.containers]) {
    assert.deepEqual(pool.tree.vrfs, ['blue']);
    apply(decideRemoveContainer(container, ORIGIN));
  }
  assert.deepEqual(pool.tree.vrfs, []);
});

function change(pool: AddressSpace, random: Random, step: number): PoolEvent[] {
  const family = random.pick([4, 6] as const);
  const length = random.below(5);
  const size = 64n >> BigInt(length);
  const base = FIRST[family] + (BigInt(random.below(64)) / size) * size;
  const cidr: Cidr = { family, base, prefixLength: (family === 4 ? 26 : 122) + length };
  const vrf = random.pick(VRFS);
  const networks = [...pool.networks];
  const containers = [...pool.tree.containers];
  const choice = random.below(10);
  if (choice < 3) return decideAddContainer(pool, `c${step}`, { cidr, vrf }, ORIGIN);
  if (choice === 3 && containers.length > 0) return decideRemoveContainer(random.pick(containers), ORIGIN);
  if (choice === 4 && networks.length > 0) return decideRemoveNetwork(random.pick(networks), false, ORIGIN);
  if (choice === 5 && networks.length > 0) return decideUpdateNetwork(pool, random.pick(networks), { cidr }, ORIGIN);
  return decideAddNetwork(pool, `n${step}`, { cidr, vrf }, ORIGIN);
}

/** Compares the tree with every pair of blocks. */
function check(pool: AddressSpace): void {
  const blocks: Block[] = [...pool.tree.containers, ...pool.networks];
  const isIn = (inner: Block, outer: Block) => {
    if (inner === outer || outer.kind === 'network' || inner.vrf !== outer.vrf) return false;
    const isSame = inner.cidr.base === outer.cidr.base && inner.cidr.prefixLength === outer.cidr.prefixLength;
    return contains(outer.cidr, inner.cidr) && (!isSame || inner.kind === 'network');
  };
  const parentOf = (block: Block) =>
    blocks.filter((outer) => isIn(block, outer)).sort((a, b) => b.cidr.prefixLength - a.cidr.prefixLength)[0];
  const inOrder = (found: Block[]) => found.sort((a, b) => (a.cidr.base < b.cidr.base ? -1 : 1)).map(({ id }) => id);
  for (const block of blocks) assert.equal(pool.tree.parent(block)?.id, parentOf(block)?.id);
  for (const container of pool.tree.containers) {
    const children = inOrder(blocks.filter((block) => parentOf(block) === container));
    assert.deepEqual(
      [...pool.tree.children(container)].map(({ id }) => id),
      children,
    );
    const free = pool.tree.free(container);
    const taken = blocks.filter((block) => parentOf(block) === container);
    for (let at = container.cidr.base; at <= lastAddress(container.cidr); at++) {
      const isTaken = taken.some(({ cidr }) => cidr.base <= at && at <= lastAddress(cidr));
      assert.equal(
        free.has({ ...container.cidr, base: at, prefixLength: BITS[container.cidr.family] }),
        !isTaken,
        `${at} in ${formatCidr(container.cidr)}`,
      );
    }
  }
  for (const vrf of VRFS) {
    for (const family of [4, 6] as const) {
      const all = blocks
        .filter((block) => block.vrf === vrf && block.cidr.family === family)
        .sort((a, b) => Number(a.cidr.base - b.cidr.base) || (isIn(a, b) ? 1 : -1));
      assert.deepEqual(
        [...pool.tree.from(vrf, family)].flat().map(({ id }) => id),
        all.map(({ id }) => id),
      );
      const [first, ...rest] = all;
      const behind = first && [...pool.tree.from(vrf, family, placeAfter(first))].flat().map(({ id }) => id);
      if (behind) {
        assert.deepEqual(
          behind,
          rest.map(({ id }) => id),
        );
      }
    }
  }
}

function facts({ id, vrf, cidrText, settings, created_at, updated_at }: Extract<Block, { kind: 'container' }>): object {
  return { id, vrf, cidrText, settings, created_at, updated_at };
}

function attempt(decide: () => PoolEvent[]): PoolEvent[] {
  try {
    return decide();
  } catch (error) {
    if (error instanceof PoolError) return [];
    throw error;
  }
}
