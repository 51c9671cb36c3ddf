// The shell commands that the agent's error messages recommend.
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { HostVm } from '../../../api/schemas/hosts.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { Binding } from './settings.ts';

export const RECOVERY_ADVICE =
  'If the service has failed for good, recover it with ippool setup server --restore FOLDER; see docs/guides/host-failure.md';

/** Returns the command that releases a missing VM. It releases nothing if the VM has started on another host in the meantime. */
export function deleteVmCommand(id: string, { host, nics }: HostVm['vm']): string {
  const [vrf = DEFAULT_VRF, another] = new Set(nics.flatMap(({ addresses }) => addresses.map((each) => each.vrf)));
  const hostFlag = host === null ? '' : ` --host ${shellWord(host)}`;
  const vrfFlag = vrf === DEFAULT_VRF || another !== undefined ? '' : ` --vrf ${shellWord(vrf)}`;
  return `ippool vm delete ${shellWord(id)}${hostFlag}${vrfFlag}`;
}

/** Returns the command that restarts libvirt; guests keep running. @param daemon the one to restart if libvirt runs as separate daemons */
export function restartLibvirtCommand(daemon: 'virtqemud' | 'virtnetworkd'): string {
  return `systemctl restart ${existsSync(`/run/libvirt/${daemon}-sock`) ? daemon : 'libvirtd'}`;
}

/** Returns the command that starts or restarts a binding's dnsmasq, or undefined if the operator runs dnsmasq in some other way. */
export function restartDnsmasqCommand(binding: Binding): string | undefined {
  const { libvirt_network, bridge = '', pid_file } = binding;
  if (libvirt_network !== undefined && pid_file !== undefined) {
    const name = shellWord(libvirt_network);
    // The restarted network gets a new bridge, and libvirt reconnects the running guests to it only when its daemon starts.
    return `virsh net-destroy ${name}; virsh net-start ${name} && ${restartLibvirtCommand('virtqemud')}`;
  }
  return hasOwnUnit(binding) ? `systemctl restart ippool-dnsmasq@${shellWord(bridge)}` : undefined;
}

/** Whether a binding has the folder that config/ippool-dnsmasq@.service expects for its bridge. */
export function hasOwnUnit({ bridge, dnsmasq }: Binding): boolean {
  return bridge !== undefined && basename(dnsmasq) === `bridge-${bridge}`;
}
