import { fieldError, PoolError } from '../../../base/errors.ts';
import { changeLabels, isMarkLabel, markOf, userLabelsOf } from '../../own-labels.ts';
import { type Cidr, formatCidr, lastAddress, parseCidr, sizeOf } from '../../../base/net/cidr.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { formatRange } from '../../../base/net/range.ts';
import { blockAt } from '../tree/blocks.ts';
import type { NetworksReshaped, Origin } from '../events/events.ts';
import { changeMetadata, type Metadata, type NetworkRoute } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import type { AddressSpace } from '../address-space.ts';
import { findPoolConflict } from '../network/pool-settings.ts';
import { misplacedIn } from '../network/reshape.ts';
import { isInside, refuseUnusable } from './announced.ts';
import { parseStoredRanges } from './exclusions.ts';
import { refuseInvalidFixedMacs } from './fixed-macs.ts';
import { inUseError, NAMED } from './in-use.ts';
import { PREFIX_LENGTHS } from './network-validation.ts';
import { type Gateway, gatewayIn } from './network.ts';
import { MAX_PARTS, WITHOUT_HOOK_MARKS } from './split.ts';
import { refuseSubnetConflict } from './subnet-length.ts';

export interface MergeSpec {
  readonly prefixLength: number;
  /** The gateway of the merged network. If undefined, the existing gateway is kept. */
  readonly gateway?: Gateway | null | undefined;
}

/** The settings that may differ between merged networks, because one value is chosen or the values are combined. */
const OWN: ReadonlySet<string> = new Set([
  'name',
  'description',
  'tags',
  'flags',
  'retired',
  'sticky_seconds',
  'excluded',
  'ranges',
  'pools',
  'fixed_macs',
]);

/**
 * Merges a network with the neighbors that fill a larger block together with it. The network keeps its ID, name, description, and tags, and
 * by default its gateway. The gateways of the other networks become exclusions, because a router may still use them. If the network already
 * has the requested size, no event is returned, so the request is idempotent.
 *
 * @throws PoolError `invalid_request`; `network_overlap` for a container in the block; `network_in_use` when a setting differs, or
 *   when an owner has an address in two of them
 */
export function decideMerge(pool: AddressSpace, network: Network, spec: MergeSpec, origin: Origin): NetworksReshaped[] {
  const events = draftMerge(pool, network, spec, origin);
  const shared = events[0] && pool.sharedOwnerOf(events[0]);
  if (!shared) return events;
  const what = `has an address for ${shared.allocation.vm_id}, which also has an address in another of the networks: release one of them`;
  throw inUseError(shared.network, [shared.allocation], what);
}

/**
 * Like {@link decideMerge}, but does not check whether an owner has addresses in two of the networks. That check is fast only after
 * `AddressSpace.prepare` has run for the event.
 */
export function draftMerge(pool: AddressSpace, network: Network, spec: MergeSpec, origin: Origin): NetworksReshaped[] {
  const { id, vrf, vrfField, cidr, cidrText, settings } = network;
  if (spec.prefixLength === cidr.prefixLength) return [];
  if (spec.prefixLength > cidr.prefixLength) {
    throw fieldError('prefix_length', `${cidrText} is larger than a /${spec.prefixLength}: split it instead`);
  }
  const [largest] = PREFIX_LENGTHS[cidr.family];
  if (spec.prefixLength < largest) throw fieldError('prefix_length', `A network cannot be larger than a /${largest}`);

  const block = blockAt(cidr, cidr.base, spec.prefixLength);
  const networks = neighborsIn(pool, block, vrf);
  const others = networks.filter((each) => each !== network);
  for (const other of others) refuseDifference(network, other);

  const kept = [network, ...others].find((each) => each.gateway !== undefined)?.gateway;
  const current = kept === undefined ? undefined : { family: cidr.family, value: kept };
  const gateway = gatewayIn(block, spec.gateway === undefined ? current : (spec.gateway ?? undefined), settings.meta);
  refuseSubnetConflict({ cidr: block, gateway, settings });

  for (const each of networks) {
    const misplaced = misplacedIn(each, [{ cidr: block, gateway }], NAMED);
    const what = `has allocations that would become the network, broadcast, or gateway address of ${formatCidr(block)}`;
    if (misplaced.length > 0) throw inUseError(each, misplaced, `${what}: release them, or choose another gateway`);
  }

  const splitFrom = parseCidr(markOf(settings.meta, 'splitFrom') ?? '');
  const isWhole = splitFrom !== undefined && block.prefixLength <= splitFrom.prefixLength;
  const meta = changeMetadata(mergedMetadata(network, others), { marks: isWhole ? { splitFrom: null } : {} });
  refuseInvalidFixedMacs(block, meta);
  refuseUnusable(block, meta, { cidr, meta: settings.meta });

  const { meta: _, ...plainSettings } = settings;
  const part = {
    network: id,
    cidr: formatCidr(block),
    ...(gateway === undefined ? {} : { gateway: formatAddress(block.family, gateway) }),
    ...plainSettings,
    ...(meta && { meta }),
    ...placesIn(block, networks, gateway),
    moved: Number(others.reduce((sum, { allocated }) => sum + allocated, 0n)),
  };
  const merged = others.map((other) => other.id);
  return [{ type: 'networks_reshaped', network: id, ...vrfField, cidr: cidrText, merged, parts: [part], ...origin }];
}

/** Returns the networks in a block. Throws unless they fill it completely. */
function neighborsIn(pool: AddressSpace, block: Cidr, vrf: string): Network[] {
  const text = formatCidr(block);
  const inner = pool.tree.within(block, vrf);
  if (inner) {
    const error = `${text} includes container ${inner.id} (${inner.cidrText}): delete the container first; its contents are kept`;
    throw new PoolError('network_overlap', error, { field: 'prefix_length', network: inner.id, cidr: inner.cidrText });
  }
  const networks: Network[] = [];
  let next = block.base;
  for (const network of pool.allOverlapping(block, vrf)) {
    if (network.cidr.base !== next) break;
    networks.push(network);
    if (networks.length > MAX_PARTS) break;
    next += sizeOf(network.cidr);
  }
  if (next > lastAddress(block)) return networks;
  if (networks.length > MAX_PARTS) {
    throw fieldError('prefix_length', `${text} contains more than ${MAX_PARTS} networks`);
  }
  const free = `${formatAddress(block.family, next)} in ${text} belongs to no network`;
  throw fieldError(
    'prefix_length',
    `${free}: only adjacent networks that fill the block can be merged. To enlarge one network, resize it`,
  );
}

/**
 * Refuses to merge networks whose settings differ, apart from those in {@link OWN}. Routes whose next hop is inside either network may
 * differ, as they do after a split; see {@link mergedMetadata}.
 */
function refuseDifference(network: Network, other: Network): void {
  const { id, cidrText } = other;
  const [a, b] = [network, other].map(({ settings: { meta, ...rest } }): Readonly<Record<string, unknown>> => {
    const isShared = ({ via }: NetworkRoute) => !isInside(network.cidr, via) && !isInside(other.cidr, via);
    // Like `name`, the marks that say what programs call a network may differ.
    const stored = Object.entries(changeLabels(meta, { marks: { dotmacName: null, ...WITHOUT_HOOK_MARKS } }));
    const marks = Object.fromEntries(stored.filter(([label]) => isMarkLabel(label)));
    return { ...rest, ...meta, ...marks, labels: userLabelsOf(meta), routes: meta?.routes?.filter(isShared) ?? [] };
  });
  const differing = Object.keys({ ...a, ...b }).filter(
    (name) => !OWN.has(name) && JSON.stringify(a?.[name]) !== JSON.stringify(b?.[name]),
  );
  if (differing.length === 0) return;
  const mark = differing.find(isMarkLabel);
  const hint = mark === undefined ? '' : `. To remove the label ${mark}, give it an empty value`;
  const text = `Network ${id} (${cidrText}) differs in ${differing.join(', ')}: make the settings equal first${hint}`;
  throw new PoolError('network_in_use', text, { network: id, settings: differing });
}

/**
 * Returns a network's metadata with the routes and fixed MACs of the others added. Routes to the same destination must agree, unless each
 * goes via the gateway of one of the networks.
 */
function mergedMetadata(network: Network, others: readonly Network[]): Metadata | undefined {
  const { meta } = network.settings;
  const all = [network, ...others];
  const isViaGateway = ({ via }: NetworkRoute) => all.some(({ gatewayText }) => gatewayText === via);
  const routes = [...(meta?.routes ?? [])];
  for (const { id, cidrText, settings } of others) {
    const earlier = [...routes];
    for (const route of settings.meta?.routes ?? []) {
      const rivals = earlier.filter(({ to }) => to === route.to);
      if (rivals.length === 0) {
        routes.push(route);
      } else if (!rivals.some((each) => each.via === route.via || (isViaGateway(each) && isViaGateway(route)))) {
        const text = `Network ${id} (${cidrText}) has a different route to ${route.to}: make the routes equal first`;
        throw new PoolError('network_in_use', text, { network: id, settings: ['routes'] });
      }
    }
  }
  const fixed = all.flatMap(({ settings }) => Object.entries(settings.meta?.fixed_macs ?? {}));
  return changeMetadata(meta, { routes, fixed_macs: Object.fromEntries(fixed) });
}

/** Combines the ranges, exclusions, and pools of the networks. */
function placesIn(block: Cidr, networks: readonly Network[], gateway: bigint | undefined): Partial<NetworkSettings> {
  const pools = networks.flatMap(({ settings }) => settings.pools ?? []);
  const conflict = findPoolConflict(pools);
  if (conflict !== undefined) {
    throw new PoolError('network_in_use', `The networks cannot be merged, because ${conflict}: rename one first`, {});
  }
  const joined = (texts: readonly string[]) => parseStoredRanges(texts).map(formatRange);
  const gateways = networks
    .flatMap((each) => (each.gateway === gateway ? [] : (each.gatewayText ?? [])))
    .filter((ip) => isInside(block, ip));
  const hasRanges = networks.some(({ settings }) => settings.ranges);
  return {
    excluded: joined([...networks.flatMap(({ settings }) => settings.excluded), ...gateways]),
    ...(hasRanges && { ranges: joined(networks.flatMap(({ settings, cidrText }) => settings.ranges ?? [cidrText])) }),
    ...(pools.length > 0 && { pools }),
  };
}
