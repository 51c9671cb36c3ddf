import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { describe, it } from 'node:test';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { createTestApp, NOW, type TestApp } from '../../../support/app.ts';
import { sized } from '../../../support/size.ts';

const ADMIN: Scope = { actor: 'root', requestId: 'r-1' };
const TENANT: Scope = { ...ADMIN, tenant: 'acme' };
const ACME = { name: 'acme', vrfs: [], networks: [['default', 0]], at: 0, actor: 'setup', request_id: 's-0' } as const;
/** In about 30 parts. */
const MANY = 60_000;

/** A site with a network for the tenant, another one, and many allocations in one of them. */
async function start(filled: 'default' | 'net_other', count = MANY): Promise<TestApp> {
  const app = await createTestApp({ cidr: '10.0.0.0/16' });
  const origin = { at: NOW, actor: 'setup', request_id: 's-1' };
  app.reducers.apply({ ...ACME, type: 'tenant_set' });
  const other = { network: 'net_other', cidr: '10.1.0.0/16', excluded: [], strategy: 'lowest' } as const;
  app.pool.apply({ type: 'network_added', ...other, ...origin });
  for (let n = 0; n < count; n++) {
    const ip = `10.${filled === 'default' ? 0 : 1}.${(n + 9) >> 8}.${(n + 9) & 255}`;
    const owner = { vm_id: `vm-${n}`, nic: '', allocated_by: 'hv-robot' };
    app.pool.apply({ type: 'ip_allocated', network: filled, ip, ...owner, ...origin });
  }
  return app;
}

/** The turns of the event loop that pass meanwhile. */
async function turnsOf(work: () => Promise<unknown>): Promise<number> {
  let turns = 0;
  let next = setImmediate(function count() {
    turns++;
    next = setImmediate(count);
  });
  await work();
  clearImmediate(next);
  return turns;
}

describe('search', () => {
  it("a tenant's search is not slowed down by the allocations of others", async () => {
    const full = await start('net_other');
    const bare = await start('net_other', 0);
    for (const text of ['nobody', 'vm-', 'hv-robot', '10.1.0.9']) {
      const [among, alone] = [full, bare].map(({ search }) => turnsOf(() => search.search(TENANT, text, 9)));
      assert.equal(await among, await alone, text);
    }
    assert.ok((await turnsOf(() => full.search.search(ADMIN, 'hv-robot', 9))) > 20, 'the records take turns');
  });

  it('searches let other requests run between their steps, however many searches there are', async () => {
    const { search } = await start('default');
    for (const scope of [ADMIN, TENANT]) {
      const one = await turnsOf(() => search.search(scope, 'hv-robot', 9));
      assert.ok(one > 14, String(one));
      const count = sized(2, 10);
      const all = await turnsOf(() =>
        Promise.all(Array.from({ length: count }, () => search.search(scope, 'hv-robot', 9))),
      );
      assert.ok(all >= 0.9 * count * one, `${all} turns for ${count} searches, and ${one} for one`);
    }
  });

  it('a text search of allocations does not match internal fields, such as the idempotency key, that no response contains', async () => {
    const { search, pool } = await start('default', 9);
    const lost = { vm_id: '', nic: '', key: 'key-secret', allocated_by: 'hv-robot', expires_at: NOW + 1e6 };
    const origin = { at: NOW, actor: 'setup', request_id: 's-2' };
    pool.apply({ type: 'ip_allocated', network: 'default', ip: '10.0.9.9', ...lost, ...origin });
    for (const scope of [ADMIN, TENANT]) {
      for (const text of ['hv-robot', 'key-secret', String(lost.expires_at), 'setup']) {
        assert.deepEqual((await search.search(scope, text, 9)).allocations, [], text);
      }
      assert.equal((await search.search(scope, 'VM-', 100)).allocations.length, 9);
    }
  });

  it('a text search does not fail if an allocation is released just before the search reads it', async () => {
    const { search, pool } = await start('default', 3000);
    for (let n = 0; n < 100; n++) {
      const cidr = `10.2.${n}.0/24`;
      const settings = { cidr, excluded: [], strategy: 'lowest', at: NOW, actor: 'setup', request_id: 's-3' } as const;
      pool.apply({ type: 'network_added', network: `net_${n}`, ...settings });
    }
    for (const scope of [ADMIN, TENANT]) {
      const pending = search.search(scope, 'vm-', 100);
      for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
      for (const { offset, vm_id } of [...(pool.find('default')?.allocations() ?? [])]) {
        const ip = `10.0.${offset >> 8n}.${offset & 255n}`;
        const origin = { at: NOW, actor: 'x', request_id: 's-4' };
        pool.apply({ type: 'ip_released', network: 'default', ip, vm_id, nic: '', allocated_at: NOW, ...origin });
      }
      assert.ok((await pending).allocations.length <= 100);
    }
  });

  it('a search stops when the client disconnects', async () => {
    const { search, handler } = await start('default');
    const original = search.search.bind(search);
    const server = createServer((request, response) => void handler(request, response)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const result = await new Promise<{ readonly of: Promise<unknown> }>((resolve) => {
      search.search = (...args) => {
        const of = original(...args);
        resolve({ of });
        client.destroy();
        return of;
      };
      client.write('GET /api/v1/search?q=hv-robot HTTP/1.1\r\nHost: localhost\r\n\r\n');
    });
    await assert.rejects(result.of, { code: 'invalid_request', message: /disconnected/ });
    server.close();
  });
});
