import { type GuestNetworking, onlyInterface } from './guest.ts';
import { interfaceNameOf } from './names.ts';
import { defaultRoutesOf, type GuestRoute, type WarnAboutGuest, withPrefix } from './settings.ts';

/** A .network file of systemd-networkd, which describes one interface. */
export function renderNetworkd(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  const nic = onlyInterface(guest, 'networkd');
  const { mac, vlan, addresses, routes, onLink, dnsServers, domains, ntpServers, mtu } = nic;
  const defaults = defaultRoutesOf(nic);
  const isOnLink = ({ via }: GuestRoute) => onLink.includes(via);
  // `Type=ether` excludes a VLAN or a bridge that has inherited the same MAC.
  const match =
    mac === undefined || vlan ? [`Name=${interfaceNameOf(guest, nic)}`] : [`MACAddress=${mac}`, 'Type=ether'];
  if (vlan) warn(`The format networkd does not create ${nic.name}: add a .netdev file, and VLAN= for ${vlan.link}`);

  return [
    '[Match]',
    ...match,
    ...(mtu === undefined ? [] : ['', '[Link]', `MTUBytes=${mtu}`]),
    '',
    '[Network]',
    ...addresses.map((address) => `Address=${withPrefix(address)}`),
    ...defaults.filter((route) => !isOnLink(route)).map(({ via }) => `Gateway=${via}`),
    ...dnsServers.map((server) => `DNS=${server}`),
    ...domains.map((domain) => `Domains=${domain}`),
    ...ntpServers.map((server) => `NTP=${server}`),
    ...[...defaults.filter(isOnLink), ...routes].flatMap((route) => [
      '',
      '[Route]',
      `Destination=${route.to}`,
      `Gateway=${route.via}`,
      ...(isOnLink(route) ? ['GatewayOnLink=yes'] : []),
    ]),
  ];
}
