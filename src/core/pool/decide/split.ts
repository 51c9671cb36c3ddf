import { fieldError, PoolError } from '../../../base/errors.ts';
import { type Address, formatAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastAddress, lastHost, sizeOf } from '../../../base/net/cidr.ts';
import { formatRange, parseRange } from '../../../base/net/range.ts';
import { markOf, type MarksChange } from '../../own-labels.ts';
import { blockAt } from '../tree/blocks.ts';
import type { NetworkPart, NetworksReshaped, Origin } from '../events/events.ts';
import { changeMetadata } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import { misplacedIn, offsetSpanOf, type ReshapePart } from '../network/reshape.ts';
import { isInside, refuseUnusable } from './announced.ts';
import { refuseInvalidFixedMacs } from './fixed-macs.ts';
import { inUseError, NAMED } from './in-use.ts';
import { PREFIX_LENGTHS } from './network-validation.ts';
import { gatewayIn } from './network.ts';
import { refuseSubnetConflict } from './subnet-length.ts';

/**
 * The maximum number of networks in a split or merge. It is limited because all resulting networks and their settings must fit into one
 * record of a cluster's log.
 */
export const MAX_PARTS = 256;

/** Removes the marks that hold only for the network that hooks name, which after a split is the first part. */
export const WITHOUT_HOOK_MARKS: MarksChange = { splitFrom: null, alternatives: null };

export interface SplitSpec {
  readonly prefixLength: number;
  /**
   * The gateway for each part that contains neither an address from `gateways` nor the network's gateway; null means no gateway. It may be
   * undefined only if the network has no gateway, or if the parts share its on-link gateway.
   */
  readonly gateway?: 'first' | 'last' | null | undefined;
  /** Explicit gateways. Each applies to the part that contains it. */
  readonly gateways?: readonly Address[] | undefined;
}

/**
 * Splits a network into smaller networks ("parts") of equal size. The first part keeps the ID and the name, and each part takes over the
 * allocations and reservations inside its CIDR. If the network already has the requested size, no event is returned, so the request is
 * idempotent.
 *
 * @param idOf makes the id of a new network
 * @throws PoolError `invalid_request`; `network_in_use` if an allocation, reservation, or pool would not fit into one part
 */
export function decideSplit(network: Network, spec: SplitSpec, idOf: () => string, origin: Origin): NetworksReshaped[] {
  const { id, vrfField, cidr, cidrText, settings } = network;
  const { family } = cidr;
  if (spec.prefixLength === cidr.prefixLength) return [];
  refuseLength(network, spec.prefixLength);

  const size = sizeOf({ ...cidr, prefixLength: spec.prefixLength });
  const cidrs = Array.from({ length: Number(sizeOf(cidr) / size) }, (_, index): Cidr => {
    return { family, base: cidr.base + BigInt(index) * size, prefixLength: spec.prefixLength };
  });

  for (const gateway of spec.gateways ?? []) {
    if (contains(cidr, gateway)) continue;
    throw fieldError('gateways', `${formatAddress(gateway.family, gateway.value)} is not in ${cidrText}`);
  }
  refuseDivided(network, size);

  const parts = cidrs.map((part): ReshapePart => ({ cidr: part, gateway: gatewayOf(network, part, spec) }));
  for (const part of parts) refuseSubnetConflict({ ...part, settings });
  const misplaced = misplacedIn(network, parts, NAMED);
  if (misplaced.length > 0) {
    const what = `has allocations that would become the network, broadcast, or gateway address of a /${spec.prefixLength}, or would span two networks`;
    throw inUseError(network, misplaced, `${what}: release them, or choose another length or gateway`);
  }
  for (const part of cidrs) refuseUnusable(part, settings.meta);

  const { name: _, flags: __, ...shared } = settings;
  const partOf = ({ cidr, gateway }: ReshapePart, index: number): NetworkPart => ({
    network: index === 0 ? id : idOf(),
    cidr: formatCidr(cidr),
    ...(gateway === undefined ? {} : { gateway: formatAddress(family, gateway) }),
    ...settingsIn(index === 0 ? settings : shared, cidr),
    ...metadataIn(
      network,
      { cidr, gateway },
      index === 0 ? { splitFrom: splitFromOf(network, cidr) } : WITHOUT_HOOK_MARKS,
    ),
    ...movedOf(
      Number(network.contentsOf(offsetSpanOf(network, cidr)).addresses) - (index === 0 ? Number(network.allocated) : 0),
    ),
  });
  return [{ type: 'networks_reshaped', network: id, ...vrfField, cidr: cidrText, parts: parts.map(partOf), ...origin }];
}

/**
 * Hooks go on naming the first part. If VMs are in other parts, it gets a mark that leads their requests there; see
 * ../../allocations/forwarding.ts. The mark of an earlier split already covers all parts.
 */
function splitFromOf(network: Network, first: Cidr): string | undefined {
  if (markOf(network.settings.meta, 'splitFrom') !== undefined) return undefined;
  for (const { vm_id } of network.allocations(offsetSpanOf(network, first).last + 1n)) {
    if (vm_id !== '') return network.cidrText;
  }
  return undefined;
}

const movedOf = (moved: number) => (moved === 0 ? {} : { moved });

function refuseLength({ cidr, cidrText, subnets }: Network, length: number): void {
  const longest = Math.min(subnets?.length ?? PREFIX_LENGTHS[cidr.family][1], cidr.prefixLength + Math.log2(MAX_PARTS));
  const shortest = Math.max(PREFIX_LENGTHS[cidr.family][0], cidr.prefixLength + 1);
  if (length >= shortest && length <= longest) return;
  const rule = longest === cidr.prefixLength ? 'cannot be split' : `can be split into /${shortest} to /${longest}`;
  throw fieldError('prefix_length', `${cidrText} ${rule}`);
}

/** Refuses pools and reservations that would span two parts. Allocations are checked later, once the gateways are known. */
function refuseDivided(network: Network, size: bigint): void {
  const { id, cidr, origin, reservations, settings } = network;
  const isDivided = (first: bigint, last: bigint) => (first - cidr.base) / size !== (last - cidr.base) / size;
  for (const { name, range } of settings.pools ?? []) {
    const span = parseRange(range);
    if (!span || !isDivided(span.first, span.last)) continue;
    const text = `Pool ${name} (${range}) would span two networks: change or delete it first`;
    throw new PoolError('network_in_use', text, { network: id, pool: name });
  }
  const divided = [...reservations.values()].filter(({ first, last }) => isDivided(origin + first, origin + last));
  if (divided.length === 0) return;
  const text = `Network ${id} has reservations that would span two networks: delete them first`;
  throw new PoolError('network_in_use', text, {
    network: id,
    reservations: divided.slice(0, NAMED).map(({ id }) => id),
  });
}

/**
 * Returns the gateway of a part. It prefers an address from `spec.gateways` inside the part, then the network's gateway if it lies inside
 * the part, and then `spec.gateway`.
 */
function gatewayOf({ gateway, gatewayText = '', settings }: Network, part: Cidr, spec: SplitSpec): bigint | undefined {
  const requested = spec.gateways?.find((each) => contains(part, each))?.value;
  const kept = gateway !== undefined && contains(part, { family: part.family, value: gateway }) ? gateway : undefined;
  const value = requested ?? kept;
  const first = firstHost(part);
  const last = lastHost(part);
  if (value !== undefined) {
    if (value >= first && value <= last) return value;
    const text = `${formatAddress(part.family, value)} is the network or broadcast address of ${formatCidr(part)}`;
    throw fieldError('gateways', `${text}: specify another gateway for that network`);
  }
  if (spec.gateway === undefined && gateway !== undefined) {
    if (settings.meta?.gateway_on_link) return gateway;
    const owner = formatCidr(blockAt(part, gateway, part.prefixLength));
    const text = `gateway ${gatewayText} stays in ${owner}, and ${formatCidr(part)} needs its own`;
    throw fieldError('gateway', `${text}: set gateway to first, last, or none, or list addresses in gateways`);
  }
  return gatewayIn(part, spec.gateway ?? undefined);
}

/** Restricts a network's settings to one part, and omits the metadata. */
function settingsIn(
  { ranges, excluded, pools = [], retired = [], meta: _, ...rest }: NetworkSettings,
  part: Cidr,
): NetworkSettings {
  const whole = { family: part.family, first: part.base, last: lastAddress(part) };
  const inPart = (texts: readonly string[]) =>
    texts.flatMap((text) => {
      const range = parseRange(text);
      if (!range || range.first > whole.last || range.last < whole.first) return [];
      const first = range.first > whole.first ? range.first : whole.first;
      return formatRange({ ...whole, first, last: range.last < whole.last ? range.last : whole.last });
    });
  const rangesOfPart = inPart(ranges ?? []);
  const retiredOfPart = retired.filter(({ ip }) => isInside(part, ip));
  const poolsOfPart = pools.filter(({ range }) => inPart([range]).length > 0);
  return {
    ...rest,
    // If none of the ranges overlaps this part, exclude the whole part, because a network without ranges allocates all of its addresses.
    excluded: ranges && rangesOfPart.length === 0 ? [formatRange(whole)] : inPart(excluded),
    ...(rangesOfPart.length > 0 && { ranges: rangesOfPart }),
    ...(poolsOfPart.length > 0 && { pools: poolsOfPart }),
    ...(retiredOfPart.length > 0 && { retired: retiredOfPart }),
  };
}

/**
 * Returns the metadata of a part. A route stays in the part that contains its next hop. It stays in all parts if the next hop is outside
 * the network, or if `gateway_on_link` is set. A route via the network's gateway is changed to use each part's own gateway.
 */
function metadataIn(
  { cidr, gatewayText, settings: { meta } }: Network,
  part: ReshapePart,
  marks: MarksChange,
): Pick<NetworkSettings, 'meta'> {
  const routes = meta?.routes?.flatMap((route) => {
    if (isInside(part.cidr, route.via) || !isInside(cidr, route.via)) return route;
    if (route.via !== gatewayText) return meta.gateway_on_link ? route : [];
    return part.gateway === undefined ? [] : { ...route, via: formatAddress(cidr.family, part.gateway) };
  });
  const fixed = Object.entries(meta?.fixed_macs ?? {}).filter(([ip]) => isInside(part.cidr, ip));
  const own = changeMetadata(meta, { routes, fixed_macs: Object.fromEntries(fixed), marks });
  refuseInvalidFixedMacs(part.cidr, own);
  return own ? { meta: own } : {};
}
