// The configuration file of a VM; see qm.conf(5).
import { macIn, parseProperties } from '../../provider/proxmox/properties.ts';
import type { LocalNic } from '../agent.ts';
import type { ImageName } from '../record.ts';
import type { Binding } from '../settings.ts';

/** The volume that `ippool setup proxmox` installs. Every node has the storage `local`. */
export const HOOKSCRIPT = 'local:snippets/ippool';

type Options = Partial<Record<string, string>>;

export interface VmConfig {
  readonly vmid: string;
  readonly node: string;
  /** What the VM runs with. Proxmox applies pending changes before it calls `pre-start`. */
  readonly options: Options;
  /** Its pending changes and its snapshots. */
  readonly otherSections: readonly Options[];
  /** The state of a hibernated guest, and the snapshots with memory. */
  readonly images: readonly ImageName[];
}

export interface BoundNic extends LocalNic {
  /** Such as `net0`. */
  readonly device: string;
}

export function parseConfig(text: string): Pick<VmConfig, 'options' | 'otherSections' | 'images'> {
  const sections = `\n${text}`
    .split(/\n(?=\[)/)
    // This section only remembers what the cloud-init drive was made from.
    .filter((section) => !section.startsWith('[special:'));
  const all = sections.map((section): Options => {
    const lines = [...section.matchAll(/\n([a-z][\w-]*):[ \t]*(.*\S)/g)];
    return Object.fromEntries(lines.map(([, key = '', value]) => [key, value]));
  });
  const images = all.flatMap(({ vmstate, snaptime }, index): ImageName[] => {
    if (vmstate === undefined) return [];
    const name = /^\[(.*)\]/.exec(sections[index] ?? '')?.[1];
    return [name === undefined ? { kind: 'saved' } : { kind: 'snapshot', name, created: snaptime }];
  });
  const [options = {}, ...otherSections] = all;
  return { options, otherSections, images };
}

export function uuidOf({ smbios1 = '' }: Options): string | undefined {
  return parseProperties(smbios1).uuid?.toLowerCase();
}

/**
 * Whether a file may be about to get the UUID of a VM that exists. A restore replaces the file with `memory: 128` and a lock until it has
 * finished, and only removes the lock if it fails. An editor empties a file before it writes it.
 */
export function isBlank({ options }: VmConfig): boolean {
  if (uuidOf(options) !== undefined) return false;
  return (
    options.lock === 'create' || options.lock === 'restore' || Object.keys(options).every((key) => key === 'memory')
  );
}

/** The NICs that get addresses from ippool. A node reaches VLAN 20 of vmbr0 as vmbr0.20 if that bridge is VLAN-aware, or else as vmbr0v20. */
export function boundNics(options: Options, bindings: readonly Binding[]): BoundNic[] {
  const devices = Object.keys(options).filter((key) => /^net\d+$/.test(key));
  return devices
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .flatMap((device) => {
      const value = options[device] ?? '';
      const { bridge = '', tag } = parseProperties(value);
      const links = tag === undefined ? [bridge] : [`${bridge}.${tag}`, `${bridge}v${tag}`];
      const binding = bindings.find((each) => each.bridge !== undefined && links.includes(each.bridge));
      const mac = macIn(value);
      return binding && mac !== undefined ? [{ device, mac, binding }] : [];
    });
}
