import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { AllocationIds, findById, isAllocationId } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { decideAllocate } from '../../../../src/core/pool/decide/allocate.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { decideUpdate } from '../../../../src/core/pool/decide/update.ts';
import type { IpAllocated, PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { admit, violation } from '../../../../src/core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { roundRobin } from '../../../../src/core/pool/space/strategy.ts';
import { contradictionOf } from '../two-vms.ts';
import { sized } from '../../../support/size.ts';

const origin = { at: 5000, actor: 'test', request_id: 'r' };
const NETWORKS = { default: 'default', blue: 'blue' } as const;
const ids = new AllocationIds();

/** 10.0.0.0/24 in the VRF default, and the same in the VRF blue. */
function twoNetworks(): AddressSpace {
  const pool = new AddressSpace();
  for (const vrf of Object.values(NETWORKS)) {
    const settings = { excluded: [], strategy: 'round-robin' } as const;
    apply(pool, { type: 'network_added', network: vrf, vrf, cidr: '10.0.0.0/24', ...settings, ...origin, at: 1 });
  }
  return pool;
}

function apply(pool: AddressSpace, ...events: PoolEvent[]): void {
  for (const event of events) assert.equal(admit(pool, event), undefined);
}

function allocated(ip: string, more: Partial<IpAllocated> = {}): IpAllocated {
  return { type: 'ip_allocated', network: 'default', ip, vm_id: `vm-${ip}`, nic: '', ...origin, ...more };
}

/** Where the allocation with an id is. */
function placeOf(pool: AddressSpace, id: string): string | undefined {
  const found = findById(pool, id);
  return found && `${found.network.id} ${found.network.ipAt(found.allocation.offset)}`;
}

describe('a stored id', () => {
  it('an allocation with an explicit ID is found by that ID, not by an ID derived from its address, and keeps the ID when it is updated', () => {
    const pool = twoNetworks();
    const derived = ids.ofDerived({ vrf: 'default', ip: '10.0.0.9', allocated_at: origin.at });
    apply(pool, allocated('10.0.0.9', { id: 'old-1' }));
    assert.equal(placeOf(pool, 'old-1'), 'default 10.0.0.9');
    assert.equal(placeOf(pool, derived), undefined);
    const before = findById(pool, 'old-1') ?? assert.fail();
    const events = decideUpdate(before.network, before.allocation, { hostname: 'web' }, origin);
    assert.equal(events[0]?.type === 'ip_updated' && events[0].id, 'old-1');
    apply(pool, ...events);
    const after = findById(pool, 'old-1') ?? assert.fail();
    assert.equal(after.allocation.attributes.hostname, 'web');
    assert.equal(ids.of(after), 'old-1');
  });

  it('an explicit allocation ID appears in the release event, and can be reused afterwards', () => {
    const pool = twoNetworks();
    apply(pool, allocated('10.0.0.9', { id: 'old-1' }));
    const { network, allocation } = findById(pool, 'old-1') ?? assert.fail();
    const events = decideRelease(network, allocation, 'released', origin);
    assert.equal(events[0]?.type === 'ip_released' && events[0].id, 'old-1');
    apply(pool, ...events);
    assert.equal(placeOf(pool, 'old-1'), undefined);
    assert.equal(pool.hasStoredIds, false);
    apply(pool, allocated('10.0.0.7', { network: 'blue', vrf: 'blue', id: 'old-1' }));
    assert.equal(placeOf(pool, 'old-1'), 'blue 10.0.0.7');
  });

  it('an explicit allocation ID never collides with the ID that is derived for another address', () => {
    const pool = twoNetworks();
    apply(pool, allocated('10.0.0.5'));
    const taken = ids.ofDerived({ vrf: 'default', ip: '10.0.0.5', allocated_at: origin.at });
    assert.ok(violation(pool, allocated('10.0.0.9', { id: taken })));
    assert.equal(placeOf(pool, taken), 'default 10.0.0.5');
    // The other way round: the address is free, and the id would be derived for it.
    const next = ids.ofDerived({ vrf: 'default', ip: '10.0.0.6', allocated_at: origin.at });
    apply(pool, allocated('10.0.0.9', { id: next }));
    assert.ok(violation(pool, allocated('10.0.0.6')));
    const spec = { owner: { vm_id: 'vm-b', nic: '' }, attributes: {}, ip: '10.0.0.6' };
    const events = decideAllocate(pool, pool.network('default'), spec, roundRobin, origin);
    apply(pool, ...events);
    assert.equal(placeOf(pool, next), 'default 10.0.0.9');
    assert.equal(events[0]?.type === 'ip_allocated' && placeOf(pool, ids.ofEvent(events[0])), 'default 10.0.0.6');
  });

  const wrong = ['', '.', '..', '-a', 'a/b', 'a b', 'ä', 'a\n', 'x'.repeat(129)];
  for (const id of wrong) {
    it(`an allocation event with the invalid allocation ID ${JSON.stringify(id.slice(0, 9))} is refused`, () => {
      assert.ok(violation(twoNetworks(), allocated('10.0.0.9', { id })));
      assert.ok(contradictionOf(twoNetworks(), [allocated('10.0.0.9', { id })]));
      assert.equal(isAllocationId(id), false);
    });
  }
});

describe('the check of a commit with IDs', () => {
  const five = ids.ofDerived({ vrf: 'default', ip: '10.0.0.5', allocated_at: origin.at });
  const seven = ids.ofDerived({ vrf: 'default', ip: '10.0.0.7', allocated_at: origin.at });
  const release = (id: string): PoolEvent => ({ ...allocated('10.0.0.9', { id }), type: 'ip_released' });
  const cases: readonly (readonly [what: string, events: PoolEvent[], isSound: boolean])[] = [
    ['two different IDs', [allocated('10.0.0.2', { id: 'a' }), allocated('10.0.0.3', { id: 'b' })], true],
    ['the same ID twice', [allocated('10.0.0.2', { id: 'a' }), allocated('10.0.0.3', { id: 'a' })], false],
    ['the ID of an existing allocation', [allocated('10.0.0.2', { id: 'x' })], false],
    [
      'a generated ID followed by an identical explicit ID',
      [allocated('10.0.0.5'), allocated('10.0.0.2', { id: five })],
      false,
    ],
    [
      'an explicit ID followed by an identical generated ID',
      [allocated('10.0.0.2', { id: five }), allocated('10.0.0.5')],
      false,
    ],
    ['a generated ID that an existing allocation already uses', [allocated('10.0.0.7')], false],
    [
      'a release followed by a new allocation with the same ID',
      [release('x'), allocated('10.0.0.2', { id: 'x' })],
      true,
    ],
  ];
  for (const [what, events, isSound] of cases) {
    it(`the uniqueness check for allocation IDs ${isSound ? 'permits' : 'rejects'} a transaction with ${what}`, () => {
      const pool = twoNetworks();
      apply(pool, allocated('10.0.0.9', { id: 'x' }), allocated('10.0.0.8', { id: seven }));
      assert.equal(contradictionOf(pool, events) === undefined, isSound);
    });
  }
});

describe('ids of any history', () => {
  const step = fc.record({
    op: fc.constantFrom('allocate', 'allocate', 'update', 'release', 'restart'),
    network: fc.constantFrom(...Object.values(NETWORKS)),
    last: fc.integer({ min: 2, max: 9 }),
    /** Derived ids of these addresses and times occur, too. */
    id: fc.option(fc.tuple(fc.integer({ min: 2, max: 9 }), fc.nat(20)), { nil: undefined }),
  });

  it('after random operations and restarts, lookups by ID find exactly the allocations that a reference model holds', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        let pool = twoNetworks();
        const places = new Map<string, string>();
        const everUsed = new Set<string>();
        for (const [at, { op, network: vrf, last, id: from }] of steps.entries()) {
          const ip = `10.0.0.${last}`;
          const network = pool.network(vrf);
          const current = network.byOffset(BigInt(last));
          if (op === 'restart') {
            const events = Array.from(snapshotOf(pool), (event) => JSON.parse(JSON.stringify(event)) as PoolEvent);
            pool = new AddressSpace();
            apply(pool, ...events);
          } else if (op === 'allocate' && !current) {
            const id = from && ids.ofDerived({ vrf, ip: `10.0.0.${from[0]}`, allocated_at: from[1] });
            const event = allocated(ip, {
              network: vrf,
              vrf,
              vm_id: `vm-${at}`,
              at,
              ...(id === undefined ? {} : { id }),
            });
            const own = ids.ofEvent(event);
            assert.equal(violation(pool, event) === undefined, !places.has(own), own);
            if (places.has(own)) continue;
            pool.apply(event);
            places.set(own, `${vrf} ${ip}`);
            everUsed.add(own);
          } else if (op === 'update' && current) {
            apply(pool, ...decideUpdate(network, current, { hostname: `host-${at}` }, { ...origin, at }));
          } else if (op === 'release' && current) {
            places.delete(ids.of({ network, allocation: current }));
            apply(pool, ...decideRelease(network, current, 'released', { ...origin, at }));
          }
        }
        for (const id of everUsed) assert.equal(placeOf(pool, id), places.get(id), id);
      }),
      { numRuns: sized(40, 300) },
    );
  });
});
