import { PoolError } from '../../errors.ts';
import type { Allocation } from '../../pool/allocation.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type {
  Attributes,
  IpAdopted,
  IpAllocated,
  IpReleased,
  IpUpdated,
  Origin,
  PoolEvent,
  ReservationAdded,
} from '../../pool/events.ts';
import { heldForOf } from '../../pool/hold.ts';
import type { Network } from '../../pool/network.ts';
import { isSameVm } from '../../pool/normalize.ts';
import type { Store } from '../../store/store.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import type { Assurances } from './decision.ts';
import { decideHold, type HeldAddress, heldIn, holdOf, reservationAt } from './held-addresses.ts';

/** The first format of a cluster's log that has epochs. */
const EPOCH_FORMAT = 7;

export interface AgentGuardOptions {
  readonly pool: AddressSpace;
  readonly hosts: HostTable;
  readonly store: Pick<Store, 'sharedFormat'>;
}

/**
 * Agents keep serving addresses, and start VMs, while they cannot reach the service. This guard sees every change of the pool, and
 * makes sure that what they may be serving goes to no other VM.
 */
export class AgentGuard {
  readonly #pool: AddressSpace;
  readonly #hosts: HostTable;
  readonly #store: AgentGuardOptions['store'];

  constructor({ pool, hosts, store }: AgentGuardOptions) {
    this.#pool = pool;
    this.#hosts = hosts;
    this.#store = store;
  }

  /** Whether the store can keep epochs. It cannot while a cluster has a node of an earlier release, which would drop them. */
  get hasEpochs(): boolean {
    return (this.#store.sharedFormat ?? Infinity) >= EPOCH_FORMAT;
  }

  /** Whether the address would be held if it were released or if it expired. */
  protects(network: Network, { size, vm_id, attributes }: Allocation): boolean {
    if (size > 1n || vm_id === '' || attributes.expires_at !== undefined) return false;
    return this.#serving(network, attributes).length > 0;
  }

  /**
   * The events, followed by a hold on each address that they take from an agent.
   *
   * @throws PoolError `agents_pending`, `address_taken`, `address_reserved`, `network_in_use`
   */
  protect(events: readonly PoolEvent[], origin: Origin, assurances: Assurances = {}): readonly PoolEvent[] {
    if (this.#hosts.all.size === 0) return events;
    // A large network is emptied in several commits, so the first of them must already be refused.
    const emptying = events.find((event) => event.type === 'ip_released' && event.reason === 'network_removed');
    if (emptying?.type === 'ip_released') this.#refuseServed(this.#pool.network(emptying.network), 'cannot be deleted');
    const held = new Map<Network, HeldAddress[]>();
    const holds = events.flatMap((event) => {
      const network = 'network' in event ? this.#pool.find(event.network) : undefined;
      if (!network) return [];
      if (event.type === 'ip_allocated' && !assurances.isRecovery) this.#refuseAwaited(network);
      if (event.type === 'ip_allocated' && event.requested) {
        if (!held.has(network)) held.set(network, heldIn(network));
        refuseHeld(event, held.get(network) ?? []);
      }
      if (event.type === 'reservation_removed' && assurances.withdrawnOn === undefined)
        this.#refuseRemoval(holdOf(network, network.reservations.get(event.reservation)));
      if (event.type === 'reservation_added' && assurances.withdrawnOn === undefined)
        this.#refuseImportedHold(network, event);
      this.#checkNetwork(network, event);
      const isTaken = event.type === 'ip_updated' || event.type === 'ip_adopted' || event.type === 'ip_released';
      return isTaken ? this.#holdFor(network, event, origin, assurances) : [];
    });
    return holds.length === 0 ? events : [...events, ...holds];
  }

  #holdFor(
    network: Network,
    event: IpUpdated | IpAdopted | IpReleased,
    origin: Origin,
    { withdrawnOn }: Assurances,
  ): PoolEvent[] {
    const offset = network.offsetOf(event.ip);
    const before = offset === undefined ? undefined : network.byOffset(offset);
    if (!before || before.size > 1n || before.vm_id === '') return [];
    if (event.type === 'ip_released' && event.reason === 'network_removed') return [];
    const serving = this.#serving(network, before.attributes);
    // An agent that is offline serves an address until the end that it has heard of.
    const isCutShort = event.type === 'ip_released' || endOf(event) < endOf(before.attributes);
    const staying = isCutShort ? [] : this.#serving(network, event);
    const leaving = serving.filter((host) => !staying.includes(host) && host !== withdrawnOn);
    const isHandedOver = !isSameVm(before.vm_id, event.vm_id);
    if (leaving.length === 0 && !isHandedOver) return [];
    const reservation = reservationAt(network, before.offset);
    const held = holdOf(network, reservation);
    if (isHandedOver) refuseHandOver(event, [...serving, ...(held?.hosts ?? [])]);
    // Reservations cannot overlap, and that of a user already keeps the address from other VMs.
    if (leaving.length === 0 || (reservation && !held)) return [];
    const hosts = [...new Set([...(held?.hosts ?? []), ...leaving])];
    return decideHold({ network, offset: before.offset, owner: event, id: held?.id }, hosts, origin);
  }

  /** The hosts that may be serving an address. One that floats does not count: a failover cannot wait for a host that has failed. */
  #serving(network: Network, { mac, floating, host, migrating_to }: Attributes): string[] {
    if (mac === undefined || floating) return [];
    return [host, migrating_to].filter(
      (name): name is string => name !== undefined && this.#hosts.serves(name, network.id),
    );
  }

  /** A user may remove only a hold that no agent would ever confirm, such as an imported one. */
  #refuseRemoval(held: HeldAddress | undefined): void {
    const host = held?.hosts.find((name) => this.#hosts.serves(name, held.network.id));
    if (!held || host === undefined) return;
    const ip = held.network.ipAt(held.offset);
    const text =
      `${ip} is held because the agent on ${host} may still be serving it. ` +
      `Stop the VM and wait for that agent, or declare ${host} dead if it is off`;
    throw new PoolError('address_reserved', text, { ip, network: held.network.id, host });
  }

  /** An import restores the holds of an export, but it must not add a hold that binds an agent which already serves the network. */
  #refuseImportedHold({ id }: Network, event: ReservationAdded): void {
    const host = heldForOf(event)?.find((name) => this.#hosts.serves(name, id));
    if (host === undefined) return;
    const text =
      `Reservation ${event.reservation} would hold ${event.range} for ${host}, whose agent already serves this network. ` +
      'Only ippool adds such holds: remove the reservation from the import, or change its reason';
    throw new PoolError('invalid_request', text, { field: 'reservations', network: id, host });
  }

  #refuseAwaited({ id, cidrText }: Network): void {
    if (this.#hosts.awaitedIn(id).length === 0) return;
    const text =
      `A backup was restored, so ${cidrText} allocates nothing until the agents of its hosts have registered their VMs again. ` +
      'See ippool host list; start the agents that are offline, or declare their hosts dead';
    throw new PoolError('agents_pending', text, { network: id });
  }

  /** Holds need the network to stay where the agents know it: under its ID, and in its VRF. */
  #checkNetwork(network: Network, event: PoolEvent): void {
    if (event.type === 'network_updated' && !event.unique_mac && network.settings.unique_mac)
      this.#refuseServed(network, 'must enforce unique MACs', { field: 'unique_mac' });
    if (event.type === 'network_updated' && event.cidr !== undefined && event.cidr !== network.cidrText)
      this.#refuseNamedByCidr(network);
    if (event.type === 'network_removed') this.#refuseServed(network, 'cannot be deleted');
    if (event.type !== 'networks_reshaped') return;
    for (const each of [network, ...(event.merged ?? []).flatMap((id) => this.#pool.find(id) ?? [])])
      this.#refuseServed(each, 'cannot be split, merged, or moved');
  }

  #refuseNamedByCidr({ id, cidrText }: Network): void {
    for (const [host, { report, death }] of this.#hosts.all) {
      if (death || !report.named_by_cidr?.includes(id)) continue;
      const text =
        `The agent on ${host} knows this network as ${cidrText}, and could start no new VM after a resize. ` +
        `First replace the CIDR with ${id} in its settings (/etc/ippool/agent.json), and restart it`;
      throw new PoolError('network_in_use', text, { field: 'cidr', network: id, host });
    }
  }

  #refuseServed(network: Network, consequence: string, details: { readonly field?: string } = {}): void {
    const host = this.#anyServing(network);
    if (host === undefined) return;
    const text =
      `The agent on ${host} serves VMs in ${network.cidrText} by DHCP, so the network ${consequence}. ` +
      'First remove it from the settings of the agents, or declare their hosts dead';
    throw new PoolError('network_in_use', text, { ...details, network: network.id, host });
  }

  #anyServing(network: Network): string | undefined {
    if (![...this.#hosts.all.keys()].some((host) => this.#hosts.serves(host, network.id))) return undefined;
    for (const { attributes } of network.allocations()) {
      const [host] = this.#serving(network, attributes);
      if (host !== undefined) return host;
    }
    return heldIn(network)
      .flatMap(({ hosts }) => hosts)
      .find((host) => this.#hosts.serves(host, network.id));
  }
}

function endOf({ expires_at = Infinity }: Attributes): number {
  return expires_at;
}

/** An import of an export ignores reservations when it adds allocations, so holds need a check of their own. */
function refuseHeld({ ip, end_ip = ip, vm_id }: IpAllocated, holds: readonly HeldAddress[]): void {
  for (const { network, offset, owner, hosts } of holds) {
    const [first, last] = [network.offsetOf(ip), network.offsetOf(end_ip)];
    if (first === undefined || last === undefined || offset < first || offset > last) continue;
    if (isSameVm(owner.vm_id, vm_id)) continue;
    const held = network.ipAt(offset);
    const text = `${held} is held for another VM: wait until ${hosts.join(' and ')} no longer serves it. See ippool host list`;
    throw new PoolError('address_reserved', text, { ip: held, network: network.id });
  }
}

function refuseHandOver({ ip, network }: IpUpdated | IpAdopted | IpReleased, hosts: readonly string[]): void {
  const [host] = hosts;
  if (host === undefined) return;
  const text = `The agent on ${host} may be serving ${ip} to another VM: release the address, and allocate it when that agent has confirmed the release`;
  throw new PoolError('address_taken', text, { field: 'vm_id', ip, network, host });
}
