import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { LIMIT_MS } from '../../support/limit.ts';
import { etcdBinary } from '../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { startServer } from '../../support/server.ts';

/** A node has answered with 503. The request may have had its effect nevertheless. */
class Busy extends Error {}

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
    if (response.status === 503) throw new Busy(await response.text());
    return response.ok && method !== 'DELETE' ? response.json() : response.status;
  };
  const ids = async () => {
    const pages = await Promise.all(['prefixes', 'ip-ranges', 'ip-addresses'].map((kind) => call('GET', `/${kind}/`)));
    return pages.map(({ results }) => results.map(({ id }) => id));
  };
  return { server, call, ids };
}

async function fill({ call }: Awaited<ReturnType<typeof start>>, prefix = 'fd00:9') {
  await call('POST', '/prefixes/', { prefix: `${prefix}::/64` });
  const range = await call('POST', '/ip-ranges/', {
    start_address: `${prefix}::1:0:0:1`,
    end_address: `${prefix}::2:0:0:0`,
  });
  return call('POST', `/ip-ranges/${range.id}/available-ips/`, {});
}

/** Runs steps that are not safe to repeat. If the cluster is too busy for one, they begin again in another prefix. */
async function inNewPrefix(steps: (prefix: string) => Promise<void>): Promise<void> {
  for (let attempt = 1, end = Date.now() + LIMIT_MS; ; attempt++) {
    try {
      return await steps(`fd00:${attempt}`);
    } catch (error) {
      if (!(error instanceof Busy) || Date.now() > end) throw error;
    }
  }
}

describe('the NetBox API in the server', () => {
  it('exists only with --netbox, and has the same IDs after a restart', async (t) => {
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

  it('has the same IDs on every node', { skip: missingProgram(etcdBinary) }, async (t) => {
    const etcd = await startEtcd();
    t.after(() => etcd.stop());
    const flags = ['--etcd', etcd.endpoints.join(','), '--netbox'];
    const [a, b] = [await start(t, ...flags, '--node-id', 'a'), await start(t, ...flags, '--node-id', 'b')];
    await inNewPrefix(async (prefix) => {
      const { id, address } = await fill(a, prefix);
      assert.equal((await b.call('PATCH', `/ip-addresses/${id}/`, { dns_name: 'web' })).address, address);
      assert.deepEqual(await b.ids(), await a.ids());

      assert.equal(await b.call('DELETE', `/ip-addresses/${id}/`), 204);
      const next = await a.call('POST', '/ip-addresses/', { address });
      assert.equal(await b.call('DELETE', `/ip-addresses/${id}/`), 404);
      assert.equal((await b.call('GET', `/ip-addresses/${next.id}/`)).address, address);
    });
  });
});
