import type { Host, HostSettings } from '../schemas/hosts.ts';
import { abbreviateNames } from '../../base/abbreviate.ts';

/** A setting in which the hosts of one network differ. */
interface HostDifference {
  readonly network: { readonly id: string; readonly cidr: string; readonly vrf: string };
  readonly setting: keyof HostSettings;
  /** The names of the hosts, grouped by the `ippool setup` flag that corresponds to their value. */
  readonly hosts: Readonly<Record<string, readonly string[]>>;
}

const SETTINGS = ['all_guests', 'keep_dhcp', 'filter'] as const;

/**
 * Describes a host's settings as flags, such as `--keep-dhcp --filter report`. The text names the networks only if their settings differ,
 * and is empty if no settings are known.
 */
export function describeSettings({ networks }: Host): string {
  const described = networks.flatMap(({ cidr, settings }) => {
    if (!settings) return [];
    const flags = SETTINGS.flatMap((name) => (settings[name] ? flagOf(name, settings[name]) : []));
    return [{ cidr, text: flags.join(' ') }];
  });
  const [first] = described;
  if (described.every(({ text }) => text === first?.text)) return first?.text ?? '';
  return described.map(({ cidr, text }) => `${cidr}: ${text}`).join('; ');
}

/** Finds the settings in which hosts of the same network differ. Dead hosts, and agents that do not report a setting, are skipped. */
export function hostDifferencesOf(hosts: readonly Host[]): HostDifference[] {
  const all = new Map<string, HostDifference & { readonly hosts: Record<string, string[]> }>();
  for (const { name, networks } of hosts.filter(({ status }) => status !== 'dead')) {
    for (const { id, cidr, vrf, settings } of networks) {
      for (const setting of SETTINGS) {
        const value = settings?.[setting];
        if (value === undefined) continue;
        const key = `${id} ${setting}`;
        const found = all.get(key) ?? { network: { id, cidr, vrf }, setting, hosts: {} };
        (found.hosts[flagOf(setting, value)] ??= []).push(name);
        all.set(key, found);
      }
    }
  }
  return [...all.values()].filter((each) => Object.keys(each.hosts).length > 1);
}

/** Such as `10.1.0.0/24: --filter enforce on hv1; --filter report on hv2, hv3`. */
export function describeDifference({ network: { cidr, vrf }, hosts }: HostDifference): string {
  const values = Object.entries(hosts).map(([flag, names]) => `${flag} on ${abbreviateNames(names)}`);
  return `${cidr}${vrf === 'default' ? '' : ` in the VRF ${vrf}`}: ${values.join('; ')}`;
}

function flagOf(setting: keyof HostSettings, value: string | boolean): string {
  const name = setting.replace('_', '-');
  if (typeof value === 'string') return `--${name} ${value}`;
  return value ? `--${name}` : `--no-${name}`;
}
