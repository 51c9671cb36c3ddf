// Clones with several NICs, networks, or nodes. Two agents and a real service run in this process.
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { ProxmoxHookCalls } from '../../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { startLan } from '../service.ts';
import { Hypervisor, macOf, withoutProcess } from '../site.ts';
import { Root } from './root.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';
const DECLARED = macOf(7);
const clone = (mac: string, more = '') => `name: web\nnet0: virtio=${mac},bridge=br0\nsmbios1: uuid=${UUID}\n${more}`;

/** Declares the VM `web` with 10.9.0.6, and lets pve1 serve a fresh clone as VM 100. */
async function start(t: TestContext, networks = ['lan']) {
  const { url, admin, tokenOf } = await startLan(t);
  await admin.networks.add({
    name: 'six',
    cidr: 'fd00::/64',
    gateway: 'fd00::1',
    strategy: 'lowest',
    unique_mac: true,
  });
  await admin.vms.set('web', { nics: [{ name: 'eth0', mac: DECLARED, networks: ['lan'], ips: ['10.9.0.6'] }] });
  const nodeOf = async (name: string, peer?: Root) => {
    const options = { token: await tokenOf(name), networks, hasHypervisor: true, dnsmasqOf: withoutProcess };
    const host = new Hypervisor(t, name, url, options);
    Object.assign(host.settings, { all_guests: true });
    const root = new Root(t, name, peer);
    root.define(900, 'template: 1\n', 'pve1');
    await host.start();
    const reconciler = new ProxmoxReconciler(host.agent, new ProxmoxHookCalls(host.agent, root.files), root.files);
    /** The second pass sees what the first has changed. */
    const pass = async () => {
      await reconciler.pass();
      await host.agent.reporter.report();
      return (await reconciler.pass()).join();
    };
    await pass();
    return { root, pass };
  };
  const pve1 = await nodeOf('pve1');
  const pve2 = await nodeOf('pve2', pve1.root);
  pve1.root.define(100, clone(macOf(1)));
  await pve1.pass();
  const owners = async () =>
    (await admin.allocations.page({}, { limit: 10 })).rows.map(({ vm_id, ip, host }) => `${vm_id} ${ip} ${host}`);
  return { pve1, pve2, owners };
}

for (const [what, text] of [
  ['MAC', clone(DECLARED)],
  ['address', clone(macOf(1), 'ipconfig0: ip=10.9.0.6/29\n')],
]) {
  it(`a clone that is moved to another node and given a declared VM's ${what} at once gets only that VM's address`, async (t) => {
    const { pve1, pve2, owners } = await start(t);
    for (const { root } of [pve1, pve2]) root.define(100, text, 'pve2');
    assert.equal(await pve2.pass(), '');
    assert.deepEqual(await owners(), ['web 10.9.0.6 pve2']);
  });

  it(`a clone that is given a declared VM's ${what} gets its IPv6 address as part of that VM`, async (t) => {
    const { pve1, owners } = await start(t, ['lan', 'six']);
    pve1.root.define(100, text);
    assert.equal(await pve1.pass(), '');
    assert.match((await owners()).join(), /^web 10\.9\.0\.6 pve1,web fd00::\w+ pve1$/);
  });
}

for (const isRunning of [true, false]) {
  it(`a ${isRunning ? 'running' : 'stopped'} guest keeps its address if a further NIC has the MAC of a declared VM`, async (t) => {
    const { pve1, owners } = await start(t);
    const former = await owners();
    if (isRunning) pve1.root.run(100, `uuid=${UUID}`);
    pve1.root.define(100, clone(macOf(1), `net1: virtio=${DECLARED},bridge=br0\n`));
    assert.match(await pve1.pass(), /this guest has addresses under the VM ID/);
    assert.deepEqual(await owners(), former);
  });
}
