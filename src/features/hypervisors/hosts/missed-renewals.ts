import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { decideRenew } from '../../../core/pool/decide/lease.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import { allocationAt } from '../../../core/pool/events/event-records.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { ServingHosts } from '../holds/serving-hosts.ts';
import { renewalTimeOf } from './local-vm.ts';
import type { HoldOptions } from '../holds/options.ts';

/** How long agents have to reconnect and renew their leases after the service has started; milliseconds. */
const GRACE_MS = 60_000;

/**
 * Extends a lease that would expire only because its agent could not reach the service to renew it. The expiry would not free the address
 * of a running guest, because the address would be held, but the pool would lose the VM's ID and names.
 */
export class MissedRenewals {
  readonly #options: HoldOptions;
  readonly #serving: ServingHosts;
  /** How long the service has been running; milliseconds. */
  readonly #uptime: () => number;
  /**
   * The end of the grace period. The period begins at the first expiry that might need it, rather than when the service starts, because
   * loading the data may take longer than the period.
   */
  #graceEnd: number | undefined;

  constructor(options: HoldOptions) {
    const { clock } = options;
    const start = clock.elapsed();
    this.#options = options;
    this.#serving = new ServingHosts(options);
    this.#uptime = () => clock.elapsed() - start;
  }

  /** Replaces the releases of expired leases with extensions, where the agent may only have missed the renewal. */
  extend(releases: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    const { pool, hosts } = this.#options;
    if (hosts.all.size === 0) return releases;
    return releases.flatMap((event) => {
      const expired = expiredBy(pool, event);
      return (expired && this.#decideExtension(expired, origin)) ?? event;
    });
  }

  #decideExtension({ network, allocation }: LocatedAllocation, origin: Origin): PoolEvent[] | undefined {
    const renewAt = renewalTimeOf({ network, allocation });
    const names = this.#serving.of(network, allocation);
    if (renewAt === undefined || names.length === 0) return undefined;
    const place = { vrf: network.vrf, ip: network.ipAt(allocation.offset) };
    const isRunning = names.some((name) => {
      const { mac, guest } = this.#options.hosts.guests.get(name)?.at(place) ?? {};
      return mac === allocation.attributes.mac && (guest === 'running' || guest === 'booting');
    });
    if (isRunning) return decideRenew(network, allocation, undefined, origin);
    // The guest is not reported as running, but it may have started from its agent's cache while the service was down. So extend the lease
    // to the end of the grace period.
    this.#graceEnd ??= origin.at + GRACE_MS;
    const wasDueBeforeStart = renewAt < origin.at - this.#uptime();
    if (!wasDueBeforeStart || origin.at >= this.#graceEnd) return undefined;
    return decideUpdate(network, allocation, { expires_at: this.#graceEnd }, origin);
  }
}

function expiredBy(pool: AddressSpace, event: PoolEvent): LocatedAllocation | undefined {
  if (event.type !== 'ip_released') return undefined;
  const network = pool.network(event.network);
  const allocation = allocationAt(network, event);
  return allocation && { network, allocation };
}
