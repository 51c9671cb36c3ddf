import { type NameBlock, NameBlocks, type NamedAddress } from '../../../../api/values/name-blocks.ts';
import { SetMap } from '../../../../base/collections/set-map.ts';
import type { Steps } from '../../../../base/collections/steps.ts';
import { type Allocation, ownerOf } from '../../../../core/pool/allocation/allocation.ts';
import type { Owner } from '../../../../core/pool/events/events.ts';
import { guestIdOf } from '../../../../core/pool/owner/link.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { storedOwner } from '../../../../core/pool/owner/normalize.ts';
import { placedOn } from '../../../../core/pool/decide/host.ts';
import { servedNamesOf } from '../served.ts';
import type { FeedMessage } from './message.ts';

const NAMES_PER_MESSAGE = 1000;
/** The cost of reading an allocation; see {@link Steps}. */
const READ = 20;
/** The cost of hashing or encoding a name. */
const ENCODE = 4;

/** Records that one address of a VM is on a host, or is migrating to it. */
interface Placement {
  readonly vmId: string;
  readonly host: string;
}

/** The data that all feeds share for one network: its DNS names, and the VMs of each host. Call {@link refresh} before reading it. */
export class Directory {
  readonly network: Network;
  /**
   * The network that is being renumbered into this one; see {@link servedNamesOf}. It affects the names, so each source has its own
   * directory.
   */
  readonly source: Network | undefined;
  /** Stops following the network. */
  readonly close: () => void;
  readonly #onChange: () => void;
  readonly #names: NameBlocks;
  readonly #messages = new Map<NameBlock, FeedMessage>();
  readonly #placementsByIp = new SetMap<string, Placement>();
  readonly #placementsByHost = new SetMap<string, Placement>();
  /** The allocations that the first refresh has yet to read. */
  readonly #unread: Iterator<Allocation>;
  #isLoaded = false;
  readonly #dirty = new Set<bigint>();
  /** The names that have changed since the last {@link takeChanges}, by address. */
  #changes = new Map<string, NamedAddress>();

  /** @param onChange called while an event is being applied, so it must not read the pool */
  constructor(network: Network, source: Network | undefined, onChange: () => void) {
    this.network = network;
    this.source = source;
    this.#onChange = onChange;
    this.#names = new NameBlocks(network.vrf);
    this.#unread = network.allocations()[Symbol.iterator]();
    this.close = network.watch((offset) => this.#noteChange(offset));
  }

  /** Whether the first refresh has read all allocations. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /**
   * Notes that an owner has gained or lost an address in the source network. The name of its new address in this network is served only
   * once it has no address there.
   */
  noteSourceChange(owner: Owner): void {
    const twin = this.network.byOwner(storedOwner(this.network, ownerOf(owner)));
    if (twin) this.#noteChange(twin.offset);
  }

  /** Processes all changes made before the call. Concurrent calls share the work. */
  *refresh(): Steps {
    for (let next = this.#unread.next(); !next.done; next = this.#unread.next()) {
      this.#read(next.value.offset, next.value);
      yield READ;
    }
    this.#isLoaded = true;
    for (const offset of [...this.#dirty]) {
      if (!this.#dirty.delete(offset)) continue;
      const change = this.#read(offset, this.network.byOffset(offset));
      if (change) this.#changes.set(change.ip, change);
      yield READ;
    }
  }

  /** The IDs of the VMs that are on a host, or are migrating to it. */
  vmsOn(host: string): string[] {
    return this.#placementsByHost.get(host).map(({ vmId }) => vmId);
  }

  /**
   * Yields a message for each block of names that an agent lacks, and between messages the cost of the work done.
   *
   * @param unmatched the digests of the agent's blocks; digests that match a block are removed from this set
   */
  *missingNames(unmatched: Set<string>): Generator<FeedMessage | number, void, void> {
    for (const block of this.#names.all) {
      const cost = ENCODE * block.names.size;
      if (unmatched.size > 0) {
        if (!block.hasDigest) yield cost;
        if (unmatched.delete(block.digest)) continue;
      }
      if (!this.#messages.has(block)) yield cost;
      const message = this.#messages.get(block) ?? { names: [...block.names.values()], vms: [], isComplete: false };
      this.#messages.set(block, message);
      yield message;
    }
  }

  /** Returns and clears the changed names, as messages for agents that already have all earlier names. */
  takeChanges(): FeedMessage[] {
    const names = [...this.#changes.values()];
    this.#changes = new Map();
    const messages: FeedMessage[] = [];
    while (names.length > 0) messages.push({ names: names.splice(0, NAMES_PER_MESSAGE), vms: [], isComplete: true });
    return messages;
  }

  #noteChange(offset: bigint): void {
    this.#dirty.add(offset);
    this.#onChange();
  }

  /** Updates the directory for one address. @returns the address's names if they have changed */
  #read(offset: bigint, allocation: Allocation | undefined): NamedAddress | undefined {
    const ip = this.network.ipAt(offset);
    // If the address now lies inside an allocated range, do not record the range here: it is recorded under its own first address.
    this.#place(ip, allocation?.offset === offset ? allocation : undefined);
    const { name, aliases } = allocation ? servedNamesOf(allocation, this.source) : {};
    const block = this.#names.blockOf(this.network.origin + offset);
    if (!block.set(ip, name, aliases)) return undefined;
    this.#messages.delete(block);
    return block.get(ip);
  }

  #place(ip: string, allocation: Allocation | undefined): void {
    for (const placement of this.#placementsByIp.get(ip)) {
      this.#placementsByIp.delete(ip, placement);
      this.#placementsByHost.delete(placement.host, placement);
    }
    if (!allocation?.vm_id) return;
    for (const host of placedOn(allocation.attributes)) {
      const placement = { vmId: guestIdOf(allocation), host };
      this.#placementsByIp.add(ip, placement);
      this.#placementsByHost.add(host, placement);
    }
  }
}
