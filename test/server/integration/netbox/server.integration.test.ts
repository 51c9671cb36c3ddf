import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { etcdBinary } from '../../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../../support/programs/etcd.ts';
import { missingProgram } from '../../../support/programs/tools.ts';
import { startServer } from '../../../support/server.ts';

async function start(t: TestContext, ...args: string[]) {
  const server = await startServer({ args });
  t.after(() => server.kill('SIGKILL'));
  const call = async (method: string, path: string, body?: object) => {
    const headers = { 'Content-Type': 'application/json' };
    const response = await fetch(`${server.url}/netbox/api/ipam${path}`, {
      method,
      headers,
      body: JSON.stringify(body),
    });
    return response.ok && method !== 'DELETE' ? response.json() : response.status;
  };
  const ids = async () => {
    const pages = await Promise.all(['prefixes', 'ip-ranges', 'ip-addresses'].map((kind) => call('GET', `/${kind}/`)));
    return pages.map(({ results }) => results.map(({ id }) => id));
  };
  return { server, call, ids };
}

async function fill({ call }: Awaited<ReturnType<typeof start>>) {
  await call('POST', '/prefixes/', { prefix: 'fd00:9::/64' });
  const range = await call('POST', '/ip-ranges/', { start_address: 'fd00:9::1:0:0:1', end_address: 'fd00:9::2:0:0:0' });
  return call('POST', `/ip-ranges/${range.id}/available-ips/`, {});
}

describe('the NetBox API in the server', () => {
  it('the NetBox API exists only with --netbox, and has the same IDs after a restart', async (t) => {
    const data = mkdtempSync(join(tmpdir(), 'ippool-netbox-'));
    t.after(() => rmSync(data, { recursive: true }));
    const first = await start(t, '--data', data, '--netbox');
    await fill(first);
    const before = await first.ids();
    assert.deepEqual(
      before.map(({ length }) => length),
      [2, 1, 2],
    );
    await first.server.stop();

    const without = await start(t, '--data', data);
    assert.equal(await without.call('GET', '/prefixes/'), 404);
    await without.server.stop();
    assert.deepEqual(await (await start(t, '--data', data, '--netbox')).ids(), before);
  });

  it(
    'the NetBox API returns the same object IDs on every node of an etcd cluster',
    { skip: missingProgram(etcdBinary) },
    async (t) => {
      const etcd = await startEtcd();
      t.after(() => etcd.stop());
      const flags = ['--etcd', etcd.endpoints.join(','), '--netbox'];
      const a = await start(t, ...flags, '--node-id', 'a');
      const b = await start(t, ...flags, '--node-id', 'b');
      const { id, address } = await fill(a);
      assert.equal((await b.call('PATCH', `/ip-addresses/${id}/`, { dns_name: 'web' })).address, address);
      assert.deepEqual(await b.ids(), await a.ids());

      assert.equal(await b.call('DELETE', `/ip-addresses/${id}/`), 204);
      const next = await a.call('POST', '/ip-addresses/', { address });
      assert.equal(await b.call('DELETE', `/ip-addresses/${id}/`), 404);
      assert.equal((await b.call('GET', `/ip-addresses/${next.id}/`)).address, address);
    },
  );
});
