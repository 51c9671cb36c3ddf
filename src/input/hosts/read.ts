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

/** Undefined if the format has no static hosts. @throws PoolError `import_refused`, `usage` */
export function readStaticHosts(format: TextFormat, text: string, file: string): StaticHosts | undefined {
  return READERS[format]?.(text, file);
}
