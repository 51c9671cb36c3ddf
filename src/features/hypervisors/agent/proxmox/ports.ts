import type { GuestPort } from '../filter/filter.ts';
import { isIgnored, type VmConfig } from './config.ts';
import type { ProxmoxGuests } from './guests.ts';

/** Returns the ports of a running guest. Their names are the same whether or not Proxmox's firewall adds a bridge. */
export function proxmoxPortsOf(config: VmConfig, guests: ProxmoxGuests): GuestPort[] {
  const prefix = `${config.kind === 'VM' ? 'tap' : 'veth'}${config.vmid}i`;
  return guests.nicsOf(config.options).map(({ device, mac, binding, staticIps }) => ({
    name: device.replace('net', prefix),
    vmid: config.vmid,
    mac,
    staticIps,
    binding: isIgnored(config) ? undefined : binding,
  }));
}
