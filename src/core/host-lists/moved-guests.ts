// After a loss, the data may record a VM on a host that it has left since. The roster's disputes show which other host has started it.
import { realmOf } from '../engine/scope/caller-realm.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import type { HostReporter } from '../roster/events.ts';
import { areRelated } from '../roster/realm.ts';
import type { Roster } from '../roster/roster.ts';

/** What the other hosts' hooks say about the guests that are recorded for one host. */
export class MovedGuests {
  readonly #lostAt: number;
  readonly #others: readonly HostReporter[];

  constructor(roster: Roster, scope: Scope, host: string | undefined) {
    const own = realmOf(scope);
    const lostAt = roster.lostAt(own);
    this.#lostAt = lostAt ?? -Infinity;
    this.#others = (lostAt === undefined ? [] : roster.reporters).filter(
      ({ name, program, realm, status, disputed }) =>
        name !== host &&
        program === 'hook' &&
        areRelated(realm, own) &&
        (status === 'awaited' || disputed !== undefined),
    );
  }

  /** The hooks that have not called since the loss, and so may have any guest that is {@link isOld}. */
  get awaited(): HostReporter[] {
    return this.#others.filter(({ status }) => status === 'awaited');
  }

  /** Whether an allocation is from before the last loss, so that a migration of its guest may be among what was lost. */
  isOld({ allocation }: LocatedAllocation): boolean {
    return allocation.allocated_at <= this.#lostAt;
  }

  /** Returns the other host that has started the guest of an old allocation. */
  hostOf({ network, allocation }: LocatedAllocation): string | undefined {
    return this.#others.find(({ disputed = [] }) =>
      disputed.some(
        ({ network: id, ip, vm_id }) =>
          id === network.id && isSameVm(vm_id, allocation.vm_id) && network.offsetOf(ip) === allocation.offset,
      ),
    )?.name;
  }
}
