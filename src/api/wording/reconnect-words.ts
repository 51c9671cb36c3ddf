// The advice for a host that has not registered its VMs again after a restore, for the service and the command line.
import { shellWord } from '../../base/shell-quote.ts';
import type { HostSettings } from '../schemas/hosts.ts';

/** The command that gives a host a new URL of its service. @param settings how the host serves its networks */
export function reconnectCommand(settings: readonly (HostSettings | undefined)[], url: string): string {
  // Only Proxmox reports `all_guests`.
  const hypervisor = settings.some((each) => each?.all_guests !== undefined) ? 'proxmox' : 'libvirt';
  return `ippool setup ${hypervisor} --server ${shellWord(url)}`;
}

/**
 * Returns the advice for a host that has not registered its VMs again. It suggests reconnecting first, because a host that merely has the
 * old URL still runs its guests, and declaring it dead would free their addresses.
 *
 * @param host undefined if the advice is for several hosts
 */
export function awaitedRemedy(host: string | undefined, settings: readonly (HostSettings | undefined)[]): string {
  return (
    `If the service has moved, run this on ${host ?? 'each host that is up'}: ${reconnectCommand(settings, 'NEW_URL')}. ` +
    'Otherwise, run ippool doctor there. ' +
    `Only if ${host ?? 'a host'} and its guests are off for good, run: ippool host declare-dead ${shellWord(host ?? 'NAME')}`
  );
}
