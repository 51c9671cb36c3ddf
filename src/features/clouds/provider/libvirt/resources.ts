import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { resourceFields } from '../canonical.ts';
import { canonicalCidrs } from '../../../../base/net/canonical.ts';
import { present } from '../present.ts';
import type {
  DomainDefinition,
  LibvirtDhcpHost,
  NetworkDefinition,
} from '../../../../base/linux/libvirt/definition.ts';

/** Translates a network. The one named `default` gets `is_default`, because libvirt installs it, usually with the same prefix. */
export function translateLibvirtNetwork({ uuid, name }: NetworkDefinition): ObservedNetwork {
  return { kind: 'network', id: uuid, name, cidrs: [], ...(name === 'default' && { is_default: true }) };
}

/** libvirt has no IDs for prefixes, so the ID uses the prefix's position within its address family, which survives a renumbering. */
export function translateLibvirtSubnets({ uuid, name, prefixes, tags }: NetworkDefinition): ObservedSubnet[] {
  const counts = { ipv4: 0, ipv6: 0 };
  return prefixes.map(({ cidr, gateway }, at) => {
    const family = cidr.includes(':') ? 'ipv6' : 'ipv4';
    const position = `${family}-${++counts[family]}`;
    const id = `${uuid}/${position}`;
    const names = at === 0 ? resourceFields(id, name, tags) : resourceFields(id, `${name}-${position}`);
    return { kind: 'subnet', ...names, network: uuid, cidrs: [cidr], gateway };
  });
}

/**
 * Returns the static DHCP hosts and the leases of the networks, each with the domain that has its MAC address, and the addresses in the
 * domains' definitions. A static host replaces its lease, so that starting or stopping a VM does not count as a change.
 *
 * @param leases the leases by network UUID
 */
export function translateLibvirtAddresses(
  networks: readonly NetworkDefinition[],
  leases: ReadonlyMap<string, readonly LibvirtDhcpHost[]>,
  domains: readonly DomainDefinition[],
): ObservedAddress[] {
  const addresses = new Map<string, ObservedAddress>();
  const vms = new Map<string, string>();
  for (const { uuid: vm, interfaces } of domains) {
    for (const { mac, ips, network: name, bridge } of interfaces) {
      const network = networks.find((each) => (name ? each.name === name : bridge && each.bridge === bridge));
      if (network && mac) vms.set(`${network.uuid}/${mac}`, vm);
      for (const ip of ips) {
        const id = `${vm}/${ip}`;
        addresses.set(id, {
          kind: 'address',
          id,
          ip,
          source: 'interface',
          vm,
          ...placeOf(ip, network),
          ...present({ mac }),
        });
      }
    }
  }

  for (const network of networks) {
    const add = (source: 'lease' | 'static', { ip, mac, hostname }: LibvirtDhcpHost) => {
      const id = `${network.uuid}/${ip}`;
      const known = present({ mac, hostname, vm: vms.get(`${network.uuid}/${mac}`) });
      addresses.set(id, { kind: 'address', id, ip, source, ...placeOf(ip, network), ...known });
    };
    for (const lease of leases.get(network.uuid) ?? []) add('lease', lease);
    for (const host of network.hosts) add('static', host);
  }

  return [...addresses.values()];
}

function placeOf(ip: string, network: NetworkDefinition | undefined): Pick<ObservedAddress, 'network' | 'subnet'> {
  const isAround = (cidr: string) => canonicalCidrs([cidr.replace(/^[^/]+/, ip)]).includes(cidr);
  const subnet = network && translateLibvirtSubnets(network).find(({ cidrs }) => cidrs.some(isAround));
  return present({ network: network?.uuid, subnet: subnet?.id });
}
