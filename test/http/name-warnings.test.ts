import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { nic, startVmSite } from './vms/site.ts';

const warningIn = (response) => {
  assert.ok(response.status < 300, response.text);
  return response.get('Warning') ?? '';
};

/** `lan` has the domain vm.test, and `lan6` lab.vm.test. */
async function start() {
  const site = await startVmSite({ hasNetbox: true });
  await site.patch('/networks/lan', { domain: 'vm.test' });
  await site.patch('/networks/lan6', { domain: 'lab.vm.test' });
  const warningFor = async (body: object) => warningIn(await site.post('/allocations', { network: 'lan', ...body }));
  return { ...site, warningFor };
}

describe('warnings about names', () => {
  it('say what DNS makes of a host name', async () => {
    const { warningFor, patch } = await start();
    for (const hostname of ['web', 'Web.VM.test.', 'a.b.vm.test', 'vm.test'])
      assert.equal(await warningFor({ hostname }), '');
    for (const hostname of ['shop,www', 'my_vm', 'a'.repeat(64), 'é"\\', 'a b.vm.test'])
      assert.match(await warningFor({ hostname }), /^299 - "[^"]*no DNS record: use only[^"]*"$/);
    assert.match(await warningFor({ hostname: 'mx.example.org.' }), /resolves as mx\.example\.org\.vm\.test/);
    assert.match(await warningFor({ hostname: 'db.lab' }), /another network/);
    assert.equal(await warningFor({ network: 'wan', hostname: 'My VM' }), '');
    assert.match(await warningFor({ network: 'wan', aliases: ['www'] }), /give that network a domain/);
    await patch('/networks/wan', { unique_mac: true });
    assert.match(await warningFor({ network: 'wan', hostname: 'mx.example.org' }), /give that network a domain/);
  });

  it('come from every route that sets a host name, and not from other changes', async () => {
    const { api, post, patch, put, give } = await start();
    const hostname = 'my_vm';
    const { id } = await give({ network: 'lan' });
    const rows = [{ network: 'lan', ip: '10.1.0.50', hostname }];
    const requests = [
      () => post('/ip/allocate', { vm_id: 'a', hostname }),
      () => post('/ip/allocate?network=lan', { vm_id: 'b', hostname }),
      () => post('/allocations/bulk', { requests: [{ network: 'lan', hostname }] }),
      () => patch(`/allocations/${id}`, { hostname }),
      () => put('c?dry_run=true', { hostname, nics: [nic('eth0')] }),
      () => put('c', { hostname, nics: [nic('eth0')] }),
      () => post('/import?dry_run=true', { allocations: rows }),
      () => post('/import', { allocations: rows }),
      () => api.post('/netbox/api/ipam/ip-addresses/').send({ address: '10.1.0.60/24', dns_name: hostname }),
    ];
    for (const send of requests) assert.match(warningIn(await send()), /my_vm/, String(send));
    assert.equal(warningIn(await patch(`/allocations/${id}`, { role: 'db' })), '');
  });

  it('are limited in number', async () => {
    const { post } = await start();
    const requests = Array.from({ length: 10 }, (_, index) => ({ network: 'lan', hostname: `vm_${index}` }));
    assert.match(warningIn(await post('/allocations/bulk', { requests })), /vm_2[^_]*: 7"$/);
  });

  it('name the VM that displaces an alias, if the caller may see it', async () => {
    const { warningFor, patch, limit, wan } = await start();
    await patch('/networks/wan', { domain: 'vm.test' });
    assert.equal(await warningFor({ vm_id: 'a', hostname: 'www', aliases: ['www', 'shop'] }), '');
    assert.match(
      await warningFor({ network: 'wan', vm_id: 'b', aliases: ['WWW'] }),
      /www\.vm\.test .* host name of a"/,
    );
    limit({ networks: new Set([wan.id]) });
    assert.equal(await warningFor({ network: 'wan', vm_id: 'c', aliases: ['www'] }), '');
  });
});
