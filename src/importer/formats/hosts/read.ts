/*
 * This folder reads the fixed addresses in the configurations of DHCP servers (dhcpd, dnsmasq, Kea, libvirt), in hosts and ethers
 * files, and in Ansible inventories. `readStaticHosts` picks the reader for a format. Every reader returns `StaticHosts`
 * (static-hosts.ts): the hosts, their networks, and the entries that it skipped, each with its line number.
 */

import type { TextFormat } from '../format.ts';
import { readAnsible } from './ansible.ts';
import { parseStatements } from './dhcpd-syntax.ts';
import { readDhcpd } from './dhcpd.ts';
import { readDnsmasq } from './dnsmasq.ts';
import { readEtcHosts } from './etc-hosts.ts';
import { readEthers } from './ethers.ts';
import { readKea } from './kea.ts';
import { readLibvirt } from './libvirt.ts';
import type { StaticHosts } from './static-hosts.ts';

const READERS: Readonly<Partial<Record<TextFormat, (text: string, file: string) => StaticHosts>>> = {
  ansible: readAnsible,
  dhcpd: (text, file) => readDhcpd(parseStatements(text, file), file),
  dnsmasq: readDnsmasq,
  ethers: readEthers,
  hosts: readEtcHosts,
  hostsfile: readDnsmasq,
  kea: readKea,
  libvirt: readLibvirt,
};

/** Reads the static hosts in a text, or returns undefined if the format has none. @throws PoolError `import_refused`, `usage` */
export function readStaticHosts(format: TextFormat, text: string, file: string): StaticHosts | undefined {
  return READERS[format]?.(text, file);
}
