// What an agent with keep_dhcp decides about addresses outside the range. router.integration.test.ts has the real programs.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Binding } from '../../../../../src/features/hypervisors/agent/settings.ts';
import { checkKeepDhcp } from '../../../../../src/cli/doctor/keep-dhcp.ts';
import { eventually } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { Hypervisor, macOf, NO_KERNEL, withoutProcess } from '../site.ts';

const OFFICE = { name: 'office', cidr: '10.1.0.0/24', gateway: '10.1.0.1', ranges: ['10.1.0.100-10.1.0.199'] };

/** The VM vm1 has 10.1.0.37. */
async function startOffice(t: TestContext) {
  const { admin, url, tokenOf } = await startLan(t);
  await admin.networks.add({ ...OFFICE, strategy: 'lowest', unique_mac: true, domain: 'vm.test' });
  await admin.vms.set('vm1', {
    host: 'hv1',
    nics: [{ name: 'eth0', mac: macOf(1), networks: ['office'], ips: ['10.1.0.37'] }],
  });
  const addHost = async (name: string, settings: Partial<Binding>, options = {}) => {
    const access = { token: await tokenOf(name), networks: ['office'], hasHypervisor: true, dnsmasqOf: withoutProcess };
    const hv = new Hypervisor(t, name, url, { ...access, ...options });
    Object.assign(hv.settings.bindings[0]!, settings);
    hv.openTable = async () => (settings.filter ? NO_KERNEL : undefined);
    await hv.start();
    await hv.inspect();
    return hv;
  };
  return { admin, addHost };
}

describe('an address outside the range', () => {
  it("when a VM with an address from the router's DHCP pool stops, only agents set to coexist with that router stop blocking spoofing of the address", async (t) => {
    const { addHost } = await startOffice(t);
    const kept = { filter: 'enforce', keep_dhcp: true } as const;
    const hosts = [await addHost('hv1', kept), await addHost('hv2', kept), await addHost('hv3', { filter: 'enforce' })];
    const isGuardedOn = (hv: Hypervisor) =>
      [...hv.agent.filter!.rules.zones.values()].some((zone) =>
        [...zone.ranges, ...zone.routerIps].includes('10.1.0.37'),
      );
    const untilGuarded = (...expected: boolean[]) =>
      eventually(() => assert.deepEqual(hosts.map(isGuardedOn), expected), { everyMs: 100 });

    await hosts[0]!.boot(1);
    await untilGuarded(true, true, true);
    await hosts[0]!.agent.vms.stopped('vm1');
    await untilGuarded(false, false, true);
  });

  it("the agent's dnsmasq offers no address to a MAC that has both an address from ippool and an address from the router's DHCP pool", async (t) => {
    const { admin, addHost } = await startOffice(t);
    const hv = await addHost('hv1', { keep_dhcp: true });
    await admin.allocations.create({ network: 'office', vm_id: 'vm1', nic: 'eth0#1', host: 'hv1', mac: macOf(1) });
    await hv.boot(1);
    await hv.caughtUp();
    assert.match(hv.lines('hosts').join(), /10\.1\.0\.37 web1\.vm\.test/);
    assert.deepEqual(hv.lines('dhcp'), []);

    for await (const { id } of admin.allocations.list({ ip: '10.1.0.37' })) await admin.allocations.release(id);
    await hv.caughtUp();
    assert.deepEqual(hv.lines('dhcp'), [`${macOf(1)},id:*,10.1.0.100`]);
  });
});

describe('doctor and keep_dhcp', () => {
  it("once the status shows a dnsmasq that has just started, the router's replies to running VMs are dropped", async (t) => {
    const { addHost } = await startOffice(t);
    let dnsmasq;
    let rules = '';
    const dnsmasqOf = async (binding: Binding) => (dnsmasq = await withoutProcess(binding));
    const nft = async (script: string) => (rules = script);
    const hv = await addHost('hv1', { keep_dhcp: true }, { dnsmasqOf, nft });
    await hv.boot(2);
    dnsmasq.sync = async () => 'dnsmasq is not running';
    await hv.agent.book.segments[0].keeper.sync();
    assert.doesNotMatch(rules, /0x525400000002/);

    dnsmasq.sync = async () => void Object.defineProperty(dnsmasq, 'isRunning', { value: true });
    const { bindings } = await hv.agent.reportedStatus();
    assert.deepEqual(bindings[0].keep_dhcp, { problem: null, nics: 1 });
    assert.match(rules, /nics \{ 0x525400000002 \}/);
  });

  it("doctor explains that keep_dhcp (running beside a router's DHCP server) cannot work on Open vSwitch, and lists the alternatives", async () => {
    const links = JSON.stringify([{ ifname: 'br0', linkinfo: { info_kind: 'openvswitch' }, addr_info: [] }]);
    const programs = { find: () => 'nft', run: async () => links };
    const [found] = await checkKeepDhcp({ bridge: 'br0', keep_dhcp: true }, undefined, programs, 'run: setup');
    assert.match(found.what, /Open vSwitch bypasses nftables$/);
    assert.equal(found.remedy, 'Use a Linux bridge, or switch the other server off, and run: setup --no-keep-dhcp');
  });
});
