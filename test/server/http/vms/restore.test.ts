import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ipsOf, MAC, nic, startVmSite } from './site.ts';

const LAN = '10.1.0.200';
const WAN = '10.2.0.2';
const NICS = [nic('eth0', { mac: MAC, ips: [LAN] }), nic('eth1', { networks: ['wan'] })];

async function start() {
  const site = await startVmSite();
  await site.declare('web', NICS, { hostname: 'www', host: 'hv1' });
  return { ...site, restore: async (id = 'web', query = '') => (await site.post(`/vms/${id}/restore${query}`)).body };
}

describe('restoring a VM', () => {
  it('restoring a deleted VM brings back all its allocations with their metadata, even while the addresses are in their cool-down', async () => {
    const { give, remove, restore, pool, patch, ips, pass } = await start();
    await patch('/networks/lan', { cooldown_seconds: 600 });
    await give({ network: 'lan', vm_id: 'web', count: 4, tags: ['a'], description: 'd', labels: { b: 'c' }, ttl: 60 });
    await give({ network: 'lan6', vm_id: 'web', prefix_length: 80 });
    const stored = () => new Set(pool.ofVm('web').map(({ allocation }) => ({ ...allocation, allocated_at: 0 })));
    const before = stored();
    await remove('/vms/web');
    pass(1000);
    assert.deepEqual([(await restore('web', '?dry_run=true')).hostname, await ips('')], ['www', []]);
    const both = await Promise.all([restore(), restore()]);
    assert.deepEqual([both.map(({ restored }) => restored).sort(), stored()], [[false, true], before]);
  });

  it('restoring a deleted VM skips floating addresses, expired leases, and addresses that were released before the deletion', async () => {
    const { give, declare, remove, restore, pass } = await start();
    await give({ network: 'lan', vm_id: 'web', nic: 'vip', ip: '10.1.0.99', floating: true });
    await give({ network: 'lan', vm_id: 'web', nic: 'brief', ip: '10.1.0.98', ttl: 5 });
    await declare('web', NICS.slice(0, 1));
    await remove('/vms/web');
    pass(6000);
    const restored = await restore();
    assert.deepEqual(ipsOf(restored), { eth0: [LAN] });
    assert.deepEqual(restored.skipped.map(({ ip, reason }) => `${ip} ${reason}`).sort(), [
      '10.1.0.98 expired',
      '10.1.0.99 floating',
      `${WAN} separate`,
    ]);
  });

  it('a deleted VM cannot be restored if other VMs now have any of its addresses, and the error names those VMs', async () => {
    const { give, remove, restore, ips } = await start();
    await remove('/vms/web');
    await give({ network: 'lan', vm_id: 'db', hostname: 'sql', ip: LAN });
    assert.deepEqual([(await restore()).code, await ips('')], ['address_taken', [LAN]]);
    await give({ network: 'wan', vm_id: 'mail', ip: WAN });
    assert.match(
      (await restore()).error,
      /10\.2\.0\.2 now belongs to mail, and 10\.1\.0\.200 now belongs to db \(sql\)/,
    );
  });

  it('restoring a deleted VM fails if it would exceed a quota, duplicate a MAC that must be unique, or allocate in a deprecated network', async () => {
    const { give, remove, restore, patch } = await start();
    await remove('/vms/web');
    await give({ network: 'lan', vm_id: 'db', mac: MAC });
    for (const [settings, code] of [
      [{ max_addresses: 1 }, 'quota_exceeded'],
      [{ unique_mac: true }, 'mac_taken'],
      [{ status: 'deprecated' }, 'network_draining'],
    ]) {
      await patch('/networks/lan', settings);
      assert.equal((await restore()).code, code);
    }
  });

  it('restoring a VM is refused if the VM currently exists, has never existed, or ended because its lease expired', async () => {
    const { declare, remove, restore, pass } = await start();
    assert.deepEqual(
      [(await restore()).code, (await restore('nobody')).code],
      ['address_mismatch', 'allocation_not_found'],
    );
    await remove('/vms/web');
    await declare('web', [nic('eth0', { networks: ['lan6'] })], { ttl: 5 });
    assert.equal((await restore()).code, 'address_mismatch');
    pass(6000);
    assert.equal((await restore()).code, 'allocation_not_found');
  });

  it("a deleted VM's address can be restored after its network was split, but not after the network was deleted", async () => {
    const { post, remove, restore } = await start();
    await remove('/vms/web');
    assert.equal((await post('/networks/lan/split', { prefix_length: 25, gateway: 'first' })).status, 200);
    assert.equal((await restore('web', '?dry_run=true')).nics[0].addresses[0].network, '10.1.0.128/25');
    await remove('/networks/wan');
    assert.equal((await restore()).code, 'network_not_found');
  });

  it('restoring a deleted VM with a limited token brings back only the addresses in networks that the token may access', async () => {
    const { add, give, remove, restore, limit, wan } = await start();
    await remove('/vms/web');
    const blue = await add('10.1.0.0/24', { vrf: 'blue' });
    await give({ network: blue.id, vm_id: 'web' });
    assert.deepEqual(ipsOf(await restore('web', '?dry_run=true')), { eth0: [LAN], eth1: [WAN] });
    limit({ networks: new Set([wan.id]) });
    assert.deepEqual(ipsOf(await restore()), { eth1: [WAN] });
  });
});
