// The advice for a host that has not registered its VMs again after a loss, for the service and the command line.
import { shellWord } from '../../base/shell-quote.ts';
import { type WaitReasons, waitRemedyOf } from '../../base/wait-words.ts';
import type { HostSettings } from '../schemas/hosts.ts';

/** The command that gives a host a new URL of its service. @param settings how the host serves its networks */
export function reconnectCommand(settings: readonly (HostSettings | undefined)[], url: string): string {
  // Only Proxmox reports `all_guests`.
  const hypervisor = settings.some((each) => each?.all_guests !== undefined) ? 'proxmox' : 'libvirt';
  return `ippool setup ${hypervisor} --server ${shellWord(url)}`;
}

/** Returns the reasons of a wait for the agents of these hosts. */
export function agentWaitOf(hosts: readonly string[], settings: readonly (HostSettings | undefined)[]): WaitReasons {
  return {
    awaited: hosts.map((name) => ({ name, program: 'agent' })),
    reconnect: reconnectCommand(settings, 'NEW_URL'),
  };
}

/**
 * Returns the advice for a host that has not registered its VMs again. It suggests reconnecting first, because a host that merely has the
 * old URL still runs its guests, and declaring it dead would free their addresses.
 */
export function awaitedRemedy(host: string, settings: readonly (HostSettings | undefined)[]): string {
  const retire = `Only if ${host} and its guests are off for good, run: ippool host declare-dead ${shellWord(host)}`;
  return `${waitRemedyOf(agentWaitOf([host], settings))}. ${retire}`;
}
