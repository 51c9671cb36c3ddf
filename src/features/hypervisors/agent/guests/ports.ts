// Finds the running guests that are cut off from their bridge.
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { SetMap } from '../../../../base/collections/set-map.ts';
import type { Fault } from '../../dnsmasq/faults.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import { restartLibvirtCommand } from '../commands.ts';
import type { VmRecord } from '../record.ts';
import type { Segment } from '../segment.ts';
import type { Binding } from '../settings.ts';

const FOLDER = '/sys/class/net';
const IFF_UP = 1;
/** Matches the ports of a Proxmox guest, and captures its VMID. With the firewall on, `fwpr` joins the NIC's own bridge to the real one. */
const PROXMOX_PORT = /^(?:tap|veth|fwpr)(\d+)[ip]\d+$/;
/** All ports of Open vSwitch have this master. */
const OPEN_VSWITCH = 'ovs-system';
/** How many ports a message names. */
const MAX_NAMED = 10;

/** The host's end of a guest's NIC. */
export interface AttachedPort {
  readonly name: string;
  readonly mac: string;
  readonly bridge: string | undefined;
  readonly isUp: boolean;
}

export interface PortReport {
  /** How many ports of running guests were found. A NIC of the type macvtap or hostdev has none. */
  readonly checked: number;
  readonly faults: readonly (Fault & { readonly vrf: string })[];
}

export function readPorts(): AttachedPort[] {
  return (existsSync(FOLDER) ? readdirSync(FOLDER) : []).flatMap((name) => {
    const pathOf = (file: string) => `${FOLDER}/${name}/${file}`;
    if (!PROXMOX_PORT.test(name) && !existsSync(pathOf('tun_flags'))) return [];
    try {
      const bridge = existsSync(pathOf('master')) ? basename(readlinkSync(pathOf('master'))) : undefined;
      const [mac = '', flags] = ['address', 'flags'].map((file) => readFileSync(pathOf(file), 'latin1').trim());
      return { name, mac, bridge, isUp: (Number(flags) & IFF_UP) !== 0 };
    } catch {
      return []; // its guest has just stopped
    }
  });
}

/**
 * Checks that the ports of running guests are up and on their bridges. Guests with the same fault share one message, because the restart of
 * a network cuts off all of them.
 */
export function checkPorts(
  ports: readonly AttachedPort[],
  running: readonly VmRecord[],
  segments: readonly Segment[],
): PortReport {
  // libvirt gives a tap the MAC of its guest, except for the first byte.
  const byGuest = new SetMap<string, AttachedPort>();
  for (const port of ports) byGuest.add(PROXMOX_PORT.exec(port.name)?.[1] ?? port.mac.slice(2), port);

  const checked = new Set<AttachedPort>();
  const faults = segments.flatMap((segment) => {
    const byState = new Map<string, { names: Set<string>; ips: Set<string> }>();
    for (const { dhcp, definition } of running) {
      if (definition?.isDisconnected) continue;
      for (const { ip, mac } of dhcp.filter((entry) => segment.includes(entry))) {
        const own = byGuest.get(definition?.vmid ?? mac.slice(2));
        for (const port of own) checked.add(port);
        const [name, state] = (definition ? proxmoxFaultOf(own) : libvirtFaultOf(own, segment.binding)) ?? [];
        if (name === undefined || state === undefined) continue;
        const { names, ips } = byState.get(state) ?? { names: new Set<string>(), ips: new Set<string>() };
        byState.set(state, { names: names.add(name), ips: ips.add(ip) });
      }
    }

    return [...byState].map(([state, { names, ips }]) => ({
      vrf: segment.vrf,
      subjects: [...ips],
      text: describe([...names], state, segment.binding),
    }));
  });
  return { checked: checked.size, faults };
}

type PortFault = readonly [name: string, state: string];

/** Reports a fault only if all ports with a NIC's MAC are faulty, because some of them may belong to guests on other bridges. */
function libvirtFaultOf(ports: readonly AttachedPort[], { bridge }: Binding): PortFault | undefined {
  const faults = ports.map((port) => faultOf(port, bridge));
  return faults.includes(undefined) ? undefined : faults[0];
}

/**
 * Reports a fault only if all NICs are cut off, because an operator may disconnect one on purpose, and the record does not say which port
 * belongs to which NIC.
 */
function proxmoxFaultOf(ports: readonly AttachedPort[]): PortFault | undefined {
  const nicOf = ({ name }: AttachedPort) => /\d+$/.exec(name)?.[0];
  const faulty = ports.filter((port) => faultOf(port, undefined));
  const [first] = faulty;
  return first && ports.every((port) => faulty.map(nicOf).includes(nicOf(port)))
    ? faultOf(first, undefined)
    : undefined;
}

function faultOf({ name, bridge, isUp }: AttachedPort, expected: string | undefined): PortFault | undefined {
  if (bridge === undefined) return [name, 'on no bridge'];
  if (expected !== undefined && bridge !== expected && bridge !== OPEN_VSWITCH) {
    return [name, `on ${bridge} instead of ${expected}`];
  }
  return isUp ? undefined : [name, 'down'];
}

function describe(names: readonly string[], state: string, { libvirt_network, bridge = 'BRIDGE' }: Binding): string {
  const [first = '', second] = names;
  const listed = `${names.slice(0, MAX_NAMED).join(', ')}${names.length > MAX_NAMED ? ', and more' : ''}`;
  const cause =
    second === undefined
      ? `The port ${first} is ${state}, so its guest is cut off`
      : `The ports ${listed} are ${state}, so their guests are cut off`;
  const port = second === undefined ? shellWord(first) : 'PORT';
  if (PROXMOX_PORT.test(first)) return `${cause}. Stop and start the guest in Proxmox`;
  if (state === 'down') return `${cause}. On the host, run: ip link set ${port} up`;
  const command =
    libvirt_network === undefined
      ? `ip link set ${port} master ${shellWord(bridge)}`
      : restartLibvirtCommand('virtqemud');
  return `${cause}. On the host, run: ${command}`;
}
