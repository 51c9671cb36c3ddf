import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DnsDomains } from '../../../src/base/net/host-name.ts';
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
  it("allocating an address warns if the host name is invalid in DNS, or looks fully qualified but will get the network's domain appended", async () => {
    const { warningFor, patch } = await start();
    for (const hostname of ['web', 'Web.VM.test.', 'a.b.vm.test', 'vm.test']) {
      assert.equal(await warningFor({ hostname }), '');
    }
    for (const hostname of ['shop,www', 'my_vm', 'a'.repeat(64), 'é"\\', 'a b.vm.test']) {
      assert.match(await warningFor({ hostname }), /^299 - "(?:[^"\\]|\\.)*no DNS record: use only[^"]*"$/);
    }
    assert.match(await warningFor({ hostname: 'mx.example.org.' }), /resolves as mx\.example\.org\.vm\.test/);
    assert.match(await warningFor({ hostname: 'db.lab' }), /another network/);
    assert.equal(await warningFor({ network: 'wan', hostname: 'My VM' }), '');
    assert.match(await warningFor({ network: 'wan', aliases: ['www'] }), /give that network a DNS domain/);
    await patch('/networks/wan', { unique_mac: true });
    assert.match(await warningFor({ network: 'wan', hostname: 'mx.example.org' }), /give that network a DNS domain/);
  });

  it('every API route that sets a host name warns if the name is not valid in DNS', async () => {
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

  it('a response lists only the first few warnings about DNS names, and counts the others', async () => {
    const { post } = await start();
    const requests = Array.from({ length: 10 }, (_, index) => ({ network: 'lan', hostname: `vm_${index}` }));
    assert.match(warningIn(await post('/allocations/bulk', { requests })), /vm_2[^_]*: 7"$/);
  });

  it("requesting a DNS alias that is another VM's host name causes a warning, but only if the caller may see that VM", async () => {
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

  it("an allocation's response warns if its host name would equal the DNS domain of another network", async () => {
    const { warningFor, patch } = await start();
    for (const hostname of ['Lab', 'lab.vm.test']) assert.match(await warningFor({ hostname }), /another network/);
    await patch('/networks/lan6', { domain: null });
    assert.equal(await warningFor({ hostname: 'lab' }), '');
  });

  it("setting a network's DNS domain warns about existing host names and aliases that will get no DNS record as a result", async () => {
    const { give, patch, post } = await start();
    await give({ network: 'wan', hostname: 'my_vm' });
    await give({ network: 'wan', hostname: 'db.dev', aliases: ['dev'] });
    assert.match(warningIn(await patch('/networks/wan', { domain: 'wan.test' })), /^[^']*'my_vm'[^']*$/);
    assert.equal(warningIn(await patch('/networks/wan', { mtu: 1400 })), '');
    const added = await post('/networks', { cidr: '10.3.0.0/24', domain: 'dev.wan.test' });
    assert.deepEqual(warningIn(added).match(/'.*?'/g), ["'db.dev'", "'dev'"]);
  });

  it('allocating an address warns if no DNS zone is configured for its PTR record', async () => {
    const { warningFor } = await start();
    assert.match(await warningFor({ ptr: 'mx.example.org' }), /--dns-zones/);
  });

  it("changing only a VM's PTR name warns if no DNS zone is configured for it", async () => {
    const { declare, patch } = await start();
    await declare('a', [nic('eth0')], { hostname: 'a' });
    assert.match(warningIn(await patch('/vms/a', { ptr: 'mx.example.org' })), /--dns-zones/);
  });

  it("allocating another address for a VM warns if the new address lacks the DNS aliases and PTR name of the VM's first address", async () => {
    const { declare, post, patch, get, warningFor } = await start();
    await declare('a', [nic('eth0')], { hostname: 'a', aliases: ['www'], ptr: 'mx.example.org' });
    const added = await post('/ip/allocate?network=lan6', { vm_id: 'a', hostname: 'a' });
    assert.match(warningIn(added), /fd00:1::2 lacks the aliases and ptr of a/);
    assert.equal(await warningFor({ network: 'wan', vm_id: 'a', nic: 'x', hostname: 'backup' }), '');
    await patch('/vms/a', { aliases: ['www'] });
    assert.equal((await get('/allocations?search=www')).body.length, 2);
  });

  it("declaring a VM with a DNS alias causes no warning if at least one of the VM's networks has a DNS domain", async () => {
    const { put, declare, warningFor } = await start();
    assert.match(await warningFor({ aliases: ['api.n4'] }), /resolves as .* their network"$/);
    const nics = [nic('san', { networks: ['wan'] }), nic('eth0')];
    for (const path of ['a?dry_run=true', 'a']) {
      assert.equal(warningIn(await put(path, { aliases: ['www'], nics })), '');
    }
    await declare('b', [nic('eth0')], { aliases: ['www'] });
    assert.equal(warningIn(await put('b', { nics: nics.toReversed() })), '');
  });

  it("the server detects that a new DNS alias equals another VM's host name without examining every host name", async (t) => {
    const { post, give, warningFor } = await start();
    const requests = Array.from({ length: 100 }, (_, index) => ({ network: 'lan', hostname: `vm${index}` }));
    await post('/allocations/bulk', { requests });
    await give({ network: 'lan', vm_id: 'a', hostname: 'Shop.vm.test', description: '店' });
    const { mock } = t.mock.method(DnsDomains.prototype, 'qualify');
    assert.match(await warningFor({ vm_id: 'b', aliases: ['shop'] }), /host name of a"/);
    assert.ok(mock.callCount() < 10, String(mock.callCount()));
  });
});
