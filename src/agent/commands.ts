// The commands that the remedies of this host name.
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { shellWord } from '../shell-quote.ts';
import type { Binding } from './settings.ts';

/** Guests keep running meanwhile. @param daemon the one to restart if libvirt runs as separate daemons */
export function restartLibvirtCommand(daemon: 'virtqemud' | 'virtnetworkd'): string {
  return `systemctl restart ${existsSync(`/run/libvirt/${daemon}-sock`) ? daemon : 'libvirtd'}`;
}

/** It also starts a dnsmasq that is not running. Undefined for one that the operator runs in another way. */
export function restartDnsmasqCommand({ libvirt_network, bridge, dnsmasq, pid_file }: Binding): string | undefined {
  if (libvirt_network !== undefined && pid_file !== undefined) {
    const name = shellWord(libvirt_network);
    // The network gets a new bridge. libvirt plugs the running guests into it only when it starts.
    return `virsh net-destroy ${name}; virsh net-start ${name} && ${restartLibvirtCommand('virtqemud')}`;
  }
  // config/ippool-dnsmasq@.service expects this folder.
  if (bridge === undefined || basename(dnsmasq) !== `bridge-${bridge}`) return undefined;
  return `systemctl restart ippool-dnsmasq@${shellWord(bridge)}`;
}
