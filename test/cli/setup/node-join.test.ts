import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { describe, it } from 'node:test';
import { formatJoinSecret, formatNodeSecret } from '../../../src/api/joining/join-secret.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { readJoinSecret } from '../../../src/cli/setup/join/flags.ts';
import { compareEtcd } from '../../../src/cli/setup/server/join/checks.ts';
import { nodeSecretIn } from '../../../src/cli/setup/server/join/flags.ts';
import { runOrUndo } from '../../../src/cli/setup/server/join/run-or-undo.ts';
import { runSteps } from '../../../src/cli/setup/steps.ts';
import { ippool } from '../in-process.ts';

const OF_HOST = { host: 'hv2', token: 'ipp_a', nodes: [['https://hv1:8080']], fingerprint: 'ab' };
const OF_NODE = { ...OF_HOST, password: 'c' };
const given = (join: string) => new Input({ join }, []);

describe("a new node's secret on the command line", () => {
  it('"setup server --join" extracts the secret if the user pastes the whole command that "cluster invite" printed', () => {
    assert.deepEqual(nodeSecretIn(given(`ippool setup server --join ${formatNodeSecret(OF_NODE)}\n`)), OF_NODE);
  });

  it('"setup server --join" refuses a secret that is truncated or contains no valid node name', () => {
    const wrong = [{ ...OF_NODE, host: '../x' }, OF_HOST].map(formatNodeSecret);
    for (const text of ['', formatNodeSecret(OF_NODE).slice(0, -9), ...wrong]) {
      assert.throws(() => nodeSecretIn(given(text)), { code: 'usage', message: /--join needs one complete secret/ });
    }
  });

  it('setup rejects a secret from "host add" where one from "cluster invite" is needed, and vice versa, and names the right command', () => {
    assert.throws(() => nodeSecretIn(given(formatJoinSecret(OF_HOST))), /hypervisor's secret.*cluster invite/);
    assert.throws(() => readJoinSecret(given(formatNodeSecret(OF_NODE))), /node's secret.*host add/);
  });

  it('"cluster invite" rejects an invalid node name with exit code 2', async () => {
    for (const name of ['hv 2', '2', 'hv2;id']) {
      const { code, stderr } = await ippool(['cluster', 'invite', name]);
      assert.equal(code, 2);
      assert.match(stderr, /is invalid: it must be 1 to 64 letters/);
    }
  });
});

describe("the version of a new node's etcd", () => {
  const compare = (own: string, ...versions: (string | null)[]) =>
    compareEtcd(
      own,
      versions.map((version, index) => ({ node_id: `hv${index + 1}`, version })),
    );

  it('a node may join a cluster if its etcd has the minor version of the oldest member, or the next minor version', () => {
    assert.deepEqual(compare('3.5.16', '3.5.21', null), []);
    assert.deepEqual(compare('3.4.23', '3.5.16', '3.4.30'), []);
    assert.match(compare('3.5.16', '3.5.16', '3.4.23').join(), /node hv2 has 3\.4\.23.*upgrade/);
  });

  it('if a joining node would mix etcd 3.6 with an early 3.5 release in one cluster, setup says that 3.5.26 or later is needed', () => {
    assert.throws(() => compare('3.6.1', '3.5.26', '3.5.16'), /Node hv2 has etcd 3\.5\.16.*3\.5\.26 or later/);
    assert.throws(() => compare('3.5.19', '3.5.26', '3.6.1'), /This machine has etcd 3\.5\.19.*3\.5\.26 or later/);
    assert.match(compare('3.6.1', '3.5.20').join(), /Node hv1 has etcd 3\.5\.20.*3\.5\.26 or later/);
    assert.match(compare('3.6.1', '3.5.26').join(), /That works/);
  });

  it("setup refuses to add a node if its etcd minor version is older than the cluster's or two ahead, or if the cluster's version is unknown", () => {
    assert.throws(
      () => compare('3.4.23', '3.5.16'),
      /has etcd 3\.4\.23, and node hv1 has 3\.5\.16.*Install etcd 3\.5 here/,
    );
    assert.throws(() => compare('3.6.1', '3.5.16', '3.4.23'), /Install etcd 3\.4 here/);
    assert.throws(() => compare('3.5.16', null), /Try again/);
  });
});

describe('the steps of a join', () => {
  /** Runs a step and a last one, and returns what has happened. */
  async function outcomeOf(run: (signals: EventEmitter) => unknown, undo = (): unknown => undefined) {
    const events: string[] = [];
    const signals = new EventEmitter();
    const steps = [
      { text: 'Start', run: () => run(signals) },
      { text: 'Enable', run: () => events.push('enabled') },
    ];
    const progress = { run: async (plan) => void (await runSteps(plan.steps, async () => undefined)) };
    const leave = async () => {
      events.push('undone');
      await undo();
    };
    await runOrUndo(steps, progress, leave, signals).catch(({ message }) => events.push(message));
    assert.deepEqual(signals.eventNames(), []);
    return events;
  }
  const UNDONE = 'The cluster has the same nodes as before. To try again, repeat the command';
  const fail = (message: string) => () => Promise.reject(new Error(message));

  it('when setup adds a node to a cluster, it rolls back its changes only if a step fails', async () => {
    assert.deepEqual(await outcomeOf(() => undefined), ['enabled']);
    assert.deepEqual(await outcomeOf(fail('No start.')), ['undone', `No start. ${UNDONE}`]);
    assert.deepEqual(await outcomeOf(fail('No start'), fail('Still listed')), ['undone', 'No start. Still listed']);
  });

  it('if a signal interrupts setup while it adds a node to a cluster, setup rolls back its changes, even if the current step hangs', async () => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
      for (const rest of [() => undefined, fail('Killed'), () => new Promise(() => undefined)]) {
        assert.deepEqual(await outcomeOf((signals) => signals.emit(signal) && rest()), [
          'undone',
          `The setup was interrupted. ${UNDONE}`,
        ]);
      }
    }
  });
});
