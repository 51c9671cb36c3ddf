import { dhcp4SettingsOf, dhcp6SettingsOf, nicIn } from '../guest/dhcp.ts';
import { conflictsOf } from '../guest/settings.ts';
import { isForDhcp, type NetworkSettings } from '../../../core/pool/network/network-settings.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { guestNetworkOf } from './guest-settings.ts';

const DHCP_ONLY = ['dhcp_lease_seconds', 'boot_server', 'boot_file', 'boot_file_uefi'] as const;

/**
 * Returns warnings about network settings that do not reach the guests, or that put them at risk. Each warning has a cause and a remedy.
 */
export function networkWarningsOf(network: Network): string[] {
  if (!network.settings.unique_mac && !network.settings.meta) return [];
  const settings = guestNetworkOf(network);
  const texts = conflictsOf(nicIn(settings));
  if (isForDhcp(network)) {
    (network.cidr.family === 4 ? dhcp4SettingsOf : dhcp6SettingsOf)(settings, (text) => texts.push(text));
    return [...texts, ...leaseWarningsOf(network.settings)];
  }
  const unserved = DHCP_ONLY.filter((field) => settings[field]).join(', ');
  const remedy = network.subnets ? 'it has subnet_length, so configure the guests statically' : 'set unique_mac';
  if (unserved) texts.push(`Only DHCP sends ${unserved}, and it does not serve this network: ${remedy}`);
  return texts;
}

function leaseWarningsOf(settings: NetworkSettings): string[] {
  const lease = settings.meta?.dhcp_lease_seconds ?? 0;
  const cooldowns = [settings, ...(settings.pools ?? [])].map(({ cooldown_seconds = 0 }) => cooldown_seconds);
  const shorter = cooldowns.find((seconds) => seconds > 0 && seconds < lease);
  if (shorter === undefined) return [];
  return [
    `A DHCP lease of ${lease} s outlasts the cool-down of ${shorter} s, so without an agent, a released address may go to a second guest: ` +
      'raise cooldown_seconds, or lower dhcp_lease_seconds',
  ];
}
