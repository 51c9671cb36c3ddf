// Explains a guest that still uses its address although its host has released it, as after a migration to a host without an agent.
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { command } from '../../../core/engine/wording/remedy.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { IpReleased } from '../../../core/pool/events/events.ts';
import { brokenLink, type LinkFinding } from './finding.ts';
import type { ChainsOptions } from './options.ts';

/** @param releases those of the last deletion of a VM that has no address now */
export function strayGuestLink(
  { visibility, sightings, hosts }: ChainsOptions,
  scope: Scope,
  releases: readonly IpReleased[],
): LinkFinding | undefined {
  if (isLimited(scope)) return undefined;
  for (const { vm_id, hostname = vm_id, host = '', mac, ip, vrf = DEFAULT_VRF } of releases) {
    const [network] = visibility.containing(scope, ip, vrf);
    if (!hosts.all.has(host) || mac === undefined || !network || !sightings.isStranger(network, ip, mac)) continue;
    const text = `VM ${hostname} has left ${host}, which has released ${ip}, but its guest still uses that address`;
    const remedy = 'It probably runs on a host without ippool. Migrate it back, or let that host join';
    return {
      ...brokenLink('stray_guest', text, remedy),
      command: command('host add', 'HOST', '--network', vrf === DEFAULT_VRF ? network.cidrText : network.id),
    };
  }
  return undefined;
}
