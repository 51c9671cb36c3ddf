import assert from 'node:assert/strict';
import type { DomainEvent, Reducers } from '../../../src/core/store/reducers.ts';

const ORIGIN = { at: 1000, actor: 'test', request_id: 'r' };
const NETWORK = { excluded: [], strategy: 'lowest', ...ORIGIN } as const;
const RESERVED = { drain: true, status: 'reserved' } as const;

/** Events with the end of a reserved network, the owner of a reservation, and the labels of an account. */
export const OPTIONAL_FIELDS: readonly DomainEvent[] = [
  { type: 'network_added', network: 'a', cidr: '10.1.0.0/24', ...NETWORK, ...RESERVED, expires_at: 5000 },
  { type: 'network_added', network: 'b', cidr: '10.2.0.0/24', ...NETWORK },
  { type: 'network_updated', network: 'b', cidr: '10.2.0.0/24', ...NETWORK, ...RESERVED, expires_at: 6000 },
  { type: 'reservation_added', network: 'a', reservation: 'r', range: '10.1.0.9', reason: '', owner: 'Ops', ...ORIGIN },
  { type: 'account_set', account: 'aws:1', labels: { team: 'web' }, ...ORIGIN },
] as DomainEvent[];

/** Checks that a state has the fields of {@link OPTIONAL_FIELDS}. */
export function assertOptionalFields(reducers: Reducers): void {
  const values = [...reducers.snapshot().events].flatMap((event) =>
    ['expires_at', 'owner', 'labels'].flatMap((name) => (Reflect.get(event, name) as unknown) ?? []),
  );
  assert.deepEqual(new Set(values), new Set([5000, 6000, 'Ops', { team: 'web' }]));
}
