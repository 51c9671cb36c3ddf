import type { GuestPort } from '../filter/filter.ts';
import type { Binding } from '../settings.ts';
import { boundNics, isIgnored, type VmConfig } from './config.ts';

/** The ports of a running guest. Their names are the same behind a bridge of Proxmox's firewall. */
export function portsOf(config: VmConfig, bindings: readonly Binding[]): GuestPort[] {
  const prefix = `${config.kind === 'VM' ? 'tap' : 'veth'}${config.vmid}i`;
  return boundNics(config.options, bindings).map(({ device, mac, binding, staticIps }) => ({
    name: device.replace('net', prefix),
    mac,
    staticIps,
    binding: isIgnored(config) ? undefined : binding,
  }));
}
