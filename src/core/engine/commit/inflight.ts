import { Mutex } from 'async-mutex';
import { type Allocation, ownerKey } from '../../pool/allocation/allocation.ts';
import type { Owner } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';
import { foldCapitals, spellingsOf } from '../../pool/owner/normalize.ts';
import type { Earmarks } from './earmarks.ts';

/** Stands for every network where a network ID is expected. */
export const ALL = '*';

/** Identifies what a change locks, such as an owner in a network, or an address that has no owner. The letter case of a UUID is ignored. */
export type LockKey = string;

/** What a change locks. It is computed again before each attempt, because it may depend on the state. */
export interface Affected {
  readonly networks: readonly Network[];
  readonly owners: readonly LockKey[];
}

/** Returns the lock key of an owner. An allocation without an owner is locked by its `offset`, and has no key if that is omitted. */
export function ownerLockKey(network: Network, owner: Owner, offset?: bigint): LockKey | undefined {
  const vm_id = foldCapitals(owner.vm_id);
  const key =
    ownerKey(vm_id === owner.vm_id ? owner : { ...owner, vm_id }) ??
    (offset === undefined ? undefined : `\0\0${offset}`);
  return key === undefined ? undefined : `${network.id}\0${key}`;
}

/** Returns the lock key of a VM that may have no allocation yet. */
export function vmLockKey(vmId: string): LockKey {
  return `\0${foldCapitals(vmId)}`;
}

/** All owners with one VM's ID share a lock, so that the VM's changes are decided one after another, in whichever network. */
function lockOf(key: LockKey): string {
  return key.split('\0', 2)[1] || key;
}

/** Returns the allocations that a lock key refers to in a network. Old data may have several, whose UUIDs differ only in letter case. */
export function lockedAllocationsOf(network: Network, subject: LockKey): Allocation[] {
  const [id, vm_id = '', second = '', third] = subject.split('\0');
  if (id !== network.id) return [];
  if (vm_id !== '') return spellingsOf(vm_id).flatMap((vm_id) => network.byOwner({ vm_id, nic: second }) ?? []);

  const found =
    third === undefined ? network.byOwner({ vm_id: '', nic: '', key: second }) : network.byOffset(BigInt(third));
  // An allocation that has an owner is locked by that owner, not by its address.
  return found && ownerLockKey(network, found, found.offset) === subject ? [found] : [];
}

interface Change {
  readonly networks: readonly Network[];
  /** Resolves when the commit has succeeded or failed. */
  readonly ended: Promise<void>;
}

/** The operations that an exclusive change may use while it holds the mutex. */
export interface Exclusive {
  /**
   * Makes later changes in these networks wait, and resolves when the earlier ones have ended. Networks that were closed by a previous
   * call are opened again.
   *
   * @param networks IDs, or {@link ALL}
   */
  close(networks: readonly string[]): Promise<void>;
}

/**
 * Keeps the locks of the changes that are in flight, that is, decided but not yet durable. A second request for the same VM waits for the
 * first. An exclusive change, such as a resize, closes its network: it waits for the changes in flight there, and later changes wait for
 * it.
 */
export class InFlight {
  readonly #changes = new Set<Change>();
  readonly #owners = new Map<LockKey, Change>();
  /** Makes exclusive changes run one at a time, because they await other work. Allocations are decided synchronously, and need no mutex. */
  readonly #mutex = new Mutex();
  /** The networks that the exclusive change has closed. */
  #closed: { readonly ids: readonly string[]; readonly opened: Promise<void>; readonly open: () => void } | undefined;

  /** A promise that resolves when the networks are opened again. Undefined unless all networks are closed. */
  get allClosed(): Promise<void> | undefined {
    return this.#closed?.ids[0] === ALL ? this.#closed.opened : undefined;
  }

  /** Returns a promise that resolves when an earlier change that blocks these locks has ended, or undefined if nothing blocks them. */
  before({ networks, owners }: Affected): Promise<void> | undefined {
    if (this.#closed && includesAny(this.#closed.ids, networks)) return this.#closed.opened;
    for (const owner of owners) {
      const earlier = this.#owners.get(lockOf(owner));
      if (earlier) return earlier.ended;
    }
    return undefined;
  }

  /** Returns a promise for the end of one change in flight in these networks, if there is any. @param ids network IDs, or {@link ALL} */
  anyIn(ids: readonly string[]): Promise<void> | undefined {
    for (const { networks, ended } of this.#changes) if (includesAny(ids, networks)) return ended;
    return undefined;
  }

  /** Runs one exclusive change at a time, and afterwards opens the networks that it has closed. */
  exclusively<T>(change: (access: Exclusive) => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(async () => {
      try {
        return await change({ close: (ids) => this.#close(ids) });
      } finally {
        this.#closed?.open();
        this.#closed = undefined;
      }
    });
  }

  /** Keeps the locks and the earmarks of a change until its commit has ended. Returns that commit. */
  track({ networks, owners }: Affected, commit: Promise<void>, earmarks?: Earmarks): Promise<void> {
    const locks = owners.map(lockOf);
    const unlock = () => {
      this.#changes.delete(change);
      for (const lock of locks) this.#owners.delete(lock);
      earmarks?.clear();
    };

    const change: Change = { networks, ended: commit.then(unlock, unlock) };
    this.#changes.add(change);
    for (const lock of locks) this.#owners.set(lock, change);
    return commit;
  }

  async #close(ids: readonly string[]): Promise<void> {
    this.#closed?.open();
    const { promise: opened, resolve: open } = Promise.withResolvers<void>();
    this.#closed = { ids, opened, open };

    for (let earlier = this.anyIn(ids); earlier; earlier = this.anyIn(ids)) await earlier;
  }
}

function includesAny(ids: readonly string[], networks: readonly Network[]): boolean {
  return ids[0] === ALL || networks.some(({ id }) => ids.includes(id));
}
