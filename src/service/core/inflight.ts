import { Mutex } from 'async-mutex';
import { type Allocation, ownerKey } from '../../pool/allocation.ts';
import type { Owner, PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { foldCapitals, spellingsOf } from '../../pool/normalize.ts';

/** Every network. */
export const ALL = '*';

/** The key of an owner in a network, the same for a UUID in either case; or of an address without an owner. */
export type LockKey = string;

export function ownerLockKey(network: Network, owner: Owner, offset?: bigint): LockKey | undefined {
  const vm_id = foldCapitals(owner.vm_id);
  const key =
    ownerKey(vm_id === owner.vm_id ? owner : { ...owner, vm_id }) ??
    (offset === undefined ? undefined : `\0\0${offset}`);
  return key === undefined ? undefined : `${network.id}\0${key}`;
}

/** The allocation of a subject; none if it belongs to another network. Earlier versions may have stored one for each case. */
export function allocationsOf(network: Network, subject: LockKey): Allocation[] {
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
  /** Settles with the outcome of the commit. */
  readonly ended: Promise<void>;
}

/** What other changes must not touch while an exclusive one lets them run. They wait for its end if they do. */
export interface Reserved {
  readonly owners?: ReadonlySet<LockKey> | undefined;
  /** IDs. */
  readonly networks?: Iterable<string> | undefined;
}

/** The exclusive access of one change to a network, or to all. It must put its addresses on earmark before it lets others run. */
export interface Exclusive {
  /** Lets other changes run during some work, and then waits for them. */
  share<T>(reserved: Reserved, work: () => Promise<T>): Promise<T>;
  /** Lets them run until the end. @param quotas the keys of those that it counts against */
  open(reserved: Reserved, quotas: readonly LockKey[]): void;
  /** Makes later changes in some more networks wait until the end. @param networks IDs */
  keepOut(networks: Iterable<string>): void;
  end(): void;
}

/**
 * The changes that are decided and not yet durable. The next decision skips their addresses, reads do not show them, and a
 * second request of the same owner waits for the first. A change of a network waits for all other changes in it, and they
 * wait for it.
 */
export class InFlight {
  readonly #pool: AddressSpace;
  readonly #owners = new Map<LockKey, Change>();
  /** Changes without an owner. */
  readonly #others = new Set<Change>();
  /** Decisions are synchronous and need no mutex; changes of networks wait, and run one at a time. */
  readonly #mutex = new Mutex();
  /** The change of a network that is under way, or waits for earlier changes in it. */
  #alone: { readonly closed: Set<string>; readonly ended: Promise<void> } | undefined;
  /** The owners that a change has decided about, while it lets others run. */
  #shared: { readonly has: (owner: LockKey) => boolean; readonly ended: Promise<void> } | undefined;

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  /** The outcome of a change that these have to wait for; undefined when there is none. */
  before(networks: readonly Network[], owners: readonly LockKey[]): Promise<void> | undefined {
    if (this.#alone) {
      const { closed, ended } = this.#alone;
      if (closed.has(ALL) || networks.some(({ id }) => closed.has(id))) return ended;
    }
    for (const owner of owners) {
      const earlier = this.#owners.get(owner) ?? (this.#shared?.has(owner) ? this.#shared : undefined);
      if (earlier) return earlier.ended;
    }
    return undefined;
  }

  /** Waits until no change is under way in a network, or in any ({@link ALL}), and makes later changes wait. */
  async alone(network: string): Promise<Exclusive> {
    const release = await this.#mutex.acquire();
    const whole = settlement();
    let resume = this.#close([network]);
    await this.#idle(network);
    const close = (networks: Iterable<string>) => {
      resume();
      resume = this.#close(networks);
    };
    const open = ({ owners, networks = [] }: Reserved, quotas: readonly LockKey[] = []) => {
      this.#shared = { has: (key) => owners?.has(key) === true || quotas.includes(key), ended: whole.ended };
      close(networks);
    };
    return {
      open,
      share: async (reserved, work) => {
        open(reserved);
        const result = await work();
        close([network]);
        await this.#idle(network);
        return result;
      },
      keepOut: (networks) => {
        for (const id of networks) this.#alone?.closed.add(id);
      },
      end: () => {
        this.#shared = undefined;
        resume();
        whole.end();
        release();
      },
    };
  }

  /** Makes later changes wait. Returns a function that ends this. */
  #close(networks: Iterable<string>): () => void {
    const { ended, end } = settlement();
    this.#alone = { closed: new Set(networks), ended };
    return () => {
      this.#alone = undefined;
      end();
    };
  }

  async #idle(network: string): Promise<void> {
    for (let other = this.anyIn(network); other; other = this.anyIn(network)) await other.catch(nothing);
  }

  /** The end of a change that may have an address of a network on earmark. */
  holderIn(network: string): Promise<void> | undefined {
    return this.anyIn(network) ?? this.#shared?.ended;
  }

  /** One of the changes under way in a network, or anywhere. */
  anyIn(network: string): Promise<void> | undefined {
    for (const changes of [this.#owners.values(), this.#others]) {
      for (const { networks, ended } of changes) {
        if (network === ALL || networks.some(({ id }) => id === network)) return ended;
      }
    }
    return undefined;
  }

  /** Excludes the addresses that events allocate, and their MACs, from the next decisions. Returns a function that ends this. */
  earmark(events: readonly PoolEvent[]): () => void {
    const spans: [Network, bigint][] = [];
    const macs: [Network, string][] = [];
    for (const event of events) {
      if (event.type !== 'ip_allocated' && event.type !== 'ip_updated' && event.type !== 'ip_adopted') continue;
      const network = this.#pool.find(event.network);
      if (network?.settings.unique_mac && event.mac !== undefined && event.vm_id !== '') {
        network.pendingMacs.add(event.mac, event.vm_id);
        macs.push([network, event.mac]);
      }
      if (event.type !== 'ip_allocated') continue;
      const offset = network?.offsetOf(event.ip);
      if (!network || offset === undefined) continue;
      network.freeSpace.earmark(
        offset,
        event.end_ip === undefined ? offset : (network.offsetOf(event.end_ip) ?? offset),
      );
      spans.push([network, offset]);
    }
    return () => {
      for (const [network, offset] of spans) network.freeSpace.clearEarmark(offset);
      for (const [network, mac] of macs) network.pendingMacs.remove(mac);
    };
  }

  /**
   * Records a change as under way until `commit` settles.
   *
   * @param letGo called then: see {@link earmark}
   * @returns a promise that settles as `commit` does
   */
  track(
    networks: readonly Network[],
    owners: readonly LockKey[],
    commit: Promise<void>,
    letGo: () => void,
  ): Promise<void> {
    const settle = () => {
      for (const owner of owners) this.#owners.delete(owner);
      if (owners.length === 0) this.#others.delete(change);
      letGo();
    };
    const ended = commit.then(settle, (error: unknown) => {
      settle();
      throw error;
    });
    const change: Change = { networks, ended };
    for (const owner of owners) this.#owners.set(owner, change);
    if (owners.length === 0) this.#others.add(change);
    return ended;
  }
}

function settlement(): { readonly ended: Promise<void>; readonly end: () => void } {
  let end: () => void = nothing;
  const ended = new Promise<void>((resolve) => (end = resolve));
  return { ended, end };
}

const nothing = () => undefined;
