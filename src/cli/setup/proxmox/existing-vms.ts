import type { Process } from '../../../features/hypervisors/agent/proxmox/cluster.ts';
import { tryParseJson } from '../../../base/try-parse-json.ts';
import {
  boundNics,
  guestNameOf,
  HOOKSCRIPT,
  isIgnored,
  isTemplate,
  type VmConfig,
} from '../../../features/hypervisors/agent/proxmox/config.ts';
import type { Vlans } from '../../../features/hypervisors/agent/proxmox/vlans.ts';
import { isObject } from '../../../base/input/json.ts';
import { type Clue, type ExistingVm, type GuestAgentAddress, guestAgentClues } from '../adoption/evidence.ts';
import type { Programs } from '../programs.ts';
import { bindingOf, type SetupSegment } from '../record.ts';

interface Node {
  readonly configs: readonly VmConfig[];
  readonly processes: readonly Process[];
  readonly vlans: Vlans;
  /** Whether the agent also serves guests without the hookscript (`--all-guests`). */
  readonly servesAll: boolean;
}

/**
 * Returns the guests with a NIC on the segment's bridge, except templates, ignored guests, and guests without an ID. Without
 * `--all-guests`, a container is included only if it has a hookscript.
 */
export function existingProxmoxVms(
  { configs, processes, vlans, servesAll }: Node,
  segment: SetupSegment,
  programs: Programs,
): ExistingVm[] {
  return configs.flatMap((config) => {
    const { id, vmid, kind, options } = config;
    const nics = boundNics(options, [bindingOf(segment)], vlans);
    const lacksHook = !servesAll && options.hookscript === undefined;
    if (
      id === undefined ||
      nics.length === 0 ||
      isTemplate(config) ||
      isIgnored(config) ||
      (lacksHook && kind === 'container')
    ) {
      return [];
    }
    const macs = nics.map(({ mac }) => mac);
    const isRunning = processes.some((each) => each.vmid === vmid);
    const clues = async () => [
      ...nics.flatMap(({ mac, staticIps }) => staticIps.map((ip): Clue => ({ ip, mac, source: 'ipconfig' }))),
      ...(isRunning ? guestAgentClues(await askGuest(config, programs), macs) : []),
    ];
    const missingHook = lacksHook ? `qm set ${vmid} --hookscript ${HOOKSCRIPT}` : undefined;
    return { id, vmid, name: guestNameOf(config), isRunning, macs, clues, missingHook };
  });
}

async function askGuest({ kind, vmid, options }: VmConfig, programs: Programs): Promise<GuestAgentAddress[]> {
  if (kind === 'VM') {
    if (options.agent === undefined) return [];
    return guestAddressesIn((await programs.attempt('qm', 'guest', 'cmd', vmid, 'network-get-interfaces')).stdout);
  }

  if (programs.find('lxc-attach') === undefined) return [];
  // Enter only the container's network namespace, and run the node's own `ip`, as Proxmox does when it changes a container's address.
  const { stdout } = await programs.attempt(
    'lxc-attach',
    '-n',
    vmid,
    '-s',
    'NETWORK',
    '--',
    programs.require('ip'),
    '-json',
    'address',
  );

  return objectsIn(tryParseJson(stdout)).flatMap((nic) =>
    objectsIn(nic.addr_info).map(({ local, prefixlen }) => ({
      mac: textIn(nic.address),
      ip: textIn(local),
      prefixLength: prefixlen,
    })),
  );
}

/** Reads the result of `guest-network-get-interfaces`; see qemu-ga-ref(7). */
function guestAddressesIn(json: string): GuestAgentAddress[] {
  return objectsIn(tryParseJson(json)).flatMap((nic) =>
    objectsIn(nic['ip-addresses']).map((address) => ({
      mac: textIn(nic['hardware-address']),
      ip: textIn(address['ip-address']),
      prefixLength: address.prefix,
    })),
  );
}

function objectsIn(value: unknown) {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

function textIn(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
