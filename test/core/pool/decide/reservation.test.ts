import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideReserve, decideUnreserve } from '../../../../src/core/pool/decide/reservation.ts';
import { ownerOf, rangesOf, refusalOf, Setting } from '../setting.ts';

describe('decideReserve', () => {
  it('a rejected reservation names the conflicting reservation or allocation', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    setting.allocate(network, 'a', { ip: '10.0.0.10', count: 4 });
    setting.reserve(network, 'r1', '10.0.0.50-10.0.0.59');
    const decide = (range: string, owner?: string) => {
      const wish = { reason: 'x', owner: owner === undefined ? undefined : ownerOf(owner), expires_at: undefined };
      return decideReserve(network, 'r2', { range: rangesOf([range])[0]!, ...wish }, setting.origin);
    };
    const held = { field: 'range', ip: '10.0.0.10', vm_id: 'a' };
    const table: readonly [string, string | undefined, string, object][] = [
      ['10.0.0.250-10.0.1.3', undefined, 'invalid_address', { field: 'range' }],
      ['::1', undefined, 'invalid_address', { field: 'range' }],
      ['10.0.0.59-10.0.0.60', undefined, 'reservation_overlap', { field: 'range', reservation: 'r1' }],
      ['10.0.0.40-10.0.0.70', 'a', 'reservation_overlap', { field: 'range', reservation: 'r1' }],
      ['10.0.0.11-10.0.0.13', undefined, 'address_taken', held],
      ['10.0.0.0-10.0.0.10', 'b', 'address_taken', held],
    ];
    for (const [range, owner, code, details] of table) {
      assert.deepEqual(
        refusalOf(() => decide(range, owner)),
        { code, details },
        range,
      );
    }
    assert.equal(decide('10.0.0.13-10.0.0.20', 'a').length, 1);
    assert.equal(decide('10.0.0.13-10.0.0.20').length, 1);
    assert.equal(decide('10.0.0.60').length, 1);
    const none = refusalOf(() => decideUnreserve(network, 'r9', 'removed', setting.origin));
    assert.deepEqual(none, { code: 'reservation_not_found', details: { network: 'n' } });
  });

  it("a reservation stores a VM's UUID as its allocation spells it", () => {
    const uuid = '0a1b2c3d-0000-4000-8000-00000000000f';
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/24');
    setting.allocate(network, uuid);

    setting.reserve(network, 'r', '10.0.0.50', uuid.toUpperCase());
    assert.equal(network.reservations.get('r').owner.vm_id, uuid);
  });
});
