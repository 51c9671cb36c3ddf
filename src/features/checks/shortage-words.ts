// Describes a shortage of addresses, with a remedy that fits its cause.
import { shellWord } from '../../base/shell-quote.ts';
import { subtractSpans } from '../../base/collections/span.ts';
import { PoolError } from '../../base/errors.ts';
import { type Cidr, formatCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { assertValidNetwork, refuseUnreachable } from '../../core/pool/decide/network-validation.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { networkStatusOf } from '../../core/pool/network/network-status.ts';
import { unpinCommand } from '../../core/pool/network/pins.ts';
import { isScattered } from '../../core/pool/network/scattered.ts';
import { blockAt } from '../../core/pool/tree/blocks.ts';
import { growsIntoOccupied, type PlanSurroundings, type RoomFinder } from '../../core/pool/tree/surroundings.ts';
import { type AddressShortage, sizeWithoutReservations } from './fill.ts';
import { type CheckFinding, type CheckRemedy, findingOf, subjectOf, subnetFlagOf } from './finding.ts';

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

/** Names a network for people, as in `lan (10.0.1.0/24)`. */
export function shortageSubjectOf({ settings: { name }, cidrText, vrf }: Network): string {
  return `${name ? `${name} (${cidrText})` : cidrText}${vrf === DEFAULT_VRF ? '' : ` in the VRF ${vrf}`}`;
}

/** Builds the finding for a network or a pool that is running out of addresses. */
export function undersized(shortage: AddressShortage, context: RemedyContext): CheckFinding {
  const { network, pool, exhaustion, allocated, capacity, isOutsidePools } = shortage;
  const { cidr, cidrText } = network;
  const { around, isRealized } = context;
  const larger = isScattered(cidr, network.settings) ? undefined : blockAt(cidr, cidr.base, cidr.prefixLength - 1);
  const block = larger && around && !isRealized && canGrow(around, network, larger) ? formatCidr(larger) : undefined;
  const [cause, remedy] = causeOf(shortage, context);
  const where = isOutsidePools ? ' outside its pools, where a request without a pool gets its address' : '';
  const use = `has ${allocated} of ${capacity} addresses allocated${where}${cause === undefined ? '' : `, and ${cause}`}`;
  const title = `${pool ? `The pool ${pool.settings.name} of` : 'Network'} ${shortageSubjectOf(network)}`;
  return findingOf(
    'undersized',
    [subjectOf(network)],
    exhaustion ? `${title} is full: it ${use}` : `${cidrText} ${use}`,
    remedy ?? (pool ? poolRemedy(network, pool.settings.name) : growthRemedy(network, block, context)),
    { facts: `${cidrText} ${exhaustion ? 'full' : 'nearly full'}`, block },
  );
}

/** Says what keeps the unallocated addresses from new VMs, and how to change that. It is empty if the network is simply too small. */
function causeOf(
  { network, pool, exhaustion, allocated, capacity }: AddressShortage,
  { seesSite }: RemedyContext,
): [cause?: string, remedy?: CheckRemedy] {
  const { id, cidrText } = network;
  const update = `ippool network update ${id}`;
  const ofSite = (remedy: string, command: string): CheckRemedy =>
    seesSite ? [remedy, command] : ['Release unused addresses, or ask an operator', `ippool list -n ${id}`];

  switch (exhaustion?.cause) {
    case undefined:
      return [];
    case 'cooldown':
      return [
        `the rest are cooling down, the first until ${new Date(exhaustion.until).toISOString().replace(/\.\d+/, '')}`,
        ['Wait, or let new VMs take the address that has cooled longest', `${update} --cooldown-policy oldest`],
      ];
    case 'pools':
      return [
        'the free addresses are in pools',
        ['Name a pool in requests, or shrink one', `ippool pool list -n ${id}`],
      ];
    case 'pins': {
      const { host, ip } = exhaustion.pin;
      const remedy = `On ${host}, ippool doctor lists the unused ones. Remove each there, as with`;
      return ['static hosts of dnsmasq pin free addresses', ofSite(remedy, unpinCommand(ip))];
    }
    case 'devices':
      return [
        'unknown devices use the rest',
        ofSite('Move those devices to other addresses, or enlarge the network', `ippool drift list -n ${id}`),
      ];
    case 'static_addresses':
      return ['guests have some of them as static addresses'];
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
    case 'quota': {
      const name = exhaustion.pool;
      const command = name === undefined ? update : `ippool pool update ${shellWord(name)} -n ${id}`;
      return [
        `the quota of ${name === undefined ? 'the network' : `the pool ${name}`} allows no more`,
        ['Release unused addresses, or raise the quota', `${command} --quota COUNT`],
      ];
    }
    case 'tenant_quota':
      return [
        `the quota of the tenant ${exhaustion.tenant} allows no more`,
        ofSite(
          'Release unused addresses, or raise the quota',
          `ippool tenant set ${shellWord(exhaustion.tenant)} --quota COUNT`,
        ),
      ];
    case 'taken':
      // A few reservations are usual. They are the cause only if they take more addresses than the VMs do.
      if (!pool && network.reservations.size > 0 && sizeWithoutReservations(network) - capacity > allocated) {
        return ['the rest are reserved or held', ['Delete unused reservations', `ippool reservation list -n ${id}`]];
      }
      return !pool && capacity === 0n ? ['all are excluded', ['Exclude fewer', `${update} --exclude RANGES`]] : [];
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
