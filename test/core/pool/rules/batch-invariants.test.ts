import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { added, contradictionOf, of, origin } from '../two-vms.ts';

describe('the check of a commit that adds and removes networks', () => {
  const removed = { type: 'network_removed', network: 'default', cidr: '10.0.0.0/24', ...origin } as const;
  const allocated = { type: 'ip_allocated', ...of('vm-b', '10.0.0.9') } as const;
  const cases: readonly (readonly [what: string, events: PoolEvent[], isSound: boolean])[] = [
    ['a network that is replaced', [removed, added, allocated], true],
    ['a network that is removed twice', [removed, removed], false],
    ['a network that is added twice', [removed, added, added], false],
    ['an allocation in a removed network', [removed, allocated], false],
  ];
  for (const [what, events, isSound] of cases) {
    it(`the consistency check ${isSound ? 'permits' : 'rejects'} a transaction with ${what}`, () => {
      const pool = new AddressSpace();
      pool.apply(added);
      assert.equal(contradictionOf(pool, events) === undefined, isSound);
    });
  }
});
