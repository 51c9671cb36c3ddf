// The configuration file of a VM or a container; see qm.conf(5) and pct.conf(5).
import { canonicalAddress } from '../../../../base/net/canonical.ts';
import { macInDevice, parseProperties } from '../../../../base/linux/proxmox-properties.ts';
import type { LocalNic } from '../agent.ts';
import type { ImageName } from '../record.ts';
import type { Binding } from '../settings.ts';
import { idFromMac } from './identity.ts';
import { isNamedBy, type Vlans } from './vlans.ts';

/** The volume that `ippool setup proxmox` installs. Every node has the storage `local`. */
export const HOOKSCRIPT = 'local:snippets/ippool';
export const IGNORE_TAG = 'ippool-ignore';

export type VmConfigOptions = Partial<Record<string, string>>;

export interface VmConfig {
  readonly vmid: string;
  readonly node: string;
  readonly kind: 'VM' | 'container';
  /** The guest's ID (see {@link ./identity.ts}), or undefined if it has neither a UUID nor a NIC. */
  readonly id: string | undefined;
  /** The MACs in all sections of the file, on any bridge. */
  readonly macs: readonly string[];
  /** The options that the VM runs with. Proxmox applies pending changes before it calls `pre-start`. */
  readonly options: VmConfigOptions;
  /** Its pending changes and its snapshots. */
  readonly otherSections: readonly VmConfigOptions[];
  /**
   * The former values of the options that have changed since its cloud-init drive was made, and in `added` the names of the new ones.
   * Proxmox removes this section when it makes the drive again, which it does before each start.
   */
  readonly cloudInitDrive: VmConfigOptions | undefined;
  /** The state of a hibernated guest, and the snapshots with memory. */
  readonly images: readonly ImageName[];
}

export interface BoundNic extends LocalNic {
  /** Such as `net0`. */
  readonly device: string;
  /** The static addresses that Proxmox configures in the guest, from `ipconfigN` of a VM or `netN` of a container. */
  readonly staticIps: readonly string[];
  readonly dhcpFamilies: readonly (4 | 6)[];
}

export function parseConfig(text: string, kind: VmConfig['kind'] = 'VM'): Omit<VmConfig, 'vmid' | 'node'> {
  const parts = `\n${text}`.split(/\n(?=\[)/);
  const sections = parts.filter((section) => !section.startsWith('[special:'));
  const all = sections.map(parseSection);
  const images = all.flatMap(({ vmstate, snaptime }, index): ImageName[] => {
    if (vmstate === undefined) return [];
    const name = /^\[(.*)\]/.exec(sections[index] ?? '')?.[1];
    return [name === undefined ? { kind: 'saved' } : { kind: 'snapshot', name, created: snaptime }];
  });
  const [options = {}, ...otherSections] = all;
  const macs = [
    ...new Set(all.flatMap((each) => devicesOf(each).flatMap((device) => macInDevice(each[device] ?? '') ?? []))),
  ];
  const [cloudInitDrive] = parts.filter((section) => section.startsWith('[special:cloudinit]')).map(parseSection);
  const id = uuidOf(options) ?? (macs[0] === undefined ? undefined : idFromMac(macs[0]));
  return { kind, id, macs, options, otherSections, cloudInitDrive, images };
}

function parseSection(section: string): VmConfigOptions {
  const lines = [...section.matchAll(/\n([a-z][\w-]*):[ \t]*(.*\S)/g)];
  return Object.fromEntries(lines.map(([, key = '', value]) => [key, value]));
}

/** Returns the options from which a VM's cloud-init drive was made. */
export function bootOptionsOf({ options, cloudInitDrive }: VmConfig): VmConfigOptions {
  const added = cloudInitDrive?.added?.split(',') ?? [];
  return Object.fromEntries(Object.entries({ ...options, ...cloudInitDrive }).filter(([key]) => !added.includes(key)));
}

export function guestNameOf({ kind, vmid, options }: VmConfig): string {
  return kind === 'VM' ? (options.name ?? `vm${vmid}`) : (options.hostname ?? `ct${vmid}`);
}

/** Returns a label such as `VM 100` or `Container 101`, capitalized for the beginning of a sentence. */
export function guestLabelOf({ kind, vmid }: VmConfig): string {
  return `${kind === 'VM' ? 'VM' : 'Container'} ${vmid}`;
}

export function isTemplate({ options }: VmConfig): boolean {
  return options.template === '1';
}

export function tagsOf({ options }: VmConfig): string[] {
  return options.tags?.match(/[^;,\s]+/g) ?? [];
}

export function isIgnored(config: VmConfig): boolean {
  return tagsOf(config).some((tag) => tag.toLowerCase() === IGNORE_TAG);
}

/** Whether every start of a guest waits for the agent. A container that reboots from inside calls no hook. */
export function callsHook(config: VmConfig): boolean {
  return config.kind === 'VM' && usesHookscript(config);
}

export function usesHookscript(config: VmConfig): boolean {
  return config.options.hookscript === HOOKSCRIPT && !isIgnored(config);
}

export function uuidOf({ smbios1 = '' }: VmConfigOptions): string | undefined {
  return parseProperties(smbios1).uuid?.toLowerCase();
}

/**
 * Whether a file is a placeholder that may be about to get the ID of an existing guest. During a restore, the file holds only `memory: 128`,
 * a lock, and since qemu-server 9.2.21 `meta`. A failed restore removes only the lock. An editor also empties a file before it writes it.
 */
export function isBlank({ id, options }: VmConfig): boolean {
  if (id !== undefined) return false;
  const isPlaceholder = Object.keys(options).every((key) => key === 'memory' || key === 'meta');
  return isPlaceholder || options.lock === 'create' || options.lock === 'restore';
}

/** The NICs that get addresses from ippool. */
export function boundNics(options: VmConfigOptions, bindings: readonly Binding[], vlans: Vlans): BoundNic[] {
  return devicesOf(options).flatMap((device) => {
    const value = options[device] ?? '';
    const { bridge = '', tag: tagText } = parseProperties(value);
    const tag = tagText === undefined ? undefined : Number(tagText);
    const binding = vlans.bindingOf(bindings, bridge, tag);
    const mac = macInDevice(value);
    if (!binding || mac === undefined) return [];
    const ipconfig = options[device.replace('net', 'ipconfig')] ?? value;
    const { ip, ip6 } = parseProperties(ipconfig);
    const staticIps = staticIpsIn(ipconfig);
    const hasStaticIpv4 = staticIps.some((each) => !each.includes(':'));
    if (binding.exact_name && !hasStaticIpv4 && !isNamedBy(binding, bridge, tag)) return [];
    const dhcpFamilies = ([4, 6] as const).filter((family) => (family === 4 ? ip : ip6) === 'dhcp');
    return { device, mac, binding, staticIps, dhcpFamilies };
  });
}

/** @param ipconfig the value of `ipconfigN` of a VM, or of `netN` of a container */
export function staticIpsIn(ipconfig: string): string[] {
  const { ip = '', ip6 = '' } = parseProperties(ipconfig);
  return [ip, ip6].flatMap((text) => canonicalAddress(text.split('/')[0]) ?? []);
}

function devicesOf(options: VmConfigOptions): string[] {
  const numberOf = (device: string) => Number(device.slice('net'.length));
  return Object.keys(options)
    .filter((key) => /^net\d+$/.test(key))
    .sort((a, b) => numberOf(a) - numberOf(b));
}
