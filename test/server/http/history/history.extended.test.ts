import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { Tenure } from '../../../../src/api/schemas/history.ts';
import { assertError } from '../../../support/error-response.ts';
import { NOW } from '../../../support/app.ts';
import { SCOPE } from '../../../support/service.ts';
import { after, startHistorySite } from '../../../support/history-site.ts';

async function start(options = {}) {
  const site = await startHistorySite(options);
  const history = async (query: string) => {
    const answer = await site.get<Tenure[]>(`/history?${query}`);
    assert.equal(answer.status, 200, answer.text);
    return answer.body;
  };
  /** The owner, and the end in seconds. */
  const spans = async (query: string) =>
    (await history(query)).map(({ vm_id, from, until }) => [
      vm_id,
      (Date.parse(from) - NOW) / 1000,
      until === null ? null : (Date.parse(until) - NOW) / 1000,
    ]);
  return { ...site, service: site.history, history, spans };
}

const NET = { network: 'default' };

/** 172.16.0.9 belongs to vm-1 from 1 to 2 s, and to vm-2 from 3 s. */
async function startTwo() {
  const site = await start();
  const { as } = site;
  const first = (await as('anna', '/allocations', { ...NET, vm_id: 'vm-1', ip: '172.16.0.9', hostname: 'web-1' }))
    .body as NetworkAllocation;
  await as('bert', `/allocations/${first.id}/release`);
  const second = (await as('carl', '/allocations', { ...NET, vm_id: 'vm-2', nic: 'eth1', ip: '172.16.0.9' }))
    .body as NetworkAllocation;
  return { ...site, first, second };
}

describe('GET /api/v1/history?ip=', () => {
  it("an address's history lists its owners, newest first, with who allocated and released it", async () => {
    const { history } = await startTwo();
    const shared = { network_id: 'default', vrf: 'default', ip: '172.16.0.9', mac: null };
    assert.deepEqual(await history('ip=172.16.0.9'), [
      {
        ...shared,
        vm_id: 'vm-2',
        nic: 'eth1',
        hostname: '',
        from: after(NOW, 3),
        until: null,
        reason: null,
        allocated_by: 'carl',
        released_by: null,
      },
      {
        ...shared,
        vm_id: 'vm-1',
        nic: '',
        hostname: 'web-1',
        from: after(NOW, 1),
        until: after(NOW, 2),
        reason: 'released',
        allocated_by: 'anna',
        released_by: 'bert',
      },
    ]);
    assert.deepEqual(await history('ip=172.16.0.8'), []);
    assert.equal((await history('ip=172.16.0.9&limit=1')).length, 1);
  });

  it('GET /history?at= with a date but no time lists every VM that owned the given IP during that UTC day', async () => {
    const { post, remove, pass, history } = await start();
    const DAY = 86_400_000;
    const give = (vm_id: string) => post('/allocations', { ...NET, vm_id, ip: '172.16.0.9' });
    const take = (vm_id: string) => remove(`/vms/${vm_id}`);
    const midnight = NOW - (NOW % DAY) + DAY;
    await give('until-midnight');
    pass(midnight - NOW);
    await take('until-midnight');
    for (const vm_id of ['morning', 'evening']) {
      await give(vm_id);
      pass(DAY / 2);
      await take(vm_id);
    }
    await give('next-day');
    const day = new Date(midnight).toISOString().slice(0, 10);
    const owners = async (query: string) => (await history(query)).map(({ vm_id }) => vm_id);
    assert.deepEqual(await owners(`ip=172.16.0.9&at=${day}`), ['evening', 'morning']);
    assert.deepEqual(await owners(`vm_id=evening&at=${day}`), ['evening']);
    assert.deepEqual(await owners(`ip=172.16.0.9&at=${day}T00:00:00Z`), ['morning']);
  });

  it("GET /history?at= finds an IP's owner from the instant of allocation up to, but not including, the instant of release", async () => {
    const { spans } = await startTwo();
    const at = (seconds: number) => spans(`ip=172.16.0.9&at=${after(NOW, seconds)}`);
    assert.deepEqual(await at(0.999), []);
    assert.deepEqual(await at(1), [['vm-1', 1, 2]]);
    assert.deepEqual(await at(1.999), [['vm-1', 1, 2]]);
    assert.deepEqual(await at(2), [], 'given back');
    assert.deepEqual(await at(2.999), []);
    assert.deepEqual(await at(3), [['vm-2', 3, null]]);
    assert.deepEqual(await at(86_400), [['vm-2', 3, null]]);
    const zoned = encodeURIComponent(new Date(NOW + 3_601_500).toISOString().replace('Z', '+01:00'));
    assert.deepEqual(await spans(`ip=172.16.0.9&at=${zoned}`), [['vm-1', 1, 2]], 'in any time zone');
  });

  it('GET /history for a single address finds the allocated range or IPv6 prefix that contained the address', async () => {
    const { as, add, spans, history } = await start();
    await add('fd00::/56', { name: 'six' });
    await as('anna', '/allocations', { ...NET, vm_id: 'vm-1', ip: '172.16.0.16', count: 16 });
    await as('anna', '/allocations', { network: 'six', vm_id: 'vm-1', prefix_length: 64, ip: 'fd00:0:0:1::' });
    assert.deepEqual(await spans('ip=172.16.0.31'), [['vm-1', 1, null]]);
    assert.deepEqual(await spans('ip=172.16.0.32'), []);
    const [prefix] = await history('ip=FD00:0:0:1::ABCD');
    assert.deepEqual([prefix?.ip, prefix?.end_ip], ['fd00:0:0:1::', 'fd00::1:ffff:ffff:ffff:ffff']);
    assert.deepEqual(await history('ip=fd00:0:0:2::'), []);
  });

  it("an address's history shows the current host name and MAC of an active allocation, and the last ones of a released one", async () => {
    const { history, patch, as, first, second, pass } = await startTwo();
    await patch(`/allocations/${second.id}`, { hostname: 'db-1', mac: '52:54:00:00:00:02' });
    const [now] = await history('ip=172.16.0.9');
    assert.deepEqual([now?.hostname, now?.mac], ['db-1', '52:54:00:00:00:02']);
    assert.equal((await patch(`/allocations/${first.id}`, { hostname: 'no' })).status, 404, 'it has ended');
    await patch(`/allocations/${second.id}`, { hostname: 'db-2' });
    await as('dora', `/allocations/${second.id}/release`);
    pass(1000);
    const [ended] = await history('ip=172.16.0.9');
    assert.deepEqual([ended?.hostname, ended?.mac, ended?.released_by], ['db-2', '52:54:00:00:00:02', 'dora']);
  });

  it('the history shows why an allocation ended', async () => {
    const { as, history, pass, add, post, patch, remove, give } = await start();
    await add('10.1.0.0/24', { name: 'gone' });
    await as('anna', '/allocations', { ...NET, vm_id: 'vm-1', ip: '172.16.0.9', ttl: 10 });
    pass(11_000);
    await as('anna', '/allocations', { ...NET, vm_id: 'vm-2', ip: '172.16.0.9' });
    await give({ ...NET, vm_id: 'vm-3', ip: '172.16.0.10' });
    for (const dry_run of [true, false]) {
      pass(1000);
      const answer = await post('/reconcile', { live: ['vm-3'], grace_seconds: 0, dry_run });
      assert.equal(answer.status, 200, answer.text);
    }
    const reasons = async (ip: string) => (await history(`ip=${ip}`)).map(({ vm_id, reason }) => [vm_id, reason]);
    assert.deepEqual(await reasons('172.16.0.9'), [
      ['vm-2', 'reconciled'],
      ['vm-1', 'expired'],
    ]);
    const [, expired] = await history('ip=172.16.0.9');
    assert.equal(expired?.released_by, 'ippool');
    const { ip } = await give({ network: 'gone', vm_id: 'vm-9' });
    await patch('/networks/gone', { drain: true });
    pass(1000);
    await remove('/networks/gone?force=true').expect(204);
    assert.deepEqual(await reasons(ip), [['vm-9', 'network_removed']]);
  });
});

describe('GET /api/v1/history?vm_id=', () => {
  it('the history of a VM lists its addresses in every network, newest first', async () => {
    const { as, add, spans, history } = await start();
    await add('fd00::/64', { name: 'six' });
    await as('anna', '/allocations', { networks: ['default', 'six'], vm_id: 'vm-1' });
    await as('anna', '/allocations', { ...NET, vm_id: 'vm-10' });
    await as('anna', '/allocations', { ...NET, vm_id: 'vm-1', nic: 'eth1' });
    assert.deepEqual(await spans('vm_id=vm-1'), [
      ['vm-1', 3, null],
      ['vm-1', 1, null],
      ['vm-1', 1, null],
    ]);
    assert.deepEqual(
      (await history('vm_id=vm-1&limit=2')).map(({ nic }) => nic),
      ['eth1', ''],
    );
    assert.deepEqual(await spans(`vm_id=vm-1&at=${after(NOW, 2)}`), [
      ['vm-1', 1, null],
      ['vm-1', 1, null],
    ]);
    assert.deepEqual(await spans('vm_id=vm'), []);
  });

  it('if a VM allocates and releases the same address three times, its history has three separate entries', async () => {
    const { as, spans, api, pass } = await start();
    for (let i = 0; i < 3; i++) {
      await as('anna', '/allocations', { ...NET, vm_id: 'vm-1', ip: '172.16.0.9' });
      pass(1000);
      await api.delete('/api/v1/ip/release/vm-1').expect(200);
    }
    assert.deepEqual(await spans('vm_id=vm-1'), [
      ['vm-1', 5, 6],
      ['vm-1', 3, 4],
      ['vm-1', 1, 2],
    ]);
  });
});

describe('the history of an address whose network is restored, imported, or moved', () => {
  const IP = '10.1.0.5';

  /** Each change takes one second. */
  async function startLab() {
    const site = await start();
    const change = async (path: string, body: object = {}) => {
      const response = await site.as('anna', path, body);
      assert.ok(response.ok, response.text);
      return response.body as { id: string };
    };
    const add = (vrf = 'red') => change('/networks', { cidr: '10.1.0.0/24', name: 'lab', vrf });
    const give = (vm_id: string, more: object = {}) =>
      change('/allocations', { network: 'lab', vm_id, ip: IP, ...more });
    const destroy = async (id: string) => {
      await site.patch(`/networks/${id}`, { drain: true });
      site.pass(1000);
      await site.remove(`/networks/${id}?force=true`).expect(204);
    };
    return { ...site, change, add, give, destroy };
  }

  it("if a network is deleted and later restored, an address's history includes a VM that had the address in a replacement network in between", async () => {
    const { add, give, destroy, change, spans } = await startLab();
    const first = await add();
    await give('first');
    await destroy(first.id);
    const second = await add();
    await give('between');
    await destroy(second.id);
    await change(`/networks/${first.id}/restore`);
    assert.deepEqual(await spans(`ip=${IP}&at=${after(NOW, 5)}`), [['between', 5, 6]]);
    assert.deepEqual(await spans(`ip=${IP}&at=${after(NOW, 4)}`), []);
    const restored = ['first', 7, null];
    const between = ['between', 5, 6];
    const original = ['first', 2, 3];
    assert.deepEqual(await spans(`ip=${IP}`), [restored, between, original]);
    assert.deepEqual(await spans('vm_id=first'), [restored, original]);
  });

  it("an imported allocation's history starts at the import, not at its original date, if another VM had the address between those times", async () => {
    const source = await startLab();
    await source.add();
    await source.give('range', { ip: '10.1.0.4', count: 4 });
    await source.give('alone', { ip: '10.1.0.9' });
    const { add, give, destroy, change, spans, pass } = await startLab();
    pass(10_000);
    const { id } = await add();
    await give('between');
    await destroy(id);
    await change('/import', (await source.get<object>('/export')).body);
    assert.deepEqual(await spans(`ip=${IP}`), [
      ['range', 14, null],
      ['between', 12, 13],
    ]);
    assert.deepEqual(await spans('ip=10.1.0.4'), [['range', 14, null]]);
    assert.deepEqual(await spans('ip=10.1.0.9'), [['alone', 3, null]]);
  });

  it("moving a network to another VRF ends its addresses' history entries in the old VRF, and starts new ones in the new VRF", async () => {
    const { add, give, destroy, change, spans, history } = await startLab();
    const green = await add('green');
    await give('earlier');
    const red = await add();
    const { id } = await give('mover', { vrf: 'red' });
    await destroy(green.id);
    await change(`/networks/${red.id}/move`, { vrf: 'green' });
    assert.deepEqual(await spans(`ip=${IP}&vrf=green`), [
      ['mover', 6, null],
      ['earlier', 2, 5],
    ]);
    assert.deepEqual(await spans(`ip=${IP}&vrf=red`), [['mover', 4, 6]]);
    assert.deepEqual(await spans(`ip=${IP}&vrf=green&at=${after(NOW, 4)}`), [['earlier', 2, 5]]);
    const both = [
      ['mover', 4, 6],
      ['earlier', 2, 5],
    ];
    assert.deepEqual(await spans(`ip=${IP}&at=${after(NOW, 4)}`), both, 'without a VRF, it follows the network');
    await change(`/networks/${red.id}/move`, { vrf: 'red' });
    await change(`/allocations/${id}/release`);
    assert.deepEqual(await spans(`ip=${IP}&vrf=green&at=${after(NOW, 6)}`), [['mover', 6, 7]]);
    assert.deepEqual(
      (await history('vm_id=mover')).map(({ vrf, reason }) => [vrf, reason]),
      [
        ['red', 'released'],
        ['green', 'moved'],
        ['red', 'moved'],
      ],
    );
  });

  it("the history shows a tenant only the time that a network spent in the tenant's VRF", async () => {
    const { add, give, change, tokens, pass, remove, service } = await startLab();
    await tokens.setTenant(SCOPE, { name: 'acme', vrfs: ['green'], networks: [] });
    const { id } = await add();
    await give('vm-1');
    const seen = async () => {
      const found = [];
      for await (const { vrf, from, until = NaN } of service.tenures({ ...SCOPE, tenant: 'acme' }, { ip: IP })) {
        found.push([vrf, (from - NOW) / 1000, (until - NOW) / 1000]);
      }
      return found;
    };
    await change(`/networks/${id}/move`, { vrf: 'green' });
    assert.deepEqual(await seen(), [['green', 3, NaN]]);
    pass(1000);
    await remove(`/ip/release/vm-1?network=${id}`).expect(200);
    await give('vm-2');
    await change(`/networks/${id}/move`, { vrf: 'red' });
    assert.deepEqual(await seen(), [
      ['green', 5, 6],
      ['green', 3, 4],
    ]);
  });
});

describe('GET /api/v1/history', () => {
  it('GET /history requires exactly one of ip and vm_id, and refuses invalid addresses and times', async () => {
    const { api } = await start();
    const ask = (query: string) => api.get(`/api/v1/history${query}`);
    assertError(await ask(''), 400, 'invalid_request', 'ip');
    assertError(await ask('?ip=172.16.0.9&vm_id=vm-1'), 400, 'invalid_request', 'ip');
    assertError(await ask('?ip=172.16.0'), 400, 'invalid_address', 'ip');
    assertError(await ask('?ip='), 400, 'invalid_address', 'ip');
    assertError(await ask('?ip=172.16.0.9&at=now'), 400, 'invalid_request', 'at');
    assertError(await ask('?ip=172.16.0.9&limit=0'), 400, 'invalid_request', 'limit');
  });
});
