import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Reservation, withoutCoveredHosts } from '../../../../src/core/pool/reservation/reservation.ts';

function reservationOf(id: string, kind: Reservation['kind'], first: bigint, last = first, expires_at?: number) {
  return { id, kind, first, last, expires_at, reason: '', created_at: 0 } as Reservation;
}

describe('withoutCoveredHosts', () => {
  it("the reservation of a hypervisor's own address is dropped if another reservation covers it, whichever is listed first", () => {
    const all = [
      reservationOf('before', 'host', 9n),
      reservationOf('at-start', 'host', 10n),
      reservationOf('range', 'user', 10n, 20n),
      reservationOf('at-end', 'host', 20n),
      reservationOf('after', 'host', 21n),
      reservationOf('a-expiring', 'host', 30n, 30n, 1),
      reservationOf('b-lasting', 'host', 30n),
      reservationOf('c-lasting', 'host', 30n),
    ];
    const kept = (list: Reservation[]) => withoutCoveredHosts(list).map(({ id }) => id);
    assert.deepEqual(kept(all), ['before', 'range', 'after', 'b-lasting']);
    assert.deepEqual(kept(all.toReversed()), ['b-lasting', 'after', 'range', 'before']);
  });
});
