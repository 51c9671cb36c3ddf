// Gives an adopted libvirt network its own DHCP back, however its definition has been edited in between.
import { XmlElement } from '@rgrove/parse-xml';
import { formatAddress } from '../../../net/address.ts';
import { firstHost, lastAddress, parseCidr } from '../../../net/cidr.ts';
import { below, prefixesOf } from '../../../provider/libvirt/definition.ts';
import { isInRanges } from '../networks.ts';

/** libvirt refuses a range with more addresses. */
const MAX_RANGE = 65_535n;
/** libvirt refuses two hosts that share one of these. */
const HOST_KEYS = ['ip', 'mac', 'id', 'name'] as const;

/**
 * Adds what still fits of a former `<dhcp>`. Ranges and hosts that have been added since take precedence. A renumbered network gets a
 * range for its whole subnet.
 *
 * @param ips the `<ip>` elements, which this changes
 * @param address that of the `<ip>` which had the element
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
  const fits = (...texts: (string | undefined)[]) => texts.every((text = '') => isInRanges(cidrsOf(ip), text));
  const [dhcp = new XmlElement('dhcp')] = below(ip, 'dhcp');
  if (!ip.children.includes(dhcp)) ip.children.push(dhcp);

  const ranges = below(former, 'range');
  if (ranges.length > 0 && below(dhcp, 'range').length === 0) {
    const fitting = ranges.filter(({ attributes: { start, end } }) => fits(start, end));
    dhcp.children.unshift(...(fitting.length > 0 ? fitting : cidrsOf(ip).flatMap(rangeOf)));
  }
  const added = below(dhcp, 'host');
  const isReplaced = ({ attributes }: XmlElement) =>
    HOST_KEYS.some((key) => key in attributes && added.some((host) => host.attributes[key] === attributes[key]));
  dhcp.children.push(...below(former, 'host').filter((host) => fits(host.attributes.ip) && !isReplaced(host)));
}

/** dnsmasq skips the host's own address by itself. */
function rangeOf(text: string): XmlElement[] {
  const cidr = parseCidr(text);
  if (!cidr) return [];
  const [first, last] = [firstHost(cidr), lastAddress(cidr) - 1n];
  const end = last - first < MAX_RANGE ? last : first + MAX_RANGE - 1n;
  return [new XmlElement('range', { start: formatAddress(cidr.family, first), end: formatAddress(cidr.family, end) })];
}
