import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Allocation, Stats } from '../../../../src/api/schema.ts';
import type { Network, NetworkStats } from '../../../../src/api/schemas/networks.ts';
import type { NetworkMap } from '../../../../src/api/schemas/map.ts';
import type { Reshaped } from '../../../../src/api/schemas/reshaping.ts';
import type { ListedAddress } from '../../../../src/api/schemas/search.ts';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { assertError } from '../../../support/error-response.ts';
import { startRenumberable } from '../../../support/renumbering.ts';
import { startSite } from '../../../support/site.ts';

async function start(settings: object = {}, cidr = '10.200.0.0/27') {
  const site = await startSite({ defaultGateway: 'first' });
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
    it(`subnet_length gives each VM a /${subnet_length} with its own gateway`, async () => {
      const { network, post, get, allocate } = await start({ subnet_length }, '10.200.0.0/16');
      assert.deepEqual([network.subnet_length, network.gateway], [subnet_length, null]);
      const short = await post<Allocation>('/ip/allocate', { vm_id: 'a', network: 'micro' });
      assert.deepEqual(placeOf(short.body), first);
      assert.equal(short.body.network, '10.200.0.0/16');
      assert.deepEqual(placeOf((await allocate('b')).body), second);
      assert.deepEqual(placeOf((await get<Allocation>('/ip/b?network=micro')).body), second);
    });
  }

  it('a network that gives each VM its own subnet can allocate all its subnets, and its stats count subnets instead of IPs', async () => {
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

  it("in a network with per-VM subnets, requesting a subnet's gateway or broadcast address gets 400, which names the usable IP", async () => {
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

  it("a per-VM subnet is not allocated if any of its IPs is excluded, reserved, a DNS server, or outside the network's allocatable ranges", async () => {
    const settings = { ranges: ['10.200.0.1-10.200.0.30'], excluded: ['10.200.0.7'], dns_servers: ['10.200.0.9'] };
    const { post, fill, stats } = await start(settings);
    assert.equal((await post('/networks/micro/reservations', { range: '10.200.0.12', reason: 'x' })).status, 201);
    assert.deepEqual(await fill(), [18, 22, 26]);
    assert.equal((await stats('micro')).reserved_ips, 5);
  });

  it('a network with per-VM subnets refuses the settings gateway, point_to_point, and gateway_on_link', async () => {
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
    for (const request of [
      { cidr: 'fd00::/64' },
      { cidr: '10.9.0.0/31' },
      { cidr: '10.9.0.0/24', kind: 'container' },
    ]) {
      assertError(await post('/networks', { ...request, subnet_length: 30 }), 400, 'invalid_request', 'subnet_length');
    }
  });

  it("a network's subnet length can change only while nothing is allocated or cooling down", async () => {
    const { network, allocate, patch, remove, fill, pass } = await start({
      cooldown_seconds: 60,
      sticky_seconds: 600,
    });
    await allocate('filler-0', { ip: '10.200.0.6' });
    assert.equal((await patch('/networks/micro', network)).status, 200);
    for (const subnet_length of [29, null]) {
      assertError(await patch('/networks/micro', { subnet_length }), 409, 'network_in_use');
    }
    await remove('/ip/release-by-ip/10.200.0.6');
    assertError(await patch('/networks/micro', { subnet_length: 29 }), 409, 'network_in_use');
    pass(60_000);
    assert.equal((await patch<Network>('/networks/micro', { subnet_length: 29 })).body.subnet_length, 29);
    assert.deepEqual(await fill(), [2, 10, 18, 26]);
  });
});

describe('the features of a network with a subnet for each VM', () => {
  it('a released per-VM subnet is unavailable during the cool-down, and afterwards ippool tries to keep it for the VM that had it', async () => {
    const { allocate, remove, pass, fill, get } = await start(
      { cooldown_seconds: 60, sticky_seconds: 600 },
      '10.200.0.0/28',
    );
    for (const vm_id of ['a', 'b']) await allocate(vm_id);
    for (const vm_id of ['a', 'b']) await remove(`/ip/release/${vm_id}?network=micro`);
    const { body } = await get<NetworkStats>('/networks/micro/stats?free_ranges=true');
    assert.deepEqual([body.cooling_ips, body.available_ips, body.free_ranges], [2, 2, ['10.200.0.8-10.200.0.15']]);
    assert.deepEqual(body.cooling_ranges, ['10.200.0.0-10.200.0.3', '10.200.0.4-10.200.0.7']);
    pass(60_000);
    assert.equal((await allocate('b')).body.ip, '10.200.0.6');
    assert.deepEqual(await fill(), [10, 14, 2]);
  });

  it('reserving any address of a per-VM subnet reserves the whole subnet', async () => {
    const { allocate, post, remove, fill } = await start({}, '10.200.0.0/28');
    const reserve = (range: string, more: object = {}) =>
      post('/networks/micro/reservations', { range, reason: 'test', ...more });
    await reserve('10.200.0.0/30', { vm_id: 'a' });
    await reserve('10.200.0.9', { vm_id: 'b' });
    const { id } = (await reserve('10.200.0.15')).body;
    assertError(await reserve('10.200.0.11'), 409, 'reservation_overlap', 'range');
    assertError(await allocate('c', { ip: '10.200.0.14' }), 409, 'address_reserved', 'ip');
    assert.deepEqual(await fill(), [6]);
    assertError(await reserve('10.200.0.5'), 409, 'address_taken', 'range');
    assert.deepEqual([(await allocate('a')).body.ip, (await allocate('b')).body.ip], ['10.200.0.2', '10.200.0.10']);
    await remove(`/networks/micro/reservations/${id}`);
    assert.equal((await allocate('c')).body.ip, '10.200.0.14');
  });

  it('in a network with per-VM subnets, the usage stats of each pool count subnets instead of IPs', async () => {
    const { allocate, stats } = await start({ pools: [{ name: 'top', range: '10.200.0.20-10.200.0.31' }] });
    assert.equal((await allocate('a', { pool: 'top' })).body.ip, '10.200.0.22');
    const counts = (await stats('micro')).pools?.map((pool) => [
      pool.total_ips,
      pool.allocated_ips,
      pool.available_ips,
    ]);
    assert.deepEqual(counts, [
      [3, 1, 2],
      [5, 0, 5],
    ]);
  });

  it('a network with per-VM subnets can allocate an address from a pool that is set aside for pre-existing guests', async () => {
    const { allocate } = await start({ pools: [{ name: 'existing-1', range: '10.200.0.8-10.200.0.15' }] });
    assert.equal((await allocate('a', { pool: 'existing-1' })).body.ip, '10.200.0.10');
  });

  it('if /ip/allocate is asked for the gateway address of a per-VM subnet, it allocates a different address and warns', async () => {
    const { post } = await start();
    const wish = async (vm_id: string, ip: string) =>
      (await post<Allocation>('/ip/allocate', { vm_id, ip, network: 'micro' })).body;
    assert.equal((await wish('a', '10.200.0.14')).subnet, '10.200.0.12/30');
    const { ip, warnings } = await wish('b', '10.200.0.13');
    assert.equal(ip, '10.200.0.2');
    assert.match(String(warnings), /not the VM's address/);
  });

  it('the VMs of an ordinary network can be renumbered into per-VM subnets', async () => {
    const { begin, confirm, ips } = await startRenumberable({ subnet_length: 30, gateway: 'none' });
    await begin();
    assert.equal((await confirm('vm-1', 'vm-2')).body.status, 'completed');
    assert.deepEqual(await ips(''), ['10.2.0.2', '10.2.0.6']);
  });

  it("in a network with per-VM subnets, a MAC can be tied to a subnet's guest address, but not to its gateway address", async () => {
    const mac = '52:54:00:00:00:07';
    const { allocate, patch } = await start({ fixed_macs: { '10.200.0.10': mac } });
    assert.equal((await allocate('a', { mac })).body.ip, '10.200.0.10');
    assertError(
      await patch('/networks/micro', { fixed_macs: { '10.200.0.9': mac } }),
      400,
      'invalid_request',
      'fixed_macs',
    );
  });

  it('a search for any address in a per-VM subnet, including the gateway, finds the VM that has the subnet', async () => {
    const { allocate, get, post } = await start({ excluded: ['10.200.0.21'], cooldown_seconds: 60 });
    await allocate('a', { ip: '10.200.0.6' });
    await post(`/allocations/${(await allocate('b', { ip: '10.200.0.10' })).body.id}/release`);
    for (const text of ['10.200.0.6', '10.200.0.5', '10.200.0.4/30']) {
      const { body } = await get<{ allocations: Allocation[] }>(`/search?q=${text}`);
      assert.deepEqual(
        body.allocations.map(({ vm_id }) => vm_id),
        ['a'],
        text,
      );
    }
    const list = async (query: string) =>
      (await get<ListedAddress[]>(`/networks/micro/addresses${query}`)).body.map(
        ({ ip, end_ip = ip, count, state }) => `${ip} ${end_ip} ${count} ${state}`,
      );
    assert.deepEqual(await list(''), [
      '10.200.0.2 10.200.0.2 1 free',
      '10.200.0.6 10.200.0.6 1 allocated',
      '10.200.0.10 10.200.0.10 1 cooling',
      '10.200.0.14 10.200.0.18 2 free',
      '10.200.0.22 10.200.0.22 1 excluded',
      '10.200.0.26 10.200.0.30 2 free',
    ]);
    assert.deepEqual(await list('?q=10.200.0.7'), ['10.200.0.6 10.200.0.6 1 allocated']);
    const { body: report } = await get<{ reason: string }>('/networks/micro/addresses/10.200.0.5');
    assert.equal(report.reason, 'it belongs to the subnet 10.200.0.4/30, whose VM gets 10.200.0.6');
    const { body: map } = await get<NetworkMap>('/networks/micro/map');
    assert.deepEqual([map.cell_prefix_length, map.marks], [30, '.9c..x..']);
    assert.equal((await get<NetworkMap>('/networks/micro/map?cells=2')).body.marks, '5.');
    assert.equal((await get<NetworkMap>('/networks/micro/map?prefix=10.200.0.4/31')).body.marks, '9');
  });

  it('the history shows the address and the per-VM subnet of a VM', async () => {
    const { allocate, get, remove } = await start();
    const { body } = await allocate('a', { ip: '10.200.0.6' });
    assertError(await remove('/ip/release-by-ip/10.200.0.5'), 404, 'allocation_not_found');
    await remove('/ip/release-by-ip/10.200.0.6');
    const history = await get<Allocation[]>('/history?ip=10.200.0.6');
    assert.deepEqual(
      history.body.map(({ vm_id, ip }) => [vm_id, ip]),
      [['a', '10.200.0.6']],
    );
    assert.deepEqual((await get<Allocation[]>('/allocations?status=released')).body.map(placeOf), [placeOf(body)]);
  });

  it("a VM in a network with per-VM subnets gets its own subnet's gateway, also after its IP is replaced", async () => {
    const { api, post, get } = await start({ unique_mac: true });
    const nic = { name: 'eth0', mac: 'auto', networks: ['micro'], primary: true, primary_networks: ['micro'] };
    const declared = await api.put('/api/v1/vms/a').send({ nics: [nic] });
    assert.deepEqual([declared.status, declared.get('Warning')], [201, undefined], declared.text);
    const addresses = async () =>
      (await get<Vm>('/vms/a')).body.nics[0]?.addresses.map(
        (each) => `${each.ip}/${each.prefix_length} ${each.gateway}`,
      );
    assert.deepEqual(await addresses(), ['10.200.0.2/30 10.200.0.1']);
    const replaced = await post('/vms/a/replace-addresses', { ips: ['10.200.0.6'] });
    assert.equal(replaced.status, 200, replaced.text);
    assert.deepEqual(await addresses(), ['10.200.0.6/30 10.200.0.5']);
  });

  it('after a network with per-VM subnets is enlarged, all of its old and new subnets can be allocated', async () => {
    const { allocate, post, get, fill, stats } = await start({}, '10.200.0.16/29');
    await allocate('a');
    assert.equal((await post('/networks/micro/resize', { cidr: '10.200.0.0/27' })).status, 200);
    assert.deepEqual(placeOf((await get<Allocation>('/ip/a?network=micro')).body), [
      '10.200.0.18',
      '10.200.0.17',
      30,
      '10.200.0.16/30',
      4,
    ]);
    assertError(
      await post('/networks/micro/resize', { cidr: '10.200.0.16/31' }),
      400,
      'invalid_request',
      'subnet_length',
    );
    assertError(await post('/networks/micro/resize', { cidr: '10.200.0.0/28' }), 409, 'network_in_use');
    assert.deepEqual(await fill(), [22, 26, 30, 2, 6, 10, 14]);
    assert.equal((await stats('micro')).total_ips, 8);
  });

  it('a network with per-VM subnets can be split and merged, and no part gets a gateway', async () => {
    const { allocate, post, patch, stats, fill } = await start({ subnet_length: 31 }, '10.200.0.0/29');
    await allocate('a', { ip: '10.200.0.3' });
    const split = (body: object) => post<Reshaped>('/networks/micro/split', body);
    assertError(await split({ prefix_length: 32 }), 400, 'invalid_request', 'prefix_length');
    assertError(await split({ prefix_length: 30, gateway: 'first' }), 400, 'invalid_request', 'gateway');
    const { after } = (await split({ prefix_length: 30 })).body;
    assert.deepEqual(
      after.map((part) => [part.subnet_length, part.gateway, part.allocations]),
      [
        [31, null, 1],
        [31, null, 0],
      ],
    );
    const merge = (more: object = {}) => post('/networks/micro/merge', { prefix_length: 29, ...more });
    await patch(`/networks/${after[1]?.id}`, { subnet_length: 30 });
    assertError(await merge(), 409, 'network_in_use');
    await patch(`/networks/${after[1]?.id}`, { subnet_length: 31 });
    assertError(await merge({ gateway: 'first' }), 400, 'invalid_request', 'gateway');
    assert.equal((await merge()).status, 200);
    assert.equal((await stats('micro')).available_ips, 3);
    assert.deepEqual(await fill(), [1, 5, 7]);
  });

  it('a network with per-VM subnets can be restored after a deletion', async () => {
    const { network, remove, post, allocate } = await start();
    await remove('/networks/micro');
    assert.equal((await post(`/networks/${network.id}/restore`)).status, 200);
    assert.equal((await allocate('a')).body.subnet, '10.200.0.0/30');
  });

  it('a network with per-VM subnets that is allocated from a container is sized to fit the requested number of VMs', async () => {
    const { add, post, stats } = await start();
    await add('10.9.0.0/16', { kind: 'container', name: 'site' });
    const carve = async (more: object) =>
      (await post<Network[]>('/networks/site/children', { hosts: 64, subnet_length: 30, ...more })).body[0];
    const exact = await carve({});
    assert.deepEqual(
      [exact?.cidr, exact?.gateway, (await stats('10.9.0.0/24')).available_ips],
      ['10.9.0.0/24', null, 64],
    );
    assert.equal((await carve({ reserve_first: 1 }))?.cidr, '10.9.2.0/23');
  });

  it('if a network with per-VM subnets is full and cannot grow, GET /check suggests adding a network with the same subnet length', async () => {
    const { add, fill, get } = await start({}, '10.200.0.0/26');
    await fill();
    await add('10.200.0.64/26');
    const command = async () => {
      const { body } = await get<{ findings: { rule: string; command: string }[] }>('/check?network=micro');
      return body.findings.find(({ rule }) => rule === 'undersized')?.command;
    };
    assert.equal(await command(), 'ippool network add CIDR --vrf default --subnet-length 30');
    const { id } = await add('10.200.0.0/16', { kind: 'container' });
    assert.equal(await command(), `ippool network carve ${id} --length 26 --subnet-length 30`);
  });

  it('adding a network is refused if its gateway lies in an existing network with per-VM subnets, unless that address is excluded there', async () => {
    const { post, patch } = await start();
    const routed = { cidr: '10.9.0.0/24', gateway: '10.200.0.5', gateway_on_link: true };
    assertError(await post('/networks', routed), 409, 'network_overlap', 'gateway');
    await patch('/networks/micro', { excluded: ['10.200.0.5'] });
    assert.equal((await post('/networks', routed)).status, 201);
  });
});

describe('the index in an ordinary network', () => {
  it('an allocation\'s "index" is the offset of its IPv4 address in the network, and is updated when the network is resized', async () => {
    const { add, give, get, patch } = await startSite();
    await add('10.1.1.0/24', { name: 'vms', gateway: 'first' });
    await add('fd00::/64', { name: 'v6' });
    assert.deepEqual(placeOf(await give({ network: 'vms', vm_id: 'a' })), ['10.1.1.2', '10.1.1.1', 24, undefined, 2]);
    assert.equal((await give({ network: 'v6', vm_id: 'a' })).index, undefined);
    await patch('/networks/vms', { cidr: '10.1.0.0/23' });
    assert.equal((await get<Allocation>('/ip/a?network=vms')).body.index, 258);
  });
});
