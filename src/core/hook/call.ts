// What a hook sends, and what it is told to do.
import type { PoolError } from '../../base/errors.ts';
import type { ListEntry } from '../host-lists/request.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';

/** One address in a saved response. */
export interface SavedEntry {
  readonly entry: ListEntry;
  /** Returns the content of a file that has only this address. */
  content(): string;
}

/** A start or an offer: the state of the hook's folder. */
export interface HookCall {
  readonly host: string;
  readonly program: 'hook' | 'vm-run' | 'cni';
  /** Whose contents the hook has sent: with `names`, only those that were asked for. `none` has no names either, and is a last resort. */
  readonly files: 'names' | 'all' | 'none';
  /** The names of the responses and of the markers. */
  readonly names: readonly string[];
  isSent(name: string): boolean;
  /** Reads a file that was sent. A damaged one has no entries. */
  entriesOf(name: string): readonly SavedEntry[];
  readonly note: string | undefined;
  /** The kernel's boot ID. Empty if the host has none. */
  readonly bootId: string;
  /** A hash of the ID of the CNI plugin's machine. */
  readonly machine?: string | undefined;
  /** Whether the VM is a domain of libvirt. */
  readonly isDomain: boolean;
  /** Whether stopping a VM releases its addresses. */
  readonly releasesOnStop: boolean;
  /** The path of the folder. */
  readonly folder: string;
  /** Why the hook cannot use its folder. */
  readonly unusable: string | undefined;
  /** The path of another URL's folder that has responses. */
  readonly otherFolder: string | undefined;
}

export interface FileToSave {
  readonly name: string;
  /** The text of the file, or the allocation whose response it gets. */
  readonly content: string | LocatedAllocation;
}

/** The hook saves before it deletes, and does both even after a refusal. */
export interface HookOrders {
  /** Set if the hook must repeat its request with the contents of these files. */
  readonly wanted?: readonly string[];
  /** Whether the hook must keep its markers, and send them again with a later call. */
  readonly isDeferred?: boolean;
  /** Whether the pool has looked at all saved addresses. */
  readonly isOffered?: boolean;
  readonly saves?: readonly FileToSave[];
  readonly deletes?: readonly string[];
  /** The VMs that are recorded for another host. The hook deletes their files, unless they run on this host. */
  readonly elsewhere?: readonly string[];
  readonly note?: string | undefined;
  readonly warnings?: readonly string[];
  /** Lines for the standard output. */
  readonly sayings?: readonly string[];
  /** Why the command fails although the request was served. */
  readonly failure?: string | undefined;
  /** Why the request was refused. */
  readonly refusal?: PoolError | undefined;
  /** Whether the VM's addresses have been released or have left this host, so that all its files can go. */
  readonly isReleased?: boolean;
  /** Whether the VM stays with its former host until the hook confirms that it has started. */
  readonly isArriving?: boolean;
}
