import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { rankNodes } from '../../../../src/features/hypervisors/agent/failover.ts';
import { Client } from '../../../../src/client/client.ts';
import { Proxy } from '../../cluster/etcd/proxy.ts';
import { REAL_LIMITS_ENV } from '../../../support/limit.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { EtcdGateway } from '../../../support/programs/etcd-gateway.ts';
import { freePorts, startEtcd } from '../../../support/programs/etcd.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { eventually } from '../../../support/until.ts';
import { LibvirtHost, xmlOf } from './libvirt/stand-in.ts';
import { startLan } from './service.ts';
import { Hypervisor, withoutProcess } from './site.ts';

const RETURN_MS = 240_000;
const urlOf = (port: number) => `http://127.0.0.1:${port}`;

/** Names of hosts that prefer a node. The ports, and so the ranking, differ from run to run. */
function hostsOf(urls: string[], url: string): string[] {
  return Array.from({ length: 200 }, (_, index) => `hv${index}`).filter((host) => rankNodes(urls, host)[0] === url);
}

/** Three nodes, each with a link to its own member of etcd, and two agents for each. */
async function startSite(t: TestContext) {
  const etcd = await startEtcd({ members: 3 });
  const nodes: Server[] = [];
  const hosts: Hypervisor[] = [];
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
    await etcd.stop();
  });
  const links = await Promise.all(etcd.endpoints.map((url) => Proxy.start(t, url)));
  const ports = await freePorts(3);
  const urls = ports.map(urlOf);
  const startNode = async (index: number) => {
    nodes[index] = await startServer({
      port: ports[index],
      args: ['--etcd', links[index].url, '--node-id', `node${index}`],
      env: REAL_LIMITS_ENV,
    });
  };
  for (const index of ports.keys()) await startNode(index);
  const admin = new Client({ server: urls[0] });
  await admin.networks.add({ name: 'lan', cidr: '10.9.0.0/24', strategy: 'lowest', unique_mac: true });
  for (const name of urls.flatMap((url) => hostsOf(urls, url).slice(0, 2))) {
    hosts.push(await new Hypervisor(t, name, urls, { dnsmasqOf: withoutProcess }).start());
  }
  return { etcd, links, urls, nodes, hosts, admin, startNode };
}

/** Starts a proxy for a node, and returns its URL. `onStart` decides what becomes of the response to each start of a VM. */
async function watchStarts(t: TestContext, url: string, onStart: (status?: number) => 'pass' | 'lose') {
  const [port] = await freePorts(1);
  const proxy = createServer((request, response) => {
    const { method, headers, url: path = '' } = request;
    const call = forward(`${url}${path}`, { method, headers }, (answer) => {
      if (method === 'PUT' && path.includes('/vms/') && onStart(answer.statusCode) === 'lose') {
        answer.resume();
        response.destroy();
      } else {
        answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers));
      }
    });
    request.pipe(call).on('error', () => response.destroy());
  }).listen(port, '127.0.0.1');
  t.after(() => proxy.close().closeAllConnections());
  await once(proxy, 'listening');
  return urlOf(port);
}

describe('agents with several nodes', () => {
  it(
    'agents spread evenly over three cluster nodes, and keep starting VMs if one node fails',
    { skip: missingEtcd() },
    async (t) => {
      const { etcd, links, urls, nodes, hosts, admin, startNode } = await startSite(t);
      const addresses: (string | undefined)[] = [];
      const inUse = () => hosts.map(({ agent }) => urls.indexOf(agent.status().server));
      const bootOn = async (some: Hypervisor[]) => {
        addresses.push(...(await Promise.all(some.map((host, index) => host.boot(addresses.length + index + 1)))));
        assert.equal(new Set(addresses).size, addresses.length);
      };
      const expectNames = () =>
        eventually(() => {
          for (const host of hosts) {
            assert.deepEqual(
              host
                .lines('hosts')
                .map((line) => line.split(/\s/)[0])
                .sort(),
              addresses.toSorted(),
            );
          }
        });
      const expectSpread = () =>
        eventually(async () => {
          for (const host of hosts) host.elapsedMs += RETURN_MS;
          // Any request prompts the return. Starting a VM again saves waiting for a report.
          await Promise.all(hosts.map((host, index) => host.boot(index + 1)));
          assert.deepEqual(inUse(), [0, 0, 1, 1, 2, 2]);
        });

      await t.test(
        'while all cluster nodes work, VMs that start on several hosts get distinct addresses, and every host learns their names',
        async () => {
          await bootOn(hosts);
          await expectNames();
          await expectSpread();
        },
      );

      await t.test('VMs still start when a cluster node and the etcd leader are killed at the same time', async () => {
        const statuses = await Promise.all(etcd.endpoints.map((url) => new EtcdGateway(url).status()));
        const index = Math.max(
          0,
          statuses.findIndex(({ memberId, leader }) => memberId === leader),
        );
        await Promise.all([
          bootOn([...hosts, ...hosts]),
          nodes[index].kill('SIGKILL'),
          etcd.members[index].kill('SIGKILL'),
        ]);
        await bootOn(hosts);
        await expectNames();
        assert.ok(!inUse().includes(index));
        await etcd.members[index].start();
        await startNode(index);
        await expectSpread();
      });

      await t.test(
        'VMs still get distinct addresses while a cluster node hangs, and agents return to that node when it continues',
        async () => {
          nodes[1].child.kill('SIGSTOP');
          await bootOn(hosts);
          await expectNames();
          assert.ok(!inUse().includes(1));
          nodes[1].child.kill('SIGCONT');
          await expectSpread();
        },
      );

      await t.test(
        'VMs still start when the cluster node that their agents are connected to loses contact with etcd',
        async () => {
          links[2].cut();
          await bootOn(hosts.slice(0, -1));
          await expectNames();
          assert.ok(!inUse().includes(2));
        },
      );

      for (const [index, ip] of addresses.entries()) {
        const { nics } = await admin.vms.get(`vm${index + 1}`);
        assert.deepEqual(
          nics.flatMap((nic) => nic.addresses.map((address) => address.ip)),
          [ip],
        );
      }
    },
  );

  it("a starting VM gets only one address if a cluster node's response is lost and the agent retries on another node", async (t) => {
    const { url, tokenOf } = await startLan(t);
    const lost: unknown[] = [];
    const failing = await watchStarts(t, url, (status) => {
      lost.push(status);
      return 'lose';
    });
    const urls = [failing, url];
    const [name] = hostsOf(urls, urls[0]);
    const host = await new Hypervisor(t, name, urls, { token: await tokenOf(name), dnsmasqOf: withoutProcess }).start();
    assert.deepEqual([await host.boot(1), await host.boot(2), lost], ['10.9.0.2', '10.9.0.3', [200]]);
  });
});

describe('an agent with one node', () => {
  it(
    'an agent that knows only one cluster node retries the start of a new VM, and succeeds, if etcd pauses briefly',
    { skip: missingEtcd() },
    async (t) => {
      const etcd = await startEtcd({ flags: ['--unsafe-no-fsync'] }); // so that a busy disk causes no other pause
      t.after(() => etcd.stop());
      const node = await startServer({ args: ['--etcd', etcd.endpoints[0]], env: REAL_LIMITS_ENV });
      t.after(() => node.kill('SIGKILL'));
      const admin = new Client({ server: node.url });
      await admin.networks.add({
        name: 'lan',
        cidr: '10.9.0.0/24',
        gateway: '10.9.0.1',
        strategy: 'lowest',
        unique_mac: true,
      });
      const statuses: unknown[] = [];
      // etcd continues when the node has refused the start.
      const proxy = await watchStarts(t, node.url, (status) => {
        statuses.push(status);
        void etcd.members[0].kill('SIGCONT');
        return 'pass';
      });
      const host = await new LibvirtHost(t, 'hv1', proxy).startAgent();
      t.mock.timers.enable({ apis: ['Date'], now: Date.now() }); // a busy machine must not use up the agent's time
      await etcd.members[0].kill('SIGSTOP');
      assert.deepEqual([await host.start(1), await host.start(2), statuses[0]], ['10.9.0.2', '10.9.0.3', 503]);
    },
  );

  it('during a database outage, an agent briefly retries a VM start before refusing it, but does not retry a forced start or a NIC hot-plug', async (t) => {
    const { app, url, tokenOf } = await startLan(t);
    const host = await new LibvirtHost(t, 'hv1', url, await tokenOf('hv1')).startAgent();
    const { handler } = app;
    const asked: string[] = [];
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
    t.mock.method(app, 'handler', (request, response) => {
      if (request.method !== 'PUT' || !request.url?.includes('/vms/')) return handler(request, response);
      asked.push(request.url.replace(/\?.*/, '').slice(-1));
      t.mock.timers.tick(4000);
      response.writeHead(503).end(JSON.stringify({ code: 'store_unavailable', error: 'etcd is down' }));
    });
    await assert.rejects(host.start(1), { code: 'store_unavailable' });
    await assert.rejects(host.hv.agent.starts.addNic(host.hv.vm(2)), { code: 'store_unavailable' });
    await host.hook('prepare', xmlOf(3), true);
    assert.deepEqual(asked, ['1', '1', '2', '3']);
  });
});
