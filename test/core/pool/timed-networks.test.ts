import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';

const ORIGIN = { network: 'a', at: 1, actor: 'anna', request_id: 'r' };
const SETTINGS = { cidr: '10.0.0.0/24', excluded: [], strategy: 'round-robin' } as const;
const OWNER = { ip: '10.0.0.200', vm_id: 'vm', nic: '', ...ORIGIN };
const PLAIN = { type: 'ip_allocated', ...OWNER } as const;
const LEASE = { ...PLAIN, expires_at: 9 };
const RESERVATION = { type: 'reservation_added', reservation: 'r', range: '10.0.0.9', reason: '', ...ORIGIN } as const;
const HALVES = [
  { ...SETTINGS, network: 'a', cidr: '10.0.0.0/25' },
  { ...SETTINGS, network: 'b', cidr: '10.0.0.128/25' },
];

const CASES: Record<string, [events: PoolEvent[], timed: string[]]> = {
  'an allocation without a lease': [[PLAIN], []],
  'the creation of a lease': [[LEASE], ['a']],
  'an update that turns an allocation into a lease': [[PLAIN, { ...LEASE, type: 'ip_updated' }], ['a']],
  'a renewal': [[LEASE, { ...LEASE, type: 'ip_updated', expires_at: 20 }], []],
  'a shortened lease': [
    [
      { ...LEASE, expires_at: 20 },
      { ...LEASE, type: 'ip_updated' },
    ],
    ['a'],
  ],
  "the release of a network's only lease": [[LEASE, { type: 'ip_released', ...OWNER }], []],
  'a reservation that expires': [[{ ...RESERVATION, expires_at: 9 }], ['a']],
  'a network split that moves a lease': [
    [LEASE, { type: 'networks_reshaped', cidr: SETTINGS.cidr, parts: HALVES, ...ORIGIN }],
    ['b'],
  ],
  'the removal of the network': [[LEASE, { type: 'network_removed', cidr: SETTINGS.cidr, ...ORIGIN }], []],
};

describe('the networks in which something expires', () => {
  for (const [name, [events, timed]] of Object.entries(CASES)) {
    it(`the index of networks that have expiring leases or reservations is correct after ${name}`, () => {
      const pool = new AddressSpace();
      pool.apply({ type: 'network_added', ...SETTINGS, ...ORIGIN });
      for (const event of events) {
        pool.timed.at(8); // it forgets networks
        pool.apply(event);
      }
      assert.deepEqual(pool.timed.at(8), []);
      assert.deepEqual(
        pool.timed.at(9).map(({ id }) => id),
        timed,
      );
    });
  }
});
