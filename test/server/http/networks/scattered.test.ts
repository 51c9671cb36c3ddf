import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';
import { ipsOf, MAC, nic, OTHER_MAC, startVmSite } from '../vms/site.ts';

const A = '10.7.0.7';
const B = '192.0.2.255';
const PLAIN = '203.0.113.9';
const MAC_A = '00:50:56:00:00:0a';
const MAC_B = '00:50:56:00:00:0b';
const PUBLIC = {
  cidr: '0.0.0.0/0',
  name: 'public',
  vrf: 'public',
  gateway: '198.51.100.1',
  point_to_point: true,
  ranges: [A, B, PLAIN],
  fixed_macs: { [A]: MAC_A.toUpperCase(), [B]: MAC_B },
  sticky_seconds: 60,
};

async function start() {
  const site = await startVmSite();
  const added = await site.post('/networks', PUBLIC);
  assert.deepEqual([added.status, added.get('Warning'), 'special' in added.body], [201, undefined, false], added.text);
  const allocate = (vm_id: string, more: object = {}) =>
    site.post('/allocations', { network: 'public', vm_id, ...more });
  const pairOf = async (vm_id: string, mac?: string) => {
    const { body } = await allocate(vm_id, { mac });
    return [body.ip, body.mac];
  };
  return { ...site, allocate, pairOf };
}

describe('scattered addresses', () => {
  it('declaring a VM is refused if one NIC requests an address that is tied to a MAC, and another NIC in that network requests that MAC', async () => {
    const { put, get } = await start();
    const nics = [
      nic('eth0', { networks: ['public'], ips: [A] }),
      nic('eth1', { networks: ['public'], ips: [PLAIN], mac: MAC_A }),
    ];
    for (const order of [nics, nics.toReversed()]) {
      assertError(await put('web', { nics: order }), 400, 'invalid_request', 'nics[1].mac');
    }
    assert.equal((await get('/vms/web')).status, 404);
  });

  it('a network made of single, non-adjacent IPs can be filled, inspected, exported, and imported', async () => {
    const { allocate, get, post } = await start();
    for (const ip of PUBLIC.ranges) {
      const { body } = await allocate(`vm-${ip}`);
      assert.deepEqual([body.ip, body.prefix_length], [ip, 32]);
      assert.deepEqual((await post('/allocations', body)).body, body);
    }
    assert.equal((await allocate('late')).status, 503);
    for (const path of [
      '/networks/public/stats',
      '/networks/public/map',
      '/networks/public/addresses',
      '/summary',
      '/verify',
    ]) {
      assert.equal((await get(path)).status, 200, path);
    }
    assert.doesNotMatch((await get('/check')).text, /overlap|this network/);
    const other = await startSite();
    const imported = await other.post('/import', (await get('/export')).body);
    for (const path of ['/networks/public', '/allocations?network=public']) {
      assert.deepEqual((await other.get(path)).body, (await get(path)).body, imported.text);
    }
  });

  it('a network that groups a few unrelated IPs under the CIDR 0.0.0.0/0 is not found by a lookup of any other address', async () => {
    const { pool } = await start();
    assert.deepEqual(
      ['10.1.0.2', A].map((ip) => pool.networksAt(ip).map(({ vrf }) => vrf)),
      [['default'], ['public']],
    );
  });

  it('clearing the list of address ranges from which a network allocates causes a warning only if the network is point-to-point', async () => {
    const { patch } = await startVmSite();
    const warningOf = async (change: object) => (await patch('/networks/wan', change)).get('Warning') ?? '';
    for (const change of [
      { ranges: ['10.2.0.7'] },
      { ranges: [] },
      { point_to_point: true },
      { ranges: ['10.2.0.7'] },
    ]) {
      assert.equal(await warningOf(change), '');
    }
    assert.match(await warningOf({ ranges: [] }), /10\.2\.0\.0\/24: It no longer has ranges/);
  });

  it('a network that groups unrelated addresses under the CIDR 0.0.0.0/0 refuses gateway="first", and a loopback or multicast gateway', async () => {
    const { patch } = await start();
    for (const gateway of ['first', '127.0.0.1', '224.0.0.1']) {
      assertError(await patch('/networks/public', { gateway }), 400, 'invalid_request', 'gateway');
    }
  });

  it('a 0.0.0.0/0 network is valid only if it is point-to-point and restricted to ranges of usable addresses', async () => {
    const { patch } = await start();
    for (const change of [{ ranges: [] }, { ranges: ['127.0.0.1'] }, { point_to_point: false }]) {
      assertError(await patch('/networks/public', change), 400, 'invalid_request', 'cidr');
    }
  });
});

describe('a fixed MAC', () => {
  it("a NIC that has no MAC gets the MAC that the network's fixed_macs setting lists for the allocated address", async () => {
    const { pairOf } = await start();
    assert.deepEqual(await pairOf('a'), [A, MAC_A]);
    assert.deepEqual(await pairOf('b', 'auto'), [B, MAC_B]);
    assert.deepEqual(await pairOf('c'), [PLAIN, null]);
  });

  it('an address that fixed_macs ties to a MAC is not given to a VM with a different MAC, even if the VM was its previous owner', async () => {
    const { pairOf, allocate, remove } = await start();
    await allocate('a');
    await remove('/vms/a');
    assert.deepEqual(await pairOf('a', MAC), [PLAIN, MAC]);
    assert.match((await allocate('b', { mac: OTHER_MAC })).text, /the free addresses have fixed MACs/);
  });

  it("a NIC whose MAC is listed in the network's fixed_macs setting gets the address that is listed for that MAC", async () => {
    const { pairOf, patch } = await start();
    await patch('/networks/public', { fixed_macs: { [B]: MAC_B } });
    assert.deepEqual(await pairOf('b', MAC_B), [B, MAC_B]);
  });

  it('allocation skips an IP that is tied to a MAC if another NIC already uses that MAC', async () => {
    const { pairOf, allocate } = await start();
    await allocate('a', { ip: PLAIN, mac: MAC_A });
    assert.deepEqual(await pairOf('b'), [B, MAC_B]);
  });

  it('an IP that is tied to a MAC is not given to a VM if another VM uses that MAC in another network of the VRF', async () => {
    const { add, allocate, pairOf } = await start();
    await add('fd07::/64', { name: 'six', vrf: 'public' });
    await allocate('a', { network: 'six', nic: 'eth0', mac: MAC_A });
    await allocate('b', { network: 'six', nic: 'eth0', mac: MAC });
    assert.equal((await allocate('b', { nic: 'eth0' })).body.ip, PLAIN);
    assertError(await allocate('c', { ip: A }), 409, 'address_reserved', 'mac');
    assert.deepEqual(await pairOf('c'), [B, MAC_B]);
    assert.equal((await allocate('a', { nic: 'eth0' })).body.ip, A);
  });

  it("if fixed_macs ties a MAC to a NIC's IPv4 address, the NIC's IPv6 allocation gets the same MAC", async () => {
    const { add, declare, post, vm } = await start();
    await add('fd07::/64', { name: 'six', vrf: 'public' });
    const networks = ['six', 'public'];
    assert.deepEqual(ipsOf(await declare('a', [nic('eth0', { networks, mac: 'auto' })])), { eth0: [A, 'fd07::1'] });
    await post('/allocations', { networks, vm_id: 'b', mac: 'auto' });
    assert.deepEqual(
      [...(await vm('a')).nics, ...(await vm('b')).nics].map(({ mac }) => mac),
      [MAC_A, MAC_B],
    );
  });

  it("no request can change or remove an allocation's MAC if the network's fixed_macs setting assigns that MAC to the IP", async () => {
    const { allocate, patch, put, get, post, remove } = await start();
    const path = `/allocations/${(await allocate('a', { nic: 'eth0' })).body.id}`;
    for (const response of [
      await allocate('b', { ip: B, mac: MAC }),
      await allocate('a', { nic: 'eth0', mac: MAC }),
      await patch(path, { mac: MAC }),
      await patch(path, { vm_id: 'b', force: true, mac: MAC }),
      await put('a', { nics: [nic('eth0', { networks: ['public'], mac: MAC })] }),
    ]) {
      assertError(response, 409, 'address_reserved', 'mac');
    }
    assert.equal((await patch(path, { mac: null })).body.mac, MAC_A);
    const { body } = await get<{ allocations: { mac: string }[] }>('/export');
    body.allocations[0]!.mac = MAC;
    await remove('/vms/a');
    assert.match((await post('/import', body)).text, /has the fixed MAC/);
  });

  it("the API warns if a network's fixed_macs setting lists an address outside the ranges from which the network allocates", async () => {
    const { patch, post } = await start();
    const added = await post('/networks', { ...PUBLIC, name: 'other', vrf: 'other', ranges: [PLAIN] });
    assert.match(added.get('Warning') ?? '', /10\.7\.0\.7 and 1 more outside the ranges/);
    assert.equal((await patch('/networks/wan', { fixed_macs: { '10.2.0.7': MAC } })).get('Warning'), undefined);
    const mistyped = await patch('/networks/public', { fixed_macs: { '10.7.0.70': MAC_A, [B]: MAC_B } });
    assert.match(mistyped.get('Warning') ?? '', /fixed_macs lists 10\.7\.0\.70 outside the ranges/);
    assert.equal((await patch('/networks/public', { ranges: ['10.7.0.70', B] })).get('Warning'), undefined);
  });

  it("a network's fixed_macs setting (a map from IP to MAC) is refused if an entry is invalid or contradicts an existing allocation", async () => {
    const { patch, allocate } = await start();
    for (const fixed_macs of [{ x: MAC }, { [A]: 'x' }, { 'fd00::1': MAC }, { [A]: MAC, [B]: MAC }]) {
      assertError(await patch('/networks/public', { fixed_macs }), 400, 'invalid_request', 'fixed_macs');
    }
    await allocate('a');
    assertError(await patch('/networks/public', { fixed_macs: { [A]: MAC } }), 409, 'network_in_use');
  });

  it("a request for a range of addresses never gets an IP that the network's fixed_macs setting ties to a MAC", async () => {
    const { patch, post, give } = await startVmSite();
    const parts = [{ '10.2.0.3': MAC_A }, { '10.2.0.200': MAC_B }];
    const fixed_macs = { ...parts[0], ...parts[1] };
    await patch('/networks/wan', { fixed_macs });
    assertError(
      await post('/allocations', { network: 'wan', ip: '10.2.0.2', count: 2 }),
      409,
      'address_reserved',
      'ip',
    );
    assert.equal((await give({ network: 'wan', count: 2 })).ip, '10.2.0.4');
    const after = async (action: string, prefix_length: number) => {
      const { body } = await post<{ after: Network[] }>(`/networks/wan/${action}`, { prefix_length, gateway: 'first' });
      return body.after.map((each) => each.fixed_macs);
    };
    assert.deepEqual(await after('split', 25), parts);
    assert.deepEqual(await after('merge', 24), [fixed_macs]);
    assertError(await patch('/networks/wan', { cidr: '10.2.0.0/25' }), 400, 'invalid_request', 'fixed_macs');
  });
});
