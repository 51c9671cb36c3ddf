// Looks for other DHCP servers on a plain bridge, and writes the messages that setup and doctor print about them.
import type { Binding, HypervisorName } from '../../features/hypervisors/agent/settings.ts';
import { ApiError, type Client, Unreachable } from '../../client/client.ts';
import { type DhcpOffer, discoverServers } from '../../features/hypervisors/dnsmasq/discover.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { isInRanges } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { rangesOf } from '../../core/pool/network/ranges.ts';
import { currentCidrOf, findNetwork, mayAllocate } from './networks.ts';
import { bindingOf, type SetupSegment } from './record.ts';
import { setupRefusal } from './steps.ts';

export interface Advice {
  readonly what: string;
  readonly remedy: string;
}

/**
 * Sends a DHCP request on a plain bridge. The bridge of a libvirt network is local to this host, so it is not searched.
 *
 * @returns one offer from each server; undefined for a libvirt network, or if this host has no IPv4 address in the binding's networks
 *
 * @throws Error if the request cannot be sent
 */
export async function findOtherServers({
  bridge,
  libvirt_network,
  networks,
}: Binding): Promise<DhcpOffer[] | undefined> {
  if (bridge === undefined || libvirt_network !== undefined) return undefined;
  const own = readOwnAddresses().filter(({ family, devices }) => family === 4 && devices.includes(bridge));
  const source = own.find(({ ip }) => isInRanges(networks ?? [], ip));
  return source && discoverServers(source.ip);
}

/** What to do about a server that competes with ippool for the guests. */
export function competition({ server }: DhcpOffer, bridge: string, hypervisor: HypervisorName): Advice {
  return {
    what: `DHCP server ${server} also answers on ${bridge}, so a guest may get its address instead of ippool's`,
    remedy: `run ippool setup ${hypervisor} --bridge ${bridge} --keep-dhcp, which needs no change to that server; or switch it off`,
  };
}

/**
 * What to do if a server offers an address that ippool could give to a VM.
 *
 * @param planned the networks that setup would create
 */
export async function overlap(
  { server, offered }: DhcpOffer,
  { networks = [], vrf = DEFAULT_VRF }: Binding,
  client: Client,
  planned: SetupSegment['networks'] = [],
): Promise<Advice | undefined> {
  const existing = (await ifAnswered(client.networks.list())) ?? [];
  const cidr = networks.map((each) => currentCidrOf(existing, each, vrf)).find((each) => isInRanges([each], offered));
  if (cidr === undefined) return undefined;
  const stored = findNetwork(existing, cidr, vrf);
  const network = stored ?? planned.find((each) => each.cidr === cidr);
  if (!network) return undefined;
  // Setup gives its --range to a stored network that has none.
  const wanted = planned.find((each) => each.cidr === cidr)?.ranges ?? [];
  const ranges = stored && rangesOf(stored).length > 0 ? rangesOf(stored) : wanted;
  const remedy = stored ? `ippool network update ${stored.id} --range FIRST-LAST` : 'choose another --range';
  const reserved = (stored && (await ifAnswered(client.networks.reservations(stored.id)))) ?? [];
  const excluded = [...(network.excluded ?? []), ...reserved.map(({ range }) => range)];
  if (!mayAllocate({ ranges, excluded }, offered)) return undefined;
  return {
    what: `DHCP server ${server} offers ${offered}, which is inside ippool's range ${ranges.join() || cidr}, so two devices may get one address`,
    remedy: `shrink that server's pool, switch it off, or move the range: ${remedy}`,
  };
}

/** @throws PoolError if a server that is to be kept offers an address that ippool could give to a VM */
export async function refuseOverlap(
  segment: SetupSegment,
  offers: readonly DhcpOffer[],
  client: Client,
): Promise<void> {
  for (const offer of offers) {
    const advice = await overlap(offer, bindingOf(segment), client, segment.networks);
    if (advice) {
      throw setupRefusal(`${sentences(advice)}. If ippool is to replace that server, add --leases with its lease file`);
    }
  }
}

function sentences({ what, remedy }: Advice): string {
  return `The ${what}. To fix that, ${remedy}`;
}

/** Returns a function that searches each segment only once, because a search can take seconds. */
export function offerFinder(): (segment: SetupSegment) => Promise<readonly DhcpOffer[]> {
  const searches = new Map<string, Promise<DhcpOffer[] | undefined>>();
  return async (segment) => {
    // Ignore a failure: setup does not need the result, and doctor reports why a search fails.
    const search = searches.getOrInsertComputed(segment.bridge, () =>
      findOtherServers(bindingOf(segment)).catch(() => undefined),
    );
    return (await search) ?? [];
  };
}

/** @param search it may go on while setup runs its steps @returns a function that waits for the notes and the warnings */
export function watchForOtherServers(
  segment: SetupSegment,
  search: Promise<readonly DhcpOffer[]>,
  hypervisor: HypervisorName,
  client: Client,
): () => Promise<{ notes: string[]; warnings: string[] }> {
  const binding = bindingOf(segment);
  return async () => {
    const offers = await search;
    const overlaps = await Promise.all(offers.map((offer) => overlap(offer, binding, client, segment.networks)));
    const rivals = segment.keep_dhcp ? [] : offers.map((offer) => competition(offer, segment.bridge, hypervisor));
    const kept = segment.keep_dhcp ? offers : [];
    return {
      notes: kept.map(
        ({ server }) => `The DHCP server ${server} keeps serving all other devices on ${segment.bridge}.`,
      ),
      warnings: [...rivals, ...overlaps.flatMap((each) => each ?? [])].map(sentences),
    };
  };
}

/** Returns undefined if the service is down or refuses the call, because other checks report that. */
function ifAnswered<T>(call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) => {
    if (error instanceof ApiError || error instanceof Unreachable) return undefined;
    throw error;
  });
}
