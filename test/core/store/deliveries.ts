import type { IpAllocated, PoolEvent } from '../../../src/core/pool/events/events.ts';
import type { Delivered } from '../../../src/core/store/delivered.ts';
import { poolEvents } from '../../support/reducers.ts';
import type { Store } from '../../../src/core/store/store.ts';

/** Opens a store and collects its deliveries. */
export async function opened(start: () => Store) {
  const store = start();
  const delivered: PoolEvent[] = [];
  const batches: Delivered[] = [];
  await store.open((batch) => {
    delivered.push(...poolEvents(batch.events));
    batches.push(batch);
  });
  return { store, delivered, batches };
}

export function allocated(n: number): IpAllocated {
  const ip = `10.0.${n >> 8}.${n & 255}`;
  return {
    type: 'ip_allocated',
    network: 'default',
    ip,
    vm_id: `vm${n}`,
    nic: '',
    at: n,
    actor: 'test',
    request_id: 'r',
  };
}

export const number = (event: PoolEvent) => (event.type === 'ip_allocated' ? Number(event.vm_id.slice(2)) : Number.NaN);
