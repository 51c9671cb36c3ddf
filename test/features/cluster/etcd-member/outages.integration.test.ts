// Three nodes as setup configures them, with real members on loopback. Each test continues from the one before.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connectAgent } from '../../../../src/features/hypervisors/agent/connect.ts';
import { refusalOf } from '../../../../src/features/hypervisors/agent/hooks/refusal.ts';
import { survivalOf } from '../../../../src/api/wording/survival.ts';
import { saveLogin } from '../../../../src/cli/connect/login.ts';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { newSecret } from '../../../../src/base/process/secret.ts';
import { Hypervisor, withoutProcess } from '../../hypervisors/agent/site.ts';
import { runCli } from '../../../support/cli.ts';
import { discard, evidenceFolder } from '../../../support/evidence.ts';
import { REAL_LIMITS_ENV } from '../../../support/limit.ts';
import { cached } from '../../../support/programs/cache.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { OwnMembers } from '../../../support/programs/own-members.ts';
import { missingProgram, missingTools } from '../../../support/programs/tools.ts';
import { startServer } from '../../../support/server.ts';
import { eventually, until } from '../../../support/until.ts';

const SENTENCE =
  /hv2 reaches only 1 of 3 nodes\W+Start hv1 or hv3, or repair the network\. Recover only if both are off for good/;

const skip = missingEtcd() || missingTools({ jq: 'jq' }) || missingProgram(() => cached('etcdctl'));

describe('a cluster that setup has made', { skip }, () => {
  const home = evidenceFolder('ippool-outages-');
  const token = newSecret();
  const caFile = join(home, 'tls/ca.pem');
  let nodes: OwnMembers;
  let ca: string;

  const configOf = (id: number) => join(nodes.dataDir(id), 'cluster.json');
  const clientOf = (id: number) =>
    new Client({ server: nodes.node(id).url, token, fetch: nodeFetch(undefined, { ca }) });
  const ippool = async (...args: string[]) => {
    const { code, stdout, stderr } = await runCli(args, { env: { HOME: home }, cwd: home });
    return { code, text: stdout + stderr };
  };
  const isComplete = () =>
    eventually(async () => {
      const { members, clients } = await clientOf(2).cluster.status();
      assert.deepEqual([members.filter(({ healthy }) => healthy).length, clients.length], [3, 3]);
    });

  before(async () => {
    writeFileSync(join(home, 'token'), token, { mode: 0o600 });
    const flags = ['--tls-auto', '--admin-token-file', join(home, 'token')];
    // A single server creates the CA.
    await (await startServer({ args: [...flags, '--memory', '--tls-dir', join(home, 'tls')] })).stop();
    ca = readFileSync(caFile, 'utf8');
    const proxy = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    const env = { ...REAL_LIMITS_ENV, HTTPS_PROXY: proxy, https_proxy: proxy, ETCD_PRE_VOTE: 'true' };
    nodes = await OwnMembers.prepare(3, flags, { ...env, ETCD_QUOTA_BACKEND_BYTES: '8000000' });
    const initial_members = Object.fromEntries([...nodes.addresses].map(([id, address]) => [`hv${id}`, address]));
    for (const [id, raft_addr] of nodes.addresses) {
      const data_dir = nodes.dataDir(id);
      mkdirSync(data_dir);
      cpSync(join(home, 'tls'), join(data_dir, 'tls'), { recursive: true });
      const file = { node_id: `hv${id}`, cluster_id: 7, raft_addr, data_dir, initial_members, tls_auto: true };
      writeFileSync(configOf(id), JSON.stringify({ ...file, join: id > 1 }));
    }
    await Promise.all((await freePorts(3)).map((port, index) => nodes.start(index + 1, flags, { port })));
    await isComplete();
    saveLogin({ server: nodes.node(2).url, token, ca }, { HOME: home });
    assert.equal((await ippool('network', 'add', '10.9.0.0/24', '--name', 'lan', '--unique-mac')).code, 0);
  });
  after(async () => {
    await nodes.remove();
    discard(home);
  });

  it("the CLI's diagnostic commands and the error for a refused VM start use the same wording to report that a cluster has lost its quorum", async (t) => {
    const host = new Hypervisor(t, 'hv2', nodes.node(2).url, { token, dnsmasqOf: withoutProcess });
    Object.assign(host.settings, { ca_file: caFile });
    mkdirSync(host.settings.state_dir);
    await connectAgent(host.settings, token).nodes.refresh();
    const address = await (await host.start()).boot(1);

    const expectSentence = async (codeOfClusterStatus: number) => {
      await until('hv2 has noticed', async () => (await clientOf(2).health()).lost_quorum?.total === 3);
      const { url } = nodes.node(2);
      const results = await Promise.all([
        ippool('status'),
        ippool('why', 'vm1'),
        ippool('cluster', 'status'),
        ippool('doctor', '--cluster', '--config', configOf(2), '--tls-auto', '--port', new URL(url).port),
      ]);
      for (const { text } of results) {
        assert.match(text.replaceAll(/\s+/g, ' '), SENTENCE);
        assert.doesNotMatch(text, /Still loading|differs by|hv2 of 1|hv2 is|are down|start it/);
      }
      assert.deepEqual(
        results.map(({ code }) => code),
        [75, 75, codeOfClusterStatus, 1],
      );

      const { message } = refusalOf(await host.boot(2).catch((error) => error), { vm: 'vm2', remove: 'undefine' });
      assert.match(message, SENTENCE);
      assert.doesNotMatch(message, /--restore/);
      assert.equal(await host.boot(1), address);

      const stranger = { method: 'GET', headers: { Authorization: `Bearer ${newSecret()}` } };
      const answers = ['/readyz', '/api/v1/health', '/api/v1/cluster/status', '/api/v1/ip/vm1'].map(async (path) =>
        (await nodeFetch(undefined, { ca })(url + path, stranger)).text(),
      );
      for (const text of await Promise.all(answers)) {
        assert.match(text, /This node reaches only 1 of 3 nodes/);
        assert.doesNotMatch(text, /\bhv\d\b/);
      }
    };

    await t.test(
      'the commands "status", "why", and "doctor" report a lost quorum when two of a cluster\'s three nodes are down',
      async () => {
        await nodes.kill(1, 3);
        const { term } = await clientOf(2).cluster.status();
        await expectSentence(0);
        assert.equal((await clientOf(2).cluster.status()).term, term, 'a higher term would force an election later');
      },
    );

    await t.test(
      'the commands "status", "why", and "doctor" report a lost quorum on a cluster node that has started while its peers are down',
      async () => {
        await nodes.kill(2);
        await nodes.boot(2);
        await expectSentence(75);
        // Without an answer from the service, doctor connects to the member, which never completes the handshake.
        const server = `unix:${join(home, 'missing.sock')}`;
        assert.equal((await ippool('doctor', '--cluster', '--config', configOf(2), '--server', server)).code, 1);
      },
    );

    await t.test(
      'a cluster that had lost its quorum gives a new VM an address once the other nodes are back',
      async () => {
        await Promise.all([nodes.boot(1), nodes.boot(3)]);
        await isComplete();
        assert.notEqual(await host.boot(2), address);
      },
    );
  });

  // Go never uses a proxy for loopback addresses, so only the environment can show this.
  it("a node keeps proxy variables out of its etcd member's environment", () => {
    const environment = readFileSync(`/proc/${nodes.processesOf(1).at(-1)}/environ`, 'utf8');
    assert.deepEqual([/PATH=/.test(environment), /proxy=/i.test(environment)], [true, false]);
  });

  it("if etcd's database is full, a starting node waits, and allocates addresses once the operator has freed space as the manual describes", async () => {
    const manual = readFileSync('docs/operate/etcd.md', 'utf8');
    const [, variables, remedy] = /((?:export ETCDCTL.*\n)+)([^`]*)/.exec(manual)!;
    const runOn = (id: number, script: string) => {
      const port = Number(nodes.addresses.get(id)!.split(':')[1]) + 1000;
      const own = variables.replace('8380', String(port)).replaceAll('/var/lib/ippool', nodes.dataDir(id));
      const env = { PATH: `${join(cached('etcdctl'), 'usr/bin')}:${process.env.PATH}` };
      return spawnSync('sh', ['-c', own + script], { env, encoding: 'utf8' });
    };
    const fill = 'yes | head -c 1000000 | etcdctl put junk';
    await until('the database is full', () => runOn(1, fill).stderr.includes('database space exceeded'));
    await nodes.kill(3);
    await nodes.boot(3);
    await until('hv3 waits', () => nodes.node(3).stdout().includes('The database is full'));

    for (const id of [1, 2, 3]) assert.equal(runOn(id, remedy).status, 0);
    assert.equal(runOn(3, 'etcdctl alarm disarm').status, 0);
    await eventually(() => clientOf(3).ip.allocate({ vm_id: 'after-defrag' }));
  });

  it('if the peers of a running node cannot reach its address, cluster status reports that the cluster would not survive a node failure', async () => {
    const survivalOn = async (id: number) => survivalOf(await clientOf(id).cluster.status());
    const file = JSON.parse(readFileSync(configOf(3), 'utf8'));
    const restartAt = async (raft_addr: string) => {
      await nodes.kill(3);
      writeFileSync(
        configOf(3),
        JSON.stringify({ ...file, raft_addr, initial_members: { ...file.initial_members, hv3: raft_addr } }),
      );
      await nodes.boot(3);
    };
    await restartAt(`127.0.0.1:${(await freePorts(1))[0]}`);
    await eventually(async () => assert.match((await survivalOn(3)).text, /hv[12] cannot reach hv3/));
    for (const id of [1, 2]) assert.equal((await survivalOn(id)).survives, false);
    await restartAt(file.raft_addr);
    await eventually(async () => assert.ok((await survivalOn(3)).survives));
  });

  it('ippool explains how to bring back a node whose data is lost or outdated', async () => {
    // Only a leader that stays in office remembers how far a follower had got.
    const id = (await clientOf(2).cluster.status()).leader_id === 'hv3' ? 1 : 3;
    const [data, older, newest] = ['etcd', 'older', 'newest'].map((name) => join(nodes.dataDir(id), name));
    const advice = new RegExp(`exited with 70: .*remove-node hv${id}.*--join`);
    await nodes.kill(id);
    cpSync(data, older, { recursive: true });
    await nodes.start(id);
    await nodes.kill(id);
    renameSync(data, newest);
    renameSync(older, data);
    await assert.rejects(nodes.start(id), advice);

    const text = readFileSync(configOf(id), 'utf8');
    const joined = { join: true, initial_members: { hv2: nodes.addresses.get(2) } };
    const first = { join: false, initial_members: {}, enable_single_node: true };
    for (const origin of [joined, first]) {
      rmSync(data, { recursive: true });
      writeFileSync(configOf(id), JSON.stringify({ ...JSON.parse(text), ...origin }));
      await assert.rejects(nodes.start(id), advice);
    }
    writeFileSync(configOf(id), text);
    renameSync(newest, data);
    await nodes.start(id);
  });

  it('cluster remove-node reports success even if it removes the node that handles the request', async () => {
    await isComplete();
    const { code, text } = await ippool('cluster', 'remove-node', 'hv2');
    assert.deepEqual([code, text], [0, 'Node hv2 removed\n']);
    assert.equal((await nodes.node(2).exited).code, 0);
  });
});
