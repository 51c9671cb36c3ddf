import { PoolError } from '../../../base/errors.ts';
import { BITS } from '../../../base/net/address.ts';
import { contains, formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { storedGatewayOf } from '../../pool/events/event-records.ts';
import type { NetworkPart, NetworkUpdated, PoolEvent } from '../../pool/events/events.ts';
import { formatGateway, innerGateway, type NetworkShape } from '../../pool/network/network-shape.ts';
import { Assignable } from '../../pool/space/assignable.ts';
import type { Scope } from './scope.ts';
import type { CoreState } from '../state.ts';

/** A network as it is after a commit. */
interface Shape extends NetworkShape {
  readonly id: string;
  readonly vrf: string;
}

/**
 * Refuses a change that would let a VM get the gateway of another network. A network's gateway may lie outside its CIDR, and inside a
 * second network of the VRF. The second network must then keep the address from its VMs: by using it as its own gateway, by excluding it,
 * or by leaving it out of its ranges. The rule concerns only settings, so allocations need no check.
 *
 * @throws PoolError `network_overlap`; `forbidden` if the caller may not use the space around its network
 */
export function refuseExposedGateways(options: CoreState, scope: Scope, events: readonly PoolEvent[]): void {
  if (!events.some(setsShape)) return;
  const { pool, visibility } = options;
  const existing = [...pool.matching({ gateway_on_link: true })];
  if (existing.length === 0 && !events.some(setsOnLink)) return;

  const changes = changesOf(pool, events);
  const changed = [...changes.values()].filter((shape) => shape !== undefined);
  const checked = new Set<string>();
  for (const routed of [...changed, ...existing.filter(({ id }) => !changes.has(id))]) {
    const {
      id,
      vrf,
      cidr: { family },
      gateway,
    } = routed;
    if (gateway === undefined || innerGateway(routed) !== undefined) continue;

    // Moving the gateway to an address outside the network requires access to the whole VRF. Otherwise a refusal would reveal networks that
    // the caller may not see, and a success would restrict those networks.
    const before = pool.find(id);
    if (before && before.gateway !== gateway) visibility.requireVrf(scope, vrf);

    const key = `${vrf} ${family} ${gateway}`;
    if (checked.has(key)) continue;
    checked.add(key);

    const place = { family, base: gateway, prefixLength: BITS[family] };
    const stored = changes.has(id) ? pool.overlapping(place, vrf) : undefined;
    const around =
      stored && !changes.has(stored.id)
        ? stored
        : changed.find((each) => each.vrf === vrf && contains(each.cidr, place));
    if (!around || withholds(around, gateway)) continue;

    const nameOf = (shape: Shape) =>
      changes.has(shape.id) || visibility.canSee(scope, shape) ? formatCidr(shape.cidr) : 'another network';
    const ip = formatGateway(routed) ?? '';
    const text = `A VM in ${nameOf(around)} could get ${ip}, which is the gateway of ${nameOf(routed)}: exclude that address from ${nameOf(around)}`;
    throw new PoolError('network_overlap', text, { field: changes.has(id) ? 'gateway' : 'excluded', ip });
  }
}

function setsShape({ type }: PoolEvent): boolean {
  return type === 'network_added' || type === 'network_updated' || type === 'networks_reshaped';
}

function setsOnLink(event: PoolEvent): boolean {
  return (event.type === 'network_added' || event.type === 'network_updated') && event.meta?.gateway_on_link === true;
}

/** Returns the new shape of each network that the events change, by ID. The value is undefined for a removed network. */
function changesOf(pool: AddressSpace, events: readonly PoolEvent[]): Map<string, Shape | undefined> {
  const changes = new Map<string, Shape | undefined>();
  const set = (settings: NetworkPart | NetworkUpdated, vrf = DEFAULT_VRF, before?: Shape) => {
    const cidr = parseCidr(settings.cidr ?? '') ?? before?.cidr;
    const gateway = settings.gateway === undefined ? before?.gateway : storedGatewayOf(settings.gateway);
    changes.set(settings.network, cidr && { id: settings.network, vrf, cidr, gateway, settings });
  };
  for (const event of events) {
    if (event.type === 'network_added') set(event, event.vrf);
    if (event.type === 'network_updated') set(event, event.vrf, changes.get(event.network) ?? pool.find(event.network));
    if (event.type === 'network_removed') changes.set(event.network, undefined);
    if (event.type === 'networks_reshaped') {
      for (const id of event.merged ?? []) changes.set(id, undefined);
      for (const part of event.parts) set(part, event.to_vrf ?? event.vrf);
    }
  }
  return changes;
}

/** Whether a network's settings keep VMs from an address. Reservations and announced addresses do not count: a VM can still get those. */
function withholds({ cidr, gateway, settings }: Shape, address: bigint): boolean {
  const assignable = new Assignable(cidr, gateway, { ...settings, meta: {} }, [], 0n);
  return assignable.unassignableAt(assignable.subnets?.vmAt(address) ?? address) !== undefined;
}
