import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { address, startDriftSite, subnet } from '../features/clouds/service/drift/site.ts';

it('the API client resolves 1,100 drift findings in two requests, and adds up the results without counting any twice', async (t) => {
  const site = await startDriftSite({ cidr: '10.0.0.0/16' });
  const addresses = Array.from({ length: 1100 }, (_, nth) => address(`10.0.${1 + (nth >> 8)}.${nth & 255}`));
  await site.see([subnet('refused', '127.0.0.0/24'), ...addresses]);
  let requests = 0;
  const server = createServer((request, response) => void (requests++, site.handler(request, response)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const { drift } = new Client({ server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  const { applied, failed, remaining, results } = await drift.remedy({ remedy: 'import', dry_run: false });
  assert.deepEqual([requests, applied, failed, remaining, results.length], [2, 1100, 1, 0, 1101]);
});
