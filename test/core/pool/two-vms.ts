import assert from 'node:assert/strict';
import { PoolReducer } from '../../../src/core/pool/reducer.ts';
import { Reducers } from '../../../src/core/store/reducers.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { admit } from '../../../src/core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';

export const origin = { at: 1, actor: 'test', request_id: 'r' };
const settings = { excluded: ['10.0.0.20-10.0.0.29'], strategy: 'round-robin' } as const;
export const added = {
  type: 'network_added',
  network: 'default',
  cidr: '10.0.0.0/24',
  gateway: '10.0.0.1',
  ...settings,
  ...origin,
} as const satisfies PoolEvent;
export const of = (vm_id: string, ip: string, nic = '') => ({ network: 'default', ip, vm_id, nic, ...origin });
export const reserved = (reservation: string, range: string) => ({
  network: 'default',
  reservation,
  range,
  reason: 'printers',
  ...origin,
});
export const updated = { ...added, type: 'network_updated' } as const;

/** vm-a has 10.0.0.5, and its second NIC 10.0.0.6; vm-r has .100 to .103; an owner without a key has .200; r1 is .40 to .49. */
export function poolOfTwo(): AddressSpace {
  const pool = new AddressSpace();
  for (const event of [
    added,
    { type: 'ip_allocated', ...of('vm-a', '10.0.0.5') },
    { type: 'ip_allocated', ...of('vm-a', '10.0.0.6', 'eth1') },
    { type: 'ip_allocated', ...of('vm-r', '10.0.0.100'), end_ip: '10.0.0.103' },
    { type: 'ip_allocated', ...of('', '10.0.0.200') },
    { type: 'reservation_added', ...reserved('r1', '10.0.0.40-10.0.0.49') },
    { ...without(added), network: 'empty', cidr: '10.9.0.0/24' },
    { ...added, network: 'reserved', cidr: '10.8.0.0/16', gateway: '10.8.0.1' },
    { type: 'ip_allocated', ...of('', '10.8.9.9'), network: 'reserved', key: 'k' },
    { type: 'reservation_added', ...reserved('r8', '10.8.7.0/28'), network: 'reserved' },
  ] satisfies PoolEvent[]) {
    assert.equal(admit(pool, event), undefined);
  }
  return pool;
}

/** The rule that a commit breaks, as the gate finds it. */
export function contradictionOf(pool: AddressSpace, events: readonly PoolEvent[]): string | undefined {
  return new Reducers([new PoolReducer(pool)]).check(events);
}

export function without({ gateway: _, ...rest }: typeof added) {
  return rest;
}
