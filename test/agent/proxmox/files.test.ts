import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ProxmoxFiles } from '../../../src/agent/proxmox/cluster.ts';
import { boundNics, parseConfig, uuidOf } from '../../../src/agent/proxmox/config.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';

describe('the configuration of a Proxmox VM', () => {
  it('keeps the description, pending changes, and snapshots apart from the options', () => {
    const text = `#name: not this\n#[nor this]\nname: web\nsmbios1: base64=1,serial=YQ==,uuid=${UUID.toUpperCase()}\n
[PENDING]\nname: next\n\n[special:cloudinit]\nname: former\n\n[before]\nname: old\n`;
    const { options, otherSections } = parseConfig(text);
    assert.deepEqual([options.name, uuidOf(options)], ['web', UUID]);
    assert.deepEqual(otherSections, [{ name: 'next' }, { name: 'old' }]);
  });

  it('binds NICs by bridge and tag, in the order of their numbers', () => {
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
      boundNics(options, bindings).map(({ device, mac, binding }) => `${device} ${mac} ${binding.bridge}`),
      ['net2 bc:24:11:00:00:02 vmbr0.20', 'net3 bc:24:11:00:00:03 vmbr1v30', 'net10 bc:24:11:00:00:0a vmbr0'],
    );
  });
});

describe('the files of a Proxmox node', () => {
  function makeRoot(t: TestContext) {
    const root = mkdtempSync(join(tmpdir(), 'ippool-proxmox-'));
    t.after(() => rmSync(root, { recursive: true }));
    const write = (name: string, text: string) => {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      writeFileSync(join(root, name), text);
    };
    const ids = { 100: { node: 'pve2', type: 'qemu', version: 1 }, 200: { node: 'pve1', type: 'lxc', version: 2 } };
    write('etc/pve/.version', '{"starttime": 1}');
    write('etc/pve/.vmlist', JSON.stringify({ version: 2, ids }));
    symlinkSync('nodes/pve1', join(root, 'etc/pve/local'));
    return { write, files: new ProxmoxFiles(root) };
  }

  it('are not trusted if a listed VM cannot be read', async (t) => {
    const { write, files } = makeRoot(t);
    write('etc/pve/nodes/pve1/lxc/200.conf', '');
    await assert.rejects(files.cluster(), /100\.conf/);
  });

  it('are read again after a restart of pmxcfs, which numbers the versions anew', async (t) => {
    const { write, files } = makeRoot(t);
    const names = async () => (await files.cluster()).vms.map(({ options }) => options.name);
    write('etc/pve/nodes/pve2/qemu-server/100.conf', 'name: old\n');
    assert.deepEqual(await names(), ['old']);
    write('etc/pve/nodes/pve2/qemu-server/100.conf', 'name: new\n');
    write('etc/pve/.version', '{"starttime": 2}');
    assert.deepEqual(await names(), ['new']);
  });

  it('show a VM as running only if the process of its pid file is its QEMU', async (t) => {
    const { write, files } = makeRoot(t);
    assert.deepEqual(await files.processes(), []);
    for (const vmid of [100, 101, 102]) write(`run/qemu-server/${vmid}.pid`, `7${vmid}\n`);
    const args = `kvm\0-pidfile\0/var/run/qemu-server/100.pid\0-smbios\0type=1,serial=a,uuid=${UUID}\0`;
    for (const pid of [7100, 7101]) write(`proc/${pid}/cmdline`, args);
    assert.deepEqual(await files.processes(), [{ vmid: '100', uuid: UUID }]);
  });
});
