import { PoolError } from '../../../base/errors.ts';
import { overlaps, parseCidr } from '../../../base/net/cidr.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { NetworkUpdated, Origin, PoolEvent, ReservationAdded } from '../../../core/pool/events/events.ts';
import { heldForOf } from '../../../core/pool/reservation/hold.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { type Reservation, reservingHostOf } from '../../../core/pool/reservation/reservation.ts';
import type { HostTable } from '../host-state/table.ts';
import { awaitedError } from './awaited-hosts.ts';
import { CommitHolds } from './commit-holds.ts';
import type { Assurances } from '../../../core/engine/commit/decision.ts';
import { refuseDisputed } from './disputed-addresses.ts';
import { type HeldAddress, heldIn, holdOf } from './held-addresses.ts';
import { decideExposed, withoutExposed } from './host-addresses.ts';
import { withInheritedLinks } from './inherited-links.ts';
import { ServingHosts } from './serving-hosts.ts';
import { refuseStatic } from './static-addresses.ts';
import type { HoldOptions } from './options.ts';
import type { Realms } from '../../../core/engine/scope/realms.ts';

/**
 * Agents keep serving addresses, and start VMs, while they cannot reach the service. This guard sees every change of the pool, and makes
 * sure that no address that an agent may be serving goes to another VM, unless the address is floating. When a commit takes an address from
 * a host, the guard adds a hold: a reservation that lasts until the host's agent confirms that no guest has the address. Even an agent's
 * own release creates a hold if it has an epoch, so a release request that arrives late cannot free an address that is in use again.
 *
 * `ServingHosts` tells which hosts may serve an address, `CommitHolds` computes the holds that a commit needs, and held-addresses.ts
 * reads and writes holds. Other files in this folder protect disputed addresses, static addresses, the hosts' own addresses, and
 * networks that have grown, or limit what the token of a host may change.
 */
export class AgentGuard {
  readonly #pool: AddressSpace;
  readonly #hosts: HostTable;
  readonly #serving: ServingHosts;
  readonly #realms: Realms;

  constructor(options: HoldOptions) {
    this.#pool = options.pool;
    this.#hosts = options.hosts;
    this.#realms = options.realms;
    this.#serving = new ServingHosts(options);
  }

  /** Whether releasing an address, or its expiry, would create a hold. */
  protects(network: Network, allocation: Allocation): boolean {
    return this.#serving.of(network, allocation).length > 0;
  }

  /** Whether an address of a network is held for a host, or would be if it were released. */
  protectsAnyFor(host: string, network: Network): boolean {
    if (network.reservationIndex.countHoldsFor(host) > 0) return true;
    for (const allocation of network.allocations()) {
      if (this.#serving.of(network, allocation).includes(host)) return true;
    }
    return false;
  }

  /**
   * Returns the events with two additions: a hold for each address that the events take from an agent, and a reservation for each of a
   * host's own addresses that the events make available to VMs. Also, a new address of a linked VM inherits the VM's link.
   *
   * @throws PoolError `agents_pending`, `address_taken`, `address_reserved`, `network_in_use`, `invalid_request`
   */
  protect(decided: readonly PoolEvent[], origin: Origin, assurances: Assurances = {}): readonly PoolEvent[] {
    const events = withInheritedLinks({ pool: this.#pool, realms: this.#realms }, decided);
    if (this.#hosts.all.size === 0) return events;

    // Deleting a large network releases its addresses in several commits. If an agent serves the network, refuse the first of them.
    const emptying = events.find((event) => event.type === 'ip_released' && event.reason === 'network_removed');
    if (emptying?.type === 'ip_released') this.#refuseServed(this.#pool.network(emptying.network), 'cannot be deleted');

    const { withdrawnOn, isRecovery } = assurances;
    const holds = new CommitHolds({ serving: this.#serving, withdrawnOn });
    const updates = new Map<Network, NetworkUpdated>();
    for (const event of events) {
      const network = 'network' in event ? this.#pool.find(event.network) : undefined;
      if (!network) continue;

      if (event.type === 'ip_allocated' && !isRecovery) this.#refuseAwaited(network);
      if ((event.type === 'ip_allocated' || event.type === 'ip_adopted') && !isRecovery) {
        refuseDisputed(this.#hosts, network, event);
        refuseStatic(this.#hosts, network, event);
      }
      if (event.type === 'reservation_removed' && withdrawnOn === undefined) {
        const reservation = network.reservations.get(event.reservation);
        this.#refuseRemoval(holdOf(network, reservation));
        this.#refuseExposure(network, reservation, events);
      }
      if (event.type === 'network_updated') updates.set(network, event);
      if (event.type === 'network_removed') updates.delete(network);
      if (event.type === 'reservation_added' && withdrawnOn === undefined) this.#refuseImportedHold(network, event);
      this.#checkNetwork(network, event);
      // The releases of a network that is being removed need no holds, because the holds would be removed with the network.
      if (event.type !== 'ip_released' || event.reason !== 'network_removed') holds.add(network, event);
    }

    const held = holds.complete(events, origin);
    return updates.size === 0 ? held : [...held, ...[...updates].flatMap((each) => this.#exposedBy(...each, origin))];
  }

  #exposedBy(network: Network, update: NetworkUpdated, origin: Origin): PoolEvent[] {
    const hosts = [...this.#hosts.all.values()].filter(({ report }) => report.networks.includes(network.id));
    // While hosts have yet to register their VMs after a restore, reserve only the addresses that this update makes assignable. An address
    // that was already assignable stays unreserved, so that a VM that uses it can still register it.
    const isAwaited = this.#hosts.awaitsAnyIn([network]);
    return hosts.flatMap(({ report }) =>
      decideExposed(network, update, isAwaited ? withoutExposed(network, report) : report, origin),
    );
  }

  /**
   * Refuses to remove the reservation of a host's own address, unless the host has lost that address, has left the network, or is dead, or
   * the commit resizes the network.
   */
  #refuseExposure(network: Network, reservation: Reservation | undefined, events: readonly PoolEvent[]): void {
    const host = reservation && reservingHostOf(reservation);
    if (!reservation || host === undefined || reservation.expires_at !== undefined) return;
    if (events.some((event) => isResize(network, event))) return;
    const ip = network.ipAt(reservation.first);
    if (!this.#hosts.serves(host, network.id) || !this.#hosts.all.get(host)?.report.addresses?.includes(ip)) return;
    const text = `${ip} is reserved because the host ${host} has that address. Remove it from the host, or declare ${host} dead if it is off`;
    throw new PoolError('address_reserved', text, { ip, network: network.id, host });
  }

  /** Refuses to remove a hold if any of its hosts serves the network. Users may remove other holds, such as imported ones. */
  #refuseRemoval(held: HeldAddress | undefined): void {
    const host = held?.hosts.find((name) => this.#hosts.serves(name, held.network.id));
    if (!held || host === undefined) return;
    const ip = held.network.ipAt(held.offset);
    const text =
      `${ip} is held because the agent on ${host} may still be serving it. ` +
      `Stop the VM and wait for that agent, or declare ${host} dead if it is off`;
    throw new PoolError('address_reserved', text, { ip, network: held.network.id, host });
  }

  /** Refuses an imported hold for a host whose agent already serves the network. The other holds of an export are restored. */
  #refuseImportedHold({ id }: Network, event: ReservationAdded): void {
    const host = heldForOf(event)?.find((name) => this.#hosts.serves(name, id));
    if (host === undefined) return;
    const text =
      `Reservation ${event.reservation} would hold ${event.range} for ${host}, whose agent already serves this network. ` +
      'Only ippool adds such holds: remove the reservation from the import, or change its reason';
    throw new PoolError('invalid_request', text, { field: 'reservations', network: id, host });
  }

  #refuseAwaited({ id }: Network): void {
    if (this.#hosts.awaitsAnyIn([{ id }])) throw awaitedError(this.#hosts, id);
  }

  /**
   * Refuses changes of a served network that would break its holds. In particular, the network must keep its ID and VRF, because agents
   * identify it by them.
   */
  #checkNetwork(network: Network, event: PoolEvent): void {
    if (event.type === 'network_updated' && !event.unique_mac && network.settings.unique_mac) {
      this.#refuseServed(network, 'must enforce unique MACs', { field: 'unique_mac' });
    }
    if (event.type === 'network_updated' && event.subnet_length !== undefined && !network.subnets) {
      this.#refuseServed(network, 'cannot give each VM its own subnet', { field: 'subnet_length' });
    }
    if (event.type === 'network_updated' && isResize(network, event)) this.#refuseNamedByCidr(network, event);
    if (event.type === 'network_removed') this.#refuseServed(network, 'cannot be deleted');
    if (event.type !== 'networks_reshaped') return;
    for (const each of [network, ...(event.merged ?? []).flatMap((id) => this.#pool.find(id) ?? [])]) {
      this.#refuseServed(each, 'cannot be split, merged, or moved');
    }
  }

  /**
   * Refuses a resize if an agent whose settings name the network by CIDR would no longer find it. The old CIDR keeps working only if it
   * overlaps the new CIDR.
   */
  #refuseNamedByCidr({ id, cidr, cidrText }: Network, update: NetworkUpdated): void {
    if (overlaps(cidr, parseCidr(update.cidr ?? '') ?? cidr)) return;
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
    if (!this.#serving.isServed(network)) return undefined;
    for (const allocation of network.allocations()) {
      const host = this.#serving.of(network, allocation).find((name) => this.#hosts.serves(name, network.id));
      if (host !== undefined) return host;
    }
    return heldIn(network)
      .flatMap(({ hosts }) => hosts)
      .find((host) => this.#hosts.serves(host, network.id));
  }
}

function isResize({ id, cidrText }: Network, event: PoolEvent): boolean {
  return event.type === 'network_updated' && event.network === id && (event.cidr ?? cidrText) !== cidrText;
}
