import { type Guest, onlyInterface, withPrefix } from './guest.ts';
import { interfaceNameOf } from './names.ts';

/** A .network file of systemd-networkd, which describes one interface. */
export function renderNetworkd(guest: Guest): string[] {
  const nic = onlyInterface(guest, 'networkd');
  const { mac, addresses, gateway4, gateway6, routes, dnsServers, domains, mtu } = nic;
  // The type keeps a VLAN or a bridge that inherits the MAC from matching.
  const match = mac === undefined ? [`Name=${interfaceNameOf(guest, nic)}`] : [`MACAddress=${mac}`, 'Type=ether'];
  return [
    '[Match]',
    ...match,
    ...(mtu === undefined ? [] : ['', '[Link]', `MTUBytes=${mtu}`]),
    '',
    '[Network]',
    ...addresses.map((address) => `Address=${withPrefix(address)}`),
    ...[gateway4, gateway6].flatMap((gateway) => (gateway === undefined ? [] : `Gateway=${gateway}`)),
    ...dnsServers.map((server) => `DNS=${server}`),
    ...domains.map((domain) => `Domains=${domain}`),
    ...routes.flatMap(({ to, via }) => ['', '[Route]', `Destination=${to}`, `Gateway=${via}`]),
  ];
}
