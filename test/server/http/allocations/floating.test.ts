import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite({ cidr: '10.0.0.0/24' });
  const take = (vm_id: string, more: object = {}) =>
    site.post('/allocations', {
      network: 'default',
      ip: '10.0.0.240',
      nic: 'vip',
      floating: true,
      vm_id,
      ...more,
    });
  return { ...site, take };
}

describe('a floating address', () => {
  it('a floating address moves to the VM that asks for it, and is in the history of both VMs', async () => {
    const { take, get } = await start();
    const first = await take('lb-1');
    assert.equal(first.status, 201, first.text);
    const second = await take('lb-2');
    assert.deepEqual([second.status, second.body.vm_id, second.body.id], [200, 'lb-2', first.body.id]);
    assert.deepEqual((await take('lb-2')).body, second.body);
    const of = (query: string) => get<NetworkAllocation[]>(`/allocations?${query}`);
    assert.deepEqual((await of('vm_id=lb-1')).body, []);
    const history = await get<{ vm_id: string }[]>('/history?ip=10.0.0.240');
    assert.deepEqual(history.body.map(({ vm_id }) => vm_id).sort(), ['lb-1', 'lb-2']);
  });

  it('a floating address has one owner after many concurrent moves', async () => {
    const { take, get } = await start();
    const moves = await Promise.all(Array.from({ length: 20 }, (_, n) => take(`lb-${n}`)));
    assert.ok(moves.every(({ status }) => status < 300));
    assert.equal((await get<NetworkAllocation[]>('/allocations')).body.length, 1);
  });

  it('an address that was made floating (movable between VMs) can still move to another VM after an export and an import', async () => {
    const { take, post, get } = await start();
    await take('lb-1');
    await post('/allocations', { network: 'default', vm_id: 'db', nic: 'eth1', ip: '10.0.0.241' });
    const eth1 = { nic: 'eth1', ip: '10.0.0.241' };
    assert.equal((await take('db', eth1)).status, 200);
    const exported = (await get<object>('/export')).body;
    const other = await start();
    assert.equal((await other.api.post('/api/v1/import').send(exported)).status, 200);
    for (const more of [{}, eth1]) {
      const { status, body, text } = await other.take('lb-2', more);
      assert.deepEqual([status, body.vm_id, body.floating], [200, 'lb-2', true], text);
    }
  });

  it("a request to move a floating address gets 409 if the address is in fact fixed, or if the old and new owners' NIC names differ", async () => {
    const { take, post } = await start();
    await post('/allocations', { network: 'default', vm_id: 'db', ip: '10.0.0.240' });
    assertError(await take('lb-1'), 409, 'address_taken', 'ip');
    await post('/allocations', { network: 'default', vm_id: 'db', nic: 'eth1', ip: '10.0.0.241' });
    assertError(await take('lb-1', { nic: 'eth1', ip: '10.0.0.241' }), 409, 'address_taken', 'ip');
    assert.equal((await take('lb-1', { ip: '10.0.0.242' })).status, 201);
    assertError(await take('lb-2', { nic: 'other', ip: '10.0.0.242' }), 409, 'address_taken', 'ip');
    for (const more of [{ nic: '' }, { nic: undefined }, { vm_id: undefined, nic: undefined }, { ip: undefined }]) {
      assertError(await take('lb-1', more), 400, 'invalid_request', 'floating');
    }
  });
});
