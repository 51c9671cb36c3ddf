import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Network } from '../../src/api/schemas/networks.ts';
import { planRequestOf } from '../../src/web/plans/request.ts';
import { startSite } from '../support/site.ts';

it("a suggested name differs from the plan's, which its new container gets", async () => {
  const { post } = await startSite();
  const request = planRequestOf({ container: '10.1.0.0/16', name: 'lab' }, [{ purpose: 'lab', min_hosts: '10' }]);
  const { body } = await post<{ blocks?: { name: string }[] }>('/plans', request);
  assert.deepEqual(
    body.blocks?.map(({ name }) => name),
    ['lab', 'lab2'],
  );
});

it('the networks of a plan from the console have names, a gateway, and a sticky period of a day', async () => {
  const { post, get } = await startSite();
  const rows = [
    { purpose: 'web' },
    { purpose: 'web', count: '2' },
    { purpose: ' Büro / mgmt! ' },
    { purpose: 'db', name: 'pg' },
  ].map((row) => ({ ...row, min_hosts: '200' }));
  const { body: plan } = await post<{ id: string }>(
    '/plans?save=true',
    planRequestOf({ container: '10.1.0.0/16' }, rows),
  );
  await post(`/plans/${plan.id}/apply`, {});

  const { body } = await get<Network[]>('/networks?within=10.1.0.0/16&kind=network');
  assert.deepEqual(body.map(({ name }) => name).sort(), ['Buro-mgmt', 'pg', 'web', 'web2-1', 'web2-2']);
  for (const { cidr, gateway, sticky_seconds } of body) {
    assert.deepEqual([gateway, sticky_seconds], [cidr.replace('0/24', '1'), 86_400]);
  }
});
