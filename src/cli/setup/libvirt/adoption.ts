import { isInRanges } from '../../../base/net/range.ts';
import { setupRequestFor } from '../../../core/pool/reservation/reservation-kind.ts';
import { canonicalAddress } from '../../../base/net/canonical.ts';
import { type LibvirtDhcpHost, parseNetworkXml } from '../../../base/linux/libvirt/definition.ts';
import { parseStatusFile } from '../../../base/linux/libvirt/leases.ts';
import { DAY_SECONDS } from '../../../base/time-units.ts';
import type { UsedAddress } from '../addresses.ts';
import { type Clue, neighborClues } from '../adoption/evidence.ts';
import { overruledNotes, rankEvidence } from '../adoption/ranking.ts';
import type { NewSegment } from '../networks.ts';
import type { SetupSegment } from '../record.ts';
import { setupRefusal } from '../steps.ts';
import type { LibvirtDomain, LibvirtNetwork } from './libvirtd.ts';
import { networkFactsOf } from './network-xml.ts';

/** Modes in which libvirt owns the bridge and runs a dnsmasq. */
const MODES: readonly string[] = ['nat', 'none', 'route', 'open'];
const LOCAL_MODES: readonly string[] = ['nat', 'none'];

/** The segment for an existing libvirt network. @throws PoolError if ippool cannot serve it */
export function adoptedSegment(network: LibvirtNetwork, guests: object): NewSegment {
  const { name, stored, live = stored, isPersistent } = network;
  const { bridge, prefixes } = parseNetworkXml(stored);
  const { forward, domain, hasDns, hasNetworkBoot, dhcp, ranges } = networkFactsOf(stored);
  const refuse = (reason: string) => setupRefusal(`Cannot adopt the libvirt network ${name}: ${reason}`);
  if (!MODES.includes(forward) || bridge === undefined || prefixes.length === 0) {
    throw refuse('libvirt runs no dnsmasq for it. If its VMs are on a bridge, pass that with --bridge');
  }
  if (!isPersistent) throw refuse('it is transient. Define it with virsh net-define');
  if (!hasDns) throw refuse(`its DNS is off. Remove <dns enable='no'/> with virsh net-edit`);
  if (hasNetworkBoot) throw refuse('it has <bootp> or <tftp>, which need its own DHCP. Turn them into dnsmasq options');
  const running = parseNetworkXml(live);
  if (running.bridge !== bridge || JSON.stringify(running.prefixes) !== JSON.stringify(prefixes)) {
    throw refuse('its bridge or addresses have been edited since it started. Restart it first');
  }

  const hosts = Object.keys(dhcp).map(canonicalAddress);
  const withDhcp = prefixes.filter(({ gateway }) => hosts.includes(gateway));
  const networks = (withDhcp.length > 0 ? withDhcp : prefixes.slice(0, 1)).map(({ cidr, gateway }) => ({
    cidr,
    name: `libvirt-${name}${cidr.includes(':') ? '-v6' : ''}`,
    // An isolated network has no router.
    ...(forward === 'none' ? { gateway: 'none', excluded: [gateway] } : { gateway }),
    // Allocate only from the DHCP ranges, because guests with a static configuration may use the addresses outside them.
    ranges: ranges.filter((range) => isInRanges([cidr], range.split('-')[0] ?? '')),
    ...(domain !== undefined && { domain }),
    ...guests,
  }));
  return { libvirt_network: name, bridge, is_local: LOCAL_MODES.includes(forward), networks, former_dhcp: dhcp };
}

/** The sources that show which addresses of a libvirt network are in use. */
export interface LibvirtEvidence {
  /** The `<host>` entries that setup removes from the network. */
  readonly hosts: readonly LibvirtDhcpHost[];
  /** libvirt's JSON file of leases. */
  readonly leases: string;
  readonly neighbors: readonly { readonly ip: string; readonly mac: string }[];
  readonly domains: readonly LibvirtDomain[];
  /** Seconds since 1970. */
  readonly now: number;
}

interface Sighting extends Clue {
  readonly seconds?: number;
}

/** How long a neighbor's address is reserved. It may be a guest with a static configuration, or a device that has just left. */
const NEIGHBOR_SECONDS = DAY_SECONDS;

/** Returns the address of each NIC on a segment, and the other addresses that are in use. */
export function usedAddresses(
  segment: SetupSegment,
  evidence: LibvirtEvidence,
): { used: UsedAddress[]; notes: string[] } {
  const leases = leasesIn(evidence.leases, evidence.now);
  const hosts = evidence.hosts.map((host): Sighting => ({ ...host, source: 'static host' }));
  const neighbors = evidence.neighbors.map((each): Sighting => {
    return { ...each, source: 'neighbor', seconds: NEIGHBOR_SECONDS };
  });
  const clues = [...hosts, ...leases, ...neighborClues(evidence.neighbors)];

  const used = new Map<string, UsedAddress>();
  const notes: string[] = [];
  // If two NICs claim one address, the running VM keeps it.
  const domains = evidence.domains.toSorted((a, b) => Number(b.isRunning) - Number(a.isRunning));
  for (const domain of domains) {
    const { uuid: id, name, isRunning } = domain;
    for (const mac of macsOn(segment, domain)) {
      for (const { cidr } of segment.networks) {
        const isOwn = (each: Clue) => each.mac === mac && isInRanges([cidr], each.ip) && !used.has(each.ip);
        const ranked = rankEvidence(domain, clues.filter(isOwn));
        const { ip } = ranked;
        notes.push(...overruledNotes(name, ranked));
        if (ip !== undefined) {
          used.set(ip, { ip, vm: { id, name, mac }, isSeen: ranked.sources.includes('neighbor') });
        } else if (isRunning) {
          notes.push(
            `${name} has no known address in ${cidr}, and gets a new one by DHCP. If it has a static one, reserve that: ippool reservation add`,
          );
        }
      }
    }
  }

  for (const { ip, mac = 'an unknown client', source, seconds } of [...hosts, ...leases, ...neighbors]) {
    if (used.has(ip)) continue;
    // A lease that never ends is reserved like a static host.
    const { reason } = setupRequestFor(ip, seconds === undefined ? 'static host' : source, mac);
    used.set(ip, { ip, reason, seconds });
    if (source === 'static host') {
      notes.push(`DHCP no longer serves ${ip} to ${mac}, because no VM on this host uses that static host.`);
    }
  }
  return { used: [...used.values()], notes };
}

/** The MACs of a domain's NICs on a segment. */
export function macsOn({ libvirt_network, bridge }: SetupSegment, { interfaces }: LibvirtDomain): string[] {
  return interfaces
    .filter((nic) => nic.bridge === bridge || (libvirt_network !== undefined && nic.network === libvirt_network))
    .flatMap(({ mac }) => mac ?? []);
}

/** Returns the leases that have not expired, the latest first. An expiry of 0 means that the lease never expires. */
function leasesIn(json: string, now: number): Sighting[] {
  return parseStatusFile(json)
    .toSorted((a, b) => (b.expiry ?? 0) - (a.expiry ?? 0))
    .flatMap(({ ip, mac, expiry }): Sighting[] => {
      if (ip === undefined || expiry === undefined) return [];
      if (expiry === 0) return [{ ip, mac, source: 'lease' }];
      return expiry > now ? [{ ip, mac, source: 'lease', seconds: Math.ceil(expiry - now) }] : [];
    });
}
