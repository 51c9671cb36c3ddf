import type { Vm } from '../../client/client.ts';
import { isHostName } from '../../net/host-name.ts';

/** The DNS names of a VM, each with its addresses. A name is the host name in the domain of the address's network. */
export function dnsNamesOf({ hostname: ofVm, nics }: Vm): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const { ip, end_ip, hostname = ofVm, domain } of nics.flatMap(({ addresses }) => addresses)) {
    const name = end_ip === undefined && hostname !== null ? nameIn(hostname, domain) : undefined;
    if (name !== undefined) names.set(name, [...(names.get(name) ?? []), ip]);
  }
  return names;
}

/** Without a domain, only a single label is served, because any other name could be one on the internet. */
function nameIn(hostname: string, domain: string | undefined): string | undefined {
  const [host, zone] = [plain(hostname), plain(domain ?? '')];
  if (zone === '' && host.includes('.')) return undefined;
  const name = zone === '' || host.endsWith(`.${zone}`) ? host : `${host}.${zone}`;
  return isHostName(name) && name !== 'localhost' ? name : undefined;
}

const plain = (name: string) => name.toLowerCase().replace(/\.$/, '');
