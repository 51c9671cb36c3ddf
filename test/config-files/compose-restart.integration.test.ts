import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { ClusterStatus } from '../../src/api/schemas/cluster.ts';
import { readCompose } from '../support/compose-file.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';
import { eventually } from '../support/until.ts';
import { ComposeProject } from './compose-project.ts';

const FILE = fileURLToPath(new URL('../../config/compose.cluster.yaml', import.meta.url));
const NODES = ['ippool-1', 'ippool-2', 'ippool-3'];

describe(
  'docker compose down and up',
  { skip: missingEtcd() || missingMachine({ 'docker-compose': 'docker-compose' }) },
  () => {
    it("docker compose down and up keep every allocated address, although the containers' IPs change", async (t) => {
      const { nginx: _, ...services } = await readCompose(FILE);
      const machine = await Machine.make();
      t.after(() => machine.stop());
      const project = await ComposeProject.make(machine, services);
      const url = (node: string) => `http://${project.addressOf(node)}:8080`;
      const ready = async () => {
        for (const node of NODES) await machine.until(`curl --silent --fail --max-time 5 ${url(node)}/readyz`);
      };
      const allocate = async (node: string, vm_id: string) => {
        const options = `--silent --max-time 10 --write-out ' %{http_code}' --header 'Content-Type: application/json'`;
        const { stdout } = await machine.run(
          `curl ${options} --data ${quoted(JSON.stringify({ vm_id }))} ${url(node)}/api/v1/ip/allocate`,
        );
        const [, body = '{}', status] = /^(.*) (\d+)$/s.exec(stdout) ?? [];
        return [status, (JSON.parse(body) as { ip?: string }).ip];
      };

      await project.up();
      await ready();
      const before = new Map<string, string | undefined>();
      for (const [index, node] of NODES.entries()) {
        const [status, ip] = await allocate(node, `vm-${index}`);
        assert.equal(status, '201');
        before.set(`vm-${index}`, ip);
      }

      await project.down();
      await project.up();
      await ready();
      for (const node of NODES) {
        for (const [vm, ip] of before) assert.deepEqual(await allocate(node, vm), ['200', ip], `${vm} at ${node}`);
      }
      const [status, ip] = await allocate('ippool-1', 'vm-new');
      assert.ok(status === '201' && ![...before.values()].includes(ip), `${status}: ${ip}`);
      // The status leaves out a node that is slow to answer a probe.
      await eventually(
        async () => {
          const { stdout } = await machine.run(`curl --silent ${url('ippool-1')}/api/v1/cluster/status`);
          assert.deepEqual((JSON.parse(stdout) as ClusterStatus).clients.map(({ node_id }) => node_id).sort(), NODES);
        },
        { everyMs: 250 },
      );
    });
  },
);
