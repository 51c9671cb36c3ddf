import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../support/error-response.ts';
import { start, NET, vms, countsOf } from './bulk-site.ts';

describe('POST /api/v1/allocations/bulk with atomic', () => {
  const ATOMIC = { atomic: true };

  it('an atomic bulk request stores all of its allocations in a single transaction', async () => {
    const { bulk, store } = await start();
    assert.deepEqual(countsOf(await bulk(vms(1200), ATOMIC)), [1200, 0, 0]);
    assert.equal(store.commits, 1);
    assert.deepEqual(countsOf(await bulk(vms(1201), ATOMIC)), [1, 1200, 0]);
  });

  it('a start by the hook of 1.2.0 allocates nothing, and says to replace the script', async () => {
    const { ask, store } = await start();
    const response = await ask(vms(1), ATOMIC).set('X-Hook-Folder', '/run/ippool-vm-hook/hv1:7').expect(400);
    assert.match(response.body.error, /replace it with .*vm-hook\.sh/);
    assert.equal(store.commits, 0);
  });

  it('an atomic bulk request allocates nothing if one item fails, and names that item', async () => {
    const { ask, give, stats } = await start({ cidr: '10.0.0.0/24' });
    await give({ ...NET, vm_id: 'there', ip: '10.0.0.9' });
    const before = await stats('default');
    const refused = async (requests: readonly object[], ...error: [number, string, string?]) =>
      assertError(await ask(requests, ATOMIC), ...error).index;
    assert.equal(await refused([...vms(3), { ...NET, ip: '10.0.0.9' }], 409, 'address_taken', 'ip'), 3);
    assert.equal(await refused([{ network: 'nowhere' }, ...vms(3)], 404, 'network_not_found'), 0);
    assert.equal(await refused(vms(254), 503, 'pool_exhausted'), 252);
    assert.equal(await refused([...vms(3), { ...NET, vm_id: 'vm-1' }], 400, 'invalid_request', 'vm_id'), 3);
    const named = { ...NET, ip: '10.0.0.50' };
    assert.equal(await refused([named, { ...NET, vm_id: 'a' }, named], 400, 'invalid_request', 'ip'), 2);
    assert.deepEqual(await stats('default'), before);
    assert.equal((await give({ ...NET, vm_id: 'next' })).ip, '10.0.0.2', 'nothing is kept from others');
  });

  it('an atomic bulk request allocates nothing if the disk is full', async () => {
    const { ask, store, ips } = await start();
    store.isFull = true;
    assertError(await ask(vms(700), ATOMIC), 507, 'storage_full');
    assert.deepEqual(await ips(''), []);
  });
});
