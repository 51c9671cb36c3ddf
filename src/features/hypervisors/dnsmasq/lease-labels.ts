/*
 * Lease labels keep a dnsmasq with many names responsive. The functions named here are those of dnsmasq's source.
 *
 * After each changed file, dnsmasq looks for the name of every IPv4 lease (`lease_update_from_configs`). Unless a DHCP line has a name for
 * the lease's MAC, it scans all names. With 500 leases and 20,000 names, it answers nobody for about a second.
 *
 * The guest's own DHCP line cannot have a name, because dnsmasq would send it in option 81, which no setting overrides. So the name is a
 * label in a second line, which only that search selects:
 *
 *     dhcp/     52:54:00:00:00:05,id:*,10.1.0.5
 *               52:54:00:00:00:05,tag:!ippool-mac0-52,[100::],ippool_10_1_0_5
 *     hosts/    10.1.0.5 web1.vm.test ippool_10_1_0_5
 *               0.255.255.254 ippool_labels ippool_10_1_0_5
 *
 * - The search has neither tags nor a subnet, and prefers a line with a condition (`find_config`). A guest's request never selects that
 *   line, for two independent reasons: it has the tag of its MAC, and the line's only address is in no subnet.
 * - dnsmasq scans all names again to publish the name of a lease, unless a file has it already (`cache_add_dhcp_entry`). So the label is
 *   also a name of the address. It comes last, because the first name gets the PTR record, and an address without a name gets no label.
 * - dnsmasq tries to give a line without an IPv4 address the address of its name, and would log a duplicate for each lease and change. It
 *   skips a name that has several addresses and no PTR record (`dhcp_update_configs`), so each label has a second, unusable address.
 */

import type { Configuration } from './configuration.ts';
import { tagsOfMac } from './tags.ts';

/** The number of addresses at which the files start to get labels. With fewer, the scans are short. */
export const MIN_LABELED_SIZE = 1000;

/** No VM can have such a name, because a host name cannot contain an underscore. */
const PREFIX = 'ippool_';
/** In the block for discarded traffic; RFC 6666. */
const NO_SUBNET = '[100::]';
/** The second address of each label. Addresses in 0.0.0.0/8 are not valid destinations; RFC 1122, section 3.2.1.3. */
export const LABELS_ADDRESS = '0.255.255.254';

/** The flags that neither name a lease nor pass its name on. Flags such as `--domain`, `--dhcp-host`, and `--dhcp-script` are not safe. */
const HARMLESS_FLAG =
  /^--(?:conf-file|(?:except-)?interface|listen-address|bind-(?:dynamic|interfaces)|enable-ra|(?:rev-)?server|local|no-resolv|resolv-file|cache-size|dns-forward-max|user|group|keep-in-foreground|(?:log|quiet)-[a-z6]+)(?:=|$)/;

/**
 * Whether the leases of a dnsmasq may get labels. A dnsmasq with other settings, such as libvirt's, may show or publish their names.
 *
 * @param ownFiles the paths of our configuration files
 */
export function allowsLabels({ args, files }: Configuration, ownFiles: readonly string[]): boolean {
  const hasOwnFiles = files.length === ownFiles.length && ownFiles.every((path) => files.includes(path));
  return hasOwnFiles && args.every((arg) => HARMLESS_FLAG.test(arg));
}

export function leaseLabelOf(ip: string): string {
  return PREFIX + ip.replaceAll('.', '_');
}

export function isLeaseLabel(name: string): boolean {
  return name.startsWith(PREFIX);
}

/** The line for `dhcp-hostsdir` that gives a lease its label. @param mac in the form of `parseMac` */
export function labelDhcpLine(ip: string, mac: string): string {
  const [tag = ''] = tagsOfMac(mac);
  return `${mac},tag:!${tag},${NO_SUBNET},${leaseLabelOf(ip)}\n`;
}

/** The line for `hostsdir` that gives labels their second address, or an empty text. Its first name takes the PTR record. */
export function labelsHostsLine(labels: readonly string[]): string {
  return labels.length === 0 ? '' : `${LABELS_ADDRESS} ${PREFIX}labels ${labels.join(' ')}\n`;
}
