import { PoolError } from '../../../base/errors.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { IpUpdated } from '../../pool/events/events.ts';
import type { Decision } from './decision.ts';

/** A request's place in the order in which requests have reached the engine. A later request has a higher number. */
export type Turn = number;

/** Identifies a VM's address. It does not name the network, whose ID changes in a split or a merge. */
interface VmAddress {
  readonly vrf?: string | undefined;
  readonly ip: string;
  readonly vm_id: string;
}

/** The beginning of a migration is noted as a grant to this workload. No real workload has such a key. */
const MIGRATION = '>';

/** The latest requests that were given an address. */
interface Grant {
  /** The request whose commit allocated the address, or 0 if that is not known or the address replaced another. */
  readonly allocatedBy: Turn;
  /** The last request that allocated or confirmed the address. */
  readonly grantedBy: Turn;
}

/**
 * Keeps a release from freeing an address that a later request has allocated or confirmed.
 *
 * Requests are not always decided in the order of their arrival. A release may wait for a lock, for a closed network, or for the node to
 * catch up, and it is decided again after a conflict or a "not found". Meanwhile, its caller may give up and start the VM again:
 *
 *     release    ├───── waits ──────────────────┤ finds the address of a running VM
 *     allocate               ├──────┤
 *
 * A confirmation writes nothing, so the state cannot show this. Instead, this class remembers the addresses that are granted while an
 * earlier release is pending.
 */
export class RequestOrder {
  #lastTurn = 0;
  /** The pending releases, oldest first. */
  readonly #releases = new Set<Turn>();
  /** The grants that a pending release may still need, in the order in which they were last noted. */
  readonly #grants = new Map<string, Grant>();

  /** Returns the turn of a request that arrives now. */
  nextTurn(): Turn {
    return ++this.#lastTurn;
  }

  /** Runs a use case that releases addresses. Call it before the first `await`, and pass the turn to `Transactions.commit`. */
  async runRelease<T>(release: (turn: Turn) => Promise<T>): Promise<T> {
    const turn = this.nextTurn();
    this.#releases.add(turn);

    try {
      return await release(turn);
    } finally {
      this.#releases.delete(turn);
      if (this.#grants.size > 0) this.#forgetOldGrants();
    }
  }

  /** Remembers the addresses that a decision allocates or confirms. Call it before the commit, which may time out and still take effect. */
  noteGrants(turn: Turn, decision: Decision<unknown>): void {
    if (!this.#overtakesRelease(turn, decision)) return;

    const { events, confirmed = [], workload } = decision;
    for (const event of events) {
      if (event.type === 'ip_allocated' || event.type === 'ip_adopted') this.#note(keyOf(event), turn);
      if (event.type === 'ip_updated' && event.migrating_to && event.before?.migrating_to !== undefined) {
        this.#note(keyOf(event, MIGRATION), turn);
      }
    }

    for (const address of confirmed.map(addressOf)) {
      this.#note(keyOf(address), turn);
      if (workload) this.#note(keyOf(address, workload), turn);
    }
  }

  /**
   * Remembers which addresses a committed decision has newly allocated. Before the commit, another node may turn out to have given the VM
   * the same address. A replacement does not count, because the VM had an address before. In both cases, "not found" would be wrong.
   */
  noteCommit(turn: Turn, decision: Decision<unknown>): void {
    if (!this.#overtakesRelease(turn, decision)) return;

    const { events } = decision;
    const replaced = new Set(events.filter((event) => event.type === 'ip_released').map(({ vm_id }) => vm_id));
    for (const event of events) {
      if (event.type === 'ip_allocated' && !replaced.has(event.vm_id)) this.#note(keyOf(event), turn, turn);
    }
  }

  /**
   * Whether a request after this pending release has allocated or confirmed an allocation. It lets a use case skip that allocation.
   *
   * @param workload if set, only the requests of this workload count; see {@link Decision.workload}
   */
  isGrantedAfter(turn: Turn, located: LocatedAllocation, workload?: string): boolean {
    return this.#grantAfter(turn, addressOf(located), workload) !== undefined;
  }

  /**
   * Refuses a pending release that would free the address of a later request, or end its migration. Hooks take both errors to mean that
   * nothing is left to do. A declaration, which also confirms addresses, may end any migration, and never gets "not found".
   *
   * @throws PoolError `allocation_not_found` if all of the addresses are new (see {@link noteCommit}), and otherwise `address_mismatch`
   */
  refuseOvertaken(turn: Turn, { events, confirmed }: Decision<unknown>): void {
    if (turn === this.#lastTurn || !this.#releases.has(turn)) return;

    const freed = events.filter((event) => event.type === 'ip_released');
    const updated = confirmed ? [] : events.filter((event) => event.type === 'ip_updated');
    const granted =
      freed.find((address) => this.#grantAfter(turn, address)) ??
      updated.find((event) => this.#endsLaterMigration(turn, event));
    if (!granted) return;

    const { network, vm_id, ip } = granted;
    const areAllNew =
      freed.length > 0 && freed.every((address) => (this.#grantAfter(turn, address)?.allocatedBy ?? 0) > turn);
    if (areAllNew && !confirmed) throw new PoolError('allocation_not_found', 'IP not found', { network, vm_id });
    throw new PoolError('address_mismatch', `Nothing was released: a later request was given ${ip}`, { vm_id, ip });
  }

  /**
   * The target's release aborts a migration. It is outdated by any later grant, because a start on another host would have ended the
   * migration already. The source's release changes the host. It normally races with the start on the target, so it is outdated only if
   * the migration itself began later.
   */
  #endsLaterMigration(turn: Turn, event: IpUpdated): boolean {
    const { host, migrating_to } = event.before ?? {};
    return !!migrating_to && this.#grantAfter(turn, event, host ? MIGRATION : '') !== undefined;
  }

  /** Whether a decision shows that its VMs exist, and an earlier release is pending. */
  #overtakesRelease(turn: Turn, { isDryRun, isUnrequested }: Decision<unknown>): boolean {
    if (this.#releases.size === 0 || isDryRun || isUnrequested) return false;

    const [oldestRelease = Infinity] = this.#releases;
    return oldestRelease < turn;
  }

  #grantAfter(turn: Turn, address: VmAddress, workload?: string): Grant | undefined {
    const grant = this.#grants.get(keyOf(address, workload));
    return grant && grant.grantedBy > turn ? grant : undefined;
  }

  #note(key: string, turn: Turn, allocatedBy?: Turn): void {
    const known = this.#grants.get(key);

    this.#grants.delete(key); // Moves the grant to the end.
    this.#grants.set(key, {
      allocatedBy: allocatedBy ?? known?.allocatedBy ?? 0,
      grantedBy: Math.max(turn, known?.grantedBy ?? 0),
    });
  }

  #forgetOldGrants(): void {
    const [oldestRelease = Infinity] = this.#releases;
    for (const [key, { grantedBy }] of this.#grants) {
      if (grantedBy > oldestRelease) return;
      this.#grants.delete(key);
    }
  }
}

function addressOf({ network, allocation }: LocatedAllocation): VmAddress {
  return { ...network.vrfField, ip: network.ipAt(allocation.offset), vm_id: allocation.vm_id };
}

function keyOf({ vrf = '', ip, vm_id }: VmAddress, workload = ''): string {
  return `${vrf} ${ip} ${vm_id}\n${workload}`;
}
