import type { Vm } from '../../client/client.ts';
import { DnsDomains } from '../../base/net/host-name.ts';

/** Returns the DNS names of a VM, each with its addresses. Ranges of addresses get no names. */
export function dnsNamesOf({ hostname: ofVm, aliases: aliasesOfVm, nics }: Vm): Map<string, string[]> {
  const addresses = nics.flatMap((nic) => nic.addresses);
  const domains = new DnsDomains(addresses);
  const names = new Map<string, string[]>();
  for (const { ip, end_ip, hostname = ofVm, aliases = aliasesOfVm, domain } of addresses) {
    if (end_ip !== undefined) continue;
    const served = domains.qualifyAll({ name: hostname ?? undefined, aliases }, { domain });
    for (const name of [served.name, ...served.aliases]) {
      if (name !== undefined) names.set(name, [...(names.get(name) ?? []), ip]);
    }
  }
  return names;
}
