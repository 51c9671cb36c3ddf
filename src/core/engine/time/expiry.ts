import type { AddressSpace } from '../../pool/address-space.ts';
import { decideRelease } from '../../pool/decide/release.ts';
import type { Origin } from '../../pool/events/events.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { Network } from '../../pool/network/network.ts';
import { retryConflicts } from '../commit/attempts.ts';
import type { DecisionChecks } from '../commit/checks.ts';
import type { Gate } from '../commit/gate.ts';
import { type Affected, type InFlight, lockedAllocationsOf, ownerLockKey } from '../commit/inflight.ts';
import type { Scope } from '../scope/scope.ts';

const SWEEPER: Scope = { actor: 'ippool', requestId: 'expiry' };

export interface ExpiryOptions {
  readonly pool: AddressSpace;
  readonly inFlight: InFlight;
  readonly checks: Pick<DecisionChecks, 'runExpiry'>;
  readonly gate: Gate;
  readonly originOf: (scope: Scope) => Origin;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** The maximum number of leases that one commit releases. */
  readonly batch: number;
}

/** Releases allocations whose lease has ended. */
export class Expiry {
  readonly #options: ExpiryOptions;
  readonly #sweeps = new Map<Network, Promise<void>>();

  constructor(options: ExpiryOptions) {
    this.#options = options;
  }

  /** Whether a network has a lease that has ended and is not released yet. */
  hasExpired({ leases }: Network, now = this.#options.now()): boolean {
    return leases.hasExpired(now);
  }

  /** Returns the networks in which a lease or a reservation may have expired. */
  dueNetworks(): Iterable<Network> {
    const { pool, now } = this.#options;
    // oxlint-disable-next-line ippool/no-unfiltered-lookup -- leases expire for all tenants, and no caller sees this list
    return pool.timed.at(now());
  }

  /** Returns the expired allocations of the affected owners, at most as many as one commit releases. @param now milliseconds since 1970 */
  expiredOf({ networks, owners }: Affected, now: number): readonly LocatedAllocation[] {
    if (!networks.some((network) => this.hasExpired(network, now))) return NONE;
    const expired: LocatedAllocation[] = [];
    // A change may name a network or an owner twice.
    for (const network of new Set(networks)) {
      if (!this.hasExpired(network, now)) continue;
      for (const owner of new Set(owners)) {
        for (const allocation of lockedAllocationsOf(network, owner)) {
          const { expires_at } = allocation.attributes;
          if (expires_at !== undefined && expires_at <= now) expired.push({ network, allocation });
        }
      }
    }
    return expired.slice(0, this.#options.batch);
  }

  /** Releases expired allocations in one commit, and holds the given locks meanwhile. @throws PoolError the errors of the gate */
  release(expired: readonly LocatedAllocation[], locked: Affected): Promise<void> {
    const { inFlight, checks, gate, originOf } = this.#options;
    const origin = originOf(SWEEPER);
    const events = expired.flatMap(({ network, allocation }) => decideRelease(network, allocation, 'expired', origin));
    return inFlight.track(locked, gate.commit(checks.runExpiry(events, origin)));
  }

  /** Releases the expired leases of a network. Concurrent calls share one sweep. @throws PoolError as {@link release} */
  sweep(network: Network): Promise<void> {
    const running =
      this.#sweeps.get(network) ??
      this.#sweep(network, (locks) => this.#options.inFlight.before(locks)).finally(() => this.#sweeps.delete(network));
    this.#sweeps.set(network, running);
    return running;
  }

  /** As {@link sweep}, for the exclusive change that has closed the network and therefore has nothing to wait for. */
  sweepClosed(network: Network): Promise<void> {
    return this.#sweep(network, () => undefined);
  }

  async #sweep(network: Network, earlierThan: (locks: Affected) => Promise<void> | undefined): Promise<void> {
    const { pool, now, batch } = this.#options;
    // Leases that expire during this sweep are left to the next sweep. Otherwise the loop might never end.
    const until = now();
    const releaseSome = async (): Promise<boolean> => {
      const allocations = pool.find(network.id) === network ? network.leases.expired(until, batch) : [];
      if (allocations.length === 0) return false;
      const owners = allocations.flatMap((allocation) => ownerLockKey(network, allocation, allocation.offset) ?? []);
      const locks = { networks: [network], owners };
      const expired = allocations.map((allocation) => ({ network, allocation }));
      await (earlierThan(locks) ?? this.release(expired, locks));
      return true;
    };
    while (await retryConflicts(releaseSome));
  }
}

const NONE: readonly LocatedAllocation[] = [];
