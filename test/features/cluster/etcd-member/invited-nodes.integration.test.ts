// Nodes join with invitations, as `ippool setup server --join` does it, but without systemd. The etcd members are real.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parseNodeSecret } from '../../../../src/api/joining/join-secret.ts';
import { readTextIfExists } from '../../../../src/cli/setup/files.ts';
import { Admission } from '../../../../src/cli/setup/server/join/admission.ts';
import { membersToJoin, reachMembers } from '../../../../src/cli/setup/server/join/checks.ts';
import { deleteJoinedData } from '../../../../src/cli/setup/server/join/former-service.ts';
import { Invitation } from '../../../../src/cli/setup/server/join/invitation.ts';
import { invite } from '../../../../src/cli/setup/server/join/invite.ts';
import { removalSteps } from '../../../../src/cli/setup/server/node/removal.ts';
import { runSteps } from '../../../../src/cli/setup/steps.ts';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { start } from '../../../../src/server/wiring/compose.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { newSecret } from '../../../../src/base/process/secret.ts';
import { ippool, type Service } from '../../../cli/in-process.ts';
import { discard, evidenceFolder } from '../../../support/evidence.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { until } from '../../../support/until.ts';

const CLUSTER_ID = 7;

describe('an invited node', { skip: missingEtcd() }, () => {
  const folder = evidenceFolder('ippool-invited-');
  const running = new Map<string, Service>();
  const token = newSecret();
  let admin: Client;

  const pathOf = (machine: string, ...parts: string[]) => join(folder, machine, ...parts);
  const clientOf = (machine: string, secret = token) => {
    const fetch = nodeFetch(undefined, { ca: readTextIfExists(pathOf('hv1', 'tls/ca.pem')) });
    return new Client({ server: running.get(machine)!.url, token: secret, fetch });
  };
  const roles = async () =>
    (await admin.cluster.status()).members.map(({ node_id, role }) => `${node_id}${role === 'learner' ? '?' : ''}`);
  const secretFor = async (name: string) => parseNodeSecret((await invite(admin, pathOf('hv1', 'tls'), name)).secret)!;
  const open = (secret, machine: string) =>
    Invitation.open(secret, { machine: [], keyPath: pathOf(machine, 'key'), sealedPath: pathOf(machine, 'sealed') });

  async function configure(machine: string, node_id: string, initial_members = {}) {
    const raft_addr = `127.0.0.1:${(await freePorts(1))[0]}`;
    const isFirst = Object.keys(initial_members).length === 0;
    const place = { node_id, cluster_id: CLUSTER_ID, raft_addr, data_dir: pathOf(machine) };
    const file = { ...place, join: !isFirst, initial_members, enable_single_node: isFirst, tls_auto: true };
    mkdirSync(pathOf(machine, 'tls'), { recursive: true });
    writeFileSync(pathOf(machine, 'cluster.json'), JSON.stringify(file));
    const flags = { cluster: pathOf(machine, 'cluster.json'), 'etcd-binary': etcdBinary(), 'tls-auto': true };
    return loadConfig({ ...flags, port: '0', jobs: 'off', network: '10.9.0.0/24' }, undefined, {});
  }

  async function launch(machine: string, config): Promise<void> {
    running.set(machine, await start({ ...config, logLevel: 'silent' }, assert.ifError));
  }

  async function stop(machine: string): Promise<void> {
    await running.get(machine)!.stop();
    running.delete(machine);
  }

  /** Everything up to the start of the node. */
  async function admit(secret, machine: string) {
    const invitation = await open(secret, machine);
    const others = membersToJoin(await invitation.status(), invitation.name);
    assert.equal(await reachMembers(others), '127.0.0.1');
    await runSteps(invitation.claimSteps(), async () => undefined);
    const members = Object.fromEntries(others.map(({ node_id, raft_addr }) => [node_id, raft_addr]));
    const config = await configure(machine, invitation.name, members);
    writeFileSync(pathOf(machine, 'tls/ca.key'), invitation.authorityKey());
    writeFileSync(pathOf(machine, 'tls/ca.pem'), invitation.ca);
    const admission = new Admission(invitation.client, invitation.name, config.member.file.raft_addr);
    await admission.addStep().run();
    return { invitation, admission, config };
  }

  async function joinAs(name: string, machine = name) {
    const admitted = await admit(await secretFor(name), machine);
    await launch(machine, admitted.config);
    await admitted.admission.checkStep().run();
    return admitted;
  }

  before(async () => {
    await launch('hv1', { ...(await configure('hv1', 'hv1')), adminToken: token });
    admin = clientOf('hv1');
  });
  after(async () => {
    await Promise.all([...running.keys()].map(stop));
    discard(folder);
  });

  it('after a failed attempt to join a cluster, only the same machine can reuse the invitation, and a rollback removes the new etcd member', async () => {
    const secret = await secretFor('hv2');
    const { invitation } = await admit(secret, 'first');
    assert.deepEqual(readdirSync(pathOf('hv1', 'invitations')), []);
    await assert.rejects(open(secret, 'other'), { code: 'unauthorized', details: { reason: 'used' } });
    const { members } = await invitation.status();
    await assert.rejects(reachMembers(members), /Cannot reach node hv2 at 127\.0\.0\.1:(\d+)\. Open TCP port \1/);

    // As after a setup that was killed: the learner is still there.
    const { admission } = await admit(secret, 'first');
    assert.deepEqual(await roles(), ['hv1', 'hv2?']);
    await assert.rejects(admission.checkStep().run(), /Node hv1 cannot reach this machine/);
    await admission.withdraw(() => assert.fail('a learner has no vote'));
    assert.deepEqual(await roles(), ['hv1']);
  });

  it("if a cluster's second node fails just after it has joined, rolling back the join restores the first node's quorum", async () => {
    const { admission, config } = await joinAs('hv2');
    assert.deepEqual(await roles(), ['hv1', 'hv2']);
    await stop('hv2');
    await until('the quorum is lost', async () => !(await admin.cluster.status()).has_leader);
    await admission.withdraw(async () => config.member);
    assert.deepEqual(await roles(), ['hv1']);
    await admin.networks.add({ cidr: '10.8.0.0/24' });

    deleteJoinedData({ data: pathOf('hv2'), autoTls: config.autoTls });
    // Setup keeps these files outside the data folder.
    assert.deepEqual(readdirSync(pathOf('hv2')).sort(), ['cluster.json', 'key', 'sealed']);
  });

  it("cluster remove-node revokes a dead node's tokens, and a replacement can then join under the same name", async () => {
    await joinAs('hv2');
    const dead = clientOf('hv1', (await joinAs('hv3')).invitation.adminSecret);
    for (const name of ['backup-2', 'offsite']) await dead.tokens.create({ name, role: 'backup' });
    await stop('hv3');
    await until('hv1 leads or follows', async () => (await admin.cluster.status()).has_leader);
    await assert.rejects(secretFor('hv3'), { code: 'node_exists' });

    const env = { IPPOOL_SERVER: admin.server, IPPOOL_TOKEN: token, IPPOOL_CACERT: pathOf('hv1', 'tls/ca.pem') };
    const { code, stdout, stderr } = await ippool(['cluster', 'remove-node', 'hv3'], { env });
    assert.deepEqual([code, stdout], [0, 'Node hv3 removed\n'], stderr);
    assert.match(stderr, /still has the CA's key/);
    const names = (await admin.tokens.list()).map(({ name }) => name);
    assert.deepEqual(names, ['admin', 'node:hv2', 'offsite']);

    const { invitation } = await joinAs('hv3', 'replacement');
    assert.deepEqual(await roles(), ['hv1', 'hv2', 'hv3']);
    const networks = await clientOf('replacement', invitation.adminSecret).networks.list();
    assert.ok(networks.some(({ cidr }) => cidr === '10.8.0.0/24'));
  });

  it("revoking a node's invitation to the cluster deletes the encrypted CA key that was stored for that node", async () => {
    await secretFor('hv4');
    assert.equal(readdirSync(pathOf('hv1', 'invitations')).length, 1);
    await clientOf('hv2').tokens.revoke('invite:hv4');
    await until('the key is gone', () => readdirSync(pathOf('hv1', 'invitations')).length === 0);
  });

  it('a node revokes its own tokens when it leaves the cluster', async () => {
    const { invitation, config } = await joinAs('hv4');
    const leaving = clientOf('hv1', invitation.adminSecret);
    await leaving.tokens.create({ name: 'backup-2', role: 'backup' });
    const steps = await removalSteps(config.member.file, leaving, { warn: assert.fail });
    await stop('hv4');
    await runSteps(steps, async () => undefined);
    assert.deepEqual(await roles(), ['hv1', 'hv2', 'hv3']);
    const names = (await admin.tokens.list()).map(({ name }) => name);
    assert.deepEqual(names.sort(), ['admin', 'node:hv2', 'node:hv3', 'offsite']);
  });
});
