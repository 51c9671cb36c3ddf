import { abbreviateNames } from '../../../base/abbreviate.ts';
import type { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { DnsmasqEntries, DnsmasqEntriesOptions } from './dnsmasq-entries.ts';

/** The maximum number of shared MACs per network, and of VMs per MAC, in a warning. It is sent in a header, whose size is limited. */
const MAX_LISTED = 3;

/** A reason why some guests get no working address, or no DNS, although dnsmasq runs. */
export interface Gap {
  /** The ids of the networks that it concerns. */
  readonly networks: readonly string[];
  /** The cause and the remedy. */
  readonly text: string;
}

export function findGaps(
  { served, sharedMacs }: DnsmasqEntries,
  dnsmasq: Pick<Dnsmasq, 'listeners' | 'conflicts'>,
  { pool, renumberings }: DnsmasqEntriesOptions,
): Gap[] {
  const ofMacs = dnsmasq.conflicts.map(({ cidrs, text }) => ({
    networks: served.filter(({ cidrText }) => cidrs.includes(cidrText)).map(({ id }) => id),
    text,
  }));
  const ofNetworks = served.flatMap((network) => {
    const gaps: Gap[] = [];
    const renumbering = renumberings.all.get(network.id);
    const target = renumbering && !renumbering.status.startsWith('abort') ? pool.find(renumbering.target) : undefined;
    if (target && !served.includes(target)) {
      gaps.push({ networks: [network.id, target.id], text: unservedTargetText(network, target) });
    }
    if (dnsmasq.listeners.unreached.includes(network.cidrText)) {
      const sources = [...renumberings.all.values()].filter((each) => each.target === network.id);
      gaps.push({
        networks: [network.id, ...sources.map(({ source }) => source)],
        text: dnsmasq.listeners.whyUnreached(network.cidrText),
      });
    }
    const macs = [...(sharedMacs.get(network) ?? [])];
    if (macs.length > 0) gaps.push({ networks: [network.id], text: sharedMacsText(network, macs) });
    return gaps;
  });
  return [...ofNetworks, ...ofMacs];
}

function unservedTargetText(source: Network, { id, cidrText, subnets }: Network): string {
  const cause = `${source.cidrText} is renumbered to ${cidrText}, which dnsmasq does not serve, so a VM that moves loses DHCP and DNS`;
  if (subnets) return `${cause}. Each VM there gets its own subnet, so configure it with ippool vm config`;
  return `${cause}. Give the bridge an address in ${cidrText}, run ippool network update ${id} --unique-mac, and restart dnsmasq`;
}

function sharedMacsText(network: Network, macs: readonly string[]): string {
  const vmsOf = (mac: string) => [...new Set(network.byMac(mac).map(({ vm_id }) => vm_id))].filter((id) => id !== '');
  const shared = listOf(macs.map((mac) => `${mac} (VMs ${listOf(vmsOf(mac).sort())})`));
  const remedy =
    'Give each VM its own MAC with ippool allocation edit VM --mac MAC, or release the addresses of the others';
  return `MACs that several VMs share in ${network.cidrText} get no DHCP: ${shared}. ${remedy}`;
}

function listOf(texts: readonly string[]): string {
  return abbreviateNames(texts, MAX_LISTED);
}
