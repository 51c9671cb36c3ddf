import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { assertError } from '../../../support/error-response.ts';
import { createTestApp } from '../../../support/app.ts';

// A web page in a browser on the hypervisor can reach 127.0.0.1. It must not allocate or release addresses.

const FOREIGN: readonly [what: string, headers: Record<string, string>, field: string][] = [
  ['a page of another site', { 'Sec-Fetch-Site': 'cross-site' }, 'Sec-Fetch-Site'],
  ['a page of a sibling host', { 'Sec-Fetch-Site': 'same-site' }, 'Sec-Fetch-Site'],
  ['a page of another origin', { Origin: 'http://evil.example' }, 'Origin'],
  ['a page on another port', { Origin: 'http://127.0.0.1:9999', Host: '127.0.0.1:8080' }, 'Origin'],
  ['a sandboxed page or file', { Origin: 'null' }, 'Origin'],
  ['a malformed origin', { Origin: 'x' }, 'Origin'],
  ['a DNS-rebound host name', { Host: 'evil.example' }, 'Host'],
  ['a DNS-rebound name with its own origin', { Host: 'evil.example:8080', Origin: 'http://evil.example:8080' }, 'Host'],
  ['a host name that ends in a dot', { Host: 'evil.example.' }, 'Host'],
  ['a host name that imitates Docker', { Host: 'host.docker.internal.evil.example' }, 'Host'],
  ['a lookalike of our host name', { Host: 'localhost.evil.example' }, 'Host'],
  ['a host name that embeds an address', { Host: '127.0.0.1.evil.example' }, 'Host'],
  ['a host name that embeds a Kubernetes name', { Host: 'ippool.svc.evil.example' }, 'Host'],
  ['a host name with a Kubernetes-like ending', { Host: 'evilsvc.example' }, 'Host'],
];

const OWN: readonly Record<string, string>[] = [
  {},
  { Host: '127.0.0.1:8080' },
  { Host: '10.1.2.3' },
  { Host: '[::1]:8080' },
  { Host: '[fd00::1]' },
  { Host: 'localhost:8080' },
  { Host: 'a.localhost' },
  { Host: 'hypervisor-7' },
  { Host: 'host.docker.internal:8080' },
  { Host: 'host.containers.internal:8080' },
  { Host: 'IPPOOL.example:8080' },
  { Host: 'ippool.example.' },
  { Host: 'ippool.default.svc' },
  { Host: 'ippool.default.svc.cluster.local.:8080' },
  { Host: '' }, // what Docker sends over a unix socket
  { Host: '127.0.0.1:8080', Origin: 'http://127.0.0.1:8080', 'Sec-Fetch-Site': 'same-origin' },
  { 'Sec-Fetch-Site': 'none' },
];

async function start() {
  const app = await createTestApp({ allowedHosts: ['ippool.example', '.svc', '.cluster.local'] });
  const api = request(app.handler);
  await api.post('/api/v1/ip/allocate').send({ vm_id: 'held' }).expect(201);
  return { api, pool: app.pool };
}

describe('a change that is requested by', () => {
  for (const [what, headers, field] of FOREIGN) {
    it(`the server's cross-site protection refuses a write request from ${what}, and nothing changes`, async () => {
      const { api, pool } = await start();
      const changes = [
        api.post('/api/v1/ip/allocate').send({ vm_id: 'vm-1' }),
        api.delete('/api/v1/ip/release/held'),
        api.delete('/api/v1/ip/release-by-ip/172.16.0.2'),
      ];
      for (const change of changes) assertError(await change.set(headers), 403, 'foreign_origin', field);
      const held = [...pool.network('default').allocations()].map(({ vm_id }) => vm_id);
      assert.deepEqual(held, ['held']);
    });
  }

  for (const headers of OWN) {
    it(`the server's cross-site protection accepts a write request with the headers ${JSON.stringify(headers)}`, async () => {
      const { api } = await start();
      await api.post('/api/v1/ip/allocate').set(headers).send({ vm_id: 'vm-1' }).expect(201);
      await api.delete('/api/v1/ip/release/vm-1').set(headers).expect(200);
    });
  }
});

describe('a read', () => {
  for (const [what, headers, field] of FOREIGN) {
    it(`the server's cross-site protection refuses a GET request from ${what}`, async () => {
      const { api } = await start();
      for (const path of ['/api/v1/ip/stats', '/api/v1/ip/held', '/api/v1/allocations', '/livez']) {
        assertError(await api.get(path).set(headers), 403, 'foreign_origin', field);
      }
    });
  }

  it("a user can follow another site's link to an API URL, but that site cannot read the response or show it in a frame", async () => {
    const { api } = await start();
    const link = { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'navigate', 'Sec-Fetch-Dest': 'document' };
    const response = await api.get('/api/v1/ip/held').set(link).expect(200);
    assert.equal(response.get('Access-Control-Allow-Origin'), undefined);
    assert.equal(response.get('Cross-Origin-Opener-Policy'), 'same-origin');
    assertError(await api.delete('/api/v1/ip/release/held').set(link), 403, 'foreign_origin', 'Sec-Fetch-Site');
    const framed = { ...link, 'Sec-Fetch-Dest': 'iframe' };
    assertError(await api.get('/api/v1/ip/held').set(framed), 403, 'foreign_origin', 'Sec-Fetch-Site');
  });

  it('when the server refuses a GET because of an unknown Host header, the error suggests --allow-host with that name', async () => {
    const { api } = await start();
    const refused = await api.get('/readyz?verbose').set('Host', 'ipam.example.net:8080');
    assertError(refused, 403, 'foreign_origin', 'Host');
    assert.match(refused.text, /--allow-host ipam\.example\.net"/);
    await api.get('/readyz').set('Host', 'ippool.default.svc').expect(200);
  });

  it('a WebSocket or an event stream from another origin is refused before it is opened', async () => {
    const { api } = await start();
    const stream = { Origin: 'http://evil.example', Accept: 'text/event-stream' };
    const socket = { Origin: 'http://evil.example', Connection: 'Upgrade', Upgrade: 'websocket' };
    for (const headers of [stream, socket]) {
      assertError(await api.get('/api/v1/allocations').set(headers), 403, 'foreign_origin', 'Origin');
    }
  });
});

describe('every response', () => {
  it('the headers of every response forbid scripts, frames, and use by other sites', async () => {
    const { api } = await start();
    for (const path of ['/livez', '/api/v1/ip/held', '/api/v1/ip/nobody', '/api/v1/networks', '/nowhere']) {
      const response = await api.get(path);
      const policy = "default-src 'none';base-uri 'none';form-action 'none';frame-ancestors 'none'";
      assert.equal(response.get('Content-Security-Policy'), policy);
      assert.equal(response.get('X-Content-Type-Options'), 'nosniff');
      assert.equal(response.get('Cross-Origin-Resource-Policy'), 'same-origin');
      assert.equal(response.get('X-Frame-Options'), 'DENY');
      assert.equal(response.get('Referrer-Policy'), 'no-referrer');
      assert.equal(response.get('Strict-Transport-Security'), undefined);
    }
  });
});

describe('pages of an origin that --allow-origin names', () => {
  const own = { Origin: 'https://console.example', 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'cors' };
  const preflight = { 'Access-Control-Request-Method': 'POST', 'Access-Control-Request-Headers': 'content-type' };

  it('an origin in --allow-origin may send requests and read responses, including errors', async () => {
    const { handler } = await createTestApp({ allowedOrigins: [own.Origin] });
    const api = request(handler);
    const asked = await api
      .options('/api/v1/ip/allocate')
      .set({ ...own, ...preflight })
      .expect(204);
    assert.equal(asked.get('Access-Control-Allow-Origin'), own.Origin);
    assert.equal(asked.get('Access-Control-Allow-Headers'), 'content-type');
    assert.equal(asked.get('Access-Control-Allow-Credentials'), undefined);
    const responses = [
      await api.post('/api/v1/ip/allocate').set(own).send({ vm_id: 'vm-1' }).expect(201),
      await api.get('/api/v1/ip/vm-1').set(own).expect(200),
      await api.get('/api/v1/ip/vm-2').set(own).expect(404),
    ];
    for (const response of responses) {
      assert.equal(response.get('Access-Control-Allow-Origin'), own.Origin);
      assert.match(response.get('Access-Control-Expose-Headers') ?? '', /ETag/);
    }
  });

  it('origins that --allow-origin does not list get no cross-origin access', async () => {
    const { handler } = await createTestApp({ allowedOrigins: [own.Origin] });
    const api = request(handler);
    for (const Origin of [
      'https://evil.example',
      'https://console.example.evil.example',
      'http://console.example',
      'null',
    ]) {
      const headers = { ...own, Origin };
      const asked = await api.options('/api/v1/ip/allocate').set({ ...headers, ...preflight });
      assertError(asked, 403, 'foreign_origin', 'Sec-Fetch-Site');
      const refused = await api.post('/api/v1/ip/allocate').set(headers).send({ vm_id: 'vm-1' });
      assertError(refused, 403, 'foreign_origin', 'Sec-Fetch-Site');
      for (const { headers: sent } of [asked, refused]) assert.equal('access-control-allow-origin' in sent, false);
    }
  });
});
