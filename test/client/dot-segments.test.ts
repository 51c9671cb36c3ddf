import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';

describe('an ID that a URL takes for a folder', () => {
  it('the API client refuses "." and ".." as IDs, because they would change the path of the request\'s URL', async () => {
    const sent: string[] = [];
    const client = new Client({
      server: 'http://ippool.test',
      fetch: async (url, { method }) => {
        sent.push(`${method} ${new URL(url).pathname}`);
        return Response.json({});
      },
    });
    const refusal = { code: 'invalid_request', message: /is not a valid ID or name/ };
    await assert.rejects(client.networks.unreserve('web', '..'), refusal);
    await assert.rejects(client.vms.get('.'), refusal);
    await assert.rejects(client.vms.config('..', 'env'), refusal);
    await client.vms.get('a/../%2e');
    assert.deepEqual(sent, ['GET /api/v1/vms/a%2F..%2F%252e']);
  });
});
