/*
 * Each folder fixture-vN is a state folder that an agent wrote in version N of the format; the release 568267cc wrote version 1.
 * Never rewrite one. In each, vm1 is running, vm2 is stopped, and vm3 is running and has been moved from 10.9.0.4 to 10.9.0.6.
 * Version 2 also has vm4, which is saved and has a snapshot. Version 3 has one Proxmox container instead.
 * Version 4 has only vm3, whose former address was its NIC's second one.
 *
 * fixture-v2-optional has the optional fields and files of version 2. An operator has accepted its machine, vm1 has started with the
 * addresses of a peer, vm2 was forced to start, vm3 is transient and comes from a backup, and the hook has forced vm4 without the agent.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { keptHolds } from '../../../../src/features/hypervisors/agent/memory.ts';
import { StateFolder } from '../../../../src/features/hypervisors/agent/state-folder.ts';
import { uuidOf } from './libvirt/xml.ts';
import { Hypervisor, macOf } from './site.ts';

const MACHINE = 'dmi:0123456789abcdef';
const COMMON = [
  ['running', '10.9.0.2'],
  ['stopped', '10.9.0.3'],
  ['running', '10.9.0.6'],
] as const;
const FIXTURES = [
  { version: 1, vms: COMMON },
  { version: 2, vms: [...COMMON, ['stopped', '10.9.0.5']] },
] as const;

/** An agent on a copy of a fixture. Its service is unreachable. */
async function open(t: TestContext, version: number | string, machine = MACHINE): Promise<Hypervisor> {
  const hv = new Hypervisor(t, 'hv1', 'http://127.0.0.1', { hasHypervisor: true, machine: [machine] });
  hv.copyState(fileURLToPath(new URL(`fixture-v${version}`, import.meta.url)));
  await hv.cutOff();
  return hv;
}

const start = (hv: Hypervisor, number: number, resumes = false) =>
  hv.agent.starts.start({ ...hv.vm(number), id: uuidOf(number), hostname: `vm${number}` }, { resumes });

/** Stops the agent, and reads what keeps the hold of vm3's former address. */
async function keepersOfRetired(hv: Hypervisor): Promise<string[]> {
  await hv.stop();
  const folder = await StateFolder.open(hv.settings.state_dir, { info: assert.fail, warn: assert.fail });
  try {
    return folder
      .readVms()
      .flatMap(keptHolds)
      .map(({ by }) => by);
  } finally {
    folder.close();
  }
}

for (const { version, vms } of FIXTURES) {
  describe(`a state folder of version ${version}, while the service is down`, () => {
    it('an agent loads all VMs, networks, and DNS names from a state folder of an earlier format version', async (t) => {
      const hv = await open(t, version);
      assert.deepEqual(
        hv.agent.vms.list().map(({ id, state }) => [id, state]),
        vms.map(([state], index) => [uuidOf(index + 1), state]),
      );
      assert.deepEqual(
        hv.lines('dhcp'),
        vms.map(([, ip], index) => `${macOf(index + 1)},id:*,${ip}`),
      );
      assert.deepEqual(hv.lines('hosts'), vms.map(([, ip], index) => `${ip} vm${index + 1}`).sort());
      assert.deepEqual(hv.agent.status().bindings[0]?.networks, ['10.9.0.0/29']);
    });

    it('during a service outage, an agent starts VMs from state files of an earlier release, and can do so again after its own restart', async (t) => {
      const hv = await open(t, version);
      for (let round = 1; round <= 2; round++) {
        for (const [index, [, ip]] of vms.entries()) {
          const { vm, isCached } = await start(hv, index + 1);
          assert.deepEqual([vm.nics[0]?.addresses[0]?.ip, isCached], [ip, true]);
        }
        await hv.cutOff();
      }
    });

    it("after an upgrade, the agent continues to hold a running guest's previous address until the guest stops", async (t) => {
      const hv = await open(t, version);
      await hv.inspect();
      assert.deepEqual(await keepersOfRetired(hv), ['running']);
      await hv.cutOff();
      await hv.agent.vms.stopped(uuidOf(3));
      await hv.inspect();
      assert.deepEqual(await keepersOfRetired(hv), []);
    });
  });
}

describe('a state folder with the optional fields of version 2', () => {
  it("the agent keeps the optional fields of state files in format version 2, including the record that a VM's start was forced", async (t) => {
    const hv = await open(t, '2-optional');
    assert.equal(hv.lines('dhcp').length, 4);
    await hv.inspect();
    await hv.stop();
    const folder = await StateFolder.open(hv.settings.state_dir, { info: assert.fail, warn: assert.fail });
    t.after(() => folder.close());
    const [vm1, vm2, vm3, vm4] = folder.readVms();
    assert.equal(folder.readOwner()?.isVouched, true);
    assert.deepEqual([vm1.isBorrowed, vm3.isFromBackup, vm3.transientInBoot], [true, true, 'boot-1']);
    assert.deepEqual(
      [vm2, vm4].map(({ state, isForced, forcedStarts }) => [state, isForced, forcedStarts?.[0]?.addresses[0]?.ip]),
      [
        ['running', true, '10.9.0.3'],
        ['running', true, '10.9.0.5'],
      ],
    );
    assert.deepEqual(folder.readForced(), []);
  });
});

describe('a saved guest in a state folder', () => {
  it("an agent resumes a guest that was suspended to disk, although the agent's version 1 state files do not record suspended guests", async (t) => {
    const hv = await open(t, 1);
    await hv.inspect({ [uuidOf(2)]: [{ kind: 'saved' }] });
    assert.equal(hv.agent.vms.get(uuidOf(2))?.images[0]?.addresses[0]?.ip, '10.9.0.3');
    assert.equal((await start(hv, 2, true)).isCached, true);
  });

  it('during a service outage, an agent resumes a suspended guest using version 2 state files, unless they come from another machine', async (t) => {
    const hv = await open(t, 2);
    const images = hv.agent.vms.get(uuidOf(4))?.images.map(({ kind, addresses }) => `${kind} ${addresses[0]?.ip}`);
    assert.deepEqual(images, ['saved 10.9.0.5', 'snapshot 10.9.0.5']);
    assert.equal((await start(hv, 4, true)).isCached, true);
    await assert.rejects(start(await open(t, 2, 'dmi:fedcba9876543210'), 4, true), { code: 'store_unavailable' });
  });
});

it("the agent remembers that a held address was a NIC's second one", async (t) => {
  const hv = await open(t, 4);
  await hv.stop();
  const folder = await StateFolder.open(hv.settings.state_dir, { info: assert.fail, warn: assert.fail });
  t.after(() => folder.close());
  const [record] = folder.readVms();
  assert.deepEqual(
    record.retired.map(({ ip, mayBeStatic }) => [ip, mayBeStatic]),
    [['10.9.0.4', true]],
  );
});

it('while the service is down, an agent serves the address of a Proxmox container from a state folder of format version 3', async (t) => {
  const hv = await open(t, 3);
  assert.match(hv.lines('dhcp').join(), /bc:24:11:02:00:00,.*10\.1\.0\.100/);
});
