import {
  describeNic,
  formatError,
  type GuestInterface,
  type GuestNetworking,
  macAdviceFor,
  refuseTwin,
} from './guest.ts';
import { deviceNumberOf, guestHostnameOf } from './names.ts';
import { familyOf, type WarnAboutGuest, withPrefix } from './settings.ts';

/**
 * Renders the body of Firecracker's `PUT /mmds`, in the layout of EC2's metadata. MMDS can serve only strings and objects as plain text.
 */
export function renderFirecracker(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  const macs = Object.fromEntries(guest.interfaces.map((nic) => [macOf(guest, nic), entryOf(guest, nic, warn)]));
  const metaData = {
    'instance-id': guest.id,
    'local-hostname': guestHostnameOf(guest, warn),
    network: { interfaces: { macs } },
  };
  return [JSON.stringify({ latest: { 'meta-data': metaData } }, undefined, 2)];
}

function macOf({ interfaces }: GuestNetworking, nic: GuestInterface): string {
  refuseTwin(nic, interfaces);
  if (nic.mac !== undefined) return nic.mac;
  throw formatError(
    `The format firecracker lists NICs by MAC, and ${describeNic(nic)} has none. ${macAdviceFor(nic.addresses)}`,
  );
}

function entryOf(
  guest: GuestNetworking,
  nic: GuestInterface,
  warn: WarnAboutGuest,
): Record<string, string | undefined> {
  const ips = nic.addresses.map(({ ip }) => ip);
  return {
    'device-number': String(deviceNumberOf(guest, nic, warn)),
    'local-ipv4s': lines(ips.filter((ip) => familyOf(ip) === 4)),
    ipv6s: lines(ips.filter((ip) => familyOf(ip) === 6)),
    addresses: lines(nic.addresses.map(withPrefix)),
    gateway: nic.gateway4,
    gateway6: nic.gateway6,
    routes: lines(nic.routes.map(({ to, via }) => `${to} via ${via}`)),
    'on-link': lines(nic.onLink),
    'dns-servers': lines(nic.dnsServers),
    domains: lines(nic.domains),
    'ntp-servers': lines(nic.ntpServers),
    mtu: nic.mtu?.toString(),
  };
}

function lines(texts: readonly string[]): string | undefined {
  return texts.length === 0 ? undefined : texts.join('\n');
}
