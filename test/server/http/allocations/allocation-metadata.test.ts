import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const METADATA = {
  role: 'vip',
  purpose: 'customer 4711',
  environment: 'production',
  labels: { team: 'web', 'cost/center': '' },
} as const;

describe('the metadata of an allocation', () => {
  it('allocation metadata is stored, and changed field by field by PATCH or a repeated request', async () => {
    const { post, patch, get } = await startSite();
    const { body: added } = await post('/allocations', { network: 'default', vm_id: 'a', ...METADATA });
    assert.deepEqual({ ...added, ...METADATA }, added);
    const path = `/allocations/${added.id}`;
    const { role: _, ...rest } = added;
    const changed = { ...rest, labels: { team: 'db' } };
    assert.deepEqual((await patch(path, { role: null, labels: { team: 'db' } })).body, changed);
    assert.deepEqual((await get(path)).body, changed);
    const repeated = { network: 'default', vm_id: 'a', purpose: 'none', role: null, environment: '', tags: { a: 'b' } };
    const { body } = await post('/allocations', repeated);
    assert.deepEqual(body, { ...changed, purpose: 'none', labels: { a: 'b' } });
    assert.deepEqual((await post('/allocations', body)).body, body);
    const { purpose: __, environment: ___, labels: ____, ...plain } = body;
    assert.deepEqual((await patch(path, { purpose: '', environment: null, tags: {}, labels: {} })).body, plain);
  });

  it('current and past allocations can be filtered by role, purpose, environment, and label', async () => {
    const { post, get, give, ips } = await startSite();
    const { ip, id } = await give({ network: 'default', vm_id: 'a', ...METADATA });
    const other = await give({ network: 'default', vm_id: 'b', role: 'vms', labels: { team: 'db' } });
    await give({ network: 'default', vm_id: 'c' });
    const filters: readonly (readonly [string, readonly string[]])[] = [
      ['role=vip', [ip]],
      ['purpose=customer%204711', [ip]],
      ['environment=production', [ip]],
      ['label=team', [ip, other.ip]],
      ['label=team%3Dweb', [ip]],
      ['label=team%3Dwe', []],
      ['label=cost/center%3D', [ip]],
      ['label=team%3Dweb&role=vms', []],
    ];
    for (const [query, expected] of filters) assert.deepEqual(await ips(`?${query}`), expected, query);
    const { body } = await get<{ allocations: NetworkAllocation[] }>('/search?q=customer%204711');
    assert.deepEqual(
      body.allocations.map((found) => found.ip),
      [ip],
    );
    await post(`/allocations/${id}/release`);
    for (const [query, expected] of filters) {
      assert.deepEqual((await ips(`?all=true&${query}`)).sort(), expected, query);
    }
    assert.deepEqual(
      { ...(await get(`/allocations/${id}`)).body, ...METADATA },
      (await get(`/allocations/${id}`)).body,
    );
  });

  it('invalid allocation metadata gets 400', async () => {
    const { post } = await startSite();
    const wrong = { role: ['a\nb', 7], purpose: ['a'.repeat(65)], labels: [['a'], { 'a b': 'x' }], tags: [{ a: 1 }] };
    for (const [field, values] of Object.entries(wrong)) {
      for (const value of values) {
        const refused = await post('/allocations', { network: 'default', [field]: value });
        assertError(refused, 400, 'invalid_request', field);
      }
    }
  });
});
