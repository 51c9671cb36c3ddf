import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { restartDnsmasqCommand } from '../../../../../src/features/hypervisors/agent/commands.ts';
import { checkPorts } from '../../../../../src/features/hypervisors/agent/guests/ports.ts';
import { ProxmoxHookCalls } from '../../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { eventually } from '../../../../support/until.ts';
import { Root } from '../proxmox/root.ts';
import { startLan } from '../service.ts';
import { Hypervisor, macOf, withoutProcess } from '../site.ts';

const dhcp = [{ vrf: 'default', ip: '10.9.0.2', mac: '52:54:00:00:00:01' }];
const segment = { vrf: 'default', binding: { bridge: 'br0' }, includes: () => true };
const TAP = { name: 'vnet0', mac: 'fe:54:00:00:00:01', bridge: 'br0', isUp: true };
const LOOSE = { bridge: undefined };

function faultOf(ports: readonly object[], definition?: object): string {
  const { faults } = checkPorts(
    ports.map((port) => ({ ...TAP, ...port })),
    [{ dhcp, definition }],
    [segment],
  );
  return faults.map(({ text }) => text).join();
}

describe('the port of a running guest', () => {
  it("the agent reports a running guest's port that is down or not on its bridge", () => {
    assert.match(faultOf([LOOSE]), /vnet0 is on no bridge.*ip link set vnet0 master br0$/);
    assert.match(faultOf([{ bridge: 'br1' }]), /on br1 instead of br0/);
    assert.match(faultOf([{ isUp: false }]), /ip link set vnet0 up$/);
  });

  it("the agent does not report a guest's port as faulty if it uses macvtap or Open vSwitch, or is another program's tap device", () => {
    for (const ports of [
      [],
      [{}],
      [{ bridge: 'ovs-system' }],
      [{ ...LOOSE, mac: 'fe:54:00:00:00:02' }],
      [{ bridge: 'br1' }, {}],
    ]) {
      assert.equal(faultOf(ports), '');
    }
  });

  it("the agent reports a Proxmox guest's port that is on no bridge, unless a user has disconnected the NIC in Proxmox", async (t) => {
    const { url, tokenOf } = await startLan(t);
    const options = { token: await tokenOf('pve1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
    const host = new Hypervisor(t, 'pve1', url, options);
    Object.assign(host.settings, { hypervisor: 'proxmox', all_guests: true });
    const { agent } = await host.start();
    const root = new Root(t);
    const reconciler = new ProxmoxReconciler(agent, new ProxmoxHookCalls(agent, root.files), root.files);
    const faultWith = async (option: string) => {
      root.defineContainer(100, `net0: name=eth0,bridge=br0,hwaddr=${macOf(1)},ip=dhcp${option}\n`);
      root.setContainerRunning(100, true);
      await reconciler.pass();
      return faultOf([{ name: 'veth100i0', ...LOOSE }], agent.records.all[0]?.definition);
    };
    await eventually(async () => assert.match(await faultWith(''), /on no bridge/));
    assert.equal(await faultWith(',link_down=1'), '');
    assert.match(await faultWith(''), /on no bridge/);
  });

  it("a Proxmox guest's port is found by its VMID, even behind a firewall bridge", () => {
    const tap = { name: 'tap100i0', bridge: 'fwbr100i0' };
    const definition = { vmid: '100' };
    assert.equal(faultOf([tap, { name: 'fwpr100p0' }, { name: 'tap100i1', ...LOOSE }], definition), '');
    assert.match(faultOf([tap, { name: 'fwpr100p0', ...LOOSE }], definition), /fwpr100p0 is on no bridge/);
  });
});

describe('the command that restarts dnsmasq', () => {
  it('the advised command to restart dnsmasq depends on whether systemd or libvirt runs it', () => {
    assert.equal(
      restartDnsmasqCommand({ bridge: 'br0', dnsmasq: '/d/bridge-br0' }),
      'systemctl restart ippool-dnsmasq@br0',
    );
    assert.match(
      restartDnsmasqCommand({ libvirt_network: 'a b', pid_file: '/p', dnsmasq: '/d' })!,
      /net-start 'a b' && /,
    );
    assert.equal(restartDnsmasqCommand({ bridge: 'br0', dnsmasq: '/d' }), undefined);
  });
});
