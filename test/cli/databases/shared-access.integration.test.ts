import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { LIMIT_MS } from '../../support/limit.ts';
import { type OidcSite, startProvider } from '../../support/oidc.ts';
import { type Server, startServer } from '../../support/server.ts';
import { until } from '../../support/until.ts';
import { ETCD, POSTGRES } from './shared-databases.ts';
import { exposedNode } from './shared-exposure.ts';
import { sessionHeaders } from '../../support/session.ts';

type Node = 'a' | 'b';
type Body = Readonly<Record<string, string>>;

// What one node allows follows from what was changed on the other one. Two nodes for all tests of a database.
for (const { name, skip, start } of [ETCD, POSTGRES]) {
  describe(`access to two nodes with --${name}`, { skip }, () => {
    let provider: OidcSite;
    let stop: () => unknown = () => undefined;
    let flags: (place: number) => string[];
    const servers = new Map<Node, Server>();
    const secrets = new Map<string, string>();

    before(async () => {
      const [database, oidc] = await Promise.all([start(), startProvider('http://127.0.0.1:1/login/callback')]);
      ({ flags, stop } = database);
      provider = oidc;
      const signIn = [
        '--oidc-issuer',
        oidc.issuer,
        '--oidc-audience',
        oidc.audience,
        '--oidc-client-id',
        oidc.clientId,
      ];
      const more = ['--public-url', 'http://127.0.0.1:1', '--network', '10.1.0.0/16', '--limits', 'shared', ...signIn];
      const env = { IPPOOL_OIDC_CLIENT_SECRET: oidc.clientSecret };
      const startNode = async (node: Node) => {
        servers.set(node, await startServer({ args: [...database.flags(200), '--node-id', node, ...more], env }));
      };
      await Promise.all([startNode('a'), startNode('b')]);
      secrets.set('person', await oidc.accessToken({ roles: 'admin' }));
      for (const node of servers.keys()) {
        // each has to find the provider
        await until(async () => (await send(node, 'person', 'GET', 'networks')).status === 200);
      }
      await create('a', 'root', 'admin', {}, 'person');
      for (const tenant of ['red', 'blue']) {
        await send('a', 'root', 'POST', 'tenants', { name: tenant, vrfs: [tenant] });
        await create('b', tenant, 'operator', { tenant });
      }
    });
    after(async () => {
      await Promise.all([...servers.values()].map((server) => server.kill('SIGKILL')));
      provider.stop();
      await stop();
    });

    const headersOf = (caller: string) => ({ Authorization: `Bearer ${secrets.get(caller) ?? ''}` });
    const open = (node: Node, path: string, init: RequestInit) => fetch(new URL(path, servers.get(node)?.url), init);
    async function send(node: Node, caller: string, method: string, path: string, sent?: object) {
      const headers = { 'Content-Type': 'application/json', ...headersOf(caller) };
      const response = await open(node, `/api/v1/${path}`, {
        method,
        headers,
        ...(sent && { body: JSON.stringify(sent) }),
      });
      const text = await response.text();
      return { status: response.status, text, body: (text === '' ? {} : JSON.parse(text)) as Body };
    }
    async function create(node: Node, token: string, role: string, more: object = {}, caller = 'root') {
      const { status, body, text } = await send(node, caller, 'POST', 'tokens', { name: token, role, ...more });
      assert.equal(status, 201, text);
      secrets.set(token, body.secret ?? '');
    }

    exposedNode(() => flags(201));

    it('nodes that share a database show a tenant nothing of other tenants', async () => {
      const ids: string[] = [];
      for (const tenant of ['red', 'blue']) {
        const network = { cidr: '10.9.0.0/24', vrf: tenant, name: `net-of-${tenant}` };
        assert.equal((await send('a', tenant, 'POST', 'networks', network)).status, 201);
        const vm = { network: network.name, vm_id: `vm-of-${tenant}` };
        const { status, body, text } = await send('b', tenant, 'POST', 'allocations', vm);
        assert.equal(status, 201, text);
        ids.push(body.id ?? '');
      }
      for (const node of ['a', 'b'] as const) {
        for (const path of [
          'networks',
          'allocations',
          'audit',
          'events',
          'export',
          'history?vm_id=vm-of-red',
          'search?q=10.',
          'summary',
          'usage?by=vrf',
          'check',
          'verify',
          'recommendations',
          'report',
        ]) {
          const { status, text } = await send(node, 'blue', 'GET', path);
          assert.equal(status, 200, text);
          assert.doesNotMatch(text, /of-red|"red"/, path);
        }
        assert.match((await send(node, 'blue', 'GET', 'audit')).text, /vm-of-blue/);
        for (const path of ['networks/net-of-red', `allocations/${ids[0] ?? ''}`]) {
          assert.equal((await send(node, 'blue', 'GET', path)).status, 404, path);
          assert.equal((await send(node, 'red', 'GET', path)).status, 200, path);
        }
      }
    });

    it("nodes that share a database permit only what the caller's role allows", async () => {
      const roles = { viewer: [200, 403, 403, 403], allocator: [200, 201, 403, 403], auditor: [403, 403, 403, 200] };
      for (const [role, expected] of Object.entries(roles)) {
        await create('a', role, role);
        const found = [
          await send('b', role, 'GET', 'networks'),
          await send('b', role, 'POST', 'allocations', { network: 'default', vm_id: role }),
          await send('b', role, 'POST', 'networks', { cidr: '10.2.0.0/16' }),
          await send('b', role, 'GET', 'audit'),
        ];
        assert.deepEqual(
          found.map(({ status }) => status),
          expected,
          role,
        );
      }
    });

    it("a hypervisor's token sees and releases only that hypervisor's allocations, also through another cluster node", async () => {
      for (const host of ['host-1', 'host-2']) {
        await create('a', host, 'allocator', { own: true });
        assert.equal(
          (await send('a', host, 'POST', 'allocations', { network: 'default', vm_id: `vm-${host}` })).status,
          201,
        );
      }
      const { text } = await send('b', 'host-1', 'GET', 'allocations');
      assert.deepEqual(
        (JSON.parse(text) as Body[]).map(({ vm_id }) => vm_id),
        ['vm-host-1'],
      );
      assert.equal((await send('b', 'host-1', 'DELETE', 'ip/release/vm-host-2')).status, 404);
      assert.equal((await send('b', 'host-1', 'DELETE', 'ip/release/vm-host-1')).status, 200);
    });

    it('after a token is rotated on one node, another node accepts the old secret only during the grace period', async () => {
      await create('a', 'rotated', 'viewer');
      const rotate = async (grace_seconds: number) => {
        secrets.set('before', secrets.get('rotated') ?? '');
        const { status, body, text } = await send('a', 'root', 'POST', 'tokens/rotated/rotate', { grace_seconds });
        assert.equal(status, 200, text);
        secrets.set('rotated', body.secret ?? '');
      };
      const statuses = async () =>
        Promise.all(['rotated', 'before'].map(async (caller) => (await send('b', caller, 'GET', 'networks')).status));
      await rotate(3600);
      assert.deepEqual(await statuses(), [200, 200]);
      await rotate(0);
      // The old secret expires by the clock of node b, which may be a few milliseconds behind.
      await until(async () => (await statuses())[1] !== 200);
      assert.deepEqual(await statuses(), [200, 401]);
    });

    it('a cluster node rate-limits requests with a token that was created on another node', async () => {
      await create('a', 'limited', 'viewer', { requests: 1 });
      assert.equal((await send('b', 'limited', 'GET', 'networks')).status, 200);
      assert.equal((await send('b', 'limited', 'GET', 'networks')).status, 429);
    });

    it("one tenant's stalled uploads do not stop a node from answering another tenant", async (t) => {
      const headers = { ...headersOf('red'), Expect: '100-continue' };
      const url = new URL('/api/v1/import', servers.get('b')?.url);
      const slow = Array.from({ length: 8 }, () =>
        request(url, { method: 'POST', headers }).on('error', () => undefined),
      );
      t.after(() => slow.map((each) => each.destroy()));
      await Promise.all(slow.map((each) => once(each, 'continue')));
      assert.equal((await send('b', 'blue', 'GET', 'networks')).status, 200);
    });

    it('an open event stream ends when its token is revoked on another node', async () => {
      await create('a', 'watcher', 'auditor');
      const headers = { Accept: 'text/event-stream', ...headersOf('watcher') };
      const stream = await open('b', '/api/v1/events', { headers });
      assert.equal(stream.status, 200);
      const end = stream.text().then(
        () => 'it ends',
        () => 'it ends',
      );
      assert.equal((await send('a', 'root', 'DELETE', 'tokens/watcher')).status, 204);
      assert.equal(await Promise.race([end, delay(LIMIT_MS, 'it goes on', { ref: false })]), 'it ends');
      assert.equal((await send('b', 'watcher', 'GET', 'audit')).status, 401);
    });

    it("signing out on one cluster node ends the user's session on another node too", async () => {
      const session = await provider.sign({
        aud: provider.clientId,
        roles: 'viewer',
        iat: Math.floor(Date.now() / 1000),
      });
      const headers = sessionHeaders(session);
      const status = async () => (await open('b', '/api/v1/networks', { headers })).status;
      assert.equal(await status(), 200);
      const out = await open('a', '/logout', { method: 'POST', headers });
      assert.equal(out.status, 200, await out.text());
      assert.equal((await (await open('b', '/login/session', { headers })).json()).actor, null);
      assert.equal(await status(), 401);
    });
  });
}
