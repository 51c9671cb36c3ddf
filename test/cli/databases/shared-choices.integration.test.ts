import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { AllocationRequest, NetworkAllocation } from '../../../src/api/schemas/allocations.ts';
import { Client } from '../../../src/client/client.ts';
import { ApiError } from '../../../src/client/errors.ts';
import { fillForRenumbering, untilRenumbering } from '../../support/renumbering.ts';
import { type Server, startServer } from '../../support/server.ts';
import { eventually, until } from '../../support/until.ts';
import { ETCD, POSTGRES } from './shared-databases.ts';
import { fetchOnce } from './shared-nodes.ts';

// What three nodes decide at the same time about pools, floating addresses, and selections. The tests share the nodes, so each has
// networks and VMs of its own.
for (const { name, skip, start } of [ETCD, POSTGRES]) {
  describe(`three nodes with --${name} that choose at once`, { skip }, () => {
    let database: Awaited<ReturnType<typeof start>>;
    let starts: Promise<Server>[] = [];
    let all: readonly [Client, Client, Client];
    before(async () => {
      database = await start();
      const flags = [...database.flags(1), '--network', '10.1.0.0/16'];
      starts = ['a', 'b', 'c'].map((node) => startServer({ args: [...flags, '--node-id', node] }));
      const [a, b, c] = (await Promise.all(starts)).map(({ url }) => new Client({ server: url, fetch: fetchOnce }));
      all = [a!, b!, c!];
    });
    after(async () => {
      try {
        for (const start of await Promise.allSettled(starts)) if ('value' in start) await start.value.kill('SIGKILL');
      } finally {
        await database.stop();
      }
    });

    /** An address, or the code of a refusal. A request that has lost too many races is repeated. */
    const allocate = (client: Client, request: AllocationRequest) =>
      until('the request has no conflict', async () => {
        try {
          return ((await client.allocations.create(request)) as NetworkAllocation).ip;
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          return error.code !== 'conflict' && error.code;
        }
      });
    const listed = async (client: Client, network: string) => {
      return Array.fromAsync(client.allocations.list({ network }));
    };
    const times = <T>(count: number, make: (n: number) => T) => Array.from({ length: count }, (_, n) => make(n));

    it("a network's renumbering can be started, confirmed, and aborted through different cluster nodes", async () => {
      const [a, b, c] = all;
      await fillForRenumbering(a, 120);
      await b.renumberings.start('default', { to: 'new' });
      await untilRenumbering(c, ({ both }) => both === 120);
      await Promise.all([a, b, c].map((client, n) => client.renumberings.confirm('default', [`vm-${n}`])));
      await a.renumberings.abort('default');
      assert.equal((await untilRenumbering(b, ({ status }) => status === 'aborted')).moved, 3);
      assert.deepEqual([(await listed(b, 'default')).length, (await listed(b, 'new')).length], [117, 3]);
      assert.match(await allocate(c, { network: 'default', vm_id: 'vm-0' }), /^10\.2\./);
    });

    it('if three nodes concurrently apply subnet plans for the same block, exactly one plan is applied in full, and the others are rejected', async () => {
      await all[0].networks.add({ cidr: '10.8.0.0/16', kind: 'container', name: 'site' });
      const plans: string[] = [];
      for (const [n, client] of all.entries()) {
        const requirements = [{ name: `plan${n}`, prefix_length: 24, count: 5 }];
        plans.push((await client.plans.create({ container: 'site', requirements })).id);
      }
      const outcomes = await Promise.allSettled(all.map((client, n) => client.plans.apply(plans[n]!)));
      const refusals = outcomes.flatMap((each) => ('reason' in each ? [(each.reason as ApiError).code] : []));
      assert.deepEqual(refusals, ['plan_outdated', 'plan_outdated']);
      const winner = outcomes.findIndex(({ status }) => status === 'fulfilled');
      for (const client of all) assert.equal((await client.networks.get('10.8.4.0/24')).name, `plan${winner}-5`);
    });

    it("concurrent allocations on three cluster nodes never exceed a pool's quota", async () => {
      const pools = [{ name: 'vip', range: '10.6.0.100-10.6.0.199', max_addresses: 20 }];
      await all[0].networks.add({ cidr: '10.6.0.0/24', name: 'pools', pools });
      await Promise.all(all.map((client) => client.networks.get('pools')));
      const race = times(150, (n) => allocate(all[n % 3]!, { network: 'pools', pool: 'vip', vm_id: `pooled-${n}` }));
      const ips = (await Promise.all(race)).filter((ip) => ip !== 'quota_exceeded');
      assert.deepEqual([ips.length, new Set(ips).size], [20, 20], String(ips));
      for (const client of all) assert.equal((await listed(client, 'pools')).length, 20);
    });

    it('a floating address has one owner at any time while three nodes move it', async () => {
      await all[0].networks.add({ cidr: '10.7.0.0/24', name: 'floating' });
      await Promise.all(all.map((client) => client.networks.get('floating')));
      const vip = { network: 'floating', ip: '10.7.0.240', nic: 'vip', floating: true };
      const moves = times(30, (n) => allocate(all[n % 3]!, { ...vip, vm_id: `lb-${n}` }));
      assert.deepEqual(new Set(await Promise.all(moves)), new Set(['10.7.0.240']));
      const owners = new Set<string>();
      for (const client of all) {
        const found = (await listed(client, 'floating')).filter(({ nic }) => nic === 'vip');
        assert.equal(found.length, 1);
        owners.add(String(found[0]?.vm_id));
      }
      assert.equal(owners.size, 1);
      const history = await all[1].history({ ip: vip.ip });
      assert.equal(new Set(history.map(({ vm_id }) => vm_id)).size, 30);
      assert.equal(history.length, 30);
      assert.equal(history.filter((entry) => entry.until === null).length, 1);
    });

    it('three nodes that concurrently allocate for the same VM return the same address when the request names a site instead of a network', async () => {
      const networks = ['10.3.0.0/29', '10.4.0.0/29', 'fd00::/125'];
      for (const cidr of networks) await all[0].networks.add({ cidr, site: 'ams1', gateway: 'none', max_addresses: 5 });
      await Promise.all(all.map((client) => client.networks.get('fd00::/125')));
      const select = { site: 'ams1' };
      const race = times(20, (vm) => all.map((client) => allocate(client, { select, vm_id: `selecting-${vm}` })));
      const outcomes = await Promise.all(race.map((same) => Promise.all(same)));
      for (const same of outcomes) assert.equal(new Set(same).size, 1, String(same));
      const ips = outcomes.flatMap(([ip]) => (ip === 'quota_exceeded' ? [] : [ip]));
      assert.deepEqual([ips.length, new Set(ips).size], [15, 15], String(ips));
    });

    it('a request that waits for a free address is served after a release, an expiry, or a cool-down on any node', async () => {
      const [a, b, c] = all;
      await a.networks.add({ cidr: '10.5.0.0/30', name: 'one', gateway: 'first', cooldown_seconds: 1 });
      await Promise.all(all.map((client) => client.networks.get('one')));
      const leased = await a.allocations.create({ network: 'one', vm_id: 'leased', ttl: 3600 });
      const order: number[] = [];
      const wait = async (n: number) => {
        const given = (await all[n % 3]!.allocations.create({ network: 'one', vm_id: `waiting-${n}`, wait: 25 })) as {
          readonly id: string;
        };
        order.push(n);
        await all[(n + 1) % 3]!.allocations.release(given.id);
      };
      const activeOn = async ({ server }: Client) => {
        const metrics = await (await fetchOnce(`${server}/metrics`, {})).text();
        return Number(/^ippool_http_requests_active (\d+)$/m.exec(metrics)?.[1]);
      };
      // Send each node its second request only after it has received the first. The address stays taken until then.
      const idle = await Promise.all(all.map(activeOn));
      const first = times(3, wait);
      await Promise.all(all.map((client, n) => eventually(async () => assert.ok((await activeOn(client)) > idle[n]!))));
      await Promise.all([...first, ...times(3, (n) => wait(n + 3)), a.allocations.renew(leased.id, { ttl: 1 })]);
      assert.equal(order.length, 6);
      for (const node of [0, 1, 2]) {
        const own = order.filter((n) => n % 3 === node);
        assert.deepEqual(own, own.toSorted(), `the order on a node: ${String(order)}`);
      }
      assert.equal(await allocate(b, { network: 'one', vm_id: 'late', wait: 25 }), '10.5.0.2');
      assert.equal(await allocate(c, { network: 'one', vm_id: 'too-late', wait: 1 }), 'pool_exhausted');
    });
  });
}
