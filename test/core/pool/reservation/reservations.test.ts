import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import type { Reservation } from '../../../../src/core/pool/reservation/reservation.ts';
import { Assignable } from '../../../../src/core/pool/space/assignable.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { reducersOf } from '../../../support/reducers.ts';

const OWNERS = ['a', 'b'].map((vm_id) => ({ vm_id, nic: '' }));
const EVENT = { network: 'lan', at: 1, actor: 'test', request_id: 'test' };

function networkOf(cidr: string, pool = new AddressSpace()): Network {
  const settings = { gateway: '10.0.0.1', excluded: ['10.0.0.9-10.0.0.11'], meta: { dns_servers: ['10.0.0.20'] } };
  pool.apply({ type: 'network_added', cidr, strategy: 'lowest', ...settings, ...EVENT });
  return pool.network('lan');
}

function reservationOf(id: string, kind: Reservation['kind'], first: bigint, last = first): Reservation {
  return {
    id,
    kind,
    first,
    last,
    reason: '',
    held_for: undefined,
    owner: OWNERS[0],
    expires_at: undefined,
    created_at: 1,
  };
}

describe('the reservations of a network', () => {
  it('adding reservations one by one gives the same result as adding them all at once', () => {
    const random = new Random(SEED);
    const network = networkOf('10.0.0.0/27');
    const offsets = Array.from({ length: 32 }, (_, offset) => BigInt(offset));
    const viewOf = (assignable: Assignable) => ({
      spans: assignable.spans,
      reserved: offsets.map((offset) => assignable.reservedAt(offset)),
      owned: OWNERS.map((owner) => assignable.reservedFor(owner)),
    });
    for (let step = 0; step < 1000; step++) {
      const id = `r${random.below(14)}`;
      const kind = random.pick(['user', 'hold', 'host'] as const);
      const first = random.pick(offsets);
      const last = kind === 'user' ? random.pick(offsets.slice(Number(first), Number(first) + 12)) : first;
      const others = [...network.reservations.values()].filter((each) => each.first <= last && each.last >= first);
      assert.deepEqual(new Set(network.reservationIndex.overlapping({ first, last })), new Set(others));
      // Only a journal that was edited by hand has such an overlap.
      const isInvalid = kind !== 'host' && others.some((each) => each.kind === kind);
      if (isInvalid && random.below(20) > 0) network.unreserve(id);
      else network.reserve({ ...reservationOf(id, kind, first, last), owner: OWNERS[random.below(3)] });

      const { cidr, gateway, settings, reservations, origin } = network;
      const expected = new Assignable(cidr, gateway, settings, reservations.values(), origin);
      assert.deepEqual(viewOf(network.assignable), viewOf(expected), `step ${step}`);
      assert.ok(offsets.every((offset) => network.free.has(offset) === !expected.unassignableAt(offset)));
    }
  });

  it("adding or removing the reservation of a held address does not scan all of the network's reservations", (t) => {
    const pool = new AddressSpace();
    const network = networkOf('10.0.0.0/16', pool);
    const read = new Set<string>();
    for (let number = 1n; number <= 1000n; number++) {
      const hold = reservationOf(`r${number}`, 'hold', 2n * number);
      const get = () => {
        read.add(hold.id);
        return hold.last;
      };
      network.reserve(Object.defineProperty(hold, 'first', { get }));
    }
    read.clear();
    const copying = t.mock.method(network.reservations, Symbol.iterator);
    const events = [
      { type: 'reservation_removed', reservation: 'r500', range: '10.0.3.232', reason: 'removed', ...EVENT },
      { type: 'reservation_added', reservation: 'new', range: '10.0.3.232', reason: '', held_for: ['hv1'], ...EVENT },
    ] as const;
    assert.equal(reducersOf(pool).check(events), undefined);
    for (const event of events) pool.apply(event);
    assert.equal(copying.mock.callCount(), 0);
    assert.ok(read.size < 20, `${read.size} were read`);
  });
});
