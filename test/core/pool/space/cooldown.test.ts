import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { makeOffsets } from '../../../../src/base/collections/make-offsets.ts';
import type { CoolingSpan } from '../../../../src/core/pool/space/cooling-span.ts';
import { Cooldown } from '../../../../src/core/pool/space/cooldown.ts';
import { sized } from '../../../support/size.ts';

const owner = (n: number) => ({ vm_id: `vm${n}`, nic: '' });
const spanOf = (n: number, at: number, size: number, cooling_until: number, sticky_until: number): CoolingSpan => ({
  ...owner(n),
  offset: BigInt(at * 4),
  last: BigInt(at * 4 + size - 1),
  cooling_until,
  sticky_until,
});

const emptyCooldown = () => new Cooldown(7, () => makeOffsets(0n, 1n << 20n));

const OWNERS = 6;
const PLACES = 8;
const until = fc.constantFrom(0, 3, 7, 7, 20);
const step = fc.record({
  op: fc.constantFrom('release', 'release', 'give', 'pass', 'pass'),
  owner: fc.nat(OWNERS - 1),
  at: fc.nat(PLACES - 1),
  size: fc.integer({ min: 1, max: 4 }),
  cooling: until,
  sticky: until,
});

/** The reference model: a list of all releases. */
class NaiveCooldown {
  all: { readonly released: CoolingSpan; isCooling: boolean; isKept: boolean }[] = [];

  release(released: CoolingSpan): void {
    for (const one of this.all) if (one.released.vm_id === released.vm_id) one.isKept = false;
    this.all.push({ released, isCooling: released.cooling_until > 0, isKept: true });
  }

  give(vm_id: string, offset: bigint, last: bigint): void {
    const ended = this.all.filter((one) => one.isCooling && one.released.offset <= last && one.released.last >= offset);
    for (const one of this.all) if (one.released.vm_id === vm_id) one.isKept = false;
    for (const one of ended) one.isCooling = false;
    for (const one of ended) if (one.released.sticky_until === 0) one.isKept = false;
    for (const { released } of ended) {
      const left = { ...released, last: offset - 1n };
      const right = { ...released, offset: last + 1n };
      for (const part of [left, right]) {
        if (part.offset <= part.last) this.all.push({ released: part, isCooling: true, isKept: false });
      }
    }
  }

  pass(now: number): CoolingSpan[] {
    const ended = this.all.filter((one) => one.isCooling && one.released.cooling_until <= now);
    for (const one of ended) one.isCooling = false;
    for (const one of this.all) if (!one.isCooling && one.released.sticky_until <= now) one.isKept = false;
    return ended.map((one) => one.released);
  }
}

describe('Cooldown', () => {
  it('random operations on the table of addresses in cool-down give the same result as a reference model', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
        const cooldown = emptyCooldown();
        const model = new NaiveCooldown();
        let now = 1;
        for (const each of steps) {
          const { cooling, sticky, at, size } = each;
          if (each.op === 'pass') {
            now += cooling;
            assert.deepEqual(inOrder(cooldown.expire(now)), inOrder(model.pass(now)));
          } else if (each.op === 'give') {
            const given = spanOf(each.owner, at, size, 0, 0);
            cooldown.allocated(given);
            model.give(given.vm_id, given.offset, given.last);
          } else if (
            cooling + sticky > 0 &&
            !model.all.some((one) => one.isCooling && one.released.offset >> 2n === BigInt(at))
          ) {
            const released = spanOf(each.owner, at, size, cooling && now + cooling, sticky && now + sticky);
            cooldown.add(released);
            model.release(released);
          }
          compare(cooldown, model);
        }
      }),
      { numRuns: sized(50, 200) },
    );
  });

  it("the cool-down table forgets an address's previous owner once the address is allocated to another VM", () => {
    const cooldown = emptyCooldown();
    for (let n = 0; n < 5000; n++) {
      cooldown.add(spanOf(n, 0, 1, 1000 + n, 0));
      cooldown.allocated(spanOf(n + 1, 0, 1, 0, 0));
      assert.equal(
        cooldown.oldest(() => true),
        undefined,
      );
    }
    assert.deepEqual(cooldown.returnable(), []);
  });

  it('the rest of a range continues to cool down when a part of it is allocated', () => {
    const cooldown = emptyCooldown();
    cooldown.add({ ...owner(1), offset: 0n, last: 9n, cooling_until: 100, sticky_until: 0 });
    cooldown.allocated({ ...owner(2), offset: 3n, last: 4n });
    cooldown.allocated({ ...owner(3), offset: 9n, last: 9n });
    const spans = [...cooldown.from(0n)].map(({ offset, last, vm_id, cooling_until }) => [
      Number(offset),
      Number(last),
      vm_id,
      cooling_until,
    ]);
    assert.deepEqual(spans, [
      [0, 2, 'vm1', 100],
      [5, 8, 'vm1', 100],
    ]);
    assert.equal(cooldown.cooling, 7n);
    assert.equal(cooldown.oldest(({ offset }) => offset > 0n)?.offset, 5n);
    assert.equal(cooldown.expire(100).length, 2);
    assert.equal(cooldown.cooling, 0n);
  });

  it('if two released IP ranges overlap, the shared addresses get the cool-down of the later release', () => {
    const cooldown = emptyCooldown();
    cooldown.add({ ...owner(1), offset: 0n, last: 9n, cooling_until: 100, sticky_until: 0 });
    cooldown.cool({ ...owner(2), offset: 4n, last: 5n, cooling_until: 50, sticky_until: 0 });
    const spans = [...cooldown.from(0n)].map(({ offset, last, vm_id }) => [Number(offset), Number(last), vm_id]);
    assert.deepEqual(spans, [
      [0, 3, 'vm1'],
      [4, 5, 'vm2'],
      [6, 9, 'vm1'],
    ]);
    assert.equal(cooldown.cooling, 10n);
  });

  it('the cool-down table returns the IP range whose cool-down ends first, among the ranges that match a filter', () => {
    const cooldown = emptyCooldown();
    for (const [n, end] of [30, 10, 20, 40].entries()) cooldown.add(spanOf(n, n, 1, end, 0));
    assert.equal(cooldown.oldest(() => true)?.vm_id, 'vm1');
    assert.equal(cooldown.oldest(({ vm_id }) => vm_id !== 'vm1')?.vm_id, 'vm2');
    assert.equal(
      cooldown.oldest(() => false),
      undefined,
    );
  });

  it('the search for the oldest IP range in cool-down stops at the first match instead of scanning all ranges', () => {
    const cooldown = emptyCooldown();
    for (let n = 0; n < 3000; n++) cooldown.add(spanOf(n, n, 1, 10_000 - n, 0));
    for (let turn = 0; turn < 2; turn++) {
      let asked = 0;
      const mayHave = ({ vm_id }: CoolingSpan) => ++asked > 0 && vm_id !== 'vm2999' && vm_id !== 'vm2998';
      assert.equal(cooldown.oldest(mayHave)?.vm_id, 'vm2997');
      assert.equal(asked, 3);
    }
    assert.equal(cooldown.expire(10_000).length, 3000, 'they are all there still');
  });

  it('trimming the cool-down table to an IP range removes all entries outside that range', () => {
    const cooldown = emptyCooldown();
    for (let n = 0; n < 4; n++) cooldown.add(spanOf(n, n, 2, 10, 20));
    cooldown.keepWithin({ first: 4n, last: 12n }); // the last of them is cut in two
    assert.equal(cooldown.cooling, 4n);
    assert.deepEqual(
      [0, 1, 2, 3].map((n) => cooldown.of(owner(n)) !== undefined),
      [false, true, true, false],
    );
    assert.deepEqual(cooldown.expire(10).length, 2);
  });
});

function compare(cooldown: Cooldown, model: NaiveCooldown): void {
  const cooling = model.all.filter((one) => one.isCooling).map((one) => one.released);
  assert.deepEqual([...cooldown.from(0n)], inOrder(cooling));
  assert.equal(
    cooldown.cooling,
    cooling.reduce((sum, { offset, last }) => sum + last - offset + 1n, 0n),
  );
  for (let n = 0; n < OWNERS; n++) {
    assert.equal(
      cooldown.of(owner(n)),
      model.all.find((one) => one.isKept && one.released.vm_id === `vm${n}`)?.released,
    );
  }
  const superseded = model.all.filter((one) => one.isCooling && !one.isKept).map((one) => one.released);
  assert.deepEqual(cooldown.coolingOnly(), inOrder(superseded));
}

function inOrder(cooldown: readonly CoolingSpan[]): CoolingSpan[] {
  return cooldown.toSorted((a, b) => (a.offset < b.offset ? -1 : 1));
}
