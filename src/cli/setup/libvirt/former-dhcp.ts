// Restores the original DHCP settings of an adopted libvirt network, even if its definition has been edited since.
import { XmlElement } from '@rgrove/parse-xml';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { firstHost, lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { isInRanges } from '../../../base/net/range.ts';
import { below, prefixesOf } from '../../../base/linux/libvirt/definition.ts';

/** libvirt refuses two `<host>` entries that have the same value in one of these attributes. */
const HOST_KEYS = ['ip', 'mac', 'id', 'name'] as const;

/**
 * Restores the parts of a former `<dhcp>` element that still fit the network. Ranges and hosts that were added since take precedence.
 *
 * @param ips the network's `<ip>` elements, which are modified in place
 *
 * @param address the address of the `<ip>` element that contained `former`
 */
export function restoreDhcp(ips: readonly XmlElement[], address: string, former: XmlElement): void {
  const cidrsOf = (ip: XmlElement) => prefixesOf(ip).map(({ cidr }) => cidr);
  const family = ips.filter(({ attributes }) => attributes.address?.includes(':') === address.includes(':'));
  // Only one <ip> of each family may have DHCP.
  const ip =
    family.find((each) => below(each, 'dhcp').length > 0) ??
    family.find((each) => isInRanges(cidrsOf(each), address)) ??
    family[0];
  if (!ip) return;
  const [dhcp = new XmlElement('dhcp')] = below(ip, 'dhcp');
  if (!ip.children.includes(dhcp)) ip.children.push(dhcp);

  const ranges = below(former, 'range');
  if (ranges.length > 0 && below(dhcp, 'range').length === 0) {
    dhcp.children.unshift(...cidrsOf(ip).flatMap((cidr) => ranges.flatMap((range) => movedInto(cidr, range))));
  }
  const added = below(dhcp, 'host');
  const isReplaced = ({ attributes }: XmlElement) =>
    HOST_KEYS.some((key) => key in attributes && added.some((host) => host.attributes[key] === attributes[key]));
  dhcp.children.push(
    ...below(former, 'host').filter((host) => isInRanges(cidrsOf(ip), host.attributes.ip ?? '') && !isReplaced(host)),
  );
}

/**
 * Moves a range to the same offset in a subnet that may have changed. The range never grows, because guests with static addresses may be
 * next to it.
 */
function movedInto(text: string, { attributes, children }: XmlElement): XmlElement[] {
  const cidr = parseCidr(text);
  const start = parseAddress(attributes.start ?? '');
  const end = parseAddress(attributes.end ?? '');
  if (!cidr || !start || !end) return [];
  const { family, base } = cidr;
  const lowest = firstHost(cidr);
  const highest = lastAddress(cidr) - (family === 4 ? 1n : 0n);
  const first = base | (start.value & (lastAddress(cidr) - base));
  const clamped = (value: bigint) => formatAddress(family, value < lowest ? lowest : value > highest ? highest : value);
  return [new XmlElement('range', { start: clamped(first), end: clamped(first + end.value - start.value) }, children)];
}
