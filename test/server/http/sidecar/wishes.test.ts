import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import type { Allocation, DualAllocation } from '../../../../src/api/schema.ts';
import { createTestApp } from '../../../support/app.ts';

const MAC = '52:54:00:00:00:01';
const OTHER_MAC = '52:54:00:00:00:02';

const path = '/api/v1/ip/allocate';

async function start(options?: Parameters<typeof createTestApp>[0]) {
  const app = await createTestApp(options);
  const api = request(app.handler);
  const post = (at: string, body: object) => api.post(`/api/v1/${at}`).send(body).expect(201);
  const allocate = async (body: object, token?: string) => {
    const response = await api
      .post(path)
      .set(token === undefined ? {} : { Authorization: `Bearer ${token}` })
      .send(body);
    assert.ok(response.ok, response.text);
    return response.body as Allocation;
  };
  /** Asserts that a new VM gets another address than it prefers, and returns the only warning. */
  const refusalOf = async (ip: string, vm_id = `wants-${ip.replaceAll(/\W/g, '')}`) => {
    const { ip: given, warnings = [] } = await allocate({ vm_id, ip });
    assert.notEqual(given, ip);
    assert.equal(warnings.length, 1);
    return warnings.join();
  };
  return { ...app, api, post, allocate, refusalOf };
}

describe(`ip in POST ${path}`, () => {
  it('/ip/allocate gives a new VM the address that it asks for, and automatic allocation continues from where it was', async () => {
    const { allocate } = await start();
    const first = await allocate({ vm_id: 'a', ip: '172.16.0.99' });
    assert.deepEqual([first.ip, first.warnings], ['172.16.0.99', undefined]);
    assert.deepEqual(await allocate({ vm_id: 'a', ip: '172.16.0.99' }), first);
    assert.equal((await allocate({ vm_id: 'b' })).ip, '172.16.0.2');
  });

  it('/ip/allocate ignores a preferred address, with a warning, if the VM already has another address', async () => {
    const { allocate, api } = await start();
    await allocate({ vm_id: 'a' });
    const response = await api.post(path).send({ vm_id: 'a', ip: '172.16.0.99' }).expect(200);
    const { ip, warnings } = response.body as Allocation;
    assert.deepEqual([ip, warnings], ['172.16.0.2', ['ip was ignored: a already has 172.16.0.2']]);
    assert.equal(response.get('Warning'), '299 - "ip was ignored: a already has 172.16.0.2"');
  });

  it('if the address that a VM prefers is unavailable, /ip/allocate gives it another one, with a warning that says why', async () => {
    const { allocate, api, post, refusalOf } = await start();
    await api
      .patch('/api/v1/networks/default')
      .send({
        ranges: ['172.16.0.1-172.16.0.200'],
        excluded: ['172.16.0.70'],
        dns_servers: ['172.16.0.53'],
        pools: [{ name: 'dmz', range: '172.16.0.150-172.16.0.160' }],
        cooldown_seconds: 60,
      })
      .expect(200);
    await post('networks/default/reservations', { range: '172.16.0.80', reason: 'printer' });
    await allocate({ vm_id: 'owner', ip: '172.16.0.90' });
    await allocate({ vm_id: 'gone', ip: '172.16.0.91' });
    await api.delete('/api/v1/ip/release/gone').expect(200);
    const reasons = {
      '172.16.0.1': /gateway/,
      '172.16.0.255': /broadcast/,
      '172.16.0.53': /router or server/,
      '172.16.0.70': /excluded/,
      '172.16.0.80': /reserved: printer/,
      '172.16.0.90': /allocated to owner/,
      '172.16.0.91': /cooling/,
      '172.16.0.155': /in the pool dmz/,
      '172.16.0.210': /outside the ranges/,
      '10.0.0.1': /not in 172\.16\.0\.0\/24/,
      'fd00::1': /not in 172\.16\.0\.0\/24/,
      '172.16.0.010': /not an IP address/,
    };
    for (const [ip, reason] of Object.entries(reasons)) assert.match(await refusalOf(ip), reason);
    assert.equal((await allocate({ vm_id: 'in-dmz', pool: 'dmz', ip: '172.16.0.155' })).ip, '172.16.0.155');
    assert.equal((await allocate({ vm_id: 'gone', ip: '172.16.0.91' })).ip, '172.16.0.91');
  });

  it('/ip/allocate does not grant a requested address that is sticky for another VM', async () => {
    const { allocate, api, refusalOf } = await start();
    await api.patch('/api/v1/networks/default').send({ sticky_seconds: 600 }).expect(200);
    await allocate({ vm_id: 'a', ip: '172.16.0.90' });
    await api.delete('/api/v1/ip/release/a').expect(200);
    assert.match(await refusalOf('172.16.0.90'), /kept for its previous owner/);
    assert.equal((await allocate({ vm_id: 'a', ip: '172.16.0.91' })).ip, '172.16.0.91');
  });

  it('a VM with a reservation gets its preferred address only if that address is inside the reservation', async () => {
    const { allocate, post, refusalOf } = await start();
    await post('networks/default/reservations', { range: '172.16.0.80', reason: 'fixed', vm_id: 'a' });
    await post('networks/default/reservations', { range: '172.16.0.82-172.16.0.85', reason: 'fixed', vm_id: 'b' });
    assert.equal(await refusalOf('172.16.0.99', 'a'), 'ip was ignored: 172.16.0.80 is reserved for a');
    assert.equal((await allocate({ vm_id: 'b', ip: '172.16.0.84' })).ip, '172.16.0.84');
  });

  it('/ip/allocate does not grant a requested address that another device has been seen using', async () => {
    const { allocate, pool, refusalOf, observedObstacles } = await start();
    const offset = pool.network('default').offsetOf('172.16.0.99');
    const device = { kind: 'device', offset, mac: MAC, isOf: ({ mac }) => mac === MAC };
    observedObstacles.in = () => ({ within: ({ first }) => (first === offset ? [device] : []) });
    assert.match(await refusalOf('172.16.0.99'), /is used by an unknown device/);
    device.kind = 'suspected_device';
    assert.match(await refusalOf('172.16.0.99', 'second'), /is possibly used by an unknown device/);
    assert.equal((await allocate({ vm_id: 'device', ip: '172.16.0.99', mac: MAC })).ip, '172.16.0.99');
  });
});

describe(`mac in POST ${path}`, () => {
  it('/ip/allocate adds a MAC in any notation to an allocation that has none, and later responses include that MAC', async () => {
    const { allocate, api } = await start();
    assert.equal('mac' in (await allocate({ vm_id: 'a' })), false);
    const stored = await allocate({ vm_id: 'a', mac: '52-54-00-00-00-01' });
    assert.deepEqual([stored.mac, stored.warnings], [MAC, undefined]);
    for (const more of [{}, { mac: 'auto' }, { mac: MAC }, { mac: '' }, { mac: null, ip: '' }]) {
      assert.deepEqual(await allocate({ vm_id: 'a', ...more }), stored);
    }
    await api.get('/api/v1/ip/a').expect(200, stored);
    await api.get('/api/v1/ip/allocations').expect(200, [stored]);
  });

  it("/ip/allocate ignores a MAC with a warning if it is invalid, multicast, used by another VM, or not the VM's stored MAC", async () => {
    const { allocate } = await start();
    await allocate({ vm_id: 'a', mac: MAC });
    const cases = [
      ['a', OTHER_MAC, MAC, /a already has the MAC/],
      ['b', MAC, undefined, /already used by a$/],
      ['c', '01:00:5e:00:00:01', undefined, /unicast/],
      ['d', 'none', undefined, /neither auto nor/],
    ] as const;
    for (const [vm_id, mac, expected, reason] of cases) {
      const allocation = await allocate({ vm_id, mac });
      assert.equal(allocation.mac, expected);
      assert.match(allocation.warnings?.join('\n') ?? '', reason);
    }
  });

  it('if a network ties each address to a MAC and /ip/allocate asks for a different pairing, the IP or the MAC is ignored with a warning', async () => {
    const { allocate, api } = await start({ cidr: '10.0.0.0/29' });
    const fixed_macs = { '10.0.0.2': MAC, '10.0.0.3': OTHER_MAC, '10.0.0.4': '52:54:00:00:00:03' };
    await api
      .patch('/api/v1/networks/default')
      .send({ fixed_macs, ranges: ['10.0.0.2-10.0.0.4'] })
      .expect(200);
    const byMac = await allocate({ vm_id: 'a', mac: OTHER_MAC, ip: '10.0.0.4' });
    assert.deepEqual(
      [byMac.ip, byMac.warnings],
      ['10.0.0.3', [`ip was ignored: the MAC ${OTHER_MAC} belongs to 10.0.0.3`]],
    );
    assert.equal((await allocate({ vm_id: 'b' })).mac, MAC);
    const own = await allocate({ vm_id: 'c', mac: '52:54:00:99:99:99' });
    assert.deepEqual([own.ip, own.mac], ['10.0.0.4', '52:54:00:00:00:03']);
    assert.deepEqual(own.warnings, ['mac was ignored: the free addresses have other fixed MACs']);
  });
});

describe(`ip and mac in POST ${path}`, () => {
  for (const unique_mac of [false, true]) {
    it(`concurrent requests that prefer the same IP and MAC all succeed, but only one gets each (unique_mac ${unique_mac})`, async () => {
      const { allocate, api } = await start();
      await api.patch('/api/v1/networks/default').send({ unique_mac }).expect(200);
      const all = await Promise.all(
        Array.from({ length: 8 }, (_, index) => allocate({ vm_id: `vm-${index}`, ip: '172.16.0.99', mac: MAC })),
      );
      assert.equal(new Set(all.map(({ ip }) => ip)).size, 8);
      assert.equal(all.filter(({ ip }) => ip === '172.16.0.99').length, 1);
      assert.equal(all.filter(({ mac }) => mac === MAC).length, 1);
    });
  }

  it('a dual-stack /ip/allocate that asks for a specific IPv6 address gets that address and a free IPv4 address, both with the same MAC', async () => {
    const { allocate, post } = await start();
    await post('networks', { name: 'v6', cidr: 'fd00::/64' });
    const body = { vm_id: 'a', networks: ['default', 'v6'], ip: 'FD00::99', mac: 'auto' };
    const { addresses, mac, warnings } = (await allocate(body)) as DualAllocation;
    assert.match(mac ?? '', /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/);
    assert.deepEqual(
      addresses.map((each) => [each.ip, each.mac]),
      [
        ['172.16.0.2', mac],
        ['fd00::99', mac],
      ],
    );
    assert.equal(warnings, undefined);
  });

  it('if a host token requests the IP or MAC of a VM on another host, the warning does not name that VM', async () => {
    const { allocate, api, post } = await start();
    await allocate({ vm_id: 'secret-vm', host: 'h2', ip: '172.16.0.99', mac: MAC });
    const { secret: admin } = (await post('tokens', { name: 'admin', role: 'admin' })).body as { secret: string };
    const own = await api
      .post('/api/v1/tokens')
      .auth(admin, { type: 'bearer' })
      .send({ name: 'h1', role: 'allocator', own: true });
    const { warnings } = await allocate(
      { vm_id: 'a', ip: '172.16.0.99', mac: MAC },
      (own.body as { secret: string }).secret,
    );
    assert.deepEqual(warnings, [
      `mac was ignored: ${MAC} is already used by another VM`,
      'ip was ignored: 172.16.0.99 is not free',
    ]);
  });
});
