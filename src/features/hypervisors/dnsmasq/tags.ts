import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';

// The tags by which dnsmasq selects the options of a guest.
//
// A guest's own DHCP line cannot set one: dnsmasq 2.86 to 2.90 crashes when it reloads a line whose tag it has used. A `dhcp-mac` line
// can, but is read only at the start. So a file with fixed content sets a tag for each byte of any MAC, and six tags select one NIC.

export const UEFI_TAG = 'ippool-uefi';
export const HTTP_BOOT_TAG = 'ippool-http-boot';

/** The values of option 93 for UEFI on x86, x64 (two values), ARM, ARM64, and RISC-V 64. */
const UEFI_ARCHITECTURES = [6, 7, 9, 10, 11, 27] as const;
/** The values that the same firmware sends when it boots by HTTP. */
const HTTP_ARCHITECTURES = [15, 16, 18, 19, 28] as const;

/** Returns the tag that the `dhcp-range` of a subnet sets. */
export function tagOf(cidr: Cidr): string {
  return `ippool-${formatCidr(cidr).replaceAll(/[:/]/g, '_')}`;
}

/** Returns the six tags that together select a MAC. @param mac in the form of `parseMac` */
export function tagsOfMac(mac: string): string[] {
  return mac.split(':').map(tagOfByte);
}

/** The configuration file that sets the tags of MACs and of firmware. */
export function tagsText(): string {
  const anyMac = Array<string>(6).fill('*');
  const bytes = Array.from({ length: 256 }, (_, byte) => hexByte(byte));
  const lines = [
    '# Written by ippool. With these tags, options can depend on the firmware or the MAC of a guest.',
    ...[...UEFI_ARCHITECTURES, ...HTTP_ARCHITECTURES].map(
      (number) => `dhcp-match=set:${UEFI_TAG},option:client-arch,${number}`,
    ),
    ...HTTP_ARCHITECTURES.map((number) => `dhcp-match=set:${HTTP_BOOT_TAG},option:client-arch,${number}`),
    ...anyMac.flatMap((_, index) =>
      bytes.map((byte) => `dhcp-mac=set:${tagOfByte(byte, index)},${anyMac.with(index, byte).join(':')}`),
    ),
  ];
  return `${lines.join('\n')}\n`;
}

export function hexByte(byte: number): string {
  return byte.toString(16).padStart(2, '0');
}

function tagOfByte(byte: string, index: number): string {
  return `ippool-mac${index}-${byte}`;
}
