import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BulkResponse, NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { Tenure } from '../../../../src/api/schemas/history.ts';
import type { ReconcileResponse } from '../../../../src/api/schemas/host-lists.ts';
import type { ImportResponse } from '../../../../src/api/schemas/imports.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const LOWER = '550e8400-e29b-41d4-a716-446655440000';
const UPPER = LOWER.toUpperCase();
const MIXED = `550E8400${LOWER.slice(8)}`;

describe('a UUID in any case is one VM', () => {
  it("concurrent allocation requests that spell a new VM's UUID in upper and lower case all get the same address", async () => {
    const { post, ips } = await startSite();
    for (const [path, body] of [
      ['/ip/allocate', {}],
      ['/allocations', { network: 'default', nic: 'eth1' }],
    ] as const) {
      const responses = await Promise.all([LOWER, UPPER, MIXED].map((vm_id) => post(path, { ...body, vm_id })));
      assert.deepEqual(responses.map(({ status }) => status).sort(), [200, 200, 201]);
      assert.equal(new Set(responses.map(({ body }) => `${body.ip} ${body.vm_id ?? ''}`)).size, 1);
    }
    assert.equal((await ips('')).length, 2);
  });

  it('bulk requests and imports treat two rows as the same VM if their UUIDs differ only in letter case', async () => {
    const { post, ips } = await startSite();
    const rows = [LOWER, UPPER].map((vm_id) => ({ network: 'default', vm_id }));
    assertError(await post('/allocations/bulk', { requests: rows, atomic: true }), 400, 'invalid_request', 'vm_id');
    const { refused } = (await post<ImportResponse>('/import?dry_run=true', { allocations: rows })).body;
    assert.deepEqual(
      refused.map(({ index, field }) => [index, field]),
      [[1, 'vm_id']],
    );
    assert.deepEqual(await ips(''), []);
    const { created, existing } = (await post<BulkResponse>('/allocations/bulk', { requests: rows })).body;
    assert.deepEqual([created, existing], [1, 1]);
    const again = (await post<ImportResponse>('/import', { allocations: rows.slice(1) })).body;
    assert.deepEqual([again.allocations, again.unchanged], [0, 1]);
  });

  it("a VM gets the address that is reserved for it even if the reservation spells the VM's UUID in a different letter case", async () => {
    const { post, give } = await startSite();
    const path = '/networks/default/reservations';
    await post(path, { range: '172.16.0.99', reason: 'mine', vm_id: UPPER });
    assert.equal((await give({ network: 'default', vm_id: LOWER })).ip, '172.16.0.99');
    const { ip } = await give({ network: 'default', vm_id: LOWER, nic: 'eth1' });
    const reserved = await post(path, { range: ip, reason: 'keep', vm_id: LOWER, nic: 'eth1' });
    assert.equal(reserved.status, 201, reserved.text);
  });

  it("a VM gets its sticky address back even if the new request spells the VM's UUID in a different letter case", async () => {
    const { add, give, remove } = await startSite();
    const { id } = await add('10.1.0.0/24', { sticky_seconds: 60 });
    const { ip } = await give({ network: id, vm_id: LOWER });
    await remove(`/ip/release/${UPPER}?network=${id}`).expect(200);
    assert.equal((await give({ network: id, vm_id: UPPER })).ip, ip);
  });

  it('GET /history returns the same entries for a VM whether its UUID is written in upper, lower, or mixed case', async () => {
    const { give, get, remove } = await startSite();
    const { ip } = await give({ network: 'default', vm_id: LOWER });
    await remove(`/ip/release/${LOWER}`).expect(200);
    const other = await give({ network: 'default', vm_id: UPPER, nic: 'eth1' });
    for (const vm_id of [LOWER, UPPER, MIXED]) {
      const tenures = (await get<Tenure[]>(`/history?vm_id=${vm_id}`)).body;
      assert.deepEqual(
        tenures.map((one) => [one.ip, one.until === null]),
        [
          [other.ip, true],
          [ip, false],
        ],
      );
      const past = (await get<NetworkAllocation[]>(`/allocations?status=released&vm_id=${vm_id}`)).body;
      assert.deepEqual(
        past.map((one) => [one.ip, one.vm_id]),
        [[ip, LOWER]],
      );
    }
  });

  it('releasing a VM frees all its addresses, even if some were allocated with its UUID in upper case and some in lower case', async () => {
    const { give, remove, ips } = await startSite();
    for (const [vm_id, nic] of [
      [LOWER, ''],
      [UPPER, 'eth1'],
    ]) {
      await give({ network: 'default', vm_id, nic });
    }
    await remove(`/ip/release/${UPPER}?network=*`).expect(200);
    assert.deepEqual(await ips(''), []);
  });

  it('POST /reconcile and PATCH /allocations/{id} recognize the VM that owns an address whether its UUID is in upper or lower case', async () => {
    const { give, post, patch } = await startSite();
    const { id } = await give({ network: 'default', vm_id: UPPER });
    const { missing } = (await post<ReconcileResponse>('/reconcile', { live: [MIXED] })).body;
    assert.deepEqual(missing, []);
    const adopted = await patch(`/allocations/${id}`, { vm_id: LOWER, nic: 'eth1' });
    assert.deepEqual([adopted.status, adopted.body.vm_id, adopted.body.nic], [200, UPPER, 'eth1']);
  });
});
