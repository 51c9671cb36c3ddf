import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

/** Two networks of a site with two addresses each, and others that do not match. */
async function start() {
  const site = await startSite();
  for (const [cidr, more] of [
    ['10.2.0.0/30', { site: 'ams1', labels: { team: 'web' } }],
    ['10.1.0.0/30', { site: 'ams1', labels: { team: 'web', env: 'x' } }],
    ['10.0.0.0/24', { site: 'fra1', labels: { team: 'web' } }],
    ['fd00::/126', { site: 'ams1', labels: { team: 'web' } }],
    ['10.3.0.0/24', { site: 'ams1' }],
  ] as const) {
    const { status, text } = await site.post('/networks', { cidr, gateway: 'none', ...more });
    assert.equal(status, 201, text);
  }
  const select = { site: 'ams1', labels: { team: 'web' }, family: 4 };
  const allocate = (vm_id: string, more: object = {}) => site.post('/allocations', { select, vm_id, ...more });
  return { ...site, allocate };
}

describe('an allocation that selects a network', () => {
  it('an allocation request that selects networks by attribute gets an address from the next matching network when the first is full', async () => {
    const { allocate, post } = await start();
    const ips: string[] = [];
    for (const vm of ['a', 'b', 'c']) ips.push((await allocate(vm)).body.ip);
    assert.deepEqual(ips, ['10.1.0.1', '10.1.0.2', '10.2.0.1']);
    const { id } = (await allocate('a')).body;
    await post(`/allocations/${id}/release`);
    const again = await allocate('c');
    assert.deepEqual([again.status, again.body.ip], [200, '10.2.0.1'], '10.1.0.0/30 has room again');
  });

  it('concurrent allocation requests that select networks by attribute never give one VM more than one address', async () => {
    const { allocate } = await start();
    const vms = Array.from({ length: 24 }, (_, n) => `vm-${n % 6}`);
    const all = await Promise.all(vms.map((vm) => allocate(vm)));
    const made = all.filter(({ status }) => status === 201).map(({ body }) => body.vm_id);
    assert.deepEqual([made.length, new Set(made).size], [4, 4]);
    assertError(
      all.find(({ status }) => status > 201)!,
      503,
      'pool_exhausted',
    );
  });

  it('an allocation request that selects networks by attribute skips networks that are being drained or have reached their quota', async () => {
    const { allocate, patch } = await start();
    await patch('/networks/10.1.0.0%2F30', { max_addresses: 1 });
    assert.equal((await allocate('a')).body.ip, '10.1.0.1');
    assert.equal((await allocate('b')).body.ip, '10.2.0.1');
    await patch('/networks/10.2.0.0%2F30', { drain: true });
    assertError(await allocate('c'), 409, 'network_draining');
  });

  it('an allocation request that selects networks by attribute is refused if no network matches, or if it also names a specific network', async () => {
    const { allocate } = await start();
    assertError(await allocate('a', { select: { site: 'nowhere' } }), 404, 'network_not_found', 'select');
    assertError(await allocate('a', { network: '10.1.0.0/30' }), 400, 'invalid_request', 'select');
  });
});
