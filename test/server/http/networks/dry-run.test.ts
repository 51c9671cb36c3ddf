import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../../support/site.ts';

async function start() {
  const { api } = await startSite({ cidr: '10.1.0.0/24', name: 'vms' });
  const send = (method: 'post' | 'patch', path: string, body: object) => api[method](`/api/v1${path}`).send(body);
  await send('post', '/networks', { cidr: '10.0.0.0/8', kind: 'container', name: 'site' });
  const tree = async () => (await api.get('/api/v1/networks?tree=true')).body;
  return { send, tree };
}

describe('a dry run of a network without realize', () => {
  for (const [method, path, body] of [
    ['post', '/networks', { cidr: '10.2.0.0/24', name: 'lab' }],
    ['post', '/networks', { cidr: '10.2.0.0/16', name: 'lab', kind: 'container' }],
    ['patch', '/networks/vms', { cidr: '10.1.0.0/23', name: 'lab' }],
    ['patch', '/networks/site', { name: 'lab' }],
  ] as const) {
    it(`${method} ${path} with ${JSON.stringify(body)} shows the result, and changes nothing`, async () => {
      const { send, tree } = await start();
      const before = await tree();
      const preview = await send(method, path, { ...body, dry_run: true });
      assert.deepEqual([preview.status, preview.headers.location], [200, undefined]);
      assert.deepEqual(await tree(), before);

      const { id, created_by } = preview.body;
      assert.deepEqual(preview.body, {
        ...(await send(method, path, body)).body,
        id,
        ...(created_by && { created_by }),
        dry_run: true,
      });
    });
  }

  it('a dry run has the warnings of the real change', async () => {
    const { send } = await start();
    await send('post', '/allocations', { network: 'vms', vm_id: 'web1', ip: '10.1.0.50' });
    await send('patch', '/networks/vms', { excluded: ['10.1.0.9'] });
    const change = { name: 'lab', excluded: ['10.1.0.50'] };

    const preview = await send('patch', '/networks/vms', { ...change, dry_run: true });
    const real = await send('patch', '/networks/vms', change);
    assert.match(preview.headers.warning, /no longer excludes 10\.1\.0\.9,.*web1 at 10\.1\.0\.50.*as vms must use lab/);
    assert.equal(preview.headers.warning, real.headers.warning);
  });

  it('a dry run fails as the real change does, and carving still refuses one', async () => {
    const { send } = await start();
    const overlap = await send('post', '/networks', { cidr: '10.1.0.0/25', dry_run: true });
    assert.equal(overlap.body.code, 'network_overlap');
    const carved = await send('post', '/networks/site/children', { prefix_length: 24, dry_run: true });
    assert.deepEqual([carved.status, carved.body.details.field], [400, 'dry_run']);
  });
});
