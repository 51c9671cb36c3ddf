import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AuditEntry, Tenure } from '../../../../src/api/schemas/history.ts';
import { assertError } from '../../../support/error-response.ts';
import { startHistorySite } from '../../../support/history-site.ts';

async function start() {
  const site = await startHistorySite();
  const tenures = async (query: string) => {
    const { body } = await site.get<Tenure[]>(`/history?${query}`);
    return body.map(({ ip, vm_id, reason, from, until }) => [ip, vm_id, reason, from < (until ?? '9')]);
  };
  const has = async (vm_id: string) => site.ips(`?vm_id=${vm_id}`);
  return { ...site, tenures, has };
}

describe('PATCH /api/v1/allocations/{id} with vm_id', () => {
  it("PATCH with vm_id assigns an unowned allocation to a VM, and the VM's next allocation request returns that allocation", async () => {
    const { give, patch, post, pass, tenures, get } = await start();
    const before = await give({ network: 'default', hostname: 'printer', count: 3, ttl: 600 });
    pass(1000);
    const answer = await patch(`/allocations/${before.id}`, { vm_id: 'vm-1', nic: 'eth1', description: 'third floor' });
    assert.equal(answer.status, 200, answer.text);
    assert.deepEqual(answer.body, { ...before, vm_id: 'vm-1', nic: 'eth1', description: 'third floor' });
    const again = await post('/allocations', { network: 'default', vm_id: 'vm-1', nic: 'eth1' });
    assert.deepEqual([again.status, again.body.id], [200, before.id]);
    const [{ action, details } = assert.fail()] = (await get<AuditEntry[]>('/audit?details=object')).body;
    assert.deepEqual([action, details.from], ['ip_adopted', { vm_id: '', nic: '' }]);
    assert.deepEqual(await tenures(`ip=${before.ip}`), [
      [before.ip, 'vm-1', null, true],
      [before.ip, null, 'adopted', true],
    ]);
  });

  it('PATCH with vm_id reassigns an allocation from one VM to another only if the request has force=true', async () => {
    const { give, patch, pass, has, tenures } = await start();
    const { id, ip } = await give({ network: 'default', vm_id: 'vm-1' });
    pass(1000);
    assertError(await patch(`/allocations/${id}`, { vm_id: 'vm-2' }), 409, 'address_taken', 'vm_id');
    assert.deepEqual([await has('vm-1'), await has('vm-2')], [[ip], []]);
    assert.equal((await patch(`/allocations/${id}`, { vm_id: 'vm-2', force: true })).body.vm_id, 'vm-2');
    assert.deepEqual([await has('vm-1'), await has('vm-2')], [[], [ip]]);
    assert.deepEqual(await tenures('vm_id=vm-1'), [[ip, 'vm-1', 'adopted', true]]);
    assert.deepEqual(await tenures('vm_id=vm-2'), [[ip, 'vm-2', null, true]]);
    const { body } = await patch(`/allocations/${id}`, { nic: 'eth9' });
    assert.deepEqual([body.vm_id, body.nic], ['vm-2', 'eth9'], 'another NIC of the same VM needs no force');
  });

  it('PATCH refuses to assign an allocation to a VM that already has an address in the same network', async () => {
    const { give, patch } = await start();
    const { id } = await give({ network: 'default' });
    await give({ network: 'default', vm_id: 'vm-1' });
    assertError(await patch(`/allocations/${id}`, { vm_id: 'vm-1' }), 409, 'address_mismatch', 'vm_id');
    assertError(await patch(`/allocations/${id}`, { nic: 'eth1' }), 400, 'invalid_request', 'vm_id');
    assertError(await patch(`/allocations/${id}`, { vm_id: '' }), 400, 'invalid_request', 'vm_id');
  });

  it('with sticky addresses, a VM gets back the address that it released most recently, even one that was assigned to it by PATCH', async () => {
    const { give, patch, post, add, pass } = await start();
    await add('10.7.0.0/24', { name: 'sticky', sticky_seconds: 600 });
    const first = await give({ network: 'sticky', vm_id: 'vm-1' });
    await post(`/allocations/${first.id}/release`);
    const { id, ip } = await give({ network: 'sticky' });
    await patch(`/allocations/${id}`, { vm_id: 'vm-1' });
    pass(1000);
    await post(`/allocations/${id}/release`);
    assert.equal((await give({ network: 'sticky', vm_id: 'vm-1' })).ip, ip);
  });
});

describe('POST /api/v1/allocations with claim', () => {
  const claim = (ip: string, vm_id: string) => ({ network: 'default', ip, vm_id, claim: true });

  it('an allocation request with claim=true gives the requested address to a VM if the address is free, or is allocated but has no owner', async () => {
    const { give, post } = await start();
    const before = await give({ network: 'default', hostname: 'printer' });
    assertError(await post('/allocations', { ...claim(before.ip, 'vm-1'), claim: false }), 409, 'address_taken', 'ip');
    const answer = await post('/allocations', { ...claim(before.ip, 'vm-1'), mac: 'auto', ttl: 60 });
    assert.equal(answer.status, 200, answer.text);
    const { id, vm_id, hostname, mac, expires_at } = answer.body;
    assert.deepEqual([id, vm_id, hostname, mac !== null], [before.id, 'vm-1', 'printer', true]);
    assert.ok(expires_at);
    assert.equal((await post('/allocations', claim(before.ip, 'vm-1'))).status, 200, 'a retry changes nothing');
    assertError(await post('/allocations', claim(before.ip, 'vm-2')), 409, 'address_taken', 'ip');
    assert.equal((await post('/allocations', claim('172.16.0.99', 'vm-2'))).status, 201);
  });

  it('only one of several concurrent requests with claim=true gets an address that has no VM', async () => {
    const { give, post, ips } = await start();
    const { ip } = await give({ network: 'default' });
    const vms = Array.from({ length: 8 }, (_, i) => `vm-${i}`);
    const answers = await Promise.all(vms.map((vm) => post('/allocations', claim(ip, vm))));
    assert.deepEqual(answers.map(({ status }) => status).sort(), [200, ...Array<number>(7).fill(409)]);
    assert.deepEqual(await ips(''), [ip]);
  });

  it('an allocation request with claim=true (take over an unowned address) gets 400 unless it names both an address and a VM', async () => {
    const { post } = await start();
    for (const body of [{ vm_id: 'vm-1' }, { ip: '172.16.0.9' }]) {
      assertError(
        await post('/allocations', { network: 'default', claim: true, ...body }),
        400,
        'invalid_request',
        'claim',
      );
    }
  });
});
