import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { MappedDomain } from '../../../../../src/features/observed/routing-domain.ts';
import { findOverlaps } from '../../../../../src/features/clouds/drift/diff/overlaps.ts';
import { HOME, World } from './world.ts';

it('overlap detection takes linear time, even if thousands of discovered subnets in one VPC have the same CIDR', () => {
  const world = new World();
  const count = 2000;
  let reads = 0;
  const domainOf = (id: string, cidrs: readonly string[]) =>
    ({
      ...HOME,
      get id() {
        reads++;
        return id;
      },
      vrf: 'default',
      subnets: cidrs.map((cidr, at) => world.see({ kind: 'subnet', id: `${id}-${at}`, network: id, cidrs: [cidr] })),
    }) as unknown as MappedDomain;
  const many = domainOf('a', Array<string>(count).fill('10.0.0.0/24'));
  const steps = findOverlaps([many, domainOf('b', ['10.0.0.0/8'])]);
  let step = steps.next();
  while (!step.done) step = steps.next();
  assert.deepEqual(new Set(step.value.get(many)?.map(({ rival }) => rival?.text)), new Set(['10.0.0.0/8']));
  assert.ok(reads < 10 * count, `${reads} comparisons`);
});
