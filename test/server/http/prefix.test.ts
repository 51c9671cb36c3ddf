import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { nextOf } from '../../../src/client/response.ts';
import { createTestApp } from '../../support/app.ts';

const PREFIX = { 'X-Forwarded-Prefix': '/tools/ippool/' };

/** The links in the responses to a client that sends these headers. */
async function linksFor(headers: Readonly<Record<string, string>>) {
  const api = request((await createTestApp()).handler);
  const added = await api.post('/api/v1/networks').set(headers).send({ cidr: '10.1.0.0/24', name: 'web' });
  const listed = await api.get('/api/v1/networks?limit=1').set(headers);
  const root = await api.get('/').set(headers).expect(200);
  return {
    location: added.get('Location')?.replace(added.body.id, 'ID'),
    link: listed.get('Link')?.replace(/\?.*>/, '>') ?? '',
    openapi: root.body.links.openapi,
  };
}

describe('the links in responses', () => {
  const plain = {
    location: '/api/v1/networks/ID',
    link: '</api/v1/networks>; rel="next"',
    openapi: '/api/v1/openapi.json',
  };

  it('URLs in API responses have no path prefix if X-Forwarded-Prefix is absent or "/"', async () => {
    assert.deepEqual(await linksFor({}), plain);
    assert.deepEqual(await linksFor({ 'X-Forwarded-For': '192.0.2.1', 'X-Forwarded-Prefix': '/' }), plain);
  });

  it('URLs in API responses include the path prefix that a reverse proxy sends in X-Forwarded-Prefix', async () => {
    const { location, link, openapi } = await linksFor(PREFIX);
    assert.equal(location, '/tools/ippool/api/v1/networks/ID');
    assert.equal(openapi, '/tools/ippool/api/v1/openapi.json');
    const url = 'https://example.com/tools/ippool/api/v1/networks';
    assert.equal(new URL(/<(.*)>/.exec(link)![1]!, url).href, url);
    assert.equal(nextOf(link)?.pathname, '/api/v1/networks', 'our client appends it to the URL of the server');
  });

  it('the server ignores an X-Forwarded-Prefix header that is not a simple absolute path, such as "//example.com" or "/a/.."', async () => {
    const api = request((await createTestApp()).handler);
    const invalid = [
      'ippool',
      '//example.com',
      'https://example.com',
      '/\\example.com',
      '/a/..',
      '/a, /b',
      '/a>',
      '/1%',
    ];
    for (const prefix of [...invalid, '/a'.repeat(101)]) {
      const { body } = await api.get('/').set('X-Forwarded-Prefix', prefix);
      assert.equal(body.links.openapi, plain.openapi, prefix);
    }
  });
});

describe('GET /', () => {
  it('GET / names the service, and links to routes that exist', async () => {
    const api = request((await createTestApp()).handler);
    const { body } = await api.get('/').expect(200);
    assert.equal(body.name, 'ippool');
    for (const path of [body.links.health, body.links.networks, body.links.vms]) await api.get(path).expect(200);
    await api.post('/').expect(404);
  });
});
