import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { assertError } from '../../../support/error-response.ts';
import { createTestApp } from '../../../support/app.ts';

async function start(options?: Parameters<typeof createTestApp>[0]) {
  const app = await createTestApp(options);
  const api = request(app.handler);
  await api.post('/api/v1/ip/allocate').send({ vm_id: 'vm-1' }).expect(201);
  const ipOf = async (vm_id: string) => ((await api.get(`/api/v1/ip/${vm_id}`)).body as { ip?: string }).ip;
  return { ...app, api, ipOf };
}

describe('DELETE /api/v1/ip/release/{vm_id}', () => {
  it('a release by VM ID frees the address and returns it', async () => {
    const { api, ipOf } = await start();
    const answer = await api.delete('/api/v1/ip/release/vm-1');
    assert.equal(answer.status, 200);
    assert.deepEqual(answer.body, { message: 'IP released successfully', vm_id: 'vm-1', ip: '172.16.0.2' });
    assert.equal(await ipOf('vm-1'), undefined);
  });

  it('a release by VM ID gets 404 if the VM has no address, or no longer has one', async () => {
    const { api } = await start();
    assertError(await api.delete('/api/v1/ip/release/vm-2'), 404, 'allocation_not_found');
    await api.delete('/api/v1/ip/release/vm-1').expect(200);
    const again = await api.delete('/api/v1/ip/release/vm-1');
    assertError(again, 404, 'allocation_not_found');
    assert.equal((again.body as { error: string }).error, 'IP not found'); // clients of the Rust ippool read it
  });

  it('/ip/allocate reuses a released address only after it has handed out all the other free addresses', async () => {
    const { api } = await start({ cidr: '10.0.0.0/29' }); // five addresses
    await api.delete('/api/v1/ip/release/vm-1').expect(200);
    const given: string[] = [];
    for (let i = 2; i <= 6; i++) {
      const answer = await api.post('/api/v1/ip/allocate').send({ vm_id: `vm-${i}` });
      given.push((answer.body as { ip: string }).ip);
    }
    assert.deepEqual(given, ['10.0.0.3', '10.0.0.4', '10.0.0.5', '10.0.0.6', '10.0.0.2']);
  });

  it('a release with ?ip= frees the address if the VM still has it', async () => {
    const { api, ipOf } = await start();
    await api.delete('/api/v1/ip/release/vm-1?ip=172.16.0.2').expect(200);
    assert.equal(await ipOf('vm-1'), undefined);
  });

  it('releasing a VM with ?ip= of an address that it no longer has gets 409, so that a late retry frees nothing', async () => {
    const { api, ipOf } = await start();
    await api.delete('/api/v1/ip/release/vm-1?ip=172.16.0.2').expect(200);
    await api.post('/api/v1/ip/allocate').send({ vm_id: 'vm-1' }).expect(201);
    const details = assertError(await api.delete('/api/v1/ip/release/vm-1?ip=172.16.0.2'), 409, 'address_mismatch');
    assert.deepEqual(details, { vm_id: 'vm-1', ip: '172.16.0.3' });
    assert.equal(await ipOf('vm-1'), '172.16.0.3');
  });

  it('/ip/release refuses an invalid or repeated ?ip=, and does not overlook ?ip= at the end of a very long query string', async () => {
    const { api, ipOf } = await start();
    for (const ip of ['', 'x', '172.16.000.2', '0xac100002', '2886729730', '172.16.2', '::ffff:172.16.0.02']) {
      assertError(await api.delete(`/api/v1/ip/release/vm-1?ip=${ip}`), 400, 'invalid_address', 'ip');
    }
    const twice = '/api/v1/ip/release/vm-1?ip=172.16.0.2&ip=172.16.0.2';
    assertError(await api.delete(twice), 400, 'invalid_request', 'ip');
    assertError(await api.delete('/api/v1/ip/release/vm-1?ip=::ffff:172.16.0.2'), 409, 'address_mismatch'); // of IPv6
    const hidden = (others: string) => `/api/v1/ip/release/vm-1?${others.repeat(1500)}ip=172.16.0.9`;
    assertError(await api.delete(hidden('&')), 409, 'address_mismatch');
    assertError(await api.delete(hidden('_&')), 409, 'address_mismatch');
    assert.equal(await ipOf('vm-1'), '172.16.0.2');
  });
});

describe('DELETE /api/v1/ip/release-by-ip/{ip}', () => {
  it('DELETE /ip/release-by-ip frees an address without being told its VM, and names that VM in the response', async () => {
    const { api, ipOf } = await start();
    const answer = await api.delete('/api/v1/ip/release-by-ip/172.16.0.2');
    assert.equal(answer.status, 200);
    assert.deepEqual(answer.body, { message: 'IP released successfully', vm_id: 'vm-1', ip: '172.16.0.2' });
    assert.equal(await ipOf('vm-1'), undefined);
  });

  it('release-by-ip gets 404 for an address that is not allocated or not assignable', async () => {
    const { api } = await start();
    for (const ip of ['172.16.0.3', '172.16.0.0', '172.16.0.1', '172.16.0.255']) {
      assertError(await api.delete(`/api/v1/ip/release-by-ip/${ip}`), 404, 'allocation_not_found');
    }
  });

  it('release-by-ip gets 400 for an invalid address or one outside the network', async () => {
    const { api, ipOf } = await start();
    const bad = ['172.16.1.2', '10.0.0.1', '172.16.000.2', '0xac100002', '172.16.2', '172.16.0.2%20', 'vm-1', '::1'];
    for (const ip of [...bad, '172.16.0.256', '172.16.0.2%00', '2886729730', '172.16.0.2.', '+172.16.0.2']) {
      const answer = await api.delete(`/api/v1/ip/release-by-ip/${ip}`);
      assertError(answer, 400, 'invalid_address', 'ip');
      assert.equal((answer.body as { error: string }).error, 'Invalid IP address'); // clients of the Rust ippool read it
    }
    assert.equal(await ipOf('vm-1'), '172.16.0.2');
  });
});
