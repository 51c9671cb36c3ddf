// The static addresses that Proxmox passes to a guest through cloud-init.
import type { Vm } from '../../client/client.ts';
import { renderConfig } from '../../guest/render.ts';
import { formatAddress, parseAddress } from '../../net/address.ts';
import { parseProperties } from '../../provider/proxmox/properties.ts';
import type { BoundNic, VmConfig } from './config.ts';

/** The arguments of `qm set` that give a guest its addresses, one on each line. */
export function ipconfigArguments(vm: Vm, nics: readonly BoundNic[]): string {
  const devices = nics.flatMap(({ device, mac }) =>
    vm.nics.filter((nic) => nic.mac === mac).map((nic) => ({ ...nic, name: device })),
  );
  return renderConfig({ ...vm, nics: devices }, 'proxmox').text.replaceAll(/^(\w+): /gm, '--$1\n');
}

/** An option that gives a NIC an address other than its own, as after a clone or a restore. @returns such as `ipconfig0 sets 10.0.0.5` */
export function foreignAddress({ options }: VmConfig, vm: Vm, nics: readonly BoundNic[]): string | undefined {
  for (const { device, mac } of nics) {
    const option = device.replace('net', 'ipconfig');
    const { ip = '', ip6 = '' } = parseProperties(options[option] ?? '');
    const own = vm.nics.flatMap((nic) => (nic.mac === mac ? nic.addresses.map((each) => each.ip) : []));
    for (const { family, value } of [ip, ip6].flatMap((text) => parseAddress(text.split('/')[0] ?? '') ?? [])) {
      const isManaged = own.some((each) => parseAddress(each)?.family === family);
      const address = formatAddress(family, value);
      if (isManaged && !own.includes(address)) return `${option} sets ${address}`;
    }
  }
  return undefined;
}
