// Makes the names of a libvirt network with a dedicated domain resolve on its host. systemd-resolved forgets a bridge's settings when the
// network stops, and the bridge may have a DNS server only while it has a carrier. So config/libvirt/hook.sh renews the settings
// whenever a network or a guest starts or stops, from a file that setup writes for the network.
import { join } from 'node:path';
import { formatAddress } from '../../../base/net/address.ts';
import { firstHost, parseCidr } from '../../../base/net/cidr.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { readTextIfExists, removeSteps, SETTINGS_FOLDER, writeSteps } from '../files.ts';
import type { Programs } from '../programs.ts';
import type { SetupSegment } from '../record.ts';
import type { SetupStep } from '../steps.ts';
import { NETWORK_HOOK_PATH } from './hooks.ts';

export const NSS_ADVICE =
  'install libnss-libvirt, and add libvirt_guest to the line "hosts" in /etc/nsswitch.conf if it is missing';

/** Returns the steps that write or remove a network's file. They must run before the network starts or restarts. */
export function resolvedFileSteps(segment: SetupSegment): SetupStep[] {
  const { libvirt_network: name, bridge, dedicated_domain: domain } = segment;
  if (name === undefined || domain === undefined) return resolvedRemovalSteps(segment);
  return writeSteps(pathOf(name), `${bridge} ${ownAddressOf(segment)} ${domain}\n`);
}

export function resolvedRemovalSteps({ libvirt_network: name }: SetupSegment): SetupStep[] {
  return name === undefined ? [] : removeSteps(pathOf(name));
}

/**
 * Returns the step that tells systemd-resolved now, which needs the installed hook. It does not fail, because VMs work without it;
 * {@link resolvedNotes} reports the result.
 *
 * @param isRestarted whether earlier steps may start the network, which creates a new bridge
 */
export async function resolvedSteps(
  segment: SetupSegment,
  isRestarted: boolean,
  programs: Programs,
): Promise<SetupStep[]> {
  const { libvirt_network: name, bridge, dedicated_domain: domain } = segment;
  if (name === undefined || domain === undefined || !(await hasResolved(programs))) return [];
  if (!isRestarted && (await isKnownToResolved(segment, programs))) return [];
  const run = () => programs.attempt('sh', NETWORK_HOOK_PATH, 'register', name);
  return [{ text: `Tell systemd-resolved to look up ${domain} on ${bridge}`, run }];
}

/**
 * Says whether this host can resolve the short names of a segment's VMs, once the steps have run.
 *
 * @param isAskedFor whether this setup has dedicated the domain. Otherwise, only a failed registration is reported.
 */
export async function resolvedNotes(segment: SetupSegment, programs: Programs, isAskedFor: boolean): Promise<string[]> {
  const { libvirt_network: name, dedicated_domain: domain } = segment;
  if (name === undefined || domain === undefined) return [];
  if (!(await hasResolved(programs))) {
    return isAskedFor ? [`systemd-resolved is not running. To reach VMs by name from this host, ${NSS_ADVICE}.`] : [];
  }
  if (await hasSetting(segment, 'domain', domain, programs)) {
    return isAskedFor ? [`On this host, VMs resolve as NAME and as NAME.${domain}.`] : [];
  }
  return [
    `systemd-resolved has not accepted ${domain}. To see why, run: ${NETWORK_HOOK_PATH} register ${shellWord(name)}`,
  ];
}

export async function hasResolved(programs: Programs): Promise<boolean> {
  return programs.find('resolvectl') !== undefined && (await programs.attempt('resolvectl', 'dns')).isSuccess;
}

/** Whether systemd-resolved has the settings that the hook would give it now. */
export async function isKnownToResolved(segment: SetupSegment, programs: Programs): Promise<boolean> {
  return (
    (await hasSetting(segment, 'domain', segment.dedicated_domain ?? '', programs)) &&
    (await hasSetting(segment, 'dns', ownAddressOf(segment), programs)) === hasCarrier(segment)
  );
}

/** A libvirt network's bridge has a carrier only while a guest runs on it. */
export function hasCarrier({ bridge }: SetupSegment): boolean {
  return readTextIfExists(`/sys/class/net/${bridge}/operstate`)?.trim() !== 'down';
}

async function hasSetting(
  { bridge }: SetupSegment,
  setting: string,
  value: string,
  programs: Programs,
): Promise<boolean> {
  return (await programs.attempt('resolvectl', setting, bridge)).stdout.split(/\s+/).includes(value);
}

function pathOf(network: string): string {
  return join(SETTINGS_FOLDER, `resolved-${network}.conf`);
}

/** Returns the host's address in a libvirt network. It is the gateway, or the excluded address of an isolated network. */
function ownAddressOf({ networks }: SetupSegment): string {
  const { cidr = '', gateway, excluded } = networks.find((each) => !each.cidr.includes(':')) ?? networks[0] ?? {};
  const subnet = parseCidr(cidr);
  if (gateway === 'first' && subnet) return formatAddress(subnet.family, firstHost(subnet));
  return (gateway === 'none' ? excluded?.[0] : gateway) ?? '';
}
