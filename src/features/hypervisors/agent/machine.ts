import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

const MAX_MACS = 32;

/**
 * Reads the hardware IDs (DMI UUID and MACs) that identify this machine; see api/values/machine.ts. They are hashed, because only root
 * may read the DMI UUID.
 *
 * @param sys where sysfs is mounted
 * @returns an empty list in a container without hardware
 */
export function readMachine(sys = '/sys'): string[] {
  const uuid = read(join(sys, 'class/dmi/id/product_uuid'));
  const net = join(sys, 'class/net');
  const nics = (existsSync(net) ? readdirSync(net) : []).flatMap((name) => {
    const mac = permanentMac(join(net, name));
    return mac === undefined ? [] : [{ mac, device: realpathSync(join(net, name, 'device')) }];
  });
  // Prefer NICs that are not on USB, because the management controllers of many servers have the same MAC on their USB interface.
  const builtIn = nics.filter(({ device }) => !/\/usb\d+\//.test(device));
  const marks = [...new Set((builtIn.length > 0 ? builtIn : nics).map(({ mac }) => markOf('mac', mac)))].sort();
  return [...(uuid === undefined ? [] : [markOf('dmi', uuid)]), ...marks.slice(0, MAX_MACS)];
}

/** Returns a NIC's factory MAC. Virtual interfaces and SR-IOV virtual functions have none that survives a reboot. */
function permanentMac(dir: string): string | undefined {
  if (!existsSync(join(dir, 'device')) || existsSync(join(dir, 'device/physfn'))) return undefined;
  const isPermanent = read(join(dir, 'addr_assign_type')) === '0';
  return read(join(dir, 'bonding_slave/perm_hwaddr')) ?? (isPermanent ? read(join(dir, 'address')) : undefined);
}

function markOf(kind: string, value: string): string {
  return `${kind}:${createHash('sha256').update(value).digest('hex').slice(0, 16)}`;
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').trim().toLowerCase() || undefined;
  } catch {
    return undefined;
  }
}
