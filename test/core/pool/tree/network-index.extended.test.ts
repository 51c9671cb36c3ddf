import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { type Cidr, contains, formatCidr, overlaps } from '../../../../src/base/net/cidr.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { sized } from '../../../support/size.ts';

const ORIGIN = { at: 1, actor: 'ci', request_id: 'r' };
/** Few addresses and sizes, so that many CIDRs meet. */
const cidr = fc
  .record({ family: fc.constantFrom(4 as const, 6 as const), length: fc.integer({ min: 0, max: 4 }), at: fc.nat(15) })
  .map(({ family, length, at }): Cidr => {
    const bits = family === 4 ? 28 : 124;
    const size = 1n << BigInt(4 + 4 - length);
    const base = family === 4 ? 0x0a000000n : 0xfd00n << 112n;
    return { family, base: base + (BigInt(at * 16) / size) * size, prefixLength: bits - 4 + length };
  });
const vrf = fc.constantFrom('default', 'blue');
const change = fc.oneof(
  fc.record({ kind: fc.constant('add' as const), vrf, cidr }),
  fc.record({ kind: fc.constant('move' as const), vrf, cidr, which: fc.nat() }),
  fc.record({ kind: fc.constant('remove' as const), which: fc.nat() }),
);

it('after random changes, the network index finds the same networks by address and by overlap as a linear search', async () => {
  const property = fc.property(fc.array(change, { maxLength: 40 }), vrf, cidr, (changes, where, probe) => {
    const pool = new AddressSpace();
    const known: { readonly network: string; readonly vrf: string; cidr: Cidr }[] = [];
    for (const [number, step] of changes.entries()) {
      const one = step.kind === 'add' ? undefined : known[step.which % known.length];
      const isFree = (vrf: string, cidr: Cidr) =>
        known.every((each) => each === one || each.vrf !== vrf || !overlaps(each.cidr, cidr));
      const settings = { excluded: [], strategy: 'lowest', ...ORIGIN } as const;
      if (step.kind === 'add' && isFree(step.vrf, step.cidr)) {
        const { vrf, cidr } = step;
        const network = `net-${number}`;
        known.push({ network, vrf, cidr });
        pool.apply({ type: 'network_added', network, vrf, cidr: formatCidr(cidr), ...settings });
      } else if (one && step.kind === 'move' && one.cidr.family === step.cidr.family && isFree(one.vrf, step.cidr)) {
        one.cidr = step.cidr;
        pool.apply({ ...settings, type: 'network_updated', network: one.network, cidr: formatCidr(step.cidr) });
      } else if (one && step.kind === 'remove') {
        known.splice(known.indexOf(one), 1);
        pool.apply({ type: 'network_removed', network: one.network, cidr: formatCidr(one.cidr), ...ORIGIN });
      }
    }
    const address = formatCidr(probe).replace(/\/.*/, '');
    const expected = known.filter((each) => contains(each.cidr, { family: probe.family, value: probe.base }));
    const ids = (networks: readonly { readonly id: string }[]) => networks.map(({ id }) => id).sort();
    assert.deepEqual(ids(pool.networksAt(address)), expected.map(({ network }) => network).sort());
    assert.deepEqual(
      ids(pool.networksAt(address, where)),
      expected.filter(({ vrf }) => vrf === where).map(({ network }) => network),
    );
    const found = pool.overlapping(probe, where);
    const overlapping = known.filter((each) => each.vrf === where && overlaps(each.cidr, probe));
    assert.equal(found !== undefined, overlapping.length > 0);
    assert.ok(!found || overlapping.some(({ network }) => network === found.id));
    const others = overlapping.filter(({ network }) => network !== found?.id);
    assert.equal(pool.overlapping(probe, where, found) !== undefined, others.length > 0);
  });
  await fc.assert(property, { numRuns: sized(100, 500) });
});
