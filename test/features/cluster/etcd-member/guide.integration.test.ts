import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { ClusterStatus } from '../../../../src/api/schemas/cluster.ts';
import { RAISED_LIMITS_ENV } from '../../../support/limit.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { Machine, missingMachine } from '../../../support/programs/machine.ts';
import { shellBlocks } from '../../../support/page.ts';

// Runs the commands of docs/operate/etcd.md literally.
describe('the guide to a cluster', { skip: missingEtcd() || missingMachine() }, () => {
  const steps = (heading: string) => {
    const lines = shellBlocks('docs/operate/etcd.md', `## ${heading}`).flat();
    assert.notEqual(lines.length, 0, heading);
    return lines;
  };

  it("the cluster guide's commands for one node start a cluster that becomes ready and allocates an address", async (t) => {
    const machine = await made(t);
    await follow(machine, steps('One node'));
    await machine.until(ready(8080));
    assert.equal((await status(machine, 8080)).nodes.length, 1);
    await allocate(machine, 8080);
  });

  it("the cluster guide's commands start three nodes, add a fourth, and remove it again", async (t) => {
    const machine = await made(t);
    await follow(machine, steps('Three nodes'));
    for (const port of [8081, 8082, 8083]) await machine.until(ready(port));
    for (const line of steps('Check the status')) {
      const { code, stdout, stderr } = await machine.run(line);
      assert.equal(code, 0, stderr);
      assert.match(stdout, /Cluster ID: +100|"cluster_id":100/);
    }
    await allocate(machine, 8083);

    await follow(
      machine,
      steps('Add a node').map((line) => line.replace('curl ', 'curl --fail ')),
    );
    await machine.until(ready(8084));
    assert.equal((await status(machine, 8084)).nodes.length, 4);
    await follow(
      machine,
      steps('Remove a node').map((line) => line.replace('curl ', 'curl --fail ')),
    );
    assert.equal((await status(machine, 8081)).nodes.length, 3);
    await machine.until('! pgrep -f "[n]ode4-data"');
  });
});

async function made(t: TestContext): Promise<Machine> {
  const machine = await Machine.make([], [], RAISED_LIMITS_ENV);
  t.after(() => machine.stop());
  return machine;
}

async function follow(machine: Machine, lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    if (line.includes(' serve ')) {
      await machine.start(line, `${/node\d/.exec(line)?.[0] ?? 'node'}.log`);
    } else {
      const { code, stderr } = await machine.run(line);
      assert.equal(code, 0, `${line}: ${stderr}`);
    }
  }
}

function ready(port: number): string {
  return `curl --silent --fail http://127.0.0.1:${port}/readyz`;
}

async function status(machine: Machine, port: number): Promise<ClusterStatus> {
  const { stdout } = await machine.run(`curl --silent http://127.0.0.1:${port}/api/v1/cluster/status`);
  return JSON.parse(stdout) as ClusterStatus;
}

async function allocate(machine: Machine, port: number): Promise<void> {
  const body = `-H 'Content-Type: application/json' -d '{"vm_id":"vm-1"}'`;
  const { code, stdout } = await machine.run(
    `curl --silent --fail ${body} http://127.0.0.1:${port}/api/v1/ip/allocate`,
  );
  assert.equal(code, 0, stdout);
}
