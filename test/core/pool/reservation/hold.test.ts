import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ReservationAdded } from '../../../../src/core/pool/events/events.ts';
import { heldForOf } from '../../../../src/core/pool/reservation/hold.ts';

const EARLIER_HOLD: ReservationAdded = {
  type: 'reservation_added',
  network: 'lan',
  reservation: 'res-1',
  range: '10.9.0.3',
  reason: 'Held until these hosts have stopped serving it: hv1 hv2',
  vm_id: 'vm1',
  nic: '',
  at: 0,
  actor: 'test',
  request_id: 'test',
};

describe('heldForOf', () => {
  const rows: readonly [what: string, changes: object, hosts: string[] | undefined][] = [
    ['prefers the held_for field of the reservation to its reason text', { held_for: ['hv3'] }, ['hv3']],
    ['parses the reason text of a reservation that an earlier version wrote', {}, ['hv1', 'hv2']],
    ['ignores a reservation with an ordinary reason', { reason: 'printer' }, undefined],
    ['ignores a reservation without an owner', { vm_id: undefined }, undefined],
    ['ignores a reservation of several addresses', { range: '10.9.0.3-10.9.0.4' }, undefined],
    ['ignores a reservation that expires', { expires_at: 1 }, undefined],
  ];
  for (const [what, changes, hosts] of rows) {
    it(`finding the hosts that must confirm the release of a held address ${what}`, () =>
      assert.deepEqual(heldForOf({ ...EARLIER_HOLD, ...changes }), hosts));
  }
});
