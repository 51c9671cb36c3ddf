import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { createTestApp } from '../../../support/app.ts';

async function site() {
  const { handler } = await createTestApp();
  const send = request(handler);
  const report = async (body: object) => {
    const response = await send.post('/api/v1/ip/allocate').send({ vm_id: 'vm', ...body });
    return [response.status, (response.body as { ip: string }).ip];
  };
  const stopped = async (host: string) => {
    const response = await send.delete(`/api/v1/ip/release/vm?host=${host}`);
    const { code, details } = response.body as { code?: string; details?: { host: string } };
    return [response.status, code, details?.host];
  };
  const runsOn = async () => {
    const response = await send.get('/api/v1/allocations?vm_id=vm');
    const [found] = response.body as { host?: string; migrating_to?: string }[];
    return found && [found.host, found.migrating_to];
  };
  return { send, report, stopped, runsOn };
}

const IP = '172.16.0.2';

describe('the address of a VM that migrates from host a to host b', () => {
  it('a migrating VM keeps its address if the source host sends a release after the VM has started on the target host', async () => {
    const { report, stopped, runsOn } = await site();
    assert.deepEqual(await report({ host: 'a' }), [201, IP]);
    assert.deepEqual(await report({ host: 'b', migrating: true }), [200, IP]);
    assert.deepEqual(await report({ host: 'b' }), [200, IP]);
    assert.deepEqual(await runsOn(), ['a', 'b']);
    for (let times = 0; times < 2; times++) assert.deepEqual(await stopped('a'), [409, 'host_mismatch', 'b']);
    assert.deepEqual(await runsOn(), ['b', undefined]);
    assert.deepEqual(await stopped('b'), [200, undefined, undefined]);
  });

  it('a VM keeps its address when its migration fails and the target stops it', async () => {
    const { report, stopped, runsOn } = await site();
    await report({ host: 'a' });
    await report({ host: 'b', migrating: true });
    assert.deepEqual(await stopped('b'), [409, 'host_mismatch', 'a']);
    assert.deepEqual(await runsOn(), ['a', undefined]);
    assert.equal((await stopped('a'))[0], 200);
  });

  it("once the target host reports that a VM's migration is complete, the source host can no longer release the VM's address", async () => {
    const { report, stopped, runsOn } = await site();
    await report({ host: 'a' });
    await report({ host: 'b', migrating: true });
    await report({ host: 'b', migrating: false });
    assert.deepEqual(await runsOn(), ['b', undefined]);
    assert.deepEqual(await stopped('a'), [409, 'host_mismatch', 'b']);
  });

  it("after a VM is restarted on another host, the former host can no longer release the VM's address", async () => {
    const { send, report, stopped, runsOn } = await site();
    await report({ host: 'a' });
    await report({ host: 'c', take_over: true });
    assert.equal((await stopped('a'))[0], 409);
    assert.deepEqual(await runsOn(), ['c', undefined]);
    assert.equal((await send.delete('/api/v1/ip/release/vm')).status, 200, 'a release without a host works as before');
    await report({});
    assert.equal((await stopped('a'))[0], 200);
  });

  it('/ip/allocate with migrating: true gets 400 unless it names the host to which the VM is migrating', async () => {
    const { send } = await site();
    const response = await send.post('/api/v1/ip/allocate').send({ vm_id: 'vm', migrating: true });
    assert.deepEqual([response.status, (response.body as { details: object }).details], [400, { field: 'migrating' }]);
  });
});

describe('the release of a VM', () => {
  it("a release in one network leaves the VM's other addresses, and ?network=* releases the VM's addresses in all networks", async () => {
    const { send } = await site();
    const six = await send.post('/api/v1/networks').send({ cidr: 'fd00::/64', name: 'six' });
    const network_id = (six.body as { id: string }).id;
    await send.post('/api/v1/allocations').send({ networks: ['default', 'six'], vm_id: 'vm' });
    await send.post('/api/v1/allocations').send({ network: 'default', vm_id: 'vm', nic: 'eth1' });
    const message = 'IP released successfully';
    const v6 = { network_id, nic: '', ip: 'fd00::1' };
    const eth1 = { network_id: 'default', nic: 'eth1', ip: '172.16.0.3' };
    const first = await send.delete('/api/v1/ip/release/vm?network=default');
    assert.deepEqual(first.body, { message, vm_id: 'vm', ip: IP });
    assert.equal((await send.delete('/api/v1/ip/release/vm?network=*&ip=172.16.0.9')).status, 409);
    const rest = await send.delete('/api/v1/ip/release/vm?network=*');
    assert.deepEqual(rest.body, { message, vm_id: 'vm', ip: '172.16.0.3', released: [eth1, v6] });
    assert.equal((await send.delete('/api/v1/ip/release/vm?network=*')).status, 404);
    await send.post('/api/v1/ip/allocate').send({ vm_id: 'vm' });
    const last = await send.delete('/api/v1/ip/release/vm');
    assert.deepEqual(Object.keys(last.body as object), ['message', 'vm_id', 'ip'], 'as before');
  });
});
