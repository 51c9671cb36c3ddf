import assert from 'node:assert/strict';
import type { BulkResponse } from '../../../../src/api/schemas/allocations.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import type { AppOptions } from '../../../support/app.ts';
import { startSite, V1 } from '../../../support/site.ts';

class CountingStore extends MemoryStore {
  commits = 0;
  isFull = false;

  override commit(events: Parameters<MemoryStore['commit']>[0]): Promise<void> {
    if (this.isFull) return Promise.reject(new PoolError('storage_full', 'no room'));
    this.commits++;
    return super.commit(events);
  }
}

export async function start(options: AppOptions = {}) {
  const store = new CountingStore();
  const site = await startSite({ cidr: '10.0.0.0/16', strategy: 'lowest', ...options, store });
  const ask = (requests: readonly object[], more: object = {}, key?: string) => {
    const asked = site.api.post(`${V1}/allocations/bulk`);
    return (key === undefined ? asked : asked.set('Idempotency-Key', key)).send({ requests, ...more });
  };
  const bulk = async (requests: readonly object[], more: object = {}, key?: string): Promise<BulkResponse> => {
    const answer = await ask(requests, more, key);
    assert.equal(answer.status, 200, answer.text);
    return answer.body as BulkResponse;
  };
  return { ...site, store, ask, bulk };
}

export const NET = { network: 'default' };
export const vms = (count: number) => Array.from({ length: count }, (_, i) => ({ ...NET, vm_id: `vm-${i}` }));
export const ipsOf = ({ results }: BulkResponse) => results.map(({ allocation }) => allocation?.ip);
/** A result: the status, and the address or the code of the error. */
export const outcomes = ({ results }: BulkResponse) =>
  results.map(({ status, allocation, error }) => [status, allocation?.ip ?? error?.code]);
export const countsOf = ({ created, existing, failed }: BulkResponse) => [created, existing, failed];
