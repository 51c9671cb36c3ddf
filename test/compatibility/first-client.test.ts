import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { createTestApp } from '../support/app.ts';

/** What `ippool audit` and `Client.audit` of release 8af07f0 send. */
const HEADERS = { Accept: 'application/json', 'X-Actor': 'ops', 'User-Agent': 'node' };

describe('the details of an audit entry', () => {
  const cases = [
    ['the API client of an early release (8af07f0)', '?limit=100', {}, 'object'],
    ['a client that asks for text', '?limit=100&details=text', {}, 'string'],
    ['a client of go-ipam', '?limit=100', { 'User-Agent': 'Go-http-client/1.1' }, 'string'],
    ['a script that sends Accept: */*', '?limit=100', { Accept: '*/*' }, 'string'],
    ['a script that sends no X-Actor header', '?limit=100', { 'X-Actor': undefined }, 'string'],
    ['a script that sends no limit parameter', '', {}, 'string'],
  ] as const;
  for (const [who, query, changes, type] of cases) {
    it(`GET /audit returns the details of an entry as the JSON type ${type} for ${who}`, async () => {
      const { handler } = await createTestApp();
      await request(handler).post('/api/v1/ip/allocate').send({ vm_id: 'vm-1' }).expect(201);
      const headers = Object.entries({ ...HEADERS, ...changes }).filter(([, value]) => value !== undefined);
      const response = await request(handler).get(`/api/v1/audit${query}`).set(Object.fromEntries(headers)).expect(200);
      assert.equal(typeof (response.body as { details: unknown }[])[0]?.details, type);
    });
  }
});
