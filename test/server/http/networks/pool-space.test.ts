import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { Summary } from '../../../../src/api/schemas/summary.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideAddNetwork } from '../../../../src/core/pool/decide/network.ts';
import { addressSpaceOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

type Findings = { findings: { rule: string; problem: string; command: string }[] };

describe('shares of a network', () => {
  it('a pool that is placed in a reservation gets one warning, which names the reservation', async () => {
    const { patch, post } = await startSite({ cidr: '10.0.1.0/24' });
    await post('/networks/default/reservations', { range: '10.0.1.2-10.0.1.49', reason: 'printers' });
    const warningOf = async (place: object) =>
      (await patch('/networks/default', { pools: [{ name: 'web', ...place }] })).headers.warning ?? '';

    assert.match(await warningOf({ share: 10 }), /pool web overlaps the reservation \S+ \(10\.0\.1\.2-10\.0\.1\.49\)/);
    assert.equal(await warningOf({ share: 10, ttl: 60 }), '');
    assert.equal(await warningOf({ range: '10.0.1.50-10.0.1.74' }), '');
    assert.match(await warningOf({ range: '10.0.1.49-10.0.1.74' }), /overlaps/);
  });

  it('pools whose percentages add up to 100 cover the whole network', () => {
    const origin = { at: 0, actor: '', request_id: '' };
    for (const text of ['10.0.0.0/29', '10.0.0.0/27', '10.0.0.0/24', '10.0.0.0/19', 'fd00::/64']) {
      for (const shares of [
        [80, 20],
        [50, 50],
        [1, 99],
        [99, 1],
        [98, 1, 1],
        [33.33, 33.33, 33.34],
        [25, 25, 25, 25],
      ]) {
        for (const gateway of [null, 'first', 'last'] as const) {
          const pools = shares.map((share, index) => ({ name: `p${index}`, share }));
          const spec = { cidr: parseCidr(text) ?? assert.fail(), gateway, pools };
          const network = addressSpaceOf(decideAddNetwork(new AddressSpace(), 'n', spec, origin)).network('n');
          assert.equal(network.pools?.usual, network.pools?.all[0], `${text} ${shares.join()} ${gateway}`);
        }
      }
    }
  });

  it('pools whose percentages add up to 100 cover the whole network, even if they are added one at a time', async () => {
    const { patch, post } = await startSite();
    const { body } = await patch<Network>('/networks/default', { pools: [{ name: 'a', share: 50 }] });
    await patch('/networks/default', { pools: [...(body.pools ?? []), { name: 'b', share: 50 }] });
    for (const vm_id of ['a', 'b']) assert.equal((await post('/ip/allocate', { vm_id })).status, 201);
  });

  it("a pool's percentage of a network counts only assignable addresses", async () => {
    const { add, stats } = await startSite();
    const pools = [
      { name: 'a', share: 80 },
      { name: 'b', share: 20 },
    ];
    const { id } = await add('10.0.0.0/24', { gateway: 'first', reserve_first: 54, pools });
    assert.deepEqual(
      (await stats(id)).pools?.map(({ available_ips }) => available_ips),
      [160, 40],
    );
  });
});

describe('the space outside the pools', () => {
  it('network stats count the addresses outside all pools separately, so their exhaustion is visible even while a pool has free addresses', async () => {
    const { patch, post, stats, api, get } = await startSite({ cidr: '10.0.0.0/29' });
    await patch('/networks/default', { pools: [{ name: 'vip', range: '10.0.0.3-10.0.0.6' }] });
    assert.equal((await post('/ip/allocate', { vm_id: 'a' })).status, 201);
    assertError(await post('/ip/allocate', { vm_id: 'b' }), 503, 'pool_exhausted');
    assert.deepEqual((await stats('default')).pools, [
      {
        name: 'vip',
        total_ips: 4,
        allocated_ips: 0,
        available_ips: 4,
        cooling_ips: 0,
        fits: 4,
        limited_by: 'addresses',
      },
      {
        name: '(outside)',
        total_ips: 4,
        allocated_ips: 1,
        available_ips: 0,
        cooling_ips: 0,
        fits: 0,
        limited_by: 'pools',
      },
    ]);
    const hook = (await get<{ allocated: number; available: number; usage: number }>('/ip/stats')).body;
    assert.deepEqual([hook.allocated, hook.available, hook.usage], [1, 0, 100]);
    const { text } = await api.get('/metrics');
    assert.match(
      text,
      /^ippool_pool_addresses\{network="default",.*pool="\(outside\)",default="true",state="free"\} 0$/m,
    );
    assert.match(text, /^ippool_pool_addresses\{network="default",.*pool="vip",default="false",state="free"\} 4$/m);
    assert.equal((await get<{ capacity: number }>('/networks/default/forecast')).body.capacity, 1);
    const { findings } = (await get<Findings>('/check')).body;
    assert.match(
      findings.find(({ rule }) => rule === 'undersized')?.problem ?? '',
      /1 of 1 addresses .*outside its pools/,
    );
  });
});

describe('the remedy for a full network', () => {
  it('GET /check advises enlarging a full network only if the adjacent space is free', async () => {
    const { add, give, get } = await startSite();
    const { id } = await add('10.0.0.0/28', { vrf: 'red' });
    await give({ network: id, vm_id: 'a', count: 14 });
    const command = async () =>
      (await get<Findings>(`/check?network=${id}`)).body.findings.find(({ rule }) => rule === 'undersized')?.command;
    assert.equal(await command(), `ippool network resize ${id} --cidr 10.0.0.0/27 --dry-run`);
    await add('10.0.0.16/28', { vrf: 'red' });
    assert.equal(await command(), 'ippool network add CIDR --vrf red');
    await add('10.0.0.0/26', { vrf: 'red', kind: 'container', name: 'site' });
    assert.match((await command()) ?? '', /^ippool network carve net-\w+ --length 28$/);
    await add('10.0.0.32/27', { vrf: 'red' });
    assert.equal(await command(), 'ippool network add CIDR --vrf red');
  });
});

describe('the report of a large network', () => {
  it("GET /report gives a huge IPv6 network's address counts as exact strings beside the rounded numbers", async () => {
    const { add, get, stats } = await startSite();
    const { id } = await add('fd00::/56');
    const [row] = (await get<Record<string, unknown>[]>('/report?within=fd00::/56')).body;
    assert.deepEqual(
      [row?.total, row?.total_exact, row?.available_exact],
      [2 ** 72, String(2n ** 72n), (await stats(id)).available_ips],
    );
  });

  it("the summary, usage, and forecast give a huge IPv6 network's address counts as exact strings beside the rounded numbers", async () => {
    const { add, get, give, stats } = await startSite();
    const { id } = await add('fd00::/56', { vrf: 'red' });
    await give({ network: id, vm_id: 'a' });
    const { total_ips, available_ips, reserved_ips } = await stats(id);
    const [counts] = (await get<Summary>('/summary?vrf=red')).body.addresses;
    assert.deepEqual(counts, {
      family: 6,
      networks: 1,
      allocated: 1,
      cooling: 0,
      reserved: reserved_ips,
      total: 2 ** 72,
      total_exact: total_ips,
      available: 2 ** 72,
      available_exact: available_ips,
      fits: 2 ** 72,
      fits_exact: available_ips,
    });
    for (const path of [`/networks/${id}/usage`, `/networks/${id}/forecast`, '/usage?by=vrf']) {
      const found = [(await get<{ capacity: number; capacity_exact?: string }>(path)).body].flat()[0];
      assert.deepEqual([found?.capacity, found?.capacity_exact], [2 ** 72, String(BigInt(available_ips) + 1n)], path);
    }
  });
});
