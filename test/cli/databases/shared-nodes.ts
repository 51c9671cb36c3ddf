import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { after, before, describe, it, type TestContext } from 'node:test';
import { eventually, until } from '../../support/until.ts';
import { SECRET, startReceiver } from '../../server/webhooks/receiver.ts';
import { Client } from '../../../src/client/client.ts';
import { ApiError } from '../../../src/client/errors.ts';
import { runCli } from '../../support/cli.ts';
import { type Server, startServer } from '../../support/server.ts';
import { sized } from '../../support/size.ts';

/** A database that nodes share. */
export interface SharedDatabase {
  readonly name: string;
  readonly skip: string | false;
  /** Returns the flags of `serve` for a place of its own in the database, by its number. */
  readonly start: () => Promise<{ readonly flags: (place: number) => string[]; readonly stop: () => unknown }>;
}

/** Gives each request a new connection, because a busy node may close an idle one just when a request reuses it. */
export const fetchOnce = (url, init) => fetch(url, { ...init, headers: { ...init.headers, Connection: 'close' } });

/** The number of requests that three nodes get at once. */
const RACERS = sized(60, 200);

async function killAll(starts: readonly Promise<Server>[]): Promise<void> {
  for (const start of await Promise.allSettled(starts)) if ('value' in start) await start.value.kill('SIGKILL');
}

/** What nodes do together that share a database, as real processes. */
export function sharedNodes({ name, skip, start }: SharedDatabase): void {
  describe(`ippool serve --${name}`, { skip }, () => {
    let database: Awaited<ReturnType<SharedDatabase['start']>>;
    let places = 0;
    before(async () => {
      database = await start();
    });
    after(() => database.stop());

    const args = (place: number, node: string, more: readonly string[] = []) => [
      ...database.flags(place),
      '--node-id',
      node,
      ...more,
    ];

    const startPair = (place: number, more: readonly string[] = ['--network', '10.1.0.0/16']) =>
      ['a', 'b'].map((node) => startServer({ args: args(place, node, more) }));

    async function nodes(t: TestContext, more?: readonly string[]) {
      const place = ++places;
      const starts = startPair(place, more);
      t.after(() => killAll(starts));
      return { place, servers: (await Promise.all(starts)) as [Server, Server] };
    }

    /** On a connection of its own: on a busy machine, a server closes an idle one just as fetch uses it again. */
    const ask = (server: Server, path: string, init: RequestInit = {}) => {
      const headers = new Headers(init.headers);
      headers.set('Connection', 'close');
      return fetch(new URL(path, server.url), { ...init, headers });
    };
    const allocate = (server: Server, vm_id: string, more: object = {}) =>
      ask(server, '/api/v1/allocations', {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ network: 'default', vm_id, ...more }),
      });
    const body = async (answer: Response) => (await answer.json()) as Record<string, unknown>;

    describe('on two nodes that stay up', () => {
      const place = ++places;
      let starts: Promise<Server>[] = [];
      let servers: [Server, Server];
      before(async () => {
        starts = startPair(place);
        servers = (await Promise.all(starts)) as [Server, Server];
      });
      after(() => killAll(starts));

      async function addNetwork(cidr: string, name: string): Promise<string> {
        const [a, b] = servers.map(({ url }) => new Client({ server: url, fetch: fetchOnce }));
        await a!.networks.add({ cidr, name });
        await b!.networks.get(name);
        return name;
      }

      it('nodes that start together on one database report one cluster, and return the same allocation for the same VM', async () => {
        const [a, b] = servers;
        assert.equal((await body(await ask(a, '/api/v1/health'))).cluster_mode, true);
        const { stdout } = await runCli(['status', '--server', a.url]);
        assert.match(stdout, /Store: +cluster \(node a of \d\), 1 of 1 database member healthy\n/);
        const first = await allocate(a, 'vm1');
        assert.equal(first.status, 201);
        const again = await allocate(b, 'vm1');
        assert.equal(again.status, 200);
        assert.deepEqual(await body(again), await body(first));
        const taken = await allocate(b, 'vm2', { ip: (await body(await ask(b, '/api/v1/ip/vm1'))).ip });
        assert.equal(taken.status, 409);
        const metrics = await (await ask(a, '/metrics')).text();
        const valueOf = (metric: string) =>
          Number(new RegExp(`^ippool_${metric}(?:{.*})? (\\S+)$`, 'm').exec(metrics)?.[1] ?? Number.NaN);
        assert.deepEqual(['store_writable', 'cluster_nodes', 'cluster_member_up'].map(valueOf), [1, 2, 1], metrics);
        assert.ok(valueOf('cluster_revision') > 0 && valueOf('cluster_database_bytes') > 10_000, metrics);
        assert.ok(valueOf('cluster_lag_seconds') >= 0 && valueOf('cluster_conflicts_total') >= 0, metrics);
      });

      it('a node immediately lists an allocation that another node has acknowledged', async () => {
        const network = await addNetwork('10.3.0.0/16', 'listed');
        for (let n = 1; n <= 40; n++) {
          await allocate(servers[n % 2]!, `listed${n}`, { network });
          const list = await ask(servers[(n + 1) % 2]!, `/api/v1/allocations?network=${network}&limit=100`);
          assert.deepEqual([((await list.json()) as unknown[]).length, list.headers.get('Warning')], [n, null]);
        }
      });

      it('a node never responds with older state than the client has already seen', async () => {
        const [a, b] = servers;
        const network = await addNetwork('10.4.0.0/16', 'seen');
        for (let n = 1; n <= 20; n++) {
          const revision = (await allocate(a, `seen${n}`, { network })).headers.get('X-Ippool-Revision');
          assert.ok(Number(revision) > 0);
          const list = await ask(b, `/api/v1/allocations?network=${network}&limit=100`, {
            headers: { 'X-Ippool-Revision': revision! },
          });
          assert.ok(Number(list.headers.get('X-Ippool-Revision')) >= Number(revision));
          assert.equal(((await list.json()) as unknown[]).length, n);
        }
        const bad = await ask(a, '/api/v1/allocations', { headers: { 'X-Ippool-Revision': 'new' } });
        assert.equal(bad.status, 400);
      });

      it('a node refuses to start if its --network differs from the network that the cluster already has', async () => {
        await assert.rejects(startServer({ args: args(place, 'c', ['--network', '10.2.0.0/16']) }), /78/);
      });
    });

    it('no node allocates an address twice, and all allocations survive kill -9', async (t) => {
      const { place, servers } = await nodes(t);
      const given = new Map<unknown, unknown>();
      const all = Array.from({ length: 200 }, async (_, n) => {
        const response = await allocate(servers[n % 2]!, `vm${n}`);
        const { ip, vm_id } = await body(response);
        given.set(ip, vm_id);
      });
      await Promise.all(all);
      assert.equal(given.size, 200);
      await Promise.all(servers.map((server) => server.kill('SIGKILL')));
      const again = await startServer({ args: args(place, 'a') });
      t.after(() => again.kill('SIGKILL'));
      const list = (await (await ask(again, '/api/v1/allocations?limit=1000')).json()) as Record<string, unknown>[];
      assert.deepEqual(new Map(list.map(({ ip, vm_id }) => [ip, vm_id])), given);
    });

    it('each expired allocation is released exactly once across all nodes', async (t) => {
      const { servers } = await nodes(t);
      const [a, b] = servers;
      const leases = Array.from({ length: 80 }, async (_, n) => {
        const response = await allocate(n % 2 ? a : b, `vm${n}`, { ttl: 1 });
        assert.ok(response.ok, await response.text());
      });
      await Promise.all(leases);
      const assertEachEndedOnce = async () => {
        const audit = (await (await ask(a, '/api/v1/audit?limit=1000')).json()) as {
          action: string;
          resource: string;
        }[];
        const [given = [], ended = []] = ['ip_allocated', 'ip_released'].map((wanted) =>
          audit.filter(({ action }) => action === wanted).map(({ resource }) => resource),
        );
        assert.equal(given.length, 80);
        assert.deepEqual(ended.sort(), given.sort());
      };
      await eventually(assertEachEndedOnce, { everyMs: 100 });
      await new Promise((resolve) => setTimeout(resolve, 1500)); // the next sweep of each
      await assertEachEndedOnce();
    });

    it('a token works on every cluster node, and stops working on all nodes when it is revoked on one', async (t) => {
      const { servers } = await nodes(t);
      const [a, b] = servers;
      const send = (server: Server, method: string, path: string, secret: string, sent?: object) =>
        ask(server, `/api/v1/${path}`, {
          method,
          headers: { 'Content-Type': 'application/json', Authorization: `Bearer ${secret}` },
          ...(sent && { body: JSON.stringify(sent) }),
        });
      const create = async (server: Server, secret: string, sent: object) =>
        String((await body(await send(server, 'POST', 'tokens', secret, sent))).secret);
      const root = await create(a, '', { name: 'root', role: 'admin' });
      const other = await create(b, root, { name: 'other', role: 'admin' });
      assert.equal((await send(a, 'GET', 'networks', other)).status, 200);
      const both = await Promise.all([
        send(a, 'DELETE', 'tokens/other', root),
        send(b, 'DELETE', 'tokens/root', other),
      ]);
      const winner = both[0].status === 204 ? root : other;
      assert.deepEqual(both.map(({ status }) => status === 204).sort(), [false, true], 'one admin is left');
      for (const server of servers) {
        const loser = winner === root ? other : root;
        assert.equal((await send(server, 'GET', 'networks', loser)).status, 401);
        assert.equal((await send(server, 'GET', 'tokens', winner)).status, 200);
      }
      assert.equal((await send(a, 'POST', 'tenants', winner, { name: 'acme', vrfs: ['blue'] })).status, 200);
      const tenant = await create(b, winner, { name: 'acme-1', role: 'operator', tenant: 'acme' });
      const added = await send(a, 'POST', 'networks', tenant, { cidr: '10.1.0.0/16', vrf: 'blue' });
      assert.equal(added.status, 201, await added.text());
      const own = await send(b, 'GET', 'networks/10.1.0.0%2F16', tenant);
      assert.equal(own.status, 200, `that one, and not the other: ${await own.text()}`);
      const events = async (server: Server, query = '') =>
        (await (await send(server, 'GET', `events${query}`, tenant)).json()) as { readonly id: string }[];
      const [first] = await events(b);
      assert.match(first?.id ?? '', /^[\da-f]{32}$/);
      assert.deepEqual(await events(a), [first]);
      assert.deepEqual(await events(a, `?after=${first?.id ?? ''}`), [], 'its ids lead on from any node');
    });

    it('quotas of a tenant, a network, and a token are enforced across three concurrent nodes', async (t) => {
      const { place, servers } = await nodes(t);
      const third = await startServer({ args: args(place, 'c') });
      t.after(() => third.kill('SIGKILL'));
      const all = [...servers, third];
      const send = (server: Server, path: string, secret: string, sent?: object, method = sent ? 'POST' : 'GET') =>
        ask(server, `/api/v1/${path}`, {
          method,
          headers: { 'Content-Type': 'application/json', ...(secret && { Authorization: `Bearer ${secret}` }) },
          ...(sent && { body: JSON.stringify(sent) }),
        });
      /** Exactly 20 of the requests succeed. */
      const race = async (secret: string, vm: string, more: object = {}) => {
        for (const server of all) assert.equal((await send(server, 'tenants', root)).status, 200); // each knows the quota now
        const codes = await Promise.all(
          Array.from({ length: RACERS }, (_, n) =>
            until('the request has no conflict', async () => {
              const request = { network: 'default', vm_id: `${vm}${n}`, ...more };
              const response = await send(all[n % 3]!, 'allocations', secret, request);
              const { code = 'new' } = await body(response);
              return code !== 'conflict' && code;
            }),
          ),
        );
        assert.deepEqual([codes.filter((code) => code === 'new').length, new Set(codes).size], [20, 2], vm);
        assert.ok(codes.includes('quota_exceeded'));
      };
      const create = async (secret: string, sent: object) =>
        String((await body(await send(third, 'tokens', secret, sent))).secret);
      const root = await create('', { name: 'root', role: 'admin' });
      await send(third, 'tenants', root, { name: 'acme', networks: ['default'], addresses: 20 });
      await race(root, 'tenant');
      await send(third, 'tenants', root, { name: 'acme', networks: [], addresses: null });
      await send(third, 'networks/default', root, { max_addresses: 40 }, 'PATCH');
      await race(root, 'network');
      await send(third, 'networks/default', root, { max_addresses: null }, 'PATCH');
      await race(await create(root, { name: 'ci', role: 'allocator', addresses: 20 }), 'token');
      await send(third, 'networks', root, { cidr: 'fd00::/48', name: 'six' });
      const router = await create(root, { name: 'router', role: 'allocator', prefixes: 20 });
      await race(router, 'prefix', { network: 'six', prefix_length: 64 });
      assert.equal((await body(await send(third, 'networks/default/stats', root))).allocated_ips, 60);
    });

    it('three nodes concurrently allocate hundreds of networks of each IP family from a container without overlap', async (t) => {
      const { place, servers } = await nodes(t);
      const third = await startServer({ args: args(place, 'c') });
      t.after(() => third.kill('SIGKILL'));
      const clients = [...servers, third].map(({ url }) => new Client({ server: url, fetch: fetchOnce }));
      const [first] = clients;
      await first!.networks.add({ cidr: '10.64.0.0/12', kind: 'container', name: 'four' });
      await first!.networks.add({ cidr: 'fd00::/48', kind: 'container', name: 'six' });
      /** Repeats a request on the next node after a conflict. */
      const carve = async (n: number, node = n): Promise<string[]> => {
        const request = { prefix_length: n % 2 ? 30 : 64, count: 10 };
        const container = n % 2 ? 'four' : 'six';
        try {
          const networks = await clients[node % 3]!.networks.carve(container, request, { idempotencyKey: `key-${n}` });
          return networks.map(({ cidr }) => cidr);
        } catch (error) {
          if (!(error instanceof ApiError) || error.code !== 'conflict' || node > n + 100) throw error;
          return carve(n, node + 1);
        }
      };
      const carved = await Promise.all(Array.from({ length: RACERS }, (_, n) => carve(n)));
      const cidrs = carved.flat();
      assert.equal(new Set(cidrs).size, 10 * RACERS);
      assert.equal(cidrs.filter((cidr) => cidr.endsWith('/30')).length, 5 * RACERS);
      for (const client of clients) {
        const [four, six] = await Promise.all(['four', 'six'].map((container) => client.networks.children(container)));
        const all = [...(four ?? []), ...(six ?? [])].map(({ cidr }) => cidr);
        assert.deepEqual(all.sort(), cidrs.sort(), 'every node has the same');
      }
    });

    it("a killed node's event stream resumes on another node, with no event missed or sent twice", async (t) => {
      const { servers } = await nodes(t);
      const [a, b] = servers;
      const seen: string[] = [];
      const arrivals = new EventEmitter();
      const read = async (server: Server, after?: string) => {
        const start = after === undefined ? { since: '2000-01-01' } : { after };
        const stream = new Client({ server: server.url }).watch({
          ...start,
          onInterrupted: () => {
            throw new Error('cut off');
          },
        });
        for await (const { id, data } of stream) {
          seen.push(id);
          arrivals.emit('event');
          if (data.vm_id === 'last') break;
        }
      };
      const first = assert.rejects(read(a), /cut off/);
      const load = async (from: number) => {
        for (let n = from; n < from + 40; n++) {
          const requests = Array.from({ length: 3 }, (_, each) => ({ network: 'default', vm_id: `vm${n}-${each}` }));
          await new Client({ server: b.url }).allocations.bulk({ requests, atomic: true });
        }
      };
      const loads = [load(0), load(100)];
      while (seen.length < 20) await once(arrivals, 'event');
      await a.kill('SIGKILL');
      await first;
      const cut = seen.length;
      const second = read(b, seen.at(-1));
      await Promise.all(loads);
      await allocate(b, 'last');
      await second;
      const audit: string[] = [];
      for await (const { id } of new Client({ server: b.url }).audit({ limit: 10_000 })) audit.unshift(id);
      // The cluster may record that a node has joined or left after the stream's last event.
      assert.deepEqual(seen, audit.slice(0, audit.indexOf(seen.at(-1)!) + 1));
      assert.ok(cut > 0 && cut < seen.length, `cut after ${cut} of ${seen.length}`);
    });

    it('the audit log records nodes that join and leave, and another node takes over the webhooks of a killed node', async (t) => {
      const { servers } = await nodes(t, ['--network', '10.1.0.0/16', '--webhook-allow', '127.0.0.1']);
      const { url, received } = await startReceiver(t);
      const [a, b] = servers;
      const changes = async (server: Server) => {
        const found: string[] = [];
        for await (const { action, resource } of new Client({ server: server.url }).audit({ limit: 1000 })) {
          if (/^(?:node|member|leader)_/.test(action)) found.unshift(`${action} ${resource}`);
        }
        return found;
      };
      const seen = (server: Server, change: RegExp) =>
        eventually(async () => assert.match(String(await changes(server)), change));
      await seen(a, /node_joined a/);
      await seen(a, /node_joined b/);
      const webhooks = { url, secret: SECRET, types: ['ip_allocated' as const] };
      await new Client({ server: a.url }).webhooks.add(webhooks);
      const isFirst =
        String(await changes(a)).indexOf('node_joined a') < String(await changes(a)).indexOf('node_joined b');
      const [first, other] = isFirst ? [a, b] : [b, a];
      for (let n = 0; n < 20; n++) await allocate(n % 2 ? a : b, `vm${n}`);
      await until(() => received.length >= 10);
      await first.kill('SIGKILL');
      for (let n = 20; n < 40; n++) await allocate(other, `vm${n}`);
      await seen(other, isFirst ? /node_left a/ : /node_left b/);
      await until(() => new Set(received.map(({ id }) => id)).size === 40);
      const order = [...new Set(received.map(({ id }) => id))];
      const events: string[] = [];
      for await (const { id, action } of new Client({ server: other.url }).audit({ limit: 1000 })) {
        if (action === 'ip_allocated') events.unshift(id);
      }
      assert.deepEqual(order, events);
    });

    it('cluster nodes allocate and reconcile hundreds of addresses in one request, and reject an oversized atomic request', async (t) => {
      const { servers } = await nodes(t);
      const [a, b] = servers;
      const post = (server: Server, path: string, sent: object) =>
        ask(server, path, {
          method: 'POST',
          headers: { 'Content-Type': 'application/json' },
          body: JSON.stringify(sent),
        });
      const requests = Array.from({ length: 600 }, (_, n) => ({ network: 'default', vm_id: `bulk${n}` }));
      const given = await body(await post(a, '/api/v1/allocations/bulk', { requests }));
      assert.deepEqual([given.created, given.failed], [600, 0]);
      const atomic = async (count: number) => {
        const requests = Array.from({ length: count }, (_, n) => ({ network: 'default', vm_id: `atomic${n}` }));
        const response = await post(a, '/api/v1/allocations/bulk', { requests, atomic: true });
        const { code, created } = await body(response);
        return [response.status, code ?? created];
      };
      assert.deepEqual(await atomic(8000), [413, 'commit_too_large']);
      assert.deepEqual(await atomic(100), [200, 100]);
      const list = await allocate(b, 'list', { count: 30, contiguous: false });
      assert.equal(list.status, 201);
      const gone = { live: ['list'], grace_seconds: 0, force: true, dry_run: false };
      await post(b, '/api/v1/reconcile', gone);
      const second = await body(await post(b, '/api/v1/reconcile', gone));
      assert.equal(second.released, 700);
      const stats = await body(await ask(b, '/api/v1/ip/stats'));
      assert.equal(stats.allocated, 30);
    });
  });
}
