// Describes a shortage of addresses, with a remedy that fits its cause.
import { shellWord } from '../../base/shell-quote.ts';
import { subtractSpans } from '../../base/collections/span.ts';
import { PoolError } from '../../base/errors.ts';
import { type Cidr, formatCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { describeObstacle } from '../../base/obstacle-kinds.ts';
import { assertValidNetwork, refuseUnreachable } from '../../core/pool/decide/network-validation.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { networkStatusOf } from '../../core/pool/network/network-status.ts';
import { obstacleRemedyOf } from '../../core/pool/network/obstacles.ts';
import { isScattered } from '../../core/pool/network/scattered.ts';
import { blockAt } from '../../core/pool/tree/blocks.ts';
import { growsIntoOccupied, type PlanSurroundings, type RoomFinder } from '../../core/pool/tree/surroundings.ts';
import type { AddressShortage } from './fill.ts';
import { type CheckFinding, type CheckRemedy, findingOf, subjectOf, subnetFlagOf } from './finding.ts';
import { sizeWithoutReservations } from '../../core/pool/decide/choice/room.ts';
import { firstCooldownEnd } from '../../core/pool/decide/choice/exhausted.ts';
import { describeRoom } from '../../api/wording/room.ts';
import { countOf } from '../../base/net/count.ts';

/** What the caller may know and do about a network. */
export interface RemedyContext {
  /** Undefined if the caller may not see the network's neighbors, and cannot add or enlarge networks. */
  readonly around: PlanSurroundings | undefined;
  /** Whether the network must keep the CIDR of its subnet at a provider. */
  readonly isRealized: boolean;
  /** Whether the caller may see hosts, sightings, and tenants. */
  readonly seesSite: boolean;
  readonly rooms: RoomFinder;
}

const RAISE_QUOTA = 'Release unused addresses, or raise the quota';

/** Names a network for people, as in `lan (10.0.1.0/24)`. */
export function shortageSubjectOf({ settings: { name }, cidrText, vrf }: Network): string {
  return `${name ? `${name} (${cidrText})` : cidrText}${vrf === DEFAULT_VRF ? '' : ` in the VRF ${vrf}`}`;
}

/** Builds the finding for a network or a pool that is running out of addresses. */
export function undersized(shortage: AddressShortage, context: RemedyContext): CheckFinding {
  const { network, pool, fits } = shortage.room;
  const { cidr, cidrText } = network;
  const { around, isRealized } = context;
  const larger = isScattered(cidr, network.settings) ? undefined : blockAt(cidr, cidr.base, cidr.prefixLength - 1);
  const block = larger && around && !isRealized && canGrow(around, network, larger) ? formatCidr(larger) : undefined;

  const [cause, remedy] = fits > 0n && shortage.isMostlyAllocated ? [] : causeOf(shortage, context);
  return findingOf(
    'undersized',
    [subjectOf(network)],
    problemOf(shortage, cause),
    remedy ?? (pool ? poolRemedy(network, pool.settings.name) : growthRemedy(network, block, context)),
    { facts: `${cidrText} ${fits === 0n ? 'full' : 'nearly full'}`, block },
  );
}

/** @param cause why nothing fits, if the network or the pool is full */
function problemOf(
  { room, counts, isOutsidePools, isMostlyAllocated }: AddressShortage,
  cause: string | undefined,
): string {
  const { network, pool, fits, limit } = room;
  const title = `${pool ? `The pool ${pool.settings.name} of` : 'Network'} ${shortageSubjectOf(network)}`;
  const where = isOutsidePools ? ' outside its pools, where a request without a pool gets its address' : '';
  const use = `${counts.used} of ${counts.capacity} addresses allocated${where}`;

  if (fits === 0n) return `${title} is full: it has ${use}${cause === undefined ? '' : `, and ${cause}`}`;
  if (isMostlyAllocated) return `${network.cidrText} has ${use}`;
  return `${title} is nearly full: it has ${describeRoom({ fits: countOf(fits), limited_by: limit })}`;
}

/** Says what keeps the unallocated addresses from new VMs, and how to change that. It is empty if the network is simply too small. */
function causeOf(
  { room, counts: { used: allocated, capacity } }: AddressShortage,
  { seesSite }: RemedyContext,
): [cause?: string, remedy?: CheckRemedy] {
  const { network, pool, limit, obstacle, quota } = room;
  const { id, cidrText } = network;
  const name = quota?.name ?? '';
  const update = `ippool network update ${id}`;
  const ofSite = (remedy: string, command: string): CheckRemedy =>
    seesSite ? [remedy, command] : ['Release unused addresses, or ask an operator', `ippool list -n ${id}`];

  if (obstacle) {
    const remedy = obstacleRemedyOf(network, obstacle);
    const reason = describeObstacle(seesSite ? obstacle : { kind: obstacle.kind });
    const cause = `the rest are withheld: ${network.ipAt(obstacle.offset)} is ${reason}`;
    return remedy ? [cause, ofSite(...remedy)] : [cause];
  }

  switch (limit) {
    case 'cooldown': {
      const until = firstCooldownEnd(network, pool, ({ offset }) => !network.assignable.unassignableAt(offset));
      const first =
        until === undefined ? '' : `, the first until ${new Date(until).toISOString().replace(/\.\d+/, '')}`;
      return [
        `the rest are cooling down${first}`,
        ['Wait, or let new VMs take the address that has cooled longest', `${update} --cooldown-policy oldest`],
      ];
    }
    case 'pools':
      return [
        'the free addresses are in pools',
        ['Name a pool in requests, or shrink one', `ippool pool list -n ${id}`],
      ];
    case 'fixed_macs':
      return [
        'the rest have fixed MACs that other NICs use',
        ['Take one of those MACs from its NIC, or add addresses', `ippool network show ${id}`],
      ];
    case 'added_range':
      return [
        'the added range is reserved until every host serves it',
        ['See what is left to do', `ippool network resize ${id} --cidr ${cidrText}`],
      ];
    case 'network_quota':
      return ['the quota of the network allows no more', [RAISE_QUOTA, `${update} --quota COUNT`]];
    case 'pool_quota':
      return [
        `the quota of the pool ${name} allows no more`,
        [RAISE_QUOTA, `ippool pool update ${shellWord(name)} -n ${id} --quota COUNT`],
      ];
    case 'tenant_quota':
      return [
        `the quota of the tenant ${name} allows no more`,
        ofSite(RAISE_QUOTA, `ippool tenant set ${shellWord(name)} --quota COUNT`),
      ];
    case 'addresses':
      // A few reservations are usual. They are the cause only if they take more addresses than the VMs do.
      if (!pool && network.reservations.size > 0 && sizeWithoutReservations(network) - capacity > allocated) {
        return ['the rest are reserved or held', ['Delete unused reservations', `ippool reservation list -n ${id}`]];
      }
      return !pool && capacity === 0n
        ? ['all are excluded', ['Exclude fewer', `${update} --exclude RANGES --only`]]
        : [];
    default:
      return [];
  }
}

function poolRemedy({ id }: Network, pool: string): CheckRemedy {
  return [
    'Release unused addresses, or widen the pool',
    `ippool pool update ${shellWord(pool)} -n ${id} --range RANGE`,
  ];
}

/** @param larger the CIDR that the network can grow to, or undefined if it cannot grow */
function growthRemedy(network: Network, larger: string | undefined, { around, rooms }: RemedyContext): CheckRemedy {
  const { id, vrf, cidr, assignable } = network;
  if (!around) return ['Release unused addresses, or ask for a larger network', `ippool list -n ${id}`];
  if (isScattered(cidr, network.settings)) {
    return ['Order more addresses, and add them to its ranges', `ippool network update ${id} --range RANGES`];
  }
  if (subtractSpans(assignable.hostSpans, assignable.rangeSpans).length > 0) {
    return ['Release unused addresses, or widen its range', `ippool network update ${id} --range RANGES`];
  }
  if (larger !== undefined) {
    return ['Let it grow, or add another network', `ippool network resize ${id} --cidr ${larger} --dry-run`];
  }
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
