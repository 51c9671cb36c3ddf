import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createTestApp, NOW } from '../../../support/app.ts';
import { serve } from '../serve-handler.ts';

const COUNT = 250;

describe('a list of many networks', () => {
  for (const [path, member] of [
    ['/networks', 'id'],
    ['/report', 'network_id'],
  ] as const) {
    it(`a long list of networks is sent in chunks, in order of creation: ${path}`, async (t) => {
      const { handler, pool } = await createTestApp();
      const rest = { excluded: [], strategy: 'lowest', at: NOW, actor: 'test', request_id: 'r' } as const;
      const ids = Array.from({ length: COUNT }, (_, n) => `net-${n}`);
      for (const [n, network] of ids.entries()) {
        pool.apply({ type: 'network_added', network, cidr: `10.0.${COUNT - n}.0/24`, ...rest });
      }
      const { url } = await serve(t, handler);
      const response = await fetch(`${url}/api/v1${path}`);
      assert.equal(response.headers.get('Transfer-Encoding'), 'chunked');
      const rows = (await response.json()) as Record<string, string>[];
      assert.deepEqual(
        rows.map((row) => row[member]),
        ['default', ...ids],
      );
    });
  }
});
