import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { restoreAllocation, restoreReleased, restoreReservation } from '../../../../src/core/pool/decide/restore.ts';
import { decideRestoreDeleted } from '../../../../src/core/pool/decide/restore-deleted.ts';
import { ownerOf, refusalOf, Setting } from '../setting.ts';
import { added, reserved } from '../two-vms.ts';
import { busy } from './busy.ts';

describe('the records of an export', () => {
  /** Restores an allocation in the network of `busy`, whose time is about 1,000,000. */
  function restore(record: object) {
    const { setting, network } = busy();
    const spec = { ...ownerOf('x'), ip: '10.0.0.20', allocated_at: 1, ...record };
    return restoreAllocation(network, spec, { ...setting.origin, at: 1_000_000 });
  }

  it('an allocation may be dated up to ten minutes ahead, and then gets the present time', () => {
    assert.equal(restore({ allocated_at: 1_600_000 }).allocated_at, 1_000_000);
    assert.deepEqual(
      refusalOf(() => restore({ allocated_at: 1_600_001 })),
      { code: 'invalid_request', details: { field: 'allocated_at' } },
    );
  });

  it('an allocation counts as restored already only if its last address is the same too', () => {
    const existing = { vm_id: 'a', ip: '10.0.0.5' };
    assert.equal(restore(existing), undefined);
    assert.equal(refusalOf(() => restore({ ...existing, end_ip: '10.0.0.6' })).code, 'address_taken');
  });

  it('a range is refused if it ends outside the network', () => {
    assert.throws(() => restore({ end_ip: '10.0.1.20' }), {
      code: 'invalid_address',
      message: /is not in 10\.0\.0\.0/,
    });
  });

  it('a reservation may fill its network to either end, but is refused if it reaches beyond', () => {
    const { setting, network } = busy();
    const reserve = (range: string) =>
      restoreReservation(network, { id: 'r', range, reason: '', created_at: 1 }, setting.origin);

    for (const range of ['10.0.0.0-10.0.0.3', '10.0.0.250-10.0.0.255']) assert.equal(reserve(range).range, range);
    for (const range of ['9.255.255.255-10.0.0.3', '10.0.0.250-10.0.1.0']) {
      assert.deepEqual(
        refusalOf(() => reserve(range)),
        { code: 'invalid_address', details: { field: 'range' } },
      );
    }
  });

  it('a cool-down is left out if its address is allocated, or is cooling for another owner', () => {
    const { setting, network } = busy();
    const isRestored = (ip: string) =>
      restoreReleased(network, { ...ownerOf('x'), ip, cooling_until: setting.now + 1000 }, setting.origin) !==
      undefined;

    assert.deepEqual(['10.0.0.4', '10.0.0.5', '10.0.0.6'].map(isRestored), [true, false, false]);
  });
});

describe('a deleted network', () => {
  it('a restored network gets back its reservations, except those that have expired', () => {
    const setting = new Setting();
    const reservation = (id: string, ip: string, expires_at: number) => ({
      type: 'reservation_added',
      ...reserved(id, ip),
      expires_at,
    });
    const events = [
      added,
      reservation('over', '10.0.0.5', setting.now),
      reservation('valid', '10.0.0.6', setting.now + 1),
    ];

    setting.apply(decideRestoreDeleted(setting.pool, { network: 'default', kept: { events } }, setting.origin));
    assert.deepEqual(
      Array.from(setting.pool.network('default').reservations.values(), ({ id }) => id),
      ['valid'],
    );
  });
});
