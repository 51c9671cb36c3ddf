import { netmaskOf } from '../../../base/net/netmask.ts';
import { formatRange } from '../../../base/net/range.ts';
import type { PoolEvent } from '../../../core/pool/events/events.ts';
import { type ReservationKind, reservationKindOf } from '../../../core/pool/reservation/reservation-kind.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { SubnetNeed } from '../../hypervisors/host-state/events.ts';
import {
  type DhcpServer,
  dhcpServersOf,
  type DhcpServersOptions,
  isDhcpReady,
  isRouted,
} from '../../hypervisors/holds/dhcp-servers.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';

/** The maximum number of hosts that a step names. */
const MAX_LISTED = 8;

/** The work that remains after a network that is served by DHCP has grown. */
export interface RemainingGrowth {
  /** The added ranges, which stay reserved until all hosts serve them. */
  readonly reserved: readonly string[];
  /** The former network and broadcast addresses. They stay reserved, because a guest or a router may still have the old netmask. */
  readonly heldBack: readonly string[];
  /** The hosts that do not serve the added ranges yet. Empty for a caller that may not list hosts. */
  readonly waitingFor: readonly string[];
  readonly steps: readonly string[];
}

/** A resize that has not been applied. If it has no events, `before` and `after` are the same. */
interface Resize {
  readonly before: Network;
  readonly after: Network;
  readonly events: readonly PoolEvent[];
}

/** Describes the work that remains after a resize. Returns undefined if no added range is reserved afterwards. */
export function growthOf(options: DhcpServersOptions, scope: Scope, resize: Resize): RemainingGrowth | undefined {
  const reserved = rangesWith('added_range', resize);
  if (reserved.length === 0) return undefined;

  const heldBack = rangesWith('former_end', resize);
  const { id, cidr, gatewayText, settings } = resize.after;
  const waiting = dhcpServersOf(options, resize.after).filter((server) => !isDhcpReady(server));
  const on = (need: SubnetNeed, text: string) => {
    const servers = waiting.filter(({ needs }) => needs?.includes(need) ?? true);
    return servers.length > 0 && `On ${isLimited(scope) ? 'each host' : listOf(servers)}, ${text}`;
  };

  const length = `/${cidr.prefixLength}`;
  const mask = cidr.family === 4 ? `${length} (netmask ${netmaskOf(cidr.prefixLength)})` : length;
  const router = gatewayText === undefined ? 'any router' : `the router (${gatewayText})`;
  const masks = [
    `On ${router} and on machines with a static address, change the prefix length to ${mask}. ` +
      'Also widen routes, firewall rules, and NAT. Do this first: ippool cannot check it.',
    on(
      'netmask',
      `change the prefix length of the bridge's address to ${length}. For a libvirt network, use virsh net-edit.`,
    ),
  ];

  const steps = [
    ...(isRouted(resize.after) ? ['Route the new addresses to the bridge of the guests.'] : masks),
    on(
      'restart',
      'restart dnsmasq: systemctl restart ippool-dnsmasq@BRIDGE, if ippool setup installed it. ' +
        'For a libvirt network, run virsh net-destroy and net-start. That disconnects its VMs until you restart the daemon that the host uses, which is libvirtd or virtqemud.',
    ),
    settings.ranges !== undefined &&
      `The network allocates only from its ranges. Add the new addresses that VMs may get: ippool network update ${id} --range ${[...settings.ranges, 'FIRST-LAST'].join()}`,
  ];

  const waitingFor = isLimited(scope) ? [] : waiting.map(({ name }) => name);
  return { reserved, heldBack, waitingFor, steps: steps.filter((step) => step !== false) };
}

function rangesWith(kind: ReservationKind, { before: { reservationIndex, cidr, origin }, events }: Resize): string[] {
  const removed = events.flatMap((event) => (event.type === 'reservation_removed' ? event.reservation : []));
  const kept = reservationIndex.fromGrowth.filter((each) => each.kind === kind && !removed.includes(each.id));
  return [
    ...kept.map(({ first, last }) => formatRange({ family: cidr.family, first: origin + first, last: origin + last })),
    ...events.flatMap((event) =>
      event.type === 'reservation_added' && reservationKindOf(event) === kind ? event.range : [],
    ),
  ];
}

function listOf(servers: readonly DhcpServer[]): string {
  const names = servers.slice(0, MAX_LISTED).map(({ name }) => name);
  const rest = servers.length - names.length;
  return new Intl.ListFormat('en').format(rest > 0 ? [...names, `${rest} more (see ippool host list)`] : names);
}
