import type { ObservedAddress, ObservedNetwork, ObservedSubnet, ObservedVm } from '../../../observed/resource.ts';
import { parseMac } from '../../../../base/net/mac.ts';
import { resourceFields } from '../canonical.ts';
import { canonicalAddress, canonicalCidrs } from '../../../../base/net/canonical.ts';
import { present } from '../present.ts';
import { parseAlias } from './alias.ts';
import type { ProxmoxGuestConfig, ProxmoxGuestEntry, IpamEntry, ProxmoxSubnet, Vnet } from './cluster.ts';
import { macInDevice, parseProperties } from '../../../../base/linux/proxmox-properties.ts';

export function translateVnet({ vnet, alias = '' }: Vnet): ObservedNetwork {
  return { kind: 'network', id: vnet, name: parseAlias(alias).name || vnet, cidrs: [] };
}

/** Translates a subnet, which takes the name of its vnet. Returns an empty list if the prefix is malformed. */
export function translateProxmoxSubnet(
  { vnet, alias = '' }: Vnet,
  { subnet, cidr, gateway, zone }: ProxmoxSubnet,
): ObservedSubnet[] {
  const own = parseAlias(alias);
  const known = present({ gateway: canonicalAddress(gateway), zone });
  return canonicalCidrs([cidr]).map((each) => {
    const names = resourceFields(subnet, own.name || vnet, each === own.cidr ? own.tags : {});
    return { kind: 'subnet', ...names, network: vnet, cidrs: [each], ...known };
  });
}

/** Translates a guest. A Proxmox tag is a single word, so it becomes a key with an empty value. */
export function toVm({ vmid, name, tags = '' }: ProxmoxGuestEntry): ObservedVm {
  const words = tags.match(/[^\s;,]+/g) ?? [];
  return { kind: 'vm', ...resourceFields(String(vmid), name, Object.fromEntries(words.map((word) => [word, '']))) };
}

/**
 * Returns the static addresses of a guest. A container has them in `netN` (pct.conf(5)), and a VM in cloud-init's `ipconfigN` (qm.conf(5)).
 *
 * @param vnets the IDs of the vnets; an interface on any other bridge belongs to no network
 */
export function translateProxmoxAddresses(
  { vmid, type }: ProxmoxGuestEntry,
  config: ProxmoxGuestConfig,
  vnets: ReadonlySet<string>,
): ObservedAddress[] {
  const text = (key: string) => (typeof config[key] === 'string' ? config[key] : '');
  return nicsOf(config).flatMap((nic) => {
    const device = parseProperties(text(nic));
    const { ip, ip6 } = type === 'lxc' ? device : parseProperties(text(nic.replace('net', 'ipconfig')));
    const known = present({
      network: vnets.has(device.bridge ?? '') ? device.bridge : undefined,
      mac: macInDevice(text(nic)),
      hostname: text(type === 'lxc' ? 'hostname' : 'name'),
    });
    const ips = [ip, ip6].flatMap((each) => canonicalAddress(each?.split('/')[0]) ?? []);
    return ips.map((each): ObservedAddress => {
      return {
        kind: 'address',
        id: `${vmid}/${nic}/${each}`,
        ip: each,
        source: 'interface',
        vm: String(vmid),
        ...known,
      };
    });
  });
}

/** Translates an entry of Proxmox's IPAM, such as the address of a guest whose configuration only says `dhcp`. Gateways are skipped. */
export function toLeases({ ip: text, vnet: network, mac, vmid, hostname, gateway }: IpamEntry): ObservedAddress[] {
  const ip = canonicalAddress(text);
  if (ip === undefined || Number(gateway) === 1) return [];
  const known = present({ mac: parseMac(mac ?? ''), vm: vmid?.toString(), hostname });
  return [{ kind: 'address', id: `ipam/${network}/${ip}`, ip, source: 'lease', network, ...known }];
}

/** The bridges and vnets to which the interfaces of a guest are attached. */
export function bridgesOf(config: ProxmoxGuestConfig): string[] {
  return nicsOf(config).flatMap((nic) => parseProperties(String(config[nic])).bridge ?? []);
}

function nicsOf(config: ProxmoxGuestConfig): string[] {
  return Object.keys(config)
    .filter((key) => /^net\d+$/.test(key))
    .sort();
}
