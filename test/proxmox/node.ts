import assert from 'node:assert/strict';
import { Hypervisor } from '../support/programs/hypervisor.ts';
import { eventually } from '../support/until.ts';

export const HOOK = '/var/lib/vz/snippets/ippool';

export const macOf = (vmid: number, nic = 0) => `BC:24:11:0${String(vmid)[0]}:${String(vmid).slice(1)}:0${nic}`;

/** The text of /etc/pve/.members. */
export function members(nodename: string, nodes: string[]): string {
  return JSON.stringify({ nodename, nodelist: Object.fromEntries(nodes.map((name) => [name, { online: 1 }])) });
}

/** A host with stand-ins for qm, pct, pvesm, and /etc/pve. @param peer a node whose cluster it joins */
export function makeNode(name: string, peer?: Hypervisor, programs: readonly string[] = []): Promise<Hypervisor> {
  const prepare = async (node: Hypervisor) => {
    const shared = `${(peer ?? node).machine.folder}/cluster`;
    node.write('bin/pvesm', '#!/bin/sh\n[ "$1" = path ] && echo "/var/lib/vz/${2#local:}"\n');
    await node.run(`chmod +x bin/pvesm; ln -s /usr/local/lib/node_modules/ippool/test/proxmox/qm.sh bin/qm
    ln -s qm bin/pct; cp -P bin/qm /usr/sbin; mount -t tmpfs cgroups /sys/fs/cgroup
    mkdir -p ${shared}/nodes/${name}/{qemu-server,lxc} pve /etc/pve
    ln -s ${shared}/nodes ${shared}/.vmlist nodes/${name}/{qemu-server,lxc} pve/
    echo '${members(name, ['pve1', 'pve2'])}' > pve/.members
    echo '{"starttime": 1}' > pve/.version; mount --bind pve /etc/pve; qm list`);
  };
  return Hypervisor.makeBare(name, prepare, programs);
}

/** The command that creates a VM with the hookscript. */
export function create(vmid: number, device = 'bridge=vmbr0'): string {
  return `qm create ${vmid} --name web${vmid} --net0 virtio=${macOf(vmid)},${device} --hookscript local:snippets/ippool`;
}

/** Resolves, with the agent's complaint, after a pass of reconciliation that has begun after this call. */
export async function reconciled(node: Hypervisor): Promise<string | null> {
  const status = async () => (await node.agentStatus()).proxmox;
  const { passes } = await status();
  await eventually(async () => assert.ok((await status()).passes >= passes + 2));
  return (await status()).error;
}

export async function assertFails(node: Hypervisor, line: string, message: RegExp): Promise<void> {
  const { code, stderr } = await node.machine.run(line);
  assert.match(stderr.replaceAll(/\s+/g, ' '), message);
  assert.notEqual(code, 0);
}
