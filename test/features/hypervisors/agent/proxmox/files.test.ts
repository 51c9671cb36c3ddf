import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { boundNics, parseConfig, uuidOf } from '../../../../../src/features/hypervisors/agent/proxmox/config.ts';
import { Vlans } from '../../../../../src/features/hypervisors/agent/proxmox/vlans.ts';
import { Root } from './root.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';

describe('the configuration of a Proxmox VM', () => {
  it("the Proxmox config parser keeps a VM's current options separate from its description, pending changes, and snapshots", () => {
    const text = `#name: not this\n#[nor this]\nname: web\nsmbios1: base64=1,serial=YQ==,uuid=${UUID.toUpperCase()}\n
[PENDING]\nname: next\n\n[special:cloudinit]\nname: former\n\n[before]\nname: old\n`;
    const { options, otherSections } = parseConfig(text);
    assert.deepEqual([options.name, uuidOf(options)], ['web', UUID]);
    assert.deepEqual(otherSections, [{ name: 'next' }, { name: 'old' }]);
  });

  it("a Proxmox VM's ID is derived from its first MAC in the same way in every release", () => {
    const text = 'net10: hwaddr=BC:24:11:00:00:02\nnet2: name=eth0,hwaddr=BC:24:11:00:00:01\n';
    assert.equal(parseConfig(text, 'container').id, 'e4e726a3-8475-886b-8d72-0f39a090a98c');
  });

  it("a Proxmox VM's NICs are matched to the agent's bindings by bridge and VLAN tag, and sorted by number (net2 before net10)", () => {
    const bindings = ['vmbr0', 'vmbr0.20', 'vmbr1v30'].map((bridge) => ({ bridge, dnsmasq: `/${bridge}` }));
    const options = {
      net10: 'virtio=BC:24:11:00:00:0A,bridge=vmbr0',
      net2: 'e1000=BC:24:11:00:00:02,bridge=vmbr0,firewall=1,tag=20',
      net3: 'model=virtio,macaddr=BC:24:11:00:00:03,bridge=vmbr1,tag=30',
      net4: 'virtio=BC:24:11:00:00:04,bridge=vmbr0,tag=2',
      net5: 'virtio=BC:24:11:00:00:05,bridge=vmbr1',
      net6: 'virtio=BC:24:11:00:00:06',
    };
    assert.deepEqual(
      boundNics(options, bindings, new Vlans('', () => false)).map(
        ({ device, mac, binding }) => `${device} ${mac} ${binding.bridge}`,
      ),
      ['net2 bc:24:11:00:00:02 vmbr0.20', 'net3 bc:24:11:00:00:03 vmbr1v30', 'net10 bc:24:11:00:00:0a vmbr0'],
    );
  });
});

describe('the VLANs of a Proxmox node', () => {
  /** For each NIC, the link that serves it. */
  const served = ({ files }: Root, bindings: object[], ...nics: string[]) =>
    nics.map((nic) => boundNics({ net0: `virtio=BC:24:11:00:00:01,${nic}` }, bindings, files.vlans)[0]?.binding.bridge);

  it('a Proxmox node treats the untagged network as VLAN 1, but only on a VLAN-aware bridge', (t) => {
    const root = new Root(t);
    root.write('sys/class/net/vmbr0/bridge/vlan_filtering', '1\n');
    root.write('sys/class/net/vmbr1/bridge/vlan_filtering', '0\n');
    root.write('sys/class/net/ovs/mtu', '1500\n');
    const bindings = ['vmbr0', 'vmbr1', 'ovs', 'reloading'].map((bridge) => ({ bridge }));
    const nics = bindings.map(({ bridge }) => `bridge=${bridge},tag=1`);
    assert.deepEqual(served(root, bindings, ...nics), ['vmbr0', undefined, undefined, 'reloading']);
    assert.deepEqual(served(root, [...bindings, { bridge: 'vmbr0.1' }], 'bridge=vmbr0', nics[0]), ['vmbr0', 'vmbr0.1']);
  });

  it("Proxmox NICs are matched by the VLAN that a binding specifies, even if the name of the binding's bridge suggests another VLAN", (t) => {
    const bindings = [
      { bridge: 'vlan20', vlan: { bridge: 'vmbr0', tag: 20 } },
      { bridge: 'vmbr0v40', vlan: { bridge: 'vmbr0', tag: 41 } },
    ];
    const nics = ['vmbr0,tag=20', 'vmbr1,tag=20', 'vmbr0,tag=40', 'vmbr0,tag=41'].map((each) => `bridge=${each}`);
    assert.deepEqual(served(new Root(t), bindings, ...nics), ['vlan20', undefined, undefined, 'vmbr0v40']);
  });

  it("a Proxmox NIC with a VLAN tag and a NIC on that VLAN's SDN vnet are matched to the same binding", async (t) => {
    const root = new Root(t);
    root.define(100, 'name: web\n');
    const before = [await root.files.fingerprint(), (await root.files.cluster()).vms[0]];
    root.setVnets({ office: 20, srv10: 30 });
    assert.notEqual(await root.files.fingerprint(), before[0]);
    assert.notEqual((await root.files.cluster()).vms[0], before[1]);
    const nics = ['vmbr0,tag=20', 'office', 'srv10', 'office,tag=20', 'overlay'].map((each) => `bridge=${each}`);
    for (const bridge of ['vmbr0.20', 'vmbr0v20', 'office']) {
      assert.deepEqual(served(root, [{ bridge }], ...nics), [bridge, bridge, undefined, undefined, undefined]);
    }
    root.write('etc/pve/sdn/.running-config', 'null');
    assert.equal((await root.files.cluster()).vms.length, 1);
  });
});

describe('the files of a Proxmox node', () => {
  it("the agent fails to read a Proxmox cluster's VMs, and names the file, if the configuration of a listed VM is missing", async (t) => {
    const root = new Root(t);
    root.define(100, 'name: web\n', 'pve2');
    root.remove('etc/pve/nodes/pve2/qemu-server/100.conf');
    await assert.rejects(root.files.cluster(), /100\.conf/);
  });

  it("a Proxmox node's files are reread after a restart of pmxcfs, which resets version numbers", async (t) => {
    const root = new Root(t);
    const names = async () => (await root.files.cluster()).vms.map(({ options }) => options.name);
    root.define(100, 'name: old\n', 'pve2');
    assert.deepEqual(await names(), ['old']);
    root.write('etc/pve/nodes/pve2/qemu-server/100.conf', 'name: new\n');
    root.write('etc/pve/.version', '{"starttime": 2}');
    assert.deepEqual(await names(), ['new']);
  });

  it('a Proxmox VM counts as running only if the process in its pid file is its own QEMU', async (t) => {
    const root = new Root(t);
    assert.deepEqual(await root.files.processes(), []);
    root.run(100, `serial=a,uuid=${UUID}`);
    root.write('run/qemu-server/101.pid', '7100\n');
    root.write('run/qemu-server/102.pid', '7102\n');
    assert.deepEqual(await root.files.processes(), [{ vmid: '100', uuid: UUID }]);
  });

  it('the Proxmox agent reads a VM\'s UUID from the QEMU command line, and ignores "uuid=" inside the values of other SMBIOS fields', async (t) => {
    const root = new Root(t);
    root.run(100, `serial=a,,,uuid=${UUID},version=b,,uuid=${UUID.replace('a', 'b')}`);
    assert.deepEqual(await root.files.processes(), [{ vmid: '100', uuid: UUID }]);
  });
});
