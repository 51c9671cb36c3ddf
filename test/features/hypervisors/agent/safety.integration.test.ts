// Two agents with host tokens, and a real service on each kind of store. In a cluster, each agent uses another node.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { Client } from '../../../../src/client/client.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts, startEtcd } from '../../../support/programs/etcd.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { Postgres } from '../../../support/programs/postgres.ts';
import { MAIN, type Server, startServer } from '../../../support/server.ts';
import { eventually } from '../../../support/until.ts';
import { Hypervisor, macOf } from './site.ts';

/** Makes an empty store, and resolves with the flags that name it. */
type MakeStore = (t: TestContext, dir: string) => Promise<[flag: string, value: string]>;

const STORES: readonly (readonly [name: string, skip: string | false, nodes: number, MakeStore])[] = [
  ['the journal', false, 1, (_, dir) => Promise.resolve(['--data', mkdtempSync(join(dir, 'data-'))])],
  [
    'etcd',
    missingEtcd(),
    2,
    async (t) => {
      const etcd = await startEtcd();
      t.after(() => etcd.stop());
      return ['--etcd', etcd.endpoints.join()];
    },
  ],
  [
    'PostgreSQL',
    missingPostgres(),
    2,
    async (t) => {
      const postgres = await Postgres.start();
      t.after(() => postgres.stop());
      return ['--postgres', postgres.url];
    },
  ],
];

const line = (vm: number, ip: string) => `${macOf(vm)},id:*,${ip}`;

for (const [name, skip, nodes, makeStore] of STORES) {
  describe(`agents of a service on ${name}`, { skip }, () => {
    it('agents never let two VMs have one address through service outages, a VM migration, and a restore from a backup', async (t) => {
      const dir = mkdtempSync(join(tmpdir(), 'ippool-agents-'));
      const ports = await freePorts(nodes);
      let servers: Server[] = [];
      const crash = () => Promise.all(servers.map((server) => server.kill('SIGKILL')));
      t.after(async () => {
        await crash();
        rmSync(dir, { recursive: true });
      });
      let store = await makeStore(t, dir);
      const serve = async () => {
        servers = [];
        for (const port of ports) {
          const node = nodes > 1 ? ['--node-id', `n${port}`] : [];
          servers.push(await startServer({ port, args: [...store, ...node] }));
        }
      };
      await serve();
      const [first = '', last = first] = servers.map(({ url }) => url);
      const { secret: token } = await new Client({ server: first }).tokens.create({ name: 'root', role: 'admin' });
      const admin = new Client({ server: first, token });
      const cli = (...args: string[]) =>
        promisify(execFile)(process.execPath, [MAIN, ...args], {
          env: { PATH: process.env.PATH, IPPOOL_SERVER: first, IPPOOL_TOKEN: token },
        });
      const lan = {
        name: 'lan',
        cidr: '10.9.0.0/24',
        gateway: 'first',
        strategy: 'lowest',
        sticky_seconds: 0,
      } as const;
      await admin.networks.add({ ...lan, unique_mac: true, domain: 'vm.test' });
      const hypervisor = async (host: string, server: string) => {
        const own = await admin.tokens.create({ name: host, role: 'allocator', own: true, networks: ['lan'] });
        return new Hypervisor(t, host, server, { token: own.secret }).start();
      };
      const hv1 = await hypervisor('hv1', first);
      const hv2 = await hypervisor('hv2', last);
      const held = async (host: string) => (await admin.hosts.get(host)).held_addresses;

      await t.test(
        'each agent gives dnsmasq DHCP entries only for the VMs of its own host, but DNS names for the whole network',
        async () => {
          assert.deepEqual([await hv1.boot(1), await hv2.boot(2)], ['10.9.0.2', '10.9.0.3']);
          assert.deepEqual([hv1.lines('dhcp'), hv2.lines('dhcp')], [[line(1, '10.9.0.2')], [line(2, '10.9.0.3')]]);
          const names = ['10.9.0.2 web1.vm.test', '10.9.0.3 web2.vm.test'];
          await eventually(() => assert.deepEqual([hv1.lines('hosts'), hv2.lines('hosts')], [names, names]));
          assert.ok(hv2.lines('options').includes('tag:ippool-10.9.0.0_24,option:router,10.9.0.1'));
        },
      );

      await t.test(
        'the target host of a migration needs only its own token to begin and complete the migration',
        async () => {
          await assert.rejects(hv2.boot(1), { code: 'host_mismatch' });
          await hv2.agent.starts.receive(hv2.vm(1));
          assert.ok(hv2.lines('dhcp').includes(line(1, '10.9.0.2')));
          await hv2.agent.vms.stopped('vm1');
          await eventually(async () => {
            const { host, migrating_to } = await admin.vms.get('vm1');
            assert.deepEqual(
              [host, migrating_to, hv2.agent.vms.get('vm1'), await held('hv2')],
              ['hv1', null, undefined, 0],
            );
          });
          await hv2.agent.starts.receive(hv2.vm(1));
          await hv2.agent.vms.running('vm1');
          await hv1.agent.vms.stopped('vm1');
          await hv1.agent.vms.release('vm1');
          await eventually(async () => assert.deepEqual([hv1.lines('dhcp'), await held('hv1')], [[], 0]));
          const { host, nics } = await admin.vms.get('vm1');
          assert.deepEqual([host, nics[0]?.addresses[0]?.ip], ['hv2', '10.9.0.2']);
        },
      );

      await t.test(
        'a released address is not reused while the agent that served it is offline, even after kill -9 of the service',
        async () => {
          await hv2.agent.vms.stopped('vm2');
          await hv2.cutOff();
          await admin.vms.delete('vm2');
          await crash();
          await serve();
          assert.equal(await hv1.boot(3), '10.9.0.4');
          assert.equal(await hv2.boot(2), '10.9.0.3');
          await hv2.reconnect();
          assert.deepEqual([await held('hv2'), hv2.lines('dhcp').includes(line(2, '10.9.0.3'))], [1, true]);
          await hv2.agent.vms.stopped('vm2');
          await eventually(async () => assert.equal(await held('hv2'), 0));
          assert.deepEqual(hv2.lines('dhcp'), [line(1, '10.9.0.2')]);
          assert.equal(await hv1.boot(4), '10.9.0.3');
        },
      );

      await t.test(
        'after a restore from backup, nothing is allocated until all agents have registered again',
        async () => {
          const backup = join(dir, 'backup.gz');
          await cli('backup', backup);
          assert.deepEqual([await hv1.boot(5), await hv2.boot(6)], ['10.9.0.5', '10.9.0.6']);
          await hv2.agent.vms.stopped('vm6');
          await hv2.cutOff();
          await crash();
          store = await makeStore(t, dir);
          assert.match(
            (await cli('restore', backup, store[0].replace('--data', '--db'), store[1])).stdout,
            /heard from hv1 \(agent\), hv2 \(agent\)/,
          );
          await serve();
          await eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
          await assert.rejects(hv1.boot(7), { code: 'agents_pending' });
          assert.match((await cli('host', 'list')).stdout, /hv2.*awaited/);
          await hv2.reconnect();
          await eventually(async () => assert.equal(await hv1.boot(7), '10.9.0.7'));
          const ips = await Promise.all(
            ['vm5', 'vm6'].map(async (id) => (await admin.vms.get(id)).nics[0]?.addresses[0]?.ip),
          );
          assert.deepEqual(ips, ['10.9.0.5', '10.9.0.6']);
        },
      );

      await t.test(
        'declaring a host dead frees the addresses that were held for its guests, and lets other hosts start its VMs',
        async () => {
          await hv2.stop();
          await admin.vms.delete('vm6');
          await assert.rejects(cli('host', 'declare-dead', 'hv2'), /host_alive/);
          await cli('host', 'declare-dead', 'hv2', '--force');
          assert.deepEqual([await hv1.boot(8), await hv1.boot(1)], ['10.9.0.6', '10.9.0.2']);
          await hv2.start();
          await hv2.agent.vms.stopped('vm1');
          await eventually(() => assert.deepEqual(hv2.lines('dhcp'), []));
          assert.deepEqual(
            [(await admin.vms.get('vm1')).host, (await admin.hosts.get('hv2')).status],
            ['hv1', 'online'],
          );
        },
      );

      await t.test(
        "a request to replace a VM's address or to restore a VM takes effect once if it is sent twice at the same time",
        async () => {
          const clients = [admin, new Client({ server: last, token })];
          await admin.allocations.create({ network: 'lan', vm_id: 'plain', ip: '10.9.0.99' });
          for (const [id, ip] of Object.entries({ vm3: '10.9.0.100', plain: '10.9.0.101' })) {
            const replaced = await Promise.all(clients.map(({ vms }) => vms.replaceAddresses(id, { ips: [ip] })));
            assert.equal(replaced.flatMap(({ released }) => released).length, 1);
            await admin.vms.delete(id);
            const results = await Promise.all(clients.map(({ vms }) => vms.restore(id)));
            assert.deepEqual(
              results.filter(({ restored }) => restored).map(({ nics }) => nics[0]?.addresses[0]?.ip),
              [ip],
            );
          }
          for (const ip of ['10.9.0.4', '10.9.0.99']) {
            await assert.rejects(admin.allocations.create({ network: 'lan', ip }), { code: 'address_reserved' });
          }
          await eventually(() => assert.ok(hv1.lines('dhcp').includes(line(3, '10.9.0.100'))));
        },
      );
    });
  });
}
