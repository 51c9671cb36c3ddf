import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { ProxmoxFiles } from '../../../../../src/features/hypervisors/agent/proxmox/cluster.ts';

const NODES = ['pve1', 'pve2', 'pve3'];

/** The guest's identity, which qemu-server 9.2.21 and later add to every file that they write, as pve-container does. */
export function metaOf(vmid: number | string): string {
  return `meta: rtime=1700000000000,uid=${String(vmid).padStart(20, 'a')}\n`;
}

/** The text of /etc/pve/sdn/.running-config. */
export function sdnConfig(tags: Readonly<Record<string, number>>): string {
  const vnets = Object.entries(tags).map(([name, tag]) => [name, { type: 'vnet', zone: 'site', tag }]);
  return JSON.stringify({
    version: 1,
    zones: { ids: { site: { type: 'vlan', bridge: 'vmbr0' }, wide: { type: 'vxlan', peers: '10.1.0.11' } } },
    vnets: { ids: { ...Object.fromEntries(vnets), overlay: { type: 'vnet', zone: 'wide', tag: 20 } } },
  });
}

/** The files that the agent reads on one node of a cluster, in a temporary folder. */
export class Root {
  readonly files: ProxmoxFiles;
  readonly #folder = mkdtempSync(join(tmpdir(), 'ippool-proxmox-'));
  readonly #node: string;
  readonly #ids: Record<number, object | undefined> = {};
  #version = 0;

  /** @param peer a node with which it shares the folders in /etc/pve/nodes */
  constructor(t: TestContext, node = 'pve1', peer?: Root) {
    t.after(() => rmSync(this.#folder, { recursive: true }));
    this.files = new ProxmoxFiles(this.#folder);
    this.#node = node;
    mkdirSync(this.pathOf('etc/pve/nodes'), { recursive: true });
    for (const name of NODES.map((each) => `etc/pve/nodes/${each}`)) {
      if (peer) symlinkSync(peer.pathOf(name), this.pathOf(name));
      else mkdirSync(this.pathOf(name));
    }
    this.write('etc/pve/.version', '{"starttime": 1}');
    this.setMembers(NODES);
  }

  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(join(this.#folder, name)), { recursive: true });
    writeFileSync(join(this.#folder, name), text);
  }

  remove(name: string): void {
    rmSync(join(this.#folder, name));
  }

  setMembers(nodes: readonly string[], offline?: string): void {
    const nodelist = Object.fromEntries(
      nodes.map((name, index) => [name, { id: index + 1, online: Number(name !== offline) }]),
    );
    this.write('etc/pve/.members', JSON.stringify({ nodename: this.#node, nodelist }));
  }

  /** Applies an SDN configuration with a VLAN zone on vmbr0, and a VXLAN zone with the vnet `overlay`. @param tags by vnet */
  setVnets(tags: Readonly<Record<string, number>>): void {
    this.write('etc/pve/sdn/.running-config', sdnConfig(tags));
  }

  define(vmid: number, text: string, node = this.#node): void {
    this.defineExactly(vmid, metaOf(vmid) + text, node);
  }

  /** Writes a VM's file without adding an identity, as an editor or an older Proxmox does. */
  defineExactly(vmid: number, text: string, node = this.#node): void {
    this.write(`etc/pve/nodes/${node}/qemu-server/${vmid}.conf`, text);
    this.#list(vmid, { node, type: 'qemu', version: this.#version + 1 });
  }

  defineContainer(vmid: number, text: string, node = this.#node): void {
    this.write(`etc/pve/nodes/${node}/lxc/${vmid}.conf`, metaOf(vmid) + text);
    this.#list(vmid, { node, type: 'lxc', version: this.#version + 1 });
  }

  setContainerRunning(vmid: number, isRunning: boolean): void {
    this.write(`sys/fs/cgroup/lxc/${vmid}/cgroup.events`, `populated ${Number(isRunning)}\nfrozen 0\n`);
  }

  destroy(vmid: number): void {
    for (const type of ['qemu-server', 'lxc']) {
      rmSync(this.pathOf(`etc/pve/nodes/${this.#node}/${type}/${vmid}.conf`), { force: true });
    }
    this.#list(vmid, undefined);
  }

  /** Without quorum, pmxcfs shows its folders as read-only. */
  setQuorum(isQuorate: boolean): void {
    chmodSync(join(this.#folder, 'etc/pve/nodes'), isQuorate ? 0o755 : 0o555);
  }

  /** @param smbios as QEMU gets it */
  run(vmid: number, smbios: string): void {
    this.write(`run/qemu-server/${vmid}.pid`, `7${vmid}\n`);
    this.write(`proc/7${vmid}/cmdline`, `kvm\0-pidfile\0/var/run/qemu-server/${vmid}.pid\0-smbios\0type=1,${smbios}\0`);
  }

  stop(vmid: number): void {
    this.remove(`run/qemu-server/${vmid}.pid`);
  }

  #list(vmid: number, entry: object | undefined): void {
    this.#ids[vmid] = entry;
    this.write('etc/pve/.vmlist', JSON.stringify({ version: ++this.#version, ids: this.#ids }));
  }
}
