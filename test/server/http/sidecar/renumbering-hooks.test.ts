import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DualAllocation } from '../../../../src/api/schema.ts';
import { assertError } from '../../../support/error-response.ts';
import { PATH, startRenumberable as start } from '../../../support/renumbering.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';

describe('a hook that names a renumbered network', () => {
  it("while a network is renumbered, /ip/allocate returns a VM's old address until its move is confirmed, and then the new address", async () => {
    const { begin, hook, confirm, get, post, remove, ipsOf } = await start();
    await begin();
    assert.deepEqual([await hook('vm-1'), await hook('vm-3')], ['10.1.0.2', '10.2.0.4']);
    await confirm('vm-1', 'vm-2');
    assert.equal(await hook('vm-1'), '10.2.0.2');
    assert.equal((await get('/ip/vm-1')).body.gateway, '10.2.0.1');
    await remove('/ip/release/vm-1');
    assert.deepEqual(await ipsOf('vm-1'), []);
    await remove(PATH);
    assertError(await post('/ip/allocate', { vm_id: 'vm-2' }), 409, 'network_draining');
  });

  it('while a network is renumbered, /ip/allocate returns addresses for a request that lists both the old and the new network', async () => {
    const { begin, post, confirm } = await start();
    const both = async (vm_id: string) => {
      const { body } = await post<DualAllocation>('/ip/allocate', { vm_id, networks: ['default', 'new'] });
      return body.addresses.map(({ ip }) => ip);
    };
    await begin();
    await confirm('vm-2');
    assert.deepEqual(await both('vm-1'), ['10.1.0.2', '10.2.0.2']);
    assert.deepEqual(await both('vm-2'), ['10.2.0.3', '10.2.0.3']);
    assert.deepEqual(await both('vm-3'), ['10.2.0.4', '10.2.0.4']);
  });

  it("during a renumbering, releasing by VM ID frees the VM's old and new addresses, but releasing by IP frees only that IP", async () => {
    const { begin, remove, ips } = await start();
    await begin();
    assertError(await remove('/ip/release/vm-2?host=hv-9'), 409, 'host_mismatch');
    await remove('/ip/release/vm-1');
    await remove('/ip/release-by-ip/10.1.0.3');
    assert.deepEqual(await ips(''), ['10.2.0.3']);
  });

  it('during a renumbering, a lease renewal or a change of host applies to both the old and the new address of a VM', async () => {
    const { give, begin, post, pass, remove, ipsOf } = await start();
    const { id } = await give({ network: 'default', vm_id: 'vm-3', host: 'hv-1', ttl: 60 });
    await begin();
    await post(`/allocations/${id}/renew`, { ttl: 600 });
    pass(100_000);
    assert.equal((await ipsOf('vm-3')).length, 2);
    await post('/ip/allocate', { vm_id: 'vm-3', host: 'hv-2', migrating: false });
    assert.equal((await remove('/ip/release/vm-3?network=*&host=hv-2')).status, 200);
  });

  it("/ip/allocate returns a VM's current IP after its network is renumbered twice, and then back to the original network", async () => {
    const { add, begin, confirm, post, patch, work, hook } = await start();
    const move = async (from: string, to: string) => {
      await post(`/networks/${from}/renumbering`, { to });
      await work();
      await post(`/networks/${from}/renumbering/confirm`, { vm_ids: ['vm-1', 'vm-2'] });
    };
    await begin();
    await confirm('vm-1', 'vm-2');
    await add('10.3.0.0/24', { name: 'third' });
    await move('new', 'third');
    assert.match(await hook('vm-1'), /^10\.3\./);
    await patch('/networks/default', { status: 'active' });
    await move('third', 'default');
    assert.match(await hook('vm-1'), /^10\.1\./);
  });

  it("while a network is renumbered into another at the same site, an allocation request by site returns the VM's address in the old network", async () => {
    const { add, patch, begin, post } = await start();
    await patch('/networks/default', { site: 'ams1' });
    await begin({ to: (await add('10.0.0.0/24', { site: 'ams1' })).id });
    assert.equal((await post('/allocations', { vm_id: 'vm-1', select: { site: 'ams1' } })).body.ip, '10.1.0.2');
  });

  it('while a VM is being renumbered from network B back to A, /ip/allocate returns its address in B, and a release frees its addresses in both', async () => {
    const { begin, confirm, post, work, hook, remove, ipsOf } = await start();
    await begin();
    await confirm('vm-1');
    await post(`${PATH}/abort`);
    await work();
    await post('/networks/new/renumbering', { to: 'default' });
    assert.equal((await work('/networks/new/renumbering')).both, 1);
    assert.equal(await hook('vm-1'), '10.2.0.2');
    await remove('/ip/release/vm-1');
    assert.deepEqual(await ipsOf('vm-1'), []);
  });

  it('while a network is renumbered, concurrent allocations for new VMs cannot exceed the quota of the target network', async () => {
    const { patch, begin, confirm, networkPicker, ips } = await start({ max_addresses: 3 });
    await patch('/networks/default', { site: 'ams1' });
    await begin();
    await confirm('vm-1', 'vm-2');
    await Promise.allSettled(['a', 'b'].map((vm) => networkPicker.allocate(SCOPE, { site: 'ams1' }, requestOf(vm))));
    assert.equal((await ips('?network=new')).length, 3);
  });

  it('while network A is renumbered into B, and B into C, a new VM that requests IPs in A and B gets a single IP in C', async () => {
    const { add, begin, confirm, post } = await start();
    await begin();
    await confirm('vm-1', 'vm-2');
    await post('/networks/new/renumbering', { to: (await add('10.3.0.0/24')).id });
    const { status, body } = await post<DualAllocation>('/ip/allocate', {
      vm_id: 'vm-3',
      networks: ['default', 'new'],
    });
    assert.ok(status < 300, JSON.stringify(body));
    assert.deepEqual(
      body.addresses.map(({ ip }) => ip),
      ['10.3.0.1', '10.3.0.1'],
    );
  });

  it('during a renumbering, the cleanup of leaked addresses spares the old and new address of a VM that seemed gone but has started again', async () => {
    const { begin, post, hook, pass, ipsOf } = await start();
    const reconcile = async () => {
      const { status, text } = await post('/reconcile', { live: ['vm-2'], dry_run: false });
      assert.equal(status, 200, text);
    };
    await begin();
    await reconcile();
    await hook('vm-1');
    pass(86_400_000);
    await reconcile();
    assert.deepEqual(await ipsOf('vm-1'), ['10.1.0.2', '10.2.0.2']);
  });
});
