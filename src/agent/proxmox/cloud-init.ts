// The static addresses that Proxmox passes to a guest through cloud-init.
import type { Vm } from '../../client/client.ts';
import { renderConfig } from '../../guest/render.ts';
import type { Warn } from '../../guest/settings.ts';
import { formatAddress, parseAddress } from '../../net/address.ts';
import { parseProperties } from '../../provider/proxmox/properties.ts';
import type { VmConfig } from './config.ts';

/** The arguments of `qm set` that give a guest its addresses, one on each line. @param vm whose NICs are named like `net0` */
export function ipconfigArguments(vm: Vm, warn: Warn): string {
  const { text, warnings } = renderConfig(vm, 'proxmox');
  for (const warning of warnings) warn(warning);
  return text.replaceAll(/^(\w+): /gm, '--$1\n');
}

/**
 * An option that gives a NIC an address other than its own, as after a clone or a restore.
 *
 * @param vm whose NICs are named like `net0`
 * @returns such as `ipconfig0 sets 10.0.0.5`
 */
export function foreignAddress({ options }: VmConfig, vm: Vm): string | undefined {
  for (const { name, addresses } of vm.nics) {
    const option = name.replace('net', 'ipconfig');
    const own = addresses.map(({ ip }) => ip);
    for (const { family, value } of addressesIn(options[option])) {
      const isManaged = own.some((each) => parseAddress(each)?.family === family);
      const address = formatAddress(family, value);
      if (isManaged && !own.includes(address)) return `${option} sets ${address}`;
    }
  }
  return undefined;
}

export function hasStaticAddress({ options }: VmConfig): boolean {
  return Object.entries(options).some(([key, value]) => key.startsWith('ipconfig') && addressesIn(value).length > 0);
}

function addressesIn(ipconfig = '') {
  const { ip = '', ip6 = '' } = parseProperties(ipconfig);
  return [ip, ip6].flatMap((text) => parseAddress(text.split('/')[0] ?? '') ?? []);
}
