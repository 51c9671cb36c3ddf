import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { packageVersion } from '../../../../src/base/process/version.ts';
import { runCli } from '../../../support/cli.ts';
import { REAL_LIMITS_ENV } from '../../../support/limit.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { OwnMembers } from '../../../support/programs/own-members.ts';
import { until } from '../../../support/until.ts';

// About 15 s.
describe('the status of a cluster', { skip: missingEtcd() }, () => {
  let nodes: OwnMembers;
  before(async () => {
    nodes = await OwnMembers.prepare(3, [], REAL_LIMITS_ENV);
    await nodes.startAll();
  });
  after(() => nodes.remove());

  /** The lines below a heading, without numbers that vary. */
  const section = (text: string, heading: string) =>
    (text.split(`${heading}\n`)[1] ?? '')
      .split('\n\n')[0]
      ?.trimEnd()
      .split('\n')
      .map((line) =>
        line
          .trim()
          .replace(/, \d+ behind.*/, '')
          .replace(' (LEADER)', ''),
      );
  const show = async (id: number) => {
    const { code, stdout, stderr } = await runCli(['cluster', 'status', '--config', configOf(id)], { cwd: '/' });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const configOf = (id: number) => join(nodes.dataDir(id), 'cluster.json');
  const membersAre = (health: (id: number) => string) =>
    [...nodes.addresses].map(([id, address]) => `Node ${id}: ${address}  ${health(id)}`);
  const apiNodes = (...ids: number[]) =>
    ids.map((id) => `Node ${id}: ${nodes.node(id).url}  ippool ${packageVersion()}`);

  it('ippool cluster status prints the etcd members and the API nodes of a healthy cluster in the order of their IDs', async () => {
    await until('all are registered and healthy', async () => {
      const { clients, members } = await nodes.status(2);
      return clients.length === 3 && members.every(({ healthy }) => healthy);
    });
    const text = await show(2);
    assert.deepEqual(
      section(text, 'Cluster Nodes:'),
      membersAre(() => 'healthy'),
    );
    assert.deepEqual(section(text, 'API Nodes:'), apiNodes(1, 2, 3));
  });

  it('cluster status reports that a killed node does not respond, even if it was the leader', async () => {
    let killed = 0;
    await until('one leads', async () => (killed = Number((await nodes.status(1)).leader_id)) !== 0);
    const [observer = 0, other = 0] = [1, 2, 3].filter((id) => id !== killed);
    await nodes.node(killed).kill('SIGKILL');
    await until('its etcd is gone', () => nodes.processesOf(killed).length === 0);
    const status = await nodes.status(observer);
    const silent = status.members.filter(({ responds }) => !responds);
    assert.deepEqual(
      silent.map(({ node_id, healthy }) => [node_id, healthy]),
      [[killed, false]],
    );
    assert.notEqual(status.leader_id, killed);
    assert.deepEqual(
      status.clients.map(({ node_id }) => node_id),
      [observer, other],
    );
    const text = await show(observer);
    assert.match(text, new RegExp(`Node ${killed}: \\S+  does not respond\n`));
    assert.deepEqual(section(text, 'API Nodes:'), apiNodes(observer, other));
  });

  it('cluster status fails if the node named in its --config file is down, instead of asking another node', async () => {
    const [down = 0] = (await Promise.all([1, 2, 3].map(async (id) => ((await isUp(id)) ? [] : [id])))).flat();
    const refused = async (pattern: RegExp) => {
      const { code, stdout, stderr } = await runCli(['cluster', 'status', '--config', configOf(down)], { cwd: '/' });
      assert.deepEqual([code, stdout], [3, '']);
      assert.match(stderr, pattern);
    };
    await refused(/Cannot reach http:/);
    rmSync(join(nodes.dataDir(down), 'api-url'));
    await refused(new RegExp(`Cannot reach node ${down} of cluster 100: it has never served`));
  });

  const isUp = (id: number) =>
    nodes.status(id).then(
      () => true,
      () => false,
    );
});
