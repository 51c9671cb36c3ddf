import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { parseJoinSecret } from '../../../src/api/joining/join-secret.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { Adoption } from '../../../src/cli/setup/adoption/adoption.ts';
import type { ExistingVm } from '../../../src/cli/setup/adoption/evidence.ts';
import { sweepUnasked } from '../../../src/cli/setup/adoption/neighbors.ts';
import { newSecret } from '../../../src/base/process/secret.ts';
import { startLan } from '../../features/hypervisors/agent/service.ts';

const SEGMENT = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks: [{ cidr: '10.9.0.0/29' }] };
const mac = (number: number) => `52:54:00:00:00:0${number}`;
const seen = (nic: number, address: number) => ({ mac: mac(nic), ip: `10.9.0.${address}` });

function vm(number: number, more: Partial<ExistingVm> = {}): ExistingVm {
  const names = { id: `uuid-${number}`, name: `vm${number}` };
  return { ...names, isRunning: true, macs: [mac(number)], clues: () => Promise.resolve([]), ...more };
}

async function start(t: TestContext) {
  const { admin, clientWith } = await startLan(t);
  const { secret } = await admin.hosts.add('hv2', { networks: ['lan'], urls: ['https://ippool.test'] });
  const setup_secret = newSecret();
  await clientWith(parseJoinSecret(secret).token).hosts.join('hv2', { host_secret: newSecret(), setup_secret });
  const client = clientWith(setup_secret);
  /** @param answers those of a sweep, or why there is none @param remembered the neighbor table before it */
  async function adopt(vms: ExistingVm[], answers: object[] | string, remembered: object[] = []) {
    const stdout = new PassThrough();
    const sweep = t.mock.fn(async () => answers);
    const adoption = new Adoption(
      { input: new Input({ bridge: 'br0' }, []), out: new Output({ stdout, stderr: stdout }, { format: 'table' }) },
      { vms: async () => vms, neighbors: async () => remembered, sweep },
    );
    const { steps, notes } = await adoption.plan(
      SEGMENT,
      { client, host: 'hv2', networks: await client.networks.list() },
      [],
    );
    for (const step of steps) await step.run();
    return { steps: steps.map(({ text }) => text), notes: notes.join('\n'), sweeps: sweep.mock.callCount() };
  }
  return { admin, adopt };
}

describe('adoption on a host that joins', () => {
  it("setup finds existing VMs' IPs by scanning the subnet, and uses the host's ARP table for a VM that does not reply", async (t) => {
    const { adopt } = await start(t);
    const { steps } = await adopt([vm(1), vm(2)], [seen(1, 2)], [seen(1, 5), seen(2, 3)]);
    assert.deepEqual(steps, ['Allocate 10.9.0.2 to vm1, which has it', 'Allocate 10.9.0.3 to vm2, which has it']);
  });

  it('when a hypervisor without running VMs joins the service, setup does not scan the subnet for IPs in use', async (t) => {
    const { adopt } = await start(t);
    assert.equal((await adopt([vm(1, { isRunning: false })], [])).sweeps, 0);
  });

  it("if the subnet is too large to scan for existing VMs' addresses, setup fails only if the address of a running VM is unknown", async (t) => {
    const { adopt } = await start(t);
    const obstacle = await sweepUnasked({ ...SEGMENT, networks: [{ cidr: '10.9.0.0/16' }] });
    await assert.rejects(
      adopt([vm(1), vm(2)], obstacle, [seen(1, 2)]),
      /running VMs: vm2\. Probing 10\.9\.0\.0\/16 .*--sweep.*--no-sweep/,
    );
    assert.equal((await adopt([vm(1), vm(2, { isRunning: false })], obstacle, [seen(1, 2)])).steps.length, 1);
  });

  it('when a hypervisor joins the service, setup allocates nothing for stopped local copies of VMs that belong to another host', async (t) => {
    const { admin, adopt } = await start(t);
    for (const [number, vm_id] of ['uuid-2', 'vm3', 'other'].map((id, index) => [index + 2, id])) {
      await admin.allocations.create({ network: 'lan', ...seen(number, number), vm_id, host: 'hv1' });
    }
    const leftovers = [vm(2, { isRunning: false, name: 'Windows 11' }), vm(3, { isRunning: false })];
    const { steps, notes } = await adopt([vm(1), ...leftovers], [seen(1, 5), seen(2, 2), seen(4, 4)]);
    assert.deepEqual(steps, ['Allocate 10.9.0.5 to vm1, which has it']);
    assert.match(notes, /^ippool has vm3 on the host hv1.*vm move vm3 --to hv2 --force$/);
    await assert.rejects(
      adopt([vm(6)], [seen(6, 4)]),
      /vm6 at 10\.9\.0\.4 \(ippool has this address for a VM of another host\)/,
    );
  });
});
