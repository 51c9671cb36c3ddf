import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Network } from '../../../src/core/pool/network/network.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';

const ORIGIN = { at: 0, actor: 'test', request_id: 'r' };

describe('pool.advance', () => {
  it('the check for ended cool-downs skips a network until the cool-down of one of its addresses is due to end', (t) => {
    const pool = new AddressSpace();
    for (let n = 0; n < 100; n++) {
      const shape = { cidr: `10.0.${n}.0/24`, excluded: [], strategy: 'round-robin' } as const;
      pool.apply({ type: 'network_added', network: `net-${n}`, ...shape, ...ORIGIN });
    }
    const address = { network: 'net-7', ip: '10.0.7.5', vm_id: 'vm', nic: '', ...ORIGIN };
    pool.apply({ type: 'ip_allocated', ...address });
    pool.apply({ type: 'ip_released', ...address, allocated_at: 0, reason: 'released', cooling_until: 20 });
    const { mock } = t.mock.method(Network.prototype, 'advance');
    const after = (now: number) => {
      pool.advance(now);
      return { visits: mock.callCount(), cooling: pool.network('net-7').cooldown.cooling };
    };
    assert.deepEqual([10, 20, 30].map(after), [
      { visits: 0, cooling: 1n },
      { visits: 1, cooling: 0n },
      { visits: 1, cooling: 0n },
    ]);
  });
});
