// The payloads of Ethernet frames in hexadecimal, each beginning with its type. A bridge checks no checksum, so they have none.
import { parseAddress } from '../../../../../src/base/net/address.ts';

const hex = (value: number | bigint, bytes: number) => value.toString(16).padStart(2 * bytes, '0');
const ipHex = (ip: string) => hex(parseAddress(ip)!.value, ip.includes(':') ? 16 : 4);
const udp = (from: number, to: number) => `${hex(from, 2)}${hex(to, 2)}00080000`;

export const arp = (ip: string, type = '0806') =>
  `${type}0001080006040001${hex(2, 6)}${ipHex(ip)}${hex(0, 6)}${ipHex('10.9.0.6')}`;
export const rarp = () => arp('0.0.0.0', '8035');
export const inVlan = (id: number, payload: string) => `8100${hex(id, 2)}${payload}`;

export function ipv4(ip: string, from = 1000, to = 1000, fragmentOffset = 0): string {
  return `08004500001c0000${hex(fragmentOffset, 2)}40110000${ipHex(ip)}ffffffff${udp(from, to)}`;
}

/** A broadcast reply of the DHCP server 10.1.0.1. @param options in hexadecimal */
export function dhcpReply(
  mac: string,
  offered: string,
  options: string,
  { port = 67, fragmentOffset = 0 } = {},
): string {
  const message = `02010600${hex(0, 12)}${ipHex(offered)}${hex(0, 8)}${mac.replaceAll(':', '')}${hex(0, 202)}63825363${options}ff`;
  const length = 8 + message.length / 2;
  const header = `4500${hex(20 + length, 2)}0000${hex(fragmentOffset, 2)}40110000${ipHex('10.1.0.1')}ffffffff`;
  return `0800${header}${hex(port, 2)}${hex(68, 2)}${hex(length, 2)}0000${message}`;
}

function packet6(ip: string, protocol: number, body: string): string {
  return `86dd60000000${hex(body.length / 2, 2)}${hex(protocol, 1)}ff${ipHex(ip)}${ipHex('ff02::1')}${body}`;
}

export const ipv6 = (ip: string, from = 1000, to = 1000) => packet6(ip, 17, udp(from, to));
/** A later fragment whose data looks like a reply of a DHCPv6 server. */
export const fragment6 = (ip: string) => packet6(ip, 44, `1100010000000001${udp(547, 546)}`);
export const routerAdvertisement = () => packet6('fe80::2', 58, `86${hex(0, 15)}`);
export const duplicateCheck = (target: string) => packet6('::', 58, `87${hex(0, 7)}${ipHex(target)}`);
export const advertisement = (target: string) => packet6('fe80::2', 58, `88${hex(0, 7)}${ipHex(target)}`);
