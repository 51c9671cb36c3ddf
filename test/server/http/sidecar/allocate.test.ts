import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import request from 'supertest';
import { ROUTE_WORDS } from '../../../../src/api/schema.ts';
import { assertError } from '../../../support/error-response.ts';
import { createTestApp, NOW } from '../../../support/app.ts';

const ALLOCATE = '/api/v1/ip/allocate';

const HELD = {
  ip: '172.16.0.2',
  vm_id: 'vm-1',
  gateway: '172.16.0.1',
  network: '172.16.0.0/24',
  prefix_length: 24,
  index: 2,
  vrf: 'default',
  allocated_at: '2026-01-02T03:04:05.678Z',
};

async function start(options?: Parameters<typeof createTestApp>[0]) {
  const app = await createTestApp(options);
  const api = request(app.handler);
  return { ...app, api, allocate: (body: object) => api.post(ALLOCATE).send(body) };
}

describe('POST /api/v1/ip/allocate', () => {
  it('/ip/allocate responds with 201, the address, its network, and the time', async () => {
    const { allocate } = await start();
    const answer = await allocate({ vm_id: 'vm-1' });
    assert.equal(answer.status, 201);
    assert.deepEqual(answer.body, HELD);
  });

  it('/ip/allocate responds with 200 and the same allocation if the VM already has an address', async () => {
    const { allocate, clock } = await start();
    await allocate({ vm_id: 'vm-1' });
    clock.now = NOW + 60_000;
    const again = await allocate({ vm_id: 'vm-1' });
    assert.equal(again.status, 200);
    assert.deepEqual(again.body, HELD);
  });

  it('/ip/allocate hands out all 253 usable addresses of a /24, and never the network, gateway, or broadcast address', async () => {
    const { allocate } = await start();
    const given = new Set<unknown>();
    for (let i = 0; i < 253; i++) given.add(((await allocate({ vm_id: `vm-${i}` })).body as { ip: string }).ip);
    assert.equal(given.size, 253);
    for (const never of ['172.16.0.0', '172.16.0.1', '172.16.0.255']) assert.equal(given.has(never), false);
  });

  it('an exhausted pool gives 503 with Retry-After, but still returns existing allocations', async () => {
    const { allocate, api } = await start({ cidr: '10.0.0.0/30' });
    assert.equal((await allocate({ vm_id: 'vm-1' })).status, 201);
    const answer = await allocate({ vm_id: 'vm-2' });
    assertError(answer, 503, 'pool_exhausted');
    assert.equal((answer.body as { error: string }).error, 'No available IPs in pool'); // clients of the Rust ippool read it
    assert.ok(Number(answer.get('Retry-After')) > 0);
    assert.equal((await allocate({ vm_id: 'vm-1' })).status, 200);
    await api.delete('/api/v1/ip/release/vm-1').expect(200);
    assert.equal((await allocate({ vm_id: 'vm-2' })).status, 201);
  });

  it('/ip/allocate accepts a body without a Content-Type, or with those that common clients send', async () => {
    const { api } = await start();
    const untyped = api.post(ALLOCATE);
    untyped.write('{"vm_id":"vm-1"}'); // send() would name a type
    assert.equal((await untyped).status, 201);
    const types = ['application/json;', 'application/json; charset=UTF-8', 'Application/JSON', 'application/x+json'];
    for (const type of types) await api.post(ALLOCATE).set('Content-Type', type).send('{"vm_id":"vm-1"}').expect(200);
  });

  it('/ip/allocate ignores a byte order mark', async () => {
    const { api } = await start();
    await api.post(ALLOCATE).type('json').send('\ufeff{"vm_id":"vm-1","custom_fields":{"vm_id":"no"}}').expect(201);
  });

  it('/ip/allocate accepts a compressed body', async () => {
    const { api } = await start();
    const sending = api.post(ALLOCATE).type('json').set('Content-Encoding', 'gzip');
    sending.write(gzipSync('{"vm_id":"vm-1"}'));
    assert.equal((await sending).status, 201);
  });
});

describe('the hostname of an allocation', () => {
  it('a hostname sent to /ip/allocate appears in every response, and survives a repeated request that omits it', async () => {
    const { allocate, api } = await start();
    const first = await allocate({ vm_id: 'vm-1', hostname: 'web-1.example.net' });
    assert.deepEqual(first.body, { ...HELD, hostname: 'web-1.example.net' });
    for (const body of [{ vm_id: 'vm-1' }, { vm_id: 'vm-1', hostname: null }]) {
      assert.deepEqual((await allocate(body)).body, { ...HELD, hostname: 'web-1.example.net' });
    }
    assert.deepEqual((await api.get('/api/v1/ip/vm-1')).body, { ...HELD, hostname: 'web-1.example.net' });
    assert.deepEqual((await api.get('/api/v1/ip/allocations')).body, [{ ...HELD, hostname: 'web-1.example.net' }]);
  });

  it('repeating /ip/allocate for a VM with a different hostname replaces the stored hostname', async () => {
    const { allocate, api } = await start();
    await allocate({ vm_id: 'vm-1', hostname: 'old' });
    const changed = await allocate({ vm_id: 'vm-1', hostname: 'new' });
    assert.equal(changed.status, 200);
    assert.deepEqual(changed.body, { ...HELD, hostname: 'new' });
    assert.deepEqual((await api.get('/api/v1/ip/vm-1')).body, { ...HELD, hostname: 'new' });
  });

  it('/ip/allocate with hostname null makes an allocation without a hostname', async () => {
    const { allocate } = await start();
    assert.deepEqual((await allocate({ vm_id: 'vm-1', hostname: null })).body, HELD);
  });

  it('a hostname is removed with its allocation, so the next owner does not inherit it', async () => {
    const { allocate, api } = await start({ cidr: '10.0.0.0/30' });
    await allocate({ vm_id: 'vm-1', hostname: 'old' });
    await api.delete('/api/v1/ip/release/vm-1').expect(200);
    const next = await allocate({ vm_id: 'vm-2' });
    assert.equal((next.body as { ip: string }).ip, '10.0.0.2');
    assert.equal('hostname' in (next.body as object), false);
  });

  const names = ['a', 'web-1.example.net', '-', 'my_vm', "Ann's VM (test)", 'bücher', '東京 🚀', '<b>"a\\b"</b>'];
  for (const hostname of [...names, 'a'.repeat(255), '🚀'.repeat(255)]) {
    it(`a hostname may be ${hostname.length > 40 ? `${hostname.length} characters` : hostname}`, async () => {
      const { allocate } = await start();
      const response = await allocate({ vm_id: 'vm-1', hostname });
      assert.deepEqual([response.status, response.body], [201, { ...HELD, hostname }]);
    });
  }

  it('/ip/allocate with an empty string as the hostname makes an allocation without a hostname', async () => {
    const { allocate } = await start();
    assert.deepEqual((await allocate({ vm_id: 'vm-1', hostname: '' })).body, HELD);
  });

  const unprintable = ['a\n', '\u0000', '\u001b[2J', '\u0085', 'a\u2028b', 'a\u202eb', 'a\ud800', '\ufeffa'];
  for (const hostname of [...unprintable, 'a'.repeat(256), 7, true, {}, []]) {
    it(`/ip/allocate answers 400 and allocates nothing for the hostname ${JSON.stringify(hostname).slice(0, 30)}`, async () => {
      const { allocate, pool } = await start();
      assertError(await allocate({ vm_id: 'vm-1', hostname }), 400, 'invalid_request', 'hostname');
      assert.equal(pool.network('default').allocated, 0n);
    });
  }
});

describe('vm_id', () => {
  const good = [
    'a',
    'Z9',
    '7',
    'a.b_c:d@e-f',
    '{b3a9f1de}',
    '_',
    '+a~',
    'a+b{c}~d',
    '__proto__',
    '0123456789'.repeat(12) + '12345678',
    'Stats',
    'allocations2',
  ];
  for (const vm_id of [...good, 'constructor', 'toString', 'b3a9f1de-3c1c-4f77-9c1d-0a1b2c3d4e5f']) {
    it(`the /ip routes allocate, look up, and release for the VM ID ${vm_id.slice(0, 40)}`, async () => {
      const { allocate, api } = await start();
      await api.get(`/api/v1/ip/${vm_id}`).expect(404);
      assert.equal((await allocate({ vm_id })).status, 201);
      assert.equal(((await api.get(`/api/v1/ip/${vm_id}`)).body as { vm_id: string }).vm_id, vm_id);
      await api.delete(`/api/v1/ip/release/${encodeURIComponent(vm_id)}`).expect(200);
    });
  }

  const bad = ['', '-a', 'a-', '.a', 'a.', 'a b', 'a/b', 'a\\b', 'ä', 'a\u0000', 'a\n', 'a%', 'a'.repeat(129), '..'];
  for (const vm_id of [...bad, '@a', 'a:', ...ROUTE_WORDS, null, 7, true, {}, ['vm-1']]) {
    it(`/ip/allocate answers 400 and allocates nothing for the VM ID ${JSON.stringify(vm_id).slice(0, 30)}`, async () => {
      const { allocate, api, pool } = await start();
      assertError(await allocate({ vm_id }), 400, 'invalid_request', 'vm_id');
      assert.equal(pool.network('default').allocated, 0n);
      if (typeof vm_id !== 'string' || vm_id === '' || vm_id === '..') return; // those are other paths
      assertError(await api.delete(`/api/v1/ip/release/${encodeURIComponent(vm_id)}`), 400, 'invalid_request', 'vm_id');
    });
  }

  it('/ip/allocate answers 400 if the request has no vm_id', async () => {
    const { allocate, api } = await start();
    assertError(await allocate({}), 400, 'invalid_request', 'vm_id');
    assertError(await allocate({ VM_ID: 'a' }), 400, 'invalid_request', 'VM_ID'); // a misspelled name
    assertError(await api.post(ALLOCATE), 400, 'invalid_request', 'vm_id');
  });
});
