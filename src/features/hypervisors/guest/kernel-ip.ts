import {
  describeNic,
  formatError,
  type GuestInterface,
  type GuestNetworking,
  interfaceNumberIn,
  onlyAddress,
  onlyInterface,
} from './guest.ts';
import { guestHostnameOf, isInterfaceName } from './names.ts';
import { familyOf, type WarnAboutGuest } from './settings.ts';
import { netmaskOf } from '../../../base/net/netmask.ts';

/** The `ip=` parameter of Linux and of klibc: `client:server:gateway:netmask:hostname:device:autoconf:dns0:dns1:ntp0`. */
export function renderKernelIp(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  const nic = onlyInterface(guest, 'kernel-ip');
  const address = onlyAddress(nic, 4, 'kernel-ip');
  if (!address || nic.addresses.length > 1) {
    throw formatError('The format kernel-ip has no IPv6: set family to 4, or use cloud-init', 'family');
  }

  const device = deviceOf(guest, nic, warn);
  const servers = nic.dnsServers.filter((server) => familyOf(server) === 4).slice(0, 2);
  const ntp = nic.ntpServers.filter((server) => familyOf(server) === 4).slice(0, 1);

  warnOfOmissions(nic, servers, ntp, warn);
  if (address.prefix_length === 32) {
    warn('The format kernel-ip has no /32, because a guest reads that netmask as unset: use another format');
  }

  const { ip, prefix_length } = address;
  const fields = [
    ip,
    '',
    nic.gateway4 ?? '',
    netmaskOf(prefix_length),
    guestHostnameOf(guest, warn) ?? '',
    device,
    'off',
  ];
  const optional = ntp.length === 0 ? servers : [servers[0] ?? '', servers[1] ?? '', ...ntp];
  return [`ip=${[...fields, ...optional].join(':')}`];
}

/** Warns about the settings that the parameter cannot express. `servers` and `ntp` are the DNS and NTP servers that fit into it. */
function warnOfOmissions(
  nic: GuestNetworking['interfaces'][number],
  servers: readonly string[],
  ntp: readonly string[],
  warn: WarnAboutGuest,
): void {
  const omitted = [
    ...(nic.routes.length > 0 ? ['the routes'] : []),
    ...(nic.mtu === undefined ? [] : ['the MTU']),
    ...(nic.domains.length > 0 ? ['the search domain'] : []),
    ...(servers.length < nic.dnsServers.length ? ['some DNS servers'] : []),
    ...(ntp.length < nic.ntpServers.length ? ['some NTP servers'] : []),
  ];
  if (omitted.length > 0) warn(`The format kernel-ip leaves out ${omitted.join(', ')}`);

  if (nic.onLink.some((hop) => hop === nic.gateway4)) {
    warn(
      'The format kernel-ip cannot mark a gateway as on the link, so the guest may get no default route: use another format',
    );
  }
}

/** Returns the `device` field. It is usually empty for a VM with one NIC, and the guest then uses its only interface, whatever its name. */
function deviceOf({ nicNames }: GuestNetworking, nic: GuestInterface, warn: WarnAboutGuest): string {
  const { name, position, isDeclared } = nic;
  if (nicNames.length > 1) {
    if (isInterfaceName(name)) return name;
    throw formatError(
      `The format kernel-ip needs the guest's name for ${describeNic(nic)}: rename it, such as to eth0`,
      'nic',
    );
  }
  if (isDeclared && position > 0) return isInterfaceName(name) ? name : `eth${position}`;
  if ((interfaceNumberIn(name) ?? position) > 0) {
    warn(
      `The format kernel-ip does not name ${describeNic(nic)}, but takes it for the guest's only NIC: if there are others, insert its name before :off`,
    );
  }
  return '';
}
