import assert from 'node:assert/strict';
import { ownerKey } from '../../../../src/core/pool/allocation/allocation.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { PoolReducer } from '../../../../src/core/pool/reducer.ts';
import type { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Reducers } from '../../../../src/core/store/reducers.ts';
import { type CommitUnit, unitOf } from '../../../../src/features/cluster/log/record.ts';
import { isAdmissible, SegmentChanges } from '../../../../src/features/cluster/log/rule.ts';

/** A state that admits units one after the other, as a replica does. */
export class UnitLog {
  readonly reducer = new PoolReducer();
  readonly changes = new SegmentChanges(0);
  position = 0;
  readonly seen = new Set<string>();

  /** A change that was decided now. */
  unit(events: readonly PoolEvent[]): CommitUnit {
    return unitOf(events, new Reducers([this.reducer]), this.position);
  }

  /** Applies a unit if its claims hold, and then checks that it agrees with the state. */
  admit(unit: CommitUnit): boolean {
    if (!isAdmissible(unit, this.reducer.claimed, this.changes)) return false;
    this.changes.add(unit, ++this.position);
    for (const event of unit.events as readonly PoolEvent[]) {
      assert.equal(this.reducer.violation(event), undefined, JSON.stringify(unit));
      this.reducer.apply(event);
      this.seen.add(event.type);
    }
    return true;
  }
}

/** No address has two owners, and no owner two addresses in a network. */
export function checkUnique(pool: AddressSpace): void {
  for (const network of pool.networks) {
    const owners = new Set<string>();
    let next = network.assignable.space.first;
    for (const allocation of network.allocations()) {
      assert.ok(allocation.offset >= next, `${network.ipAt(allocation.offset)} has two owners`);
      next = allocation.last + 1n;
      const owner = (ownerKey(allocation) ?? `\0\0${next}`).toLowerCase();
      assert.ok(!owners.has(owner), `${owner} has two addresses`);
      owners.add(owner);
    }
  }
}
