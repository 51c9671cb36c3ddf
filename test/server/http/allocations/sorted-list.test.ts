import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { startSite, V1 } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  await site.add('10.1.0.0/24', { name: 'web' });
  await site.give({ network: 'web', vm_id: 'vm-10', mac: '52:54:00:00:00:0a', host: 'hv2', ttl: 600 });
  await site.give({ network: 'web', vm_id: 'vm-9', mac: '52:54:00:00:00:10', ttl: 60 });
  await site.give({ network: 'web', vm_id: 'z', hostname: 'app', host: 'hv1' });

  /** Follows the pages, which have one allocation each. */
  const sortedBy = async (sort: string) => {
    const ids: string[] = [];
    for (let path: string | undefined = `/allocations?limit=1&sort=${sort}`; path !== undefined;) {
      const { body, headers }: { body: NetworkAllocation[]; headers: Record<string, string> } = await site.get(path);
      ids.push(...body.map(({ vm_id }) => vm_id));
      path = /<([^>]+)>; rel="next"/.exec(headers.link ?? '')?.[1]?.split(V1)[1];
    }
    return ids.join(' ');
  };
  return { ...site, sortedBy };
}

describe('a sorted list of allocations', () => {
  it('the pages follow the order of a field, and allocations without a value come last', async () => {
    const { sortedBy } = await start();
    const orders = {
      name: 'z vm-9 vm-10',
      '-name': 'vm-10 vm-9 z',
      mac: 'vm-10 vm-9 z',
      '-host': 'vm-10 z vm-9',
      expires_at: 'vm-9 vm-10 z',
      '-expires_at': 'vm-10 vm-9 z',
    };
    for (const [sort, ids] of Object.entries(orders)) assert.equal(await sortedBy(sort), ids, sort);
  });

  it('an unknown field, past allocations, and the cursor of another order are refused', async () => {
    const { get } = await start();
    const cursor = /cursor=[^&>]+/.exec((await get('/allocations?limit=1')).headers.link)?.[0];
    for (const query of ['sort=color', 'sort=name&all=true', `sort=name&${cursor}`]) {
      assert.equal((await get(`/allocations?${query}`)).status, 400, query);
    }
  });
});
