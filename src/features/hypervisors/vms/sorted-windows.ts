import { bisect } from '../../../base/collections/bisect.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import {
  comparerFor,
  type Keyed,
  type SortDirection,
  type SortKey,
  sortList,
} from '../../../core/engine/queries/sorted-list.ts';

/** How many VMs a window begins with. It may grow to twice as many. */
export const WINDOW_SIZE = 1000;
const MAX_WINDOWS = 8;
/** A window is dropped when this many VMs have changed since it was last read, so that an unused one soon costs nothing. */
const MAX_CHANGED = 10_000;
/** The cost of placing a changed VM; see {@link TimeSlicer.isDue}. */
const PLACE = 80;

/** The sort key of a VM, with its ID. */
type KeyedVm = Keyed<string>;

/** A sorted list of VMs. */
export interface VmSorting {
  /** Equal for lists that have the same VMs in the same order. */
  readonly query: string;
  readonly direction: SortDirection;
  /** Reads all VMs of the list. */
  readonly all: () => AsyncIterable<readonly KeyedVm[]>;
  /** Returns each ID under which a VM may be listed, with its current key, or with undefined if it is not listed under that ID. */
  readonly keysOf: (vmId: string) => Iterable<readonly [id: string, key: SortKey | undefined]>;
}

/** Consecutive VMs of a list. */
interface Part {
  readonly vms: readonly KeyedVm[];
  /** The key after which the list continues, or undefined if it ends here. */
  readonly end: SortKey | undefined;
}

/**
 * Remembers the parts of sorted lists of VMs that were read last. Finding a part takes a pass over all VMs; keeping it current takes only a
 * look at those that have changed. An index of all VMs would avoid the first pass, but cost memory for each VM and time in each allocation.
 */
export class SortedWindows {
  readonly #pool: AddressSpace;
  /** The most recently used window comes first. */
  #windows: Window[] = [];

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  /** Returns the part of a list that follows a key, or its first part. */
  async after(sorting: VmSorting, after: SortKey | undefined): Promise<Part> {
    for (;;) {
      const window =
        this.#windows.find((each) => each.query === sorting.query && each.continues(after)) ??
        (await this.#open(sorting, after));
      this.#windows = [window, ...this.#windows.filter((each) => each !== window && each.isOpen)];
      for (const unused of this.#windows.splice(MAX_WINDOWS)) unused.close();
      await window.update(sorting);
      // Updating may have shortened the window.
      if (window.reaches(after)) return window.partAfter(after);
    }
  }

  async #open(sorting: VmSorting, after: SortKey | undefined): Promise<Window> {
    const window = new Window(this.#pool, sorting, after);
    try {
      await window.fill(sorting);
      return window;
    } catch (error) {
      window.close();
      throw error;
    }
  }
}

/** All VMs of a list whose keys come after `#start`, up to and including `#end`. */
class Window {
  readonly query: string;
  isOpen = true;
  readonly #compare: (a: SortKey, b: SortKey) => number;
  readonly #start: SortKey | undefined;
  #end: SortKey | undefined;
  #vms: KeyedVm[] = [];
  readonly #changed = new Set<string>();
  readonly #unwatch: () => void;

  constructor(pool: AddressSpace, { query, direction }: VmSorting, start: SortKey | undefined) {
    this.query = query;
    this.#compare = comparerFor(direction);
    this.#start = start;
    this.#unwatch = pool.watchVms((vmId) => {
      this.#changed.add(vmId);
      if (this.#changed.size > MAX_CHANGED) this.close();
    });
  }

  /** Stops following changes. A request that is already reading the window still sees the changes from before it began. */
  close(): void {
    this.isOpen = false;
    this.#unwatch();
  }

  /** Whether the window is current, and has the keys that follow a key. */
  continues(after: SortKey | undefined): boolean {
    const hasBegun = !this.#start || (after !== undefined && this.#compare(after, this.#start) >= 0);
    return this.isOpen && hasBegun && this.reaches(after);
  }

  reaches(after: SortKey | undefined): boolean {
    return !after || !this.#end || this.#compare(after, this.#end) < 0;
  }

  async fill({ all, direction }: VmSorting): Promise<void> {
    for await (const slice of sortList(all, direction, { after: this.#start, limit: WINDOW_SIZE })) {
      this.#vms.push(...slice);
      if (this.#vms.length <= WINDOW_SIZE) continue;
      this.#end = this.#vms.at(-1)?.key;
      return;
    }
  }

  /** Moves the VMs that had changed before this call to their new places. Several requests may do so at once. */
  async update({ keysOf }: VmSorting): Promise<void> {
    const slicer = new TimeSlicer();
    for (const vmId of [...this.#changed]) {
      if (!this.#changed.delete(vmId)) continue;
      for (const [id, key] of keysOf(vmId)) this.#place(id, key);
      if (slicer.isDue(PLACE)) await slicer.pause();
    }
  }

  partAfter(after: SortKey | undefined): Part {
    return { vms: this.#vms.slice(after ? this.#indexAfter(after) : 0), end: this.#end };
  }

  #place(id: string, key: SortKey | undefined): void {
    this.#vms = this.#vms.filter(({ entry }) => entry !== id);
    if (!key || (this.#start && this.#compare(key, this.#start) <= 0)) return;
    if (this.#end && this.#compare(key, this.#end) > 0) return;
    this.#vms.splice(this.#indexAfter(key), 0, { key, entry: id });
    if (this.#vms.length <= 2 * WINDOW_SIZE) return;
    this.#vms.pop();
    this.#end = this.#vms.at(-1)?.key;
  }

  #indexAfter(key: SortKey): number {
    return bisect(this.#vms, (vm) => this.#compare(vm.key, key) > 0);
  }
}
