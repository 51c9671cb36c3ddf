import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  const { id } = await site.add('10.9.0.0/30', { name: 'tiny', vrf: 'blue' });
  await site.post('/allocations', { network: 'tiny', vm_id: 'there', count: 2 });
  return { ...site, id };
}

describe('a request for which a network has no address', () => {
  it('when a network is full, the allocation error and the log line name the network, its VRF, and the VM that asked', async () => {
    const { id, post, log } = await start();
    const refused: [path: string, body: object, owner: object, text: string][] = [
      ['/allocations', { network: 'tiny', vm_id: 'a', nic: 'eth1' }, { vm_id: 'a', nic: 'eth1' }, 'a/eth1'],
      ['/allocations', { network: 'tiny', vm_id: 'a', count: 2 }, { vm_id: 'a', nic: '' }, 'a'],
      ['/allocations', { network: 'tiny' }, {}, 'an owner without vm_id'],
      ['/ip/allocate', { network: 'tiny', vm_id: 'b' }, { vm_id: 'b', nic: '' }, 'b'],
    ];
    for (const [path, body, owner, text] of refused) {
      const response = await post(path, body);
      const details = assertError(response, 503, 'pool_exhausted');
      const where = { network: id, vrf: 'blue', cidr: '10.9.0.0/30' };
      assert.deepEqual({ ...details, ...where, ...owner }, details);
      const { error } = response.body as unknown as { error: string };
      assert.match(error, /^No available IPs in pool/);
      const { level, facts, message } = log.at(-1) ?? assert.fail();
      const request_id = response.get('X-Request-Id');
      assert.deepEqual(
        [level, facts, message],
        [
          'warn',
          { vm_id: undefined, nic: undefined, ...where, ...owner, request_id },
          `${error}: network ${id} (10.9.0.0/30, VRF blue), for ${text}`,
        ],
      );
    }
    assert.equal(log.length, refused.length);
  });

  it('a bulk allocation logs that a network is full only once, however many of its items fail for that reason', async () => {
    const { post, log } = await start();
    const requests = ['a', 'b', 'c'].flatMap((vm_id) => ['tiny', 'default'].map((network) => ({ network, vm_id })));
    assert.equal((await post<{ failed: number }>('/allocations/bulk', { requests })).body.failed, 3);
    assert.deepEqual(
      log.map(({ facts }) => facts.vm_id),
      ['a'],
    );
  });
});
