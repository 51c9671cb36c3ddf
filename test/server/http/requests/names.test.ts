import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import type { Operation } from '../../../../src/api/operations/operation.ts';
import { memberRule, parameterRule } from '../../../../src/api/unknown-names/names.ts';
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
    [ALLOCATE, { vm_id: 'a', subnet: '10.0.0.0/24' }, 'subnet', 'network'],
    [ALLOCATE, { vm_id: 'a', mac_address: 'auto' }, 'mac_address', 'mac'],
    [NETWORKS, { cidr: '10.0.0.0/24', exclusions: ['10.0.0.9'] }, 'exclusions', 'excluded'],
    [NETWORKS, { cidr: '10.0.0.0/24', ntp_server: '10.0.0.1' }, 'ntp_server', 'ntp_servers'],
    ['/api/v1/reconcile', { live: ['a'], node: 'hv1' }, 'node', 'host'],
    ['/api/v1/reconcile', { live: ['a'], grace: 3600 }, 'grace', 'grace_seconds'],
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

  it('the error lists the known names only if they are few', async () => {
    const { api } = await start();
    const errorOf = async (path: string) => (await api.post(path).send({ flavour: 'a' }).expect(400)).body.error;
    assert.match(await errorOf('/api/v1/tenants'), /^flavour is unknown: the known names are name, vrfs, /);
    assert.equal(
      await errorOf(NETWORKS),
      'flavour is unknown: remove it, or look up the known names in /api/v1/openapi.json',
    );
  });

  it('a list or delete request with an unknown filter, such as a misspelled ?network_id=, is refused instead of running unfiltered', async () => {
    const { api, pool } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'a' }).expect(201);
    const [allocation] = (await api.get(ALLOCATIONS)).body as [{ id: string }];
    for (const name of ['netwrok_id', 'tenant_id', 'filter']) {
      for (const path of [ALLOCATIONS, '/api/v1/ip/allocations', NETWORKS, '/api/v1/audit', '/api/v1/history']) {
        assertError(await api.get(`${path}?${name}=a`), 400, 'invalid_request', name);
      }
    }
    assertError(await api.delete('/api/v1/ip/release/a?iface=eth1'), 400, 'invalid_request', 'iface');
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
    await api.delete('/api/v1/ip/release/a').send({ vm_id: 'a' }).expect(200);
  });

  it('a release refuses an unknown condition in its URL or body, and releases nothing', async () => {
    const { api, pool } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'a', host: 'hv1' }).expect(201);
    const path = '/api/v1/ip/release/a';
    for (const request of [api.delete(`${path}?hypervisor=hv2`), api.delete(path).send({ hypervisor: 'hv2' })]) {
      assert.equal(assertError(await request, 400, 'invalid_request', 'hypervisor').suggestion, 'host');
    }
    for (const name of ['force', 'instance', 'reason']) {
      assertError(await api.delete(`${path}?${name}=true`), 400, 'invalid_request', name);
    }
    assertError(await api.delete(path).send({ vm_id: 'b' }), 400, 'invalid_request', 'vm_id');
    assertError(await api.delete(path).set('If-Match', '"7"'), 400, 'invalid_request', 'If-Match');
    assert.equal(pool.network('default').count, 1);
  });

  it('a release refuses a body that may have conditions but cannot be read, and releases nothing', async () => {
    const { api, pool } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'a', host: 'hv1' }).expect(201);
    const release = (body: string) => api.delete('/api/v1/ip/release/a').type('json').send(body);
    for (const body of [
      '{"host":"hv2",}',
      '{host:hv2}',
      ' host=hv2',
      '%7B%7D',
      `{"host":"hv2"}${' '.repeat(65_536)}`,
    ]) {
      assertError(await release(body), 400, 'invalid_request', 'body');
    }
    await release('dry_run').expect(400);
    assertError(await api.delete('/api/v1/ip/release/a').field('host', 'hv2'), 400, 'invalid_request', 'body');
    assert.equal(pool.network('default').count, 1);

    await api.get(ALLOCATIONS).type('json').send('{').expect(200);
    await release('null').expect(200);
  });

  it(`POST ${ALLOCATE} refuses a field of the long call, such as nic, and names that call`, async () => {
    const { api, pool } = await start();
    for (const [name, value] of Object.entries({ nic: 'eth1', ttl: 60, tags: ['a'] })) {
      const response = await api.post(ALLOCATE).send({ vm_id: 'a', [name]: value });
      assertError(response, 400, 'invalid_request', name);
      assert.match(response.body.error, /use POST \/api\/v1\/allocations/);
    }
    assert.equal(pool.network('default').count, 0);
  });

  it('every operation refuses an unknown field, and all but the probes refuse an unknown query parameter', () => {
    const lenient: string[] = [];
    for (const [id, operation] of Object.entries<Operation>(OPERATIONS_BY_ID)) {
      const refusal = { code: 'invalid_request', details: { field: 'flavour' } };
      if (operation.body && !operation.bodyType) {
        assert.throws(() => memberRule(id, operation)({ flavour: 'a' }), refusal, id);
      }
      if (operation.acceptsAnyQuery) lenient.push(id.replace('GET ', ''));
      else assert.throws(() => parameterRule(id, operation)('flavour', {}), refusal, id);
    }
    assert.deepEqual(lenient.sort(), [
      '/api/v1/health',
      '/api/v1/openapi.json',
      '/healthz',
      '/livez',
      '/metrics',
      '/readyz',
    ]);
  });

  it("a read accepts a cache buster, a probe accepts any parameter, and Terraform's GET may have a body", async () => {
    const { api } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'a' }).expect(201);
    for (const request of [
      api.get(`${ALLOCATIONS}?_=1767323045`),
      api.get('/api/v1/vms?_=1767323045'),
      api.get('/readyz?verbose'),
      api.get('/livez?vrf=blue'),
      api.get('/api/v1/vms/a').send({ name: 'eth0', networks: ['default'] }),
    ]) {
      assert.equal((await request.expect(200)).get('Warning'), undefined);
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

  it('the unknown names in the rows of an import are ignored with a warning', async () => {
    const { api } = await start();
    const networks = [{ cidr: '10.1.0.0/24', ntp_server: 'a', expires_at: '2030-01-01' }];
    const allocations = [{ ip: '10.1.0.9', vm_id: 'a', color: 'red', primary: 'no' }];
    const { body } = await api.post('/api/v1/import').send({ networks, allocations }).expect(200);
    assert.deepEqual(
      [body.allocations, body.warnings],
      [1, ['Unknown names are ignored: expires_at, ntp_server (did you mean ntp_servers?), primary, color']],
    );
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
});

describe('a malformed value', () => {
  const cases: [path: string, body: object, field: string][] = [
    [NETWORKS, { cidr: '10.1.0.0/24', ntp_servers: ['pool.ntp.org'] }, 'ntp_servers'],
    [NETWORKS, { cidr: '10.1.0.0/24', subnet_length: '30' }, 'subnet_length'],
    [ALLOCATIONS, { network: 'default', ptr: true }, 'ptr'],
    [`${ALLOCATIONS}/bulk`, { requests: [{ network: 'default', aliases: 'www' }] }, 'requests[0].aliases'],
    [ALLOCATE, { vm_id: 'a', take_over: 'false' }, 'take_over'],
    ['/api/v1/reconcile', { live: ['a'], allow_empty: 'maybe' }, 'allow_empty'],
  ];
  for (const [path, body, field] of cases) {
    it(`POST ${path} refuses a malformed ${field}, and changes nothing`, async () => {
      const { api, pool } = await start();
      assertError(await api.post(path).send(body), 400, 'invalid_request', field);
      assert.deepEqual([[...pool.networks].length, pool.network('default').count], [1, 0]);
    });
  }
});

describe('a response that is sent back', () => {
  for (const query of ['', '?names=dotmac']) {
    it(`the API accepts its response to GET${query} for a network, in a change and to add it again`, async () => {
      const { api } = await start();
      const request = { cidr: '10.0.0.0/24', name: 'vms', pools: [{ name: 'a', range: '10.0.0.8/29' }] };
      await api.post(NETWORKS).send(request).expect(201);
      const { body } = await api.get(`${NETWORKS}/vms${query}`);
      const listed = (await api.get(`${NETWORKS}?tree=true&stats=true&within=10.0.0.0/8`)).body[0];

      for (const network of [body, listed]) {
        const changed = await api.patch(`${NETWORKS}/vms`).send({ ...network, description: 'lab' });
        assert.deepEqual([changed.status, changed.body.description], [200, 'lab'], changed.text);
        await api.delete(`${NETWORKS}/vms`).expect(204);
        const added = await api.post(NETWORKS).send(network);
        assert.deepEqual([added.status, added.body.warnings], [201, undefined], added.text);
      }
    });

    it(`the API accepts its response to GET${query} for an allocation, in every call that takes one`, async () => {
      const { api } = await start();
      const { id } = (await api.post(ALLOCATIONS).send({ network: 'default', vm_id: 'a', ttl: 60 })).body;
      const { body } = await api.get(`${ALLOCATIONS}/${id}${query}`);
      await api.patch(`${ALLOCATIONS}/${id}`).send(body).expect(200);
      await api.post(`${ALLOCATIONS}/${id}/renew`).send(body).expect(200);
      const { lease_time: _, ...again } = body; // a request has either a duration or an end
      await api.post(ALLOCATIONS).send(again).expect(200);
      await api
        .post(`${ALLOCATIONS}/bulk`)
        .send({ requests: [again] })
        .expect(200, /"existing":1/);
    });
  }

  it("the API accepts a reservation with DotMac's names, to add it again", async () => {
    const { api } = await start();
    const path = `${NETWORKS}/default/reservations`;
    const { body } = await api.post(path).send({ ip_address: '172.16.0.9', description: 'router' }).expect(201);
    await api.delete(`${path}/${body.id}`).expect(204);
    const { reservation_time: _, ...again } = body; // null, which no request may use for "forever"
    await api.post(path).send(again).expect(201);
  });

  it('the short call accepts its own response, also one with several addresses', async () => {
    const { api } = await start();
    await api.post(NETWORKS).send({ cidr: '10.0.0.0/24', name: 'p2p', subnet_length: 30, dns_servers: ['10.9.9.9'] });
    const allocation = (await api.post(ALLOCATE).send({ vm_id: 'a', network: 'p2p' })).body as object;
    await api.post(ALLOCATE).send(allocation).expect(200, allocation);
    const dual = (await api.post(ALLOCATE).send({ vm_id: 'a', networks: ['p2p', 'default'] })).body as object;
    await api.post(ALLOCATE).send(dual).expect(200);
  });

  it('a name that no response has is refused in a response too, and so is a read-only field on its own', async () => {
    const { api } = await start();
    const allocation = (await api.post(ALLOCATE).send({ vm_id: 'a' })).body as object;
    assertError(await api.post(ALLOCATE).send({ ...allocation, nic: 'eth1' }), 400, 'invalid_request', 'nic');
    const request = { network: 'default', gateway: '172.16.0.9' };
    assertError(await api.post(ALLOCATIONS).send(request), 400, 'invalid_request', 'gateway');
  });

  it('a changed setting that the call cannot apply causes a warning', async () => {
    const { api } = await start();
    const { body } = await api.post(ALLOCATIONS).send({ network: 'default', vm_id: 'a', host: 'hv1' });
    const changed = await api.patch(`${ALLOCATIONS}/${body.id}`).send({ ...body, host: 'hv2' });
    assert.deepEqual([changed.body.host, changed.body.warnings], ['hv1', ['Unknown names are ignored: host']]);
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
    const dotmac = {
      tenant_id: 'acme',
      network_id: 'default',
      custom_fields: {},
      ip_address: '172.16.0.9',
      reserved_for: 'vm-1',
      reservation_time: 3600,
      priority: 5,
    };
    const reserved = await reserve({ ...dotmac, description: 'router' }).expect(201);
    const { range, vm_id, reason, expires_at } = reserved.body as Record<string, unknown>;
    assert.deepEqual(
      { range, vm_id, reason, expires_at },
      { range: '172.16.0.9', vm_id: 'vm-1', reason: 'router (priority 5)', expires_at: '2026-01-02T04:04:05.678Z' },
    );
    const ours = { range: '172.16.0.10', reason: 'a' };
    const hours = await reserve({ ...ours, ttl_hours: 1 }).expect(400);
    assert.equal((hours.body as { error: string }).error, 'ttl_hours is unknown in this call: send ttl, in seconds');
    for (const [name, value] of Object.entries({
      reservation_time: 0,
      ttl: 0,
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
