import type { Vm } from '../../client/client.ts';
import { Domains } from '../../net/host-name.ts';

/** The DNS names of a VM, each with its addresses. A range has none. */
export function dnsNamesOf({ hostname: ofVm, nics }: Vm): Map<string, string[]> {
  const addresses = nics.flatMap((nic) => nic.addresses);
  const domains = new Domains(addresses);
  const names = new Map<string, string[]>();
  for (const { ip, end_ip, hostname = ofVm, domain } of addresses) {
    const name = end_ip === undefined ? domains.qualify(hostname ?? undefined, { domain }) : undefined;
    if (name !== undefined) names.set(name, [...(names.get(name) ?? []), ip]);
  }
  return names;
}
