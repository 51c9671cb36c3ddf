import { defaultStickySeconds } from '../../../base/sticky.ts';
import { changeTags, MAX_TAGS, type TagsChange } from '../../own-labels.ts';
import { type Address, BITS, formatAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastAddress, lastHost, overlaps } from '../../../base/net/cidr.ts';
import { formatRange, normalizeRanges, parseRange, type Range } from '../../../base/net/range.ts';
import { findSpecialUse } from '../../../base/net/special-use.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { ListChange } from '../../../base/collections/list-change.ts';
import { fieldError, PoolError } from '../../../base/errors.ts';
import { inflect, plural } from '../../../base/plural.ts';
import type { Origin, PoolEvent } from '../events/events.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import { changeMetadata, type MetadataChange } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import { type LifecycleSpec, lifecycleOf } from '../network/network-status.ts';
import { refuseInvalidIdentity } from './container.ts';
import type { AddressSpace } from '../address-space.ts';
import { isScattered } from '../network/scattered.ts';
import { restorableFor } from '../snapshot/snapshot.ts';
import { Assignable } from '../space/assignable.ts';
import { refuseUnusable } from './announced.ts';
import { changeExclusions, parseStoredRanges } from './exclusions.ts';
import { refuseInvalidFixedMacs, refuseOtherMacs } from './fixed-macs.ts';
import { inUseError, refuseOrphans, reservationsOutside } from './in-use.ts';
import { assertValidNetwork, refuseUnreachable } from './network-validation.ts';
import { type PoolSpec, poolsFor } from './pools.ts';
import { decideRelease } from './release.ts';
import { decideUnreserve } from './reservation.ts';
import { decideRouterReservation, findRouter } from './router.ts';
import { changedSettings } from './changed-settings.ts';
import { refuseOtherSubnetLength, refuseSubnetConflict } from './subnet-length.ts';

/** An address, or the first or last host address of the network. */
export type Gateway = Address | 'first' | 'last';

/** The requested settings of a network. An undefined field stays unchanged or gets its default; null removes it. */
export interface NetworkSpec extends LifecycleSpec, TagsChange {
  /** Can be set only when the network is added. Afterwards, only a move changes it. */
  readonly vrf?: string | undefined;
  readonly cidr?: Cidr | undefined;
  readonly gateway?: Gateway | null | undefined;
  /** Accepts a CIDR whose addresses no VM can use, such as 127.0.0.0/8. Not stored. */
  readonly special?: boolean | undefined;
  /** Lets allocations stay outside new `ranges`. Not stored. */
  readonly keep_allocations?: boolean | undefined;
  /** The IDs of an allocation that may have the new gateway address, and of the reservation that then replaces it. Not stored. */
  readonly router?: { readonly allocation: string; readonly reservation: string } | undefined;
  readonly excluded?: readonly Range[] | undefined;
  /** Applied after `excluded`. */
  readonly excludedChanges?: ListChange<Range> | undefined;
  /** Only for a new network: how many host addresses at the start and at the end to exclude, in addition to `excluded`. */
  readonly reserve_first?: number | null | undefined;
  readonly reserve_last?: number | null | undefined;
  readonly ranges?: readonly Range[] | undefined;
  readonly subnet_length?: number | null | undefined;
  readonly strategy?: NetworkSettings['strategy'] | undefined;
  readonly name?: string | null | undefined;
  readonly description?: string | null | undefined;
  /** Seconds. */
  readonly cooldown_seconds?: number | undefined;
  /** Seconds. */
  readonly sticky_seconds?: number | undefined;
  readonly cooldown_policy?: NetworkSettings['cooldown_policy'] | undefined;
  /** When the network expires, in milliseconds since 1970. It requires the status `reserved`, and any other status removes it. */
  readonly expires_at?: number | null | undefined;
  /** Turning this on does not affect allocations that already share a MAC. */
  readonly unique_mac?: boolean | undefined;
  /** The maximum number of allocated addresses, or null for no limit. Lowering it does not release existing allocations. */
  readonly max_addresses?: number | null | undefined;
  readonly max_prefixes?: number | null | undefined;
  /** The complete list of pools, which replaces the current list. */
  readonly pools?: readonly PoolSpec[] | undefined;
  readonly flags?: NetworkSettings['flags'] | undefined;
  readonly meta?: MetadataChange | undefined;
}

/**
 * Adds a network.
 *
 * @throws PoolError `invalid_request` when the VRF has an invalid name, or the gateway or a range is not inside the network;
 *   `network_overlap`, `network_exists`
 */
export function decideAddNetwork(
  pool: AddressSpace,
  id: string,
  spec: NetworkSpec & { readonly cidr: Cidr },
  origin: Origin,
): PoolEvent[] {
  const { vrf = DEFAULT_VRF } = spec;
  refuseInvalidIdentity(pool, id, vrf);

  const excluded = [...(spec.excluded ?? []), ...endsOf(spec.cidr, spec)];
  const gateway = gatewayIn(spec.cidr, spec.gateway ?? undefined, spec.meta);
  const settings = settingsOf({ ...spec, excluded }, spec.cidr, gateway, {
    excluded: [],
    strategy: 'round-robin',
    sticky_seconds: defaultStickySeconds(spec.strategy),
  });

  refuseSubnetConflict({ cidr: spec.cidr, gateway, settings });
  refuseInvalidEnd(spec, settings, origin);
  if (!spec.special) refuseUnreachable(spec.cidr, settings);
  assertValidNetwork(pool, undefined, vrf, spec.cidr, settings);
  if (!spec.special) refuseUnusable(spec.cidr, settings.meta); // a restore sets `special`, to accept the network as it was

  return [
    {
      type: 'network_added',
      network: id,
      ...(vrf === DEFAULT_VRF ? {} : { vrf }),
      cidr: formatCidr(spec.cidr),
      ...(gateway === undefined ? {} : { gateway: formatAddress(spec.cidr.family, gateway) }),
      ...settings,
      ...origin,
    },
  ];
}

/**
 * Changes the settings of a network. Returns no event if nothing changes.
 *
 * @throws PoolError as {@link decideAddNetwork}, and `network_in_use` with the allocations that would be outside
 */
export function decideUpdateNetwork(
  pool: AddressSpace,
  network: Network,
  spec: NetworkSpec,
  origin: Origin,
): PoolEvent[] {
  if (spec.vrf !== undefined && spec.vrf !== network.vrf) throw otherVrfError(network);

  const cidr = spec.cidr ?? network.cidr;
  const meta = changeMetadata(network.settings.meta, spec.meta);
  const gateway = spec.gateway === undefined ? network.gateway : gatewayIn(cidr, spec.gateway ?? undefined, meta);
  if (cidr.family !== network.cidr.family) {
    throw fieldError('cidr', `cidr ${formatCidr(cidr)} is not in the same address family as ${network.cidrText}`);
  }

  const settings = settingsOf({ ...spec, vrf: network.vrf }, cidr, gateway, network.settings);
  refuseOtherSubnetLength(network, settings.subnet_length, origin.at);
  refuseSubnetConflict({ cidr, gateway, settings });
  refuseInvalidEnd(spec, settings, origin, network.settings.expires_at);

  const before = { cidr: network.cidrText, gateway: network.gatewayText ?? null, ...network.settings };
  const after = {
    cidr: formatCidr(cidr),
    gateway: gateway === undefined ? null : formatAddress(cidr.family, gateway),
    ...settings,
  };
  if (canonical(before) === canonical(after)) return [];

  const hasOtherSpace =
    after.cidr !== before.cidr || (isScattered(cidr, settings) && String(after.ranges) !== String(before.ranges));
  if (hasOtherSpace && !spec.special) refuseUnreachable(cidr, settings);
  assertValidNetwork(pool, network, network.vrf, cidr, settings);
  if (spec.gateway === undefined && gateway !== undefined) refuseStrandedGateway(network, cidr, gateway, meta);
  const router = findRouter(network, cidr, gateway, spec.router?.allocation);
  refuseOrphans(network, cidr, router ? undefined : gateway, settings, spec.keep_allocations);
  refuseOtherMacs(network, settings.meta);
  refuseUnusable(cidr, settings.meta, { cidr: network.cidr, meta: network.settings.meta });

  // After `refuseOrphans`, the only reservations left outside are those that ippool made for hosts' own addresses or for a resize.
  const outside = after.cidr === before.cidr ? [] : reservationsOutside(network, cidr);
  const ended = outside.flatMap(({ id }) => decideUnreserve(network, id, 'removed', origin));
  const changed = changedSettings(before, after);
  return [
    ...ended,
    ...(router && spec.router ? decideRouterReservation(network, router, spec.router.reservation, origin) : []),
    { type: 'network_updated', network: network.id, ...network.vrfField, ...after, changed, ...origin },
  ];
}

/**
 * Removes a network.
 *
 * @param force whether to release the network's allocations, which is allowed only if it is drained
 * @param atOnce the maximum number of releases in one commit; if the network has more allocations, it is not removed yet
 * @param keepMs how long the network can be restored
 * @param releasedBefore how many allocations earlier commits of this deletion have released
 * @throws PoolError `network_in_use`
 */
export function decideRemoveNetwork(
  network: Network,
  force: boolean,
  origin: Origin,
  atOnce = Number.POSITIVE_INFINITY,
  keepMs = 0,
  releasedBefore = 0,
): PoolEvent[] {
  if (network.count > 0 && !(force && network.settings.drain)) {
    const count = `has ${plural(network.count, 'allocation')}`;
    const drain = `drain it (PATCH {"drain":true}, or ippool network update ${network.id} --drain)`;
    const text = force
      ? `${count} and is not drained: first ${drain}`
      : `${count}: release ${inflect(network.count, 'it', 'them')} first; or ${drain}, then delete it with force (?force=true, or ippool network delete ${network.id} --force)`;
    throw inUseError(network, network.allocations(), text);
  }
  const released: PoolEvent[] = [];
  for (const allocation of network.allocations()) {
    if (released.length >= atOnce) return released;
    released.push(...decideRelease(network, allocation, 'network_removed', origin));
  }
  const { id, vrfField, cidrText: cidr } = network;
  const kept = restorableFor(network, keepMs, origin)?.kept;
  // Record how many allocations the deletion releases, so that a restore can tell whether it has found all of them in the history. Only a
  // drained network can be deleted with allocations.
  const count = network.settings.drain ? { allocations: releasedBefore + released.length } : undefined;
  const restorable = kept && { kept: { ...kept, ...count } };
  return [...released, { type: 'network_removed', network: id, ...vrfField, cidr, ...restorable, ...origin }];
}

/**
 * Whether a reserved network is due for deletion: it has expired, and no address in it is allocated or cooling down.
 *
 * @param now milliseconds since 1970
 */
export function isExpired({ settings: { expires_at = Infinity }, count, released }: Network, now: number): boolean {
  return expires_at <= now && count === 0 && !released?.cooling;
}

/** Validates a requested `expires_at`. @param current the network's current expiry, which a client may send back even if it has passed */
function refuseInvalidEnd(
  { expires_at }: NetworkSpec,
  settings: NetworkSettings,
  { at }: Origin,
  current?: number,
): void {
  if (expires_at === undefined || expires_at === null || expires_at === current) return;
  if (settings.status !== 'reserved') {
    throw fieldError(
      'expires_at',
      'expires_at is invalid: only a reserved network can expire, so set its status to reserved',
    );
  }
  if (expires_at <= at) throw fieldError('expires_at', 'expires_at is invalid: it must be in the future');
}

function settingsOf(
  spec: NetworkSpec,
  cidr: Cidr,
  gateway: bigint | undefined,
  before: NetworkSettings,
): NetworkSettings {
  // In a request, undefined keeps a setting, and null removes it.
  const either = <T>(now: T | null | undefined, then: T | undefined) => (now === undefined ? then : (now ?? undefined));

  const stored = before.ranges?.flatMap((range) => parseRange(range) ?? []);
  const ranges = rangeTexts(cidr, spec.ranges ?? stored ?? [], 'ranges');
  const subnet_length = either(spec.subnet_length, before.subnet_length);
  const name = either(spec.name, before.name);
  const description = either(spec.description, before.description);

  const tags = changeTags(spec.vrf ?? DEFAULT_VRF, before, spec);
  if (tags && spec.tags && tags.length > Math.max(MAX_TAGS, spec.tags.length)) {
    const message = `A network has at most ${MAX_TAGS} tags, including one for each of its OVN clusters: set fewer tags`;
    throw new PoolError('invalid_request', message, { field: 'tags' });
  }

  const cooldown_seconds = spec.cooldown_seconds ?? before.cooldown_seconds;
  const sticky_seconds = spec.sticky_seconds ?? before.sticky_seconds;
  const cooldown_policy = spec.cooldown_policy ?? before.cooldown_policy;
  const max_addresses = either(spec.max_addresses, before.max_addresses);
  const max_prefixes = either(spec.max_prefixes, before.max_prefixes);
  const lifecycle = lifecycleOf(spec, before);
  const expires_at = lifecycle.status === 'reserved' ? either(spec.expires_at, before.expires_at) : undefined;
  const flags = spec.flags ?? before.flags;

  const meta = changeMetadata(before.meta, spec.meta);
  refuseInvalidFixedMacs(cidr, meta);
  // A CIDR wider than /8 may include loopback or multicast addresses, so check that the gateway is not such an address.
  if (gateway !== undefined && meta?.point_to_point && cidr.prefixLength < 8) {
    routerAt({ family: cidr.family, value: gateway });
  }

  const excluded = exclusionsAfter(cidr, before.excluded, spec);
  const assignable = () => new Assignable(cidr, gateway, { ranges, excluded, ...(meta && { meta }) }, [], 0n).spans;
  const pools = poolsFor(cidr, spec.pools, before.pools ?? [], assignable);

  return {
    excluded,
    strategy: spec.strategy ?? before.strategy,
    ...(ranges.length > 0 ? { ranges } : {}),
    ...(subnet_length === undefined ? {} : { subnet_length }),
    ...(name === undefined ? {} : { name }),
    ...(description === undefined ? {} : { description }),
    ...(tags && tags.length > 0 ? { tags } : {}),
    ...(cooldown_seconds ? { cooldown_seconds } : {}),
    ...(sticky_seconds ? { sticky_seconds } : {}),
    ...(cooldown_policy && cooldown_policy !== 'refuse' ? { cooldown_policy } : {}),
    ...lifecycle,
    ...(expires_at === undefined ? {} : { expires_at }),
    ...((spec.unique_mac ?? before.unique_mac) ? { unique_mac: true } : {}),
    ...(max_addresses === undefined ? {} : { max_addresses }),
    ...(max_prefixes === undefined ? {} : { max_prefixes }),
    ...(pools.length > 0 ? { pools } : {}),
    ...(flags ? { flags } : {}),
    ...(before.retired && { retired: before.retired }),
    ...(meta ? { meta } : {}),
  };
}

function exclusionsAfter(cidr: Cidr, before: readonly string[], spec: NetworkSpec): readonly string[] {
  const listed = spec.excluded ? rangeTexts(cidr, spec.excluded, 'excluded') : before;
  if (!spec.excludedChanges) return listed;

  // Check only the new ranges, because an older one may lie outside a network that has shrunk.
  rangeTexts(cidr, spec.excludedChanges.add ?? [], 'excluded');
  return changeExclusions(parseStoredRanges(listed), spec.excludedChanges).map(formatRange);
}

/** Returns the ranges that `reserve_first` and `reserve_last` exclude at the two ends of a network. */
function endsOf(cidr: Cidr, { reserve_first, reserve_last }: NetworkSpec): Range[] {
  const { family } = cidr;
  const first = firstHost(cidr);
  const last = lastHost(cidr);
  const atFirst = BigInt(reserve_first ?? 0);
  const atLast = BigInt(reserve_last ?? 0);
  if (atFirst + atLast > last - first) {
    const text = `reserve_first and reserve_last would exclude every address of ${formatCidr(cidr)}: choose lower numbers`;
    throw fieldError('reserve_first', text);
  }
  const ends = [
    { family, first, last: first + atFirst - 1n },
    { family, first: last - atLast + 1n, last },
  ];
  return ends.filter((end) => end.first <= end.last);
}

/** Formats ranges in canonical form, so that equal sets have equal text. Throws if a range is not inside the CIDR. */
function rangeTexts(cidr: Cidr, ranges: readonly Range[], field: string): string[] {
  for (const range of ranges) {
    if (range.family !== cidr.family || range.first < cidr.base || range.last > lastAddress(cidr)) {
      const text = `${field} ${formatRange(range)} is not inside ${formatCidr(cidr)}: leave it out or correct it`;
      throw fieldError(field, text);
    }
  }
  return normalizeRanges(ranges).map(formatRange);
}

function otherVrfError({ id, vrf }: Network): PoolError {
  const text =
    `vrf is invalid: network ${id} belongs to VRF ${vrf}. ` +
    `To change its VRF, move it (ippool network move ${id} --to VRF, or POST /api/v1/networks/${id}/move)`;
  return new PoolError('invalid_request', text, { field: 'vrf', network: id });
}

/**
 * Resolves a requested gateway to an address.
 *
 * @throws PoolError `invalid_request` if it is not a host address of the network, unless `gateway_on_link` allows it
 */
export function gatewayIn(cidr: Cidr, gateway: Gateway | undefined, meta?: MetadataChange): bigint | undefined {
  if (!gateway) return undefined;
  const first = firstHost(cidr);
  const last = lastHost(cidr);
  if (gateway === 'first') return first;
  if (gateway === 'last') return last;
  const { family, value } = gateway;
  if (family === cidr.family && value >= first && value <= last) return value;
  const isOutside = family === cidr.family && !contains(cidr, gateway);
  if (isOutside && meta?.gateway_on_link) return routerAt(gateway);
  const hosts = `${formatAddress(cidr.family, first)} to ${formatAddress(cidr.family, last)}`;
  const what = `gateway ${formatAddress(family, value)} is not a host address of ${formatCidr(cidr)}`;
  const text = `${what}: use one from ${hosts}`;
  if (!isOutside) throw fieldError('gateway', text);
  // The message spells out a command, because many commands take a gateway but few have a flag for `gateway_on_link`.
  const ip = formatAddress(family, value);
  const onLink = `If guests reach it directly, the network needs gateway_on_link. Where you cannot set both at once, omit the gateway, and then run ippool network update ${formatCidr(cidr)} --gateway ${ip} --gateway-on-link`;
  throw new PoolError('invalid_request', `${text}. ${onLink}`, { field: 'gateway', outside_gateway: ip });
}

/** Refuses a change after which the network's current gateway is no longer valid. */
function refuseStrandedGateway(network: Network, cidr: Cidr, value: bigint, meta?: MetadataChange): void {
  const { id, cidrText, count } = network;
  const gateway = { family: cidr.family, value };
  const text = formatCidr(cidr);
  if (text !== cidrText && !contains(cidr, gateway) && !meta?.gateway_on_link) {
    const ip = formatAddress(cidr.family, value);
    const command = `ippool network resize ${id} --cidr ${text} --gateway first`;
    const first =
      count > 0 && !overlaps(network.cidr, cidr)
        ? `release the ${plural(count, 'allocation')} of ${cidrText}, and `
        : '';
    const message = `gateway ${ip} is not a host address of ${text}: ${first}set a new gateway too, such as with ${command}`;
    throw new PoolError('invalid_request', message, { field: 'gateway', outside_gateway: ip });
  }
  gatewayIn(cidr, gateway, meta);
}

function routerAt({ family, value }: Address): bigint {
  const use = findSpecialUse({ family, base: value, prefixLength: BITS[family] });
  if (!use || use.name === 'link-local') return value;
  throw fieldError(
    'gateway',
    `gateway ${formatAddress(family, value)} is in ${use.cidr} (${use.name}): use the address of a router`,
  );
}

function canonical(value: object): string {
  return JSON.stringify(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
