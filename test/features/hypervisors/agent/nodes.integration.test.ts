// An agent and a login that were given the URL of one node, in a cluster of three with their own etcd.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connectAgent } from '../../../../src/features/hypervisors/agent/connect.ts';
import { knownServers } from '../../../../src/features/hypervisors/agent/nodes.ts';
import { withDefaults } from '../../../../src/features/hypervisors/agent/settings.ts';
import { openAuthority } from '../../../../src/server/auto-tls/authority.ts';
import { loginNodes, readLogin, saveLogin } from '../../../../src/cli/connect/login.ts';
import { Client } from '../../../../src/client/client.ts';
import { preferredUrls } from '../../../../src/client/known-nodes.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { ippool } from '../../../cli/in-process.ts';
import { REAL_LIMITS_ENV } from '../../../support/limit.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { OwnMembers } from '../../../support/programs/own-members.ts';
import { eventually } from '../../../support/until.ts';

describe('an agent and a login with the URL of one node', { skip: missingEtcd() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-nodes-'));
  const tls = join(folder, 'tls');
  const env = { HOME: folder };
  const warnings: string[] = [];
  let members: OwnMembers;
  let urls: string[];
  let ca: string;
  let adminToken: string;
  let hostToken: string;

  const adminAt = (server: string) => new Client({ server, token: adminToken, fetch: nodeFetch(undefined, { ca }) });
  const settingsOf = (host: string, server = urls[0]) => {
    const state_dir = join(folder, host);
    mkdirSync(state_dir, { recursive: true });
    return withDefaults({ host, server, state_dir, ca_file: join(tls, 'ca.pem'), bindings: [] });
  };
  /** Each call is a new run of the agent. */
  const agentOf = (host: string, server?: string) => {
    const log = { info: () => undefined, warn: (text: string) => void warnings.push(text) };
    return connectAgent(settingsOf(host, server), hostToken, { log, now: () => 0 });
  };
  const loginUrls = () => preferredUrls(loginNodes(readLogin(env)!));
  const succeeds = async (line: string) => {
    const { code, stdout, stderr } = await ippool(line.split(' '), { env });
    assert.equal(code, 0, stderr);
    return stdout;
  };

  before(async () => {
    await openAuthority(tls);
    ca = readFileSync(join(tls, 'ca.pem'), 'utf8');
    members = await OwnMembers.prepare(3, ['--tls-auto', '--tls-dir', tls], REAL_LIMITS_ENV);
    await members.startAll();
    urls = [1, 2, 3].map((id) => members.node(id).url);
    const lan = await adminAt(urls[0]).networks.add({ name: 'lan', cidr: '10.9.0.0/24' });
    adminToken = (await adminAt(urls[0]).tokens.create({ name: 'root', role: 'admin' })).secret;
    const request = { name: 'hv1', role: 'allocator', own: true, networks: [lan.id] } as const;
    hostToken = (await adminAt(urls[0]).tokens.create(request)).secret;
  });
  after(async () => {
    await members?.remove();
    rmSync(folder, { recursive: true });
  });

  it("an agent and a logged-in CLI that know one cluster node's URL discover the other nodes", async () => {
    saveLogin({ server: urls[0], token: adminToken, ca }, env);
    // Both give up on a node that is slow or not ready, and try again the next time.
    await eventually(
      async () => {
        warnings.length = 0;
        await agentOf('hv1').nodes.refresh();
        await succeeds('network list');
        assert.deepEqual([knownServers(settingsOf('hv1')), loginUrls(), warnings], [urls, urls, []]);
      },
      { everyMs: 500 },
    );
    assert.match(await succeeds(`status --server ${urls[2]}`), /node 3 of 3/);
  });

  it('an agent that reaches the cluster through a proxy does not discover the nodes behind it', async (t) => {
    const proxy = createServer((socket) => {
      const node = connect(Number(new URL(urls[0]).port), '127.0.0.1').on('error', () => socket.destroy());
      socket.on('error', () => node.destroy()).pipe(node);
      node.pipe(socket);
      t.after(() => socket.destroy());
    }).listen(0, '127.0.0.1');
    t.after(() => proxy.close());
    await once(proxy, 'listening');
    const server = `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const { nodes, client } = agentOf('hv2', server);
    await client.networks.list();
    await nodes.refresh();
    assert.deepEqual(nodes.servers, [server]);
  });

  it('an agent and a logged-in CLI do not use a cluster node whose certificate is from another CA', async () => {
    await members.node(3).stop();
    await members.start(3, ['--tls-auto', '--tls-dir', join(folder, 'other')]);
    const stranger = members.node(3).url;
    await eventually(
      async () => {
        await agentOf('hv3').nodes.refresh();
        assert.match(warnings.join(), /Cannot reach the node 3/);
        assert.deepEqual(knownServers(settingsOf('hv3')), urls.slice(0, 2));
      },
      { everyMs: 500 },
    );
    await succeeds('network list');
    assert.match((await ippool(['status', '--server', stranger], { env })).stderr, /cannot be verified/);
  });

  it('an agent and a logged-in CLI follow a cluster node to its new URL', async () => {
    await members.node(3).stop();
    urls[2] = (await members.start(3)).url;
    const { client, nodes } = agentOf('hv1');
    await eventually(
      async () => {
        await client.networks.list();
        await nodes.refresh();
        await succeeds('network list');
        assert.deepEqual([knownServers(settingsOf('hv1')), loginUrls()], [urls, urls]);
      },
      { everyMs: 500 },
    );
  });

  it('an agent and a logged-in CLI work while their configured cluster node is down, and keep that node in their list', async () => {
    await members.node(1).stop();
    const { client, nodes } = agentOf('hv1');
    await eventually(() => client.networks.list());
    await nodes.refresh();
    assert.match(await succeeds('allocate --network lan --vm web1'), /10\.9\.0\./);
    assert.deepEqual([knownServers(settingsOf('hv1')), loginUrls()], [urls, urls]);
    assert.notEqual((await ippool(['status', '--server', urls[0]], { env })).code, 0, 'a named node is not replaced');
  });

  it('an agent and a logged-in CLI drop a node from their server lists when it leaves the cluster, even the node that they were set up with', async () => {
    await succeeds('cluster remove-node 1');
    const { client, nodes } = agentOf('hv1');
    await eventually(
      async () => {
        await client.networks.list();
        await nodes.refresh();
        await succeeds('network list');
        assert.deepEqual([knownServers(settingsOf('hv1')), loginUrls()], [urls.slice(1), urls.slice(1)]);
      },
      { everyMs: 500 },
    );
  });
});
