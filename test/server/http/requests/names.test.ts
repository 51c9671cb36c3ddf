import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { createTestApp } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';

async function start() {
  const app = await createTestApp();
  return { ...app, api: request(app.handler) };
}

const ALLOCATE = '/api/v1/ip/allocate';
const ALLOCATIONS = '/api/v1/allocations';
const NETWORKS = '/api/v1/networks';

describe('an unknown name', () => {
  const misspelled: [path: string, body: object, field: string, suggestion: string][] = [
    [ALLOCATE, { vmid: 'a' }, 'vmid', 'vm_id'],
    [ALLOCATE, { vm_id: 'a', hostnmae: 'b' }, 'hostnmae', 'hostname'],
    [ALLOCATE, { vm_id: 'a', host_name: 'b' }, 'host_name', 'hostname'],
    [ALLOCATE, { vm_id: 'a', hostName: 'b' }, 'hostName', 'hostname'],
    [ALLOCATE, { vm_id: 'a', host_id: 'kvm1' }, 'host_id', 'host'],
    [ALLOCATE, { vm_id: 'a', network_id: 'blue' }, 'network_id', 'network'],
    [ALLOCATIONS, { network: 'default', vmid: 'a' }, 'vmid', 'vm_id'],
    [ALLOCATIONS, { network: 'default', vmId: 'a' }, 'vmId', 'vm_id'],
    [ALLOCATIONS, { network: 'default', owner: 'a' }, 'owner', 'vm_id'],
    [ALLOCATIONS, { network: 'default', instance_id: 'a' }, 'instance_id', 'vm_id'],
    [ALLOCATIONS, { network: 'default', targetVm: 'a' }, 'targetVm', 'vm_id'],
    [ALLOCATIONS, { network: 'default', assigned_resource: 'a' }, 'assigned_resource', 'vm_id'],
    [ALLOCATIONS, { network: 'default', uuid: 'a' }, 'uuid', 'vm_id'],
    [ALLOCATIONS, { network: 'default', holder: 'a' }, 'holder', 'vm_id'],
    [ALLOCATIONS, { network: 'default', usedBy: 'a' }, 'usedBy', 'vm_id'],
    [ALLOCATIONS, { network: 'default', vm_id: 'a', 'ttl-hours': 1 }, 'ttl-hours', 'ttl_hours'],
    [`${ALLOCATIONS}/bulk`, { requests: [{ network: 'default', vmid: 'a' }] }, 'requests[0].vmid', 'vm_id'],
    [NETWORKS, { cidr: '10.0.0.0/24', gatway: '10.0.0.1' }, 'gatway', 'gateway'],
    [
      `${NETWORKS}/default/reservations`,
      { range: '172.16.0.9', reason: 'a', expires: '2027' },
      'expires',
      'expires_at',
    ],
  ];
  for (const [path, body, field, suggestion] of misspelled) {
    it(`POST ${path} refuses the unknown field ${field}, and suggests ${suggestion}`, async () => {
      const { api, pool } = await start();
      const details = assertError(await api.post(path).send(body), 400, 'invalid_request', field);
      assert.equal(details.suggestion, suggestion);
      assert.equal(pool.network('default').count, 0);
    });
  }

  it('a list or delete request with an unknown filter, such as a misspelled ?network_id=, is refused instead of running unfiltered', async () => {
    const { api, pool } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'a' }).expect(201);
    const [allocation] = (await api.get(ALLOCATIONS)).body as [{ id: string }];
    for (const name of ['netwrok_id', 'tenant_id', 'filter']) {
      for (const path of [ALLOCATIONS, '/api/v1/ip/allocations', NETWORKS, '/api/v1/audit', '/api/v1/history']) {
        assertError(await api.get(`${path}?${name}=a`), 400, 'invalid_request', name);
      }
    }
    assertError(await api.delete('/api/v1/ip/release/a?nic=eth1'), 400, 'invalid_request', 'nic');
    assertError(await api.delete(`${NETWORKS}/default?forced`), 400, 'invalid_request', 'forced');
    assertError(await api.post(`${ALLOCATIONS}/${allocation.id}/release?ip=10.0.0.1`), 400, 'invalid_request', 'ip');
    assert.equal(pool.network('default').count, 1);
  });

  it('a body field sent in the query, or a query parameter sent in the body, is refused instead of being ignored', async () => {
    const { api, pool } = await start();
    const refused = await api.post(`${ALLOCATIONS}?vm_id=a`).send({ network: 'default' });
    assertError(refused, 400, 'invalid_request', 'vm_id');
    await api.post(ALLOCATE).send({ vm_id: 'a' }).expect(201);
    const [allocation] = (await api.get(ALLOCATIONS)).body as [{ id: string }];
    const release = api.post(`${ALLOCATIONS}/${allocation.id}/release`).send({ host: 'hv-1' });
    assertError(await release, 400, 'invalid_request', 'host');
    assertError(await api.delete('/api/v1/ip/release/a').send({ ip: '172.16.0.9' }), 400, 'invalid_request', 'ip');
    assertError(await api.get(ALLOCATIONS).send({ vm_id: 'b' }), 400, 'invalid_request', 'vm_id');
    assert.equal(pool.network('default').count, 1);
    await api.delete('/api/v1/ip/release/a').send({ vm_id: 'a' }).expect(200).expect('Warning', /vm_id/);
  });

  it('POST /allocations succeeds with a warning if the body has the unknown field dns_server', async () => {
    const { api } = await start();
    const body = { network: 'default', dns_server: '10.0.0.1' };
    await api
      .post(ALLOCATIONS)
      .send(body)
      .expect(201)
      .expect('Warning', /dns_server/);
  });

  it('/ip/allocate ignores the unknown field hostName with a warning, instead of rejecting it as a misspelling', async () => {
    const { api } = await start();
    for (const name of ['hostName', 'host_name']) {
      const response = await api.post(ALLOCATE).send({ vm_id: name, host: 'kvm1', [name]: 'web' });
      assert.ok(response.ok, response.text);
      assert.match(String(response.get('Warning')), new RegExp(name));
    }
  });

  it('the routes that resize a network, add a tenant, and import data refuse an unknown body field with 400', async () => {
    const { api } = await start();
    assertError(await api.post(`${NETWORKS}/default/resize`).send({ color: 'red' }), 400, 'invalid_request', 'color');
    assertError(await api.post('/api/v1/tenants').send({ name: 'a', color: 'red' }), 400, 'invalid_request', 'color');
    assertError(
      await api.post('/api/v1/import').send({ networks: [], dry_run: true }),
      400,
      'invalid_request',
      'dry_run',
    );
  });

  it('the allocation routes ignore an unknown field, but report it in a Warning header, the log, and a counter in /health', async () => {
    const { api, log } = await start();
    assert.equal('ignored_names' in ((await api.get('/api/v1/health')).body as object), false);
    const bodies: [path: string, body: object][] = [
      [ALLOCATE, { vm_id: 'a', color: 'red', 'ü"\n': 1 }],
      [ALLOCATIONS, { network: 'default', vm_id: 'b', vm_name: 'web', color: 'red' }],
    ];
    for (const [path, body] of bodies) {
      const response = await api.post(path).send(body).expect(201);
      assert.match(response.get('Warning') ?? '', /^299 - "[^"]*color[^"]*"$/);
    }
    await api.post(`${ALLOCATE}?color=red`).send({ vm_id: 'a' }).expect(200).expect('Warning', /color/);
    await api.get('/readyz?verbose').expect(200);
    const { ignored_names } = (await api.get('/api/v1/health')).body as { ignored_names: object };
    assert.deepEqual(ignored_names, {
      'POST /api/v1/ip/allocate color': 2,
      'POST /api/v1/ip/allocate ???': 1,
      'POST /api/v1/allocations vm_name': 1,
      'POST /api/v1/allocations color': 1,
      'GET /readyz verbose': 1,
    });
    const logged = log.filter(({ level }) => level === 'warn').map(({ facts }) => facts.name);
    assert.deepEqual(logged, ['color', '???', 'vm_name', 'color', 'verbose']);
  });

  it('a misspelled field in a row of an import is refused', async () => {
    const { api } = await start();
    const rows = {
      allocations: [
        { ip: '172.16.0.9', vmid: 'a' },
        { ip: '172.16.0.8', vm_id: 'b', color: 'red' },
      ],
    };
    const { refused } = (await api.post('/api/v1/import?dry_run').send(rows).expect(200)).body as { refused: object[] };
    assert.deepEqual(
      refused.map((row) => ({ ...row, error: '' })),
      [{ list: 'allocations', index: 0, field: 'vmid', code: 'invalid_request', error: '' }],
    );
  });

  it('the API accepts its own response for a network or an allocation as a request body, read-only fields included', async () => {
    const { api } = await start();
    const network = (await api.post(NETWORKS).send({ cidr: '10.0.0.0/24' })).body as object;
    const changed = await api.patch(`${NETWORKS}/10.0.0.0%2F24`).send({ ...network, name: 'vms' });
    assert.equal(changed.status, 200, JSON.stringify(changed.body));
    const allocation = (await api.post(ALLOCATE).send({ vm_id: 'a' })).body as object;
    await api.post(ALLOCATE).send(allocation).expect(200, allocation);
  });
});

describe("DotMac's names", () => {
  it('an allocation request accepts the field names of DotMac (another IPAM), such as assigned_to for vm_id', async () => {
    const { api } = await start();
    const body = {
      network_id: 'default',
      assigned_to: 'vm-1',
      mac_address: '52:54:00:12:34:56',
      ip_address: '172.16.0.9',
      lease_time: 3600,
      tenant_id: 'acme',
    };
    const resource = { assigned_resource_id: '7', assigned_resource_type: 'vm' };
    await api
      .post(ALLOCATIONS)
      .send({ network_id: 'default', assigned_to: 'vm-2', ...resource })
      .expect(201);
    const response = await api.post(ALLOCATIONS).send(body).expect(201);
    const { vm_id, mac, ip, expires_at, tags } = response.body as Record<string, unknown>;
    assert.deepEqual(
      { vm_id, mac, ip, expires_at, tags },
      {
        vm_id: 'vm-1',
        mac: '52:54:00:12:34:56',
        ip: '172.16.0.9',
        expires_at: '2026-01-02T04:04:05.678Z',
        tags: ['tenant:acme'],
      },
    );
    assert.equal(response.get('Warning'), undefined);
    assertError(
      await api.post(ALLOCATIONS).send({ network: 'default', assigned_to: '' }),
      400,
      'invalid_request',
      'assigned_to',
    );
  });

  it('adding a network accepts the field names of DotMac (another IPAM), such as network_name', async () => {
    const { api } = await start();
    const body = { cidr: '10.0.0.0/24', network_name: 'vms', network_type: 'customer', tenant_id: 'acme', tags: ['a'] };
    const { name, tags } = (await api.post(NETWORKS).send(body).expect(201)).body as Record<string, unknown>;
    assert.deepEqual({ name, tags }, { name: 'vms', tags: ['a', 'type:customer', 'tenant:acme'] });
  });

  it('adding a reservation accepts the field names of DotMac (another IPAM), such as reservation_time for the duration', async () => {
    const { api } = await start();
    const path = `${NETWORKS}/default/reservations`;
    const reserve = (body: object) => api.post(path).send(body);
    const dotmac = { ip_address: '172.16.0.9', reserved_for: 'vm-1', reservation_time: 3600, priority: 5 };
    const reserved = await reserve({ ...dotmac, description: 'router' }).expect(201);
    const { range, vm_id, reason, expires_at } = reserved.body as Record<string, unknown>;
    assert.deepEqual(
      { range, vm_id, reason, expires_at },
      { range: '172.16.0.9', vm_id: 'vm-1', reason: 'router (priority 5)', expires_at: '2026-01-02T04:04:05.678Z' },
    );
    const ours = { range: '172.16.0.10', reason: 'a' };
    const hours = await reserve({ ...ours, ttl_hours: 1 }).expect(201);
    assert.equal((hours.body as { expires_at: string }).expires_at, '2026-01-02T04:04:05.678Z');
    for (const [name, value] of Object.entries({
      reservation_time: 0,
      ttl: 0,
      ttl_hours: 0,
      priority: 101,
      tags: ['a'],
      reserved_resource_id: 'a',
      reserved_resource_type: 'vm',
      reserved_until: '2027-01-01',
      end_time: '2027-01-01',
      start_time: '2027-01-01',
      valid_for: 60,
    })) {
      assertError(await reserve({ ...ours, range: '172.16.0.11', [name]: value }), 400, 'invalid_request', name);
    }
    const both = { ...ours, range: '172.16.0.11', ttl: 60, expires_at: '2027-01-01' };
    assertError(await reserve(both), 400, 'invalid_request', 'expires_at');
  });
});

describe("CloudPAM's names", () => {
  it('adding a network or container accepts the field names of CloudPAM (another IPAM), such as account_id', async () => {
    const { api } = await start();
    const body = { name: 'shop', account_id: 'aws:123456789012', tags: { team: 'web' }, source: 'imported' };
    const add = async (more: object) =>
      (
        await api
          .post(NETWORKS)
          .send({ ...body, ...more, status: 'active' })
          .expect(201)
      ).body as Record<string, unknown>;
    const vpc = await add({ cidr: '10.0.0.0/16', type: 'vpc' });
    const expected = { kind: 'container', account: 'aws:123456789012', labels: { team: 'web' } };
    assert.deepEqual({ ...vpc, ...expected, tags: ['type:vpc', 'source:imported'] }, vpc);
    const subnet = await add({ cidr: '10.0.0.0/24', name: 'a', type: 'subnet', parent_id: 7, tags: ['a'] });
    assert.deepEqual([subnet.kind, subnet.tags], ['network', ['a', 'type:subnet', 'source:imported']]);
    const change = api.patch(`${NETWORKS}/a`).send({ tags: { team: 'db' }, account_key: 'gcp:shop' });
    const { labels, tags, account } = (await change.expect(200)).body as Record<string, unknown>;
    assert.deepEqual([labels, tags, account], [{ team: 'db' }, subnet.tags, 'gcp:shop']);
    for (const tags of [{ 'a b': 'x' }, { a: 1 }, ['a b'], 'a']) {
      assertError(await api.post(NETWORKS).send({ cidr: '10.9.0.0/24', tags }), 400, 'invalid_request', 'tags');
    }
  });
});
