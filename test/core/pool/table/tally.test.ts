import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';

const ORIGIN = { at: 1, actor: 'ci', request_id: 'r' };
const IN = { network: 'default', nic: '', ...ORIGIN };

it('the address counts for each host and token, and the number of leak suspects, stay correct after loading a snapshot and after releases', () => {
  const pool = new AddressSpace();
  const events: PoolEvent[] = [
    { type: 'network_added', network: 'default', cidr: '10.0.0.0/24', excluded: [], strategy: 'lowest', ...ORIGIN },
    { type: 'ip_allocated', ip: '10.0.0.2', vm_id: 'a', allocated_by: 'ci', ...IN },
    { type: 'ip_allocated', ip: '10.0.0.4', end_ip: '10.0.0.7', vm_id: 'b', host: 'h', allocated_by: 'ci', ...IN },
    { type: 'ip_allocated', ip: '10.0.0.8', vm_id: 'c', host: 'h', ...IN },
    { type: 'ip_updated', ip: '10.0.0.8', vm_id: 'c', host: 'i', missing_since: 7, ...IN },
  ];
  for (const event of events) pool.apply(event);
  const counts = (of: AddressSpace) => [
    of.amountOf('allocated_by', 'ci').addresses,
    of.amountOf('host', 'h').addresses,
    of.amountOf('host', 'i').addresses,
    of.missing,
  ];
  assert.deepEqual(counts(pool), [5n, 4n, 1n, 1n]);
  const copy = new AddressSpace();
  for (const event of snapshotOf(pool)) copy.apply(event);
  assert.deepEqual(counts(copy), [5n, 4n, 1n, 1n]);
  copy.apply({ type: 'ip_released', ip: '10.0.0.4', end_ip: '10.0.0.7', vm_id: 'b', reason: 'released', ...IN });
  assert.deepEqual(counts(copy), [1n, 0n, 1n, 1n]);
  copy.apply({ type: 'ip_released', ip: '10.0.0.8', vm_id: 'c', reason: 'reconciled', ...IN });
  assert.deepEqual(counts(copy), [1n, 0n, 0n, 0n]);
});
