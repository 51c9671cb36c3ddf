import { subtractSpans } from '../collections/span.ts';
import { PoolError } from '../errors.ts';
import { type Cidr, formatCidr } from '../net/cidr.ts';
import { assertValidNetwork, refuseUnreachable } from '../pool/decide/network-validation.ts';
import type { Network } from '../pool/network/network.ts';
import { networkStatusOf } from '../pool/network/network-status.ts';
import { countsOf } from '../pool/space/counts.ts';
import { statsOutsidePools } from '../pool/space/pool-stats.ts';
import { isScattered } from '../pool/network/scattered.ts';
import { blockAt } from '../pool/tree/blocks.ts';
import { growsIntoOccupied, type PlanSurroundings, type RoomFinder } from '../pool/tree/surroundings.ts';
import { type CheckFinding, type CheckRemedy, findingOf, subjectOf, subnetFlagOf } from './finding.ts';

/** A network counts as nearly full from this percentage of its capacity. */
const FULL = 90n;
/** Smaller networks, such as those between two routers, are meant to be full. */
const MIN_CAPACITY = 8n;

/** The part of a network that runs out of addresses. */
export interface AddressShortage {
  readonly allocated: bigint;
  readonly capacity: bigint;
  /** Whether only the addresses outside the pools are running out. */
  readonly isOutsidePools: boolean;
}

/**
 * Returns the network's shortage, or undefined if it has enough room, both overall and for requests that name no pool. A full network with
 * a capacity below {@link MIN_CAPACITY} has no shortage.
 */
export function shortageOf(network: Network, occupied: readonly bigint[]): AddressShortage | undefined {
  const isShort = (allocated: bigint, capacity: bigint) => allocated > 0n && allocated * 100n >= capacity * FULL;
  const counts = countsOf(network, occupied);
  const whole = { allocated: counts.used, capacity: counts.capacity, isOutsidePools: false };
  if (isShort(whole.allocated, whole.capacity)) return whole.capacity < MIN_CAPACITY ? undefined : whole;
  const outside = statsOutsidePools(network, occupied);
  if (!outside) return undefined;
  const { available, cooling } = outside;
  const allocated = outside.allocated - outsideRangesAndPools(network);
  const capacity = allocated + available + cooling;
  return isShort(allocated, capacity) ? { allocated, capacity, isOutsidePools: true } : undefined;
}

/** The number of allocated addresses that lie neither in the ranges nor in a pool. */
function outsideRangesAndPools(network: Network): bigint {
  const gaps = subtractSpans(network.pools?.remainder.spans ?? [], network.assignable.rangeSpans);
  return gaps.reduce((sum, gap) => sum + network.contentsOf(gap).addresses, 0n);
}

/**
 * Builds the finding for a network that is running out of addresses.
 *
 * @param around undefined if the caller may not see the network's neighbors, and cannot add or enlarge networks
 * @param isRealized whether the network must keep the CIDR of its subnet at a provider
 */
export function undersized(
  network: Network,
  { allocated, capacity, isOutsidePools }: AddressShortage,
  around: PlanSurroundings | undefined,
  isRealized: boolean,
  rooms: RoomFinder,
): CheckFinding {
  const { cidr, cidrText } = network;
  const larger = isScattered(cidr, network.settings) ? undefined : blockAt(cidr, cidr.base, cidr.prefixLength - 1);
  const block = larger && around && !isRealized && canGrow(around, network, larger) ? formatCidr(larger) : undefined;
  const where = isOutsidePools ? ' outside its pools, where a request without a pool gets its address' : '';
  return findingOf(
    'undersized',
    [subjectOf(network)],
    `${cidrText} has ${allocated} of ${capacity} addresses allocated${where}`,
    remedyFor(network, block, around, rooms),
    { facts: `${cidrText} ${allocated === capacity ? 'full' : 'nearly full'}`, block },
  );
}

/** @param larger the CIDR that the network can grow to, or undefined if it cannot grow */
function remedyFor(
  network: Network,
  larger: string | undefined,
  around: PlanSurroundings | undefined,
  rooms: RoomFinder,
): CheckRemedy {
  const { id, vrf, cidr } = network;
  if (!around) return ['Release unused addresses, or ask for a larger network', `ippool list -n ${id}`];
  if (isScattered(cidr, network.settings))
    return ['Order more addresses, and add them to its ranges', `ippool network update ${id} --range RANGES`];
  if (larger !== undefined)
    return ['Let it grow, or add another network', `ippool network resize ${id} --cidr ${larger} --dry-run`];
  const remedy = 'It cannot grow: add another network';
  const container = around.pool.tree.parent(network);
  const isOpen = container !== undefined && networkStatusOf(container.settings) === 'active';
  return isOpen && rooms.find(around, container, cidr.prefixLength)
    ? [remedy, `ippool network carve ${container.id} --length ${cidr.prefixLength}${subnetFlagOf(network)}`]
    : [remedy, `ippool network add CIDR --vrf ${vrf}${subnetFlagOf(network)}`];
}

function canGrow(around: PlanSurroundings, network: Network, larger: Cidr): boolean {
  try {
    refuseUnreachable(larger, network.settings);
    assertValidNetwork(around.pool, network, network.vrf, larger, network.settings);
    return !growsIntoOccupied(around, network, larger);
  } catch (error) {
    if (error instanceof PoolError) return false;
    throw error;
  }
}
