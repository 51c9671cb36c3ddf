import type { GuestInterface, GuestNetworking } from './guest.ts';
import { familyOf, withPrefix } from './settings.ts';
import { netmaskOf } from '../../../base/net/netmask.ts';
import { shellQuoted } from '../../../base/shell-quote.ts';

/** Variables for a POSIX shell. All but `ON_LINK` and `NTP_SERVERS` are set even if they are empty; lists are separated by spaces. */
export function renderEnv({ id, hostname, interfaces }: GuestNetworking): string[] {
  return [
    assign('VM_ID', id),
    assign('VM_HOSTNAME', hostname),
    assign('VM_NICS', interfaces.length),
    ...interfaces.flatMap((nic, index) =>
      Object.entries(variablesOf(nic)).map(([name, value]) => assign(`VM_NIC${index}_${name}`, value)),
    ),
  ];
}

function variablesOf(nic: GuestInterface): Record<string, string | number | undefined> {
  const [four, six] = [4, 6].map((family) => nic.addresses.find(({ ip }) => familyOf(ip) === family));
  return {
    NAME: nic.name,
    MAC: nic.mac,
    ADDRESSES: nic.addresses.map(withPrefix).join(' '),
    IP: four?.ip,
    PREFIX_LENGTH: four?.prefix_length,
    NETMASK: four && netmaskOf(four.prefix_length),
    GATEWAY: nic.gateway4,
    IP6: six?.ip,
    PREFIX_LENGTH6: six?.prefix_length,
    GATEWAY6: nic.gateway6,
    ROUTES: nic.routes.map(({ to, via }) => `${to}=${via}`).join(' '),
    DNS_SERVERS: nic.dnsServers.join(' '),
    DOMAINS: nic.domains.join(' '),
    MTU: nic.mtu,
    ...(nic.onLink.length > 0 && { ON_LINK: nic.onLink.join(' ') }),
    ...(nic.ntpServers.length > 0 && { NTP_SERVERS: nic.ntpServers.join(' ') }),
  };
}

function assign(name: string, value: string | number = ''): string {
  return `${name}=${shellQuoted(String(value))}`;
}
