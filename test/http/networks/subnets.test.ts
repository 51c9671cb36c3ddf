import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Allocation, Stats } from '../../../src/api/schema.ts';
import type { Network } from '../../../src/api/schemas/networks.ts';
import { assertError } from '../../support/error-response.ts';
import { startSite } from '../../support/site.ts';

async function start(settings: object = {}, cidr = '10.200.0.0/27') {
  const site = await startSite();
  const network = await site.add(cidr, { name: 'micro', subnet_length: 30, ...settings });
  const allocate = (vm_id: string, more: object = {}) =>
    site.post('/allocations', { network: 'micro', vm_id, ...more });
  /** Allocates until the network is full, and returns the last byte of each address. */
  const fill = async () => {
    const bytes: number[] = [];
    for (;;) {
      const response = await allocate(`filler-${bytes.length}`);
      if (response.status !== 201) {
        assertError(response, 503, 'pool_exhausted');
        return bytes;
      }
      bytes.push(Number(response.body.ip.split('.')[3]));
    }
  };
  return { ...site, network, allocate, fill };
}

const placeOf = ({ ip, gateway, prefix_length, subnet, index }: Omit<Allocation, 'vm_id'>) => [
  ip,
  gateway,
  prefix_length,
  subnet,
  index,
];

describe('a network with a subnet for each VM', () => {
  for (const [subnet_length, first, second] of [
    [30, ['10.200.0.2', '10.200.0.1', 30, '10.200.0.0/30', 0], ['10.200.0.6', '10.200.0.5', 30, '10.200.0.4/30', 1]],
    [31, ['10.200.0.1', '10.200.0.0', 31, '10.200.0.0/31', 0], ['10.200.0.3', '10.200.0.2', 31, '10.200.0.2/31', 1]],
    [24, ['10.200.0.2', '10.200.0.1', 24, '10.200.0.0/24', 0], ['10.200.1.2', '10.200.1.1', 24, '10.200.1.0/24', 1]],
  ] as const) {
    it(`gives each VM a /${subnet_length} with its own gateway`, async () => {
      const { network, post, get, allocate } = await start({ subnet_length }, '10.200.0.0/16');
      assert.deepEqual([network.subnet_length, network.gateway], [subnet_length, null]);
      const short = await post<Allocation>('/ip/allocate', { vm_id: 'a', network: 'micro' });
      assert.deepEqual(placeOf(short.body), first);
      assert.equal(short.body.network, '10.200.0.0/16');
      assert.deepEqual(placeOf((await allocate('b')).body), second);
      assert.deepEqual(placeOf((await get<Allocation>('/ip/b?network=micro')).body), second);
    });
  }

  it('uses every subnet, and counts subnets', async () => {
    const { fill, stats, get, allocate, remove } = await start({ subnet_length: 31 }, '10.200.0.0/29');
    assert.equal((await stats('micro')).first_available, '10.200.0.1');
    assert.deepEqual(await fill(), [1, 3, 5, 7]);
    assert.equal((await remove('/ip/release-by-ip/10.200.0.7')).status, 200);
    const { total_ips, allocated_ips, available_ips, reserved_ips } = await stats('micro');
    assert.deepEqual([total_ips, allocated_ips, available_ips, reserved_ips], [4, 3, 1, 0]);
    const { total, usage } = (await get<Stats>('/ip/stats?network=micro')).body;
    assert.deepEqual([total, usage], [4, 75]);
    assert.equal((await allocate('a')).body.ip, '10.200.0.7');
  });

  it("allocates only the VM's address of a subnet", async () => {
    const { allocate } = await start();
    for (const ip of ['10.200.0.4', '10.200.0.5', '10.200.0.7']) {
      const response = await allocate('a', { ip });
      assertError(response, 400, 'invalid_address', 'ip');
      assert.match(response.text, /use 10\.200\.0\.6/);
    }
    assertError(await allocate('a', { count: 2, contiguous: true }), 400, 'invalid_request', 'count');
    assertError(await allocate('a', { prefix_length: 29 }), 400, 'invalid_request', 'prefix_length');
    const { body } = await allocate('a', { ip: '10.200.0.6', prefix_length: 30 });
    assert.equal(body.subnet, '10.200.0.4/30');
    assertError(await allocate('b', { ip: '10.200.0.6' }), 409, 'address_taken', 'ip');
    const again = await allocate('a', body);
    assert.deepEqual([again.status, again.body], [200, body]);
  });

  it('skips a subnet that is partly excluded, reserved, announced, or outside the ranges', async () => {
    const settings = { ranges: ['10.200.0.1-10.200.0.30'], excluded: ['10.200.0.7'], dns_servers: ['10.200.0.9'] };
    const { post, fill, stats } = await start(settings);
    assert.equal((await post('/networks/micro/reservations', { range: '10.200.0.12', reason: 'x' })).status, 201);
    assert.deepEqual(await fill(), [18, 22, 26]);
    assert.equal((await stats('micro')).reserved_ips, 5);
  });

  it('refuses settings that contradict it', async () => {
    const { post, patch } = await start();
    for (const [field, settings] of [
      ['gateway', { gateway: 'first' }],
      ['point_to_point', { point_to_point: true }],
      ['gateway_on_link', { gateway_on_link: true }],
    ] as const) {
      const added = await post('/networks', { cidr: '10.9.0.0/24', subnet_length: 30, ...settings });
      assertError(added, 400, 'invalid_request', field);
      assertError(await patch('/networks/micro', settings), 400, 'invalid_request', field);
    }
    for (const request of [{ cidr: 'fd00::/64' }, { cidr: '10.9.0.0/31' }, { cidr: '10.9.0.0/24', kind: 'container' }])
      assertError(await post('/networks', { ...request, subnet_length: 30 }), 400, 'invalid_request', 'subnet_length');
  });

  it('changes its subnet length only while nothing is allocated or cooling', async () => {
    const { network, allocate, patch, remove, fill, pass } = await start({
      cooldown_seconds: 60,
      sticky_seconds: 600,
    });
    await allocate('filler-0', { ip: '10.200.0.6' });
    assert.equal((await patch('/networks/micro', network)).status, 200);
    for (const subnet_length of [29, null])
      assertError(await patch('/networks/micro', { subnet_length }), 409, 'network_in_use');
    await remove('/ip/release-by-ip/10.200.0.6');
    assertError(await patch('/networks/micro', { subnet_length: 29 }), 409, 'network_in_use');
    pass(60_000);
    assert.equal((await patch<Network>('/networks/micro', { subnet_length: 29 })).body.subnet_length, 29);
    assert.deepEqual(await fill(), [2, 10, 18, 26]);
  });
});

describe('the index in an ordinary network', () => {
  it('is the position of an IPv4 address, also after a resize', async () => {
    const { add, give, get, patch } = await startSite();
    await add('10.1.1.0/24', { name: 'vms', gateway: 'first' });
    await add('fd00::/64', { name: 'v6' });
    assert.deepEqual(placeOf(await give({ network: 'vms', vm_id: 'a' })), ['10.1.1.2', '10.1.1.1', 24, undefined, 2]);
    assert.equal((await give({ network: 'v6', vm_id: 'a' })).index, undefined);
    await patch('/networks/vms', { cidr: '10.1.0.0/23' });
    assert.equal((await get<Allocation>('/ip/a?network=vms')).body.index, 258);
  });
});
