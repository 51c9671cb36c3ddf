import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../support/error-response.ts';
import { NOW } from '../../../support/app.ts';
import { startSite } from '../../../support/site.ts';

const later = (seconds: number) => new Date(NOW + seconds * 1000).toISOString();

async function start() {
  const site = await startSite();
  const held = await site.give({ network: 'default', vm_id: 'a', hostname: 'web', tags: ['x'], description: 'd' });
  return { ...site, held, path: `/allocations/${held.id}` };
}

describe('an allocation id', () => {
  it('an allocation ID finds the allocation both before and after its release', async () => {
    const { get, remove, path, held, pass } = await start();
    assert.deepEqual((await get(path)).body, held);
    pass(1000);
    await remove('/ip/release/a').expect(200);
    const ended = { ...held, status: 'released', released_at: later(1) };
    assert.deepEqual((await get(path)).body, ended);
  });

  it('an allocation ID is not reused for the same address, even within one millisecond', async () => {
    const { post, patch, get, path, held } = await start();
    for (let i = 0; i < 3; i++) {
      const { body } = await post('/allocations', { network: 'default', vm_id: `b${i}`, ip: '172.16.0.9' });
      assert.equal((await post(`/allocations/${body.id}/release`)).status, 204);
      const { body: next } = await post('/allocations', { network: 'default', vm_id: `c${i}`, ip: '172.16.0.9' });
      assert.notEqual(next.id, body.id);
      assert.equal((await get(`/allocations/${body.id}`)).body.vm_id, `b${i}`);
      assertError(await patch(`/allocations/${body.id}`, { hostname: 'x' }), 404, 'allocation_not_found');
      assertError(await post(`/allocations/${body.id}/release`), 404, 'allocation_not_found');
      assert.equal((await post(`/allocations/${next.id}/release`)).status, 204);
    }
    assert.deepEqual((await get(path)).body, held);
  });

  it('an unknown allocation ID gets 404 on every route', async () => {
    const { get, post, patch, held } = await start();
    const inside = held.id.replace('ac100002', 'ac100003');
    for (const id of [
      'x',
      'ac100002',
      `${held.id}0`,
      inside,
      held.id.toUpperCase(),
      '%00',
      '__proto__',
      'z'.repeat(300),
    ]) {
      assertError(await get(`/allocations/${id}`), 404, 'allocation_not_found');
      assertError(await patch(`/allocations/${id}`, { hostname: 'x' }), 404, 'allocation_not_found');
      assertError(await post(`/allocations/${id}/release`), 404, 'allocation_not_found');
      assertError(await post(`/allocations/${id}/renew`, { ttl: 5 }), 404, 'allocation_not_found');
    }
  });
});

describe('PATCH /api/v1/allocations/{id}', () => {
  it('PATCH of an allocation changes only the attributes in the request', async () => {
    const { patch, get, path, held } = await start();
    const { status, body } = await patch(path, { mac: '525400ABCDEF', tags: ['y', 'z'] });
    assert.equal(status, 200);
    assert.deepEqual(body, { ...held, mac: '52:54:00:ab:cd:ef', tags: ['y', 'z'] });
    assert.deepEqual((await get(path)).body, body);
    assert.deepEqual((await patch(path, {})).body, body);
  });

  it('PATCH of an allocation clears an attribute that is set to null', async () => {
    const { patch, path, held } = await start();
    await patch(path, { mac: '52:54:00:ab:cd:ef' });
    const { body } = await patch(path, { hostname: null, tags: null, description: null, mac: null });
    assert.deepEqual(body, { ...held, hostname: '', tags: [], description: '', mac: null });
  });

  it('PATCH with mac=auto generates a MAC address for an allocation, and repeating the request keeps that MAC', async () => {
    const { patch, path, ips } = await start();
    const { body } = await patch(path, { mac: 'auto' });
    assert.match(String(body.mac), /^[0-9a-f]2(:[0-9a-f]{2}){5}$/);
    assert.equal((await patch(path, { mac: 'auto' })).body.mac, body.mac);
    assert.deepEqual(await ips(`?mac=${body.mac ?? ''}`), ['172.16.0.2']);
  });

  it('after a PATCH, an allocation is found by its new values and not by the old ones', async () => {
    const { patch, path, ips } = await start();
    await patch(path, { mac: '52:54:00:00:00:01', hostname: 'new', tags: ['n'] });
    await patch(path, { mac: '52:54:00:00:00:02' });
    for (const query of ['mac=52:54:00:00:00:02', 'hostname=new', 'tag=n']) {
      assert.equal((await ips(`?${query}`)).length, 1);
    }
    for (const query of ['mac=52:54:00:00:00:01', 'hostname=web', 'tag=x']) {
      assert.deepEqual(await ips(`?${query}`), []);
    }
  });
});

describe('POST /api/v1/allocations/{id}/replace-address', () => {
  const PRINTER = {
    hostname: 'printer',
    mac: '00:1b:a9:00:00:01',
    description: 'hall',
    tags: ['x'],
    labels: { floor: '2' },
  };

  async function startWithDevice(more: object = {}) {
    const site = await startSite();
    await site.add('10.1.0.0/24', { name: 'office', gateway: '10.1.0.1', ranges: ['10.1.0.10-10.1.0.99'] });
    await site.add('10.2.0.0/24', { name: 'annex', gateway: '10.2.0.1' });
    await site.add('10.3.0.0/24', { name: 'elsewhere', vrf: 'blue' });
    await site.post('/networks/annex/reservations', { range: '10.2.0.2-10.2.0.9', reason: 'switches' });
    const device = await site.give({ network: 'office', ip: '10.1.0.10', ...PRINTER, ...more });
    const replace = (body: object, query = '') => site.post(`/allocations/${device.id}/replace-address${query}`, body);
    return { ...site, device, replace };
  }

  for (const [place, request, ip] of [
    ['an address of its network', { ip: '10.1.0.50' }, '10.1.0.50'],
    ['an address of another network', { ip: '10.2.0.50' }, '10.2.0.50'],
    ['the next free address of a network', { network: 'annex', in_reservation: true }, '10.2.0.10'],
    ['a reserved address', { ip: '10.2.0.3', in_reservation: true }, '10.2.0.3'],
    ['an address outside the ranges', { ip: '10.1.0.200', outside_ranges: true }, '10.1.0.200'],
  ] as const) {
    it(`a device that moves to ${place} keeps its attributes and its lease, and its old address is released`, async () => {
      const { device, replace, get, ips, pass } = await startWithDevice({ ttl: 600 });
      pass(1000);
      assert.deepEqual([(await replace(request, '?dry_run=true')).body.ip, await ips('')], [ip, [device.ip]]);
      const { hostname, mac, description, tags, labels, expires_at } = (await replace(request)).body;
      assert.deepEqual(
        { hostname, mac, description, tags, labels, expires_at },
        { ...PRINTER, expires_at: later(600) },
      );
      assert.deepEqual(await ips(''), [ip]);
      assert.equal((await get(`/allocations/${device.id}`)).body.status, 'released');
    });
  }

  it('a device keeps its allocation if the new address is refused, or is the one that it has', async () => {
    const { device, replace, give, get } = await startWithDevice();
    await give({ network: 'office', ip: '10.1.0.11' });
    for (const [request, status, code, field] of [
      [{ ip: '10.1.0.11' }, 409, 'address_taken', 'ip'],
      [{ ip: '10.1.0.200' }, 409, 'address_reserved', 'ip'],
      [{ ip: '10.2.0.3', outside_ranges: true }, 409, 'address_reserved', 'ip'],
      [{ ip: '10.3.0.5' }, 400, 'invalid_address', 'ip'],
      [{ ip: '10.1.0.300' }, 400, 'invalid_address', 'ip'],
      [{ network: 'elsewhere' }, 404, 'network_not_found', undefined],
      [{}, 400, 'invalid_request', 'ip'],
    ] as const) {
      assertError(await replace(request), status, code, field);
    }
    assert.deepEqual((await replace({ ip: device.ip })).body, device);
    assert.deepEqual((await get(`/allocations/${device.id}`)).body, device);
  });

  it('of two simultaneous moves of a device, only one succeeds', async () => {
    const { replace, ips } = await startWithDevice();
    const responses = await Promise.all(['10.1.0.50', '10.2.0.50'].map((ip) => replace({ ip })));
    assert.deepEqual(responses.map(({ status }) => status).sort(), [200, 404]);
    assert.equal((await ips('')).length, 1);
  });

  it('the idempotency key of a device finds its new address in the same network', async () => {
    const { api, post } = await startSite();
    const allocate = () => api.post('/api/v1/allocations').set('Idempotency-Key', 'k').send({ network: 'default' });
    await post(`/allocations/${(await allocate()).body.id}/replace-address`, { ip: '172.16.0.50' });
    assert.equal((await allocate()).body.ip, '172.16.0.50');
  });

  it("a range and a VM's address cannot be replaced as a device's", async () => {
    for (const more of [{ count: 2 }, { vm_id: 'web' }]) {
      assertError(await (await startWithDevice(more)).replace({ ip: '10.1.0.50' }), 409, 'address_mismatch', 'id');
    }
  });
});

describe('POST /api/v1/allocations/{id}/renew', () => {
  it("renewing a lease sets its expiry from ttl, or from the lease's previous duration if the request has none", async () => {
    const { give, post, pass } = await start();
    const held = await give({ network: 'default', vm_id: 'l', ttl: 60 });
    const path = `/allocations/${held.id}/renew`;
    pass(50_000);
    assert.equal((await post(path)).body.expires_at, later(110));
    assert.equal((await post(path, { ttl: 100 })).body.expires_at, later(150));
    assert.equal((await post(path, { ttl: 1 })).body.expires_at, later(51));
    pass(1000);
    assertError(await post(path, { ttl: 60 }), 404, 'allocation_not_found');
  });

  it('renewing a permanent allocation sets an expiry only if the request has a duration', async () => {
    const { post, path } = await start();
    assert.equal((await post(`${path}/renew`)).body.expires_at, null);
    assert.equal((await post(`${path}/renew`, { ttl: 60 })).body.expires_at, later(60));
  });

  it('repeating an allocation request extends the lease if the request has a ttl, and leaves the expiry unchanged otherwise', async () => {
    const { give, post, pass } = await start();
    const body = { network: 'default', vm_id: 'l', ttl_hours: 1 };
    assert.equal((await give(body)).expires_at, later(3600));
    pass(1_000_000);
    assert.equal((await post('/allocations', body)).body.expires_at, later(4600));
    assert.equal((await post('/allocations', { network: 'default', vm_id: 'l' })).body.expires_at, later(4600));
  });
});

describe('cooling', () => {
  it('a released address is kept for its previous owner until the cool-down ends', async () => {
    const { add, give, post, pass, stats } = await start();
    await add('10.1.0.0/30', { name: 'two', cooldown_seconds: 60 });
    const a = await give({ network: 'two', vm_id: 'a' });
    await post(`/allocations/${a.id}/release`);
    assert.equal((await stats('two')).cooling_ips, 1);
    assertError(await post('/allocations', { network: 'two', vm_id: 'b', ip: a.ip }), 409, 'address_taken', 'ip');
    await give({ network: 'two', vm_id: 'b' });
    const full = await post('/allocations', { network: 'two', vm_id: 'c' });
    assertError(full, 503, 'pool_exhausted');
    assert.equal(full.get('Retry-After'), '60');
    assert.equal((await give({ network: 'two', vm_id: 'a' })).ip, a.ip);
    await post(`/allocations/${(await post('/allocations', { network: 'two', vm_id: 'a' })).body.id}/release`);
    pass(61_000); // what is given and released within a millisecond pushes the clock on
    assert.equal((await stats('two')).cooling_ips, 0);
    assert.equal((await give({ network: 'two', vm_id: 'c' })).ip, a.ip);
  });
});
