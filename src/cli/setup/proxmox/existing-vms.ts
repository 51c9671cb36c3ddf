import type { Process } from '../../../agent/proxmox/cluster.ts';
import { boundNics, HOOKSCRIPT, uuidOf, type VmConfig } from '../../../agent/proxmox/config.ts';
import { isObject } from '../../../input/json.ts';
import { canonicalAddress } from '../../../provider/canonical.ts';
import { type Clue, type ExistingVm, type GuestAddress, guestAgentClues } from '../adoption/evidence.ts';
import type { Programs } from '../programs.ts';
import { bindingOf, type Segment } from '../record.ts';

/** The VMs with a NIC on a bridge. Templates have no addresses, and the hookscript refuses a VM without a UUID. */
export function existingVms(
  configs: readonly VmConfig[],
  processes: readonly Process[],
  segment: Segment,
  programs: Programs,
): ExistingVm[] {
  return configs.flatMap(({ vmid, options }) => {
    const [id, nics] = [uuidOf(options), boundNics(options, [bindingOf(segment)])];
    if (id === undefined || nics.length === 0 || options.template === '1') return [];
    const macs = nics.map(({ mac }) => mac);
    const isRunning = processes.some((each) => each.vmid === vmid);
    const clues = async () => {
      const configured = nics.flatMap(({ device, mac }) =>
        ipconfigClues(mac, options[device.replace('net', 'ipconfig')]),
      );
      if (!isRunning || options.agent === undefined) return configured;
      const { stdout } = await programs.attempt('qm', 'guest', 'cmd', vmid, 'network-get-interfaces');
      return [...configured, ...guestAgentClues(guestAddressesIn(stdout), macs)];
    };
    const missingHook = options.hookscript === undefined ? `qm set ${vmid} --hookscript ${HOOKSCRIPT}` : undefined;
    return { id, vmid, name: options.name ?? `vm${vmid}`, isRunning, macs, clues, missingHook };
  });
}

/** @param ipconfig such as `ip=10.1.0.5/24,gw=10.1.0.1,ip6=auto` */
function ipconfigClues(mac: string, ipconfig = ''): Clue[] {
  return [...ipconfig.matchAll(/(?:^|,)ip6?=([^/,]+)/g)].flatMap(([, text]): Clue[] => {
    const ip = canonicalAddress(text);
    return ip === undefined ? [] : [{ ip, mac, source: 'ipconfig' }];
  });
}

/** Reads the result of `guest-network-get-interfaces`; see qemu-ga-ref(7). */
function guestAddressesIn(json: string): GuestAddress[] {
  return objectsIn(jsonIn(json)).flatMap((nic) =>
    objectsIn(nic['ip-addresses']).map((address) => ({
      mac: textIn(nic['hardware-address']),
      ip: textIn(address['ip-address']),
      prefixLength: address.prefix,
    })),
  );
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function objectsIn(value: unknown) {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

function textIn(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
