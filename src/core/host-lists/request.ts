import type { RequestedAllocation } from '../allocations/request-types.ts';
import type { Owner } from '../pool/events/events.ts';

/** An address that a VM has, according to its host. An entry usually repeats the response that allocated the address. */
export interface ListEntry {
  readonly owner: Owner;
  /** Canonical text. */
  readonly ip: string;
  /** Whether the guest runs now. Any other entry is only a file, whose guest may be stopped or gone. */
  readonly isRunning: boolean;
  readonly isFloating: boolean;
  /** The ID, the CIDR, and the VRF that the address's network had. */
  readonly networkId: string | undefined;
  readonly cidr: string | undefined;
  readonly vrf: string | undefined;
  /** When the address was allocated, and when its lease ends, in milliseconds since 1970. */
  readonly allocatedAt: number | undefined;
  readonly expiresAt: number | undefined;
  /** Whether it only repeats the pool's former record, and does not come from a start. */
  readonly isCopy?: boolean | undefined;
  /** The note that came with the response; see ../roster/note.ts. */
  readonly note?: string | undefined;
  /** Reads the rest of the allocation, which only a repair needs. @throws PoolError `invalid_request` */
  details(): Pick<RequestedAllocation, 'attributes' | 'count' | 'prefixLength'>;
  /** Returns what the entry says about its network, as flags of `ippool network add`. */
  networkFlags(): string[];
}

/** A list of VMs, and the filters that select the allocations that it covers. */
export interface HostListRequest {
  /** The IDs of the VMs that exist. Only a complete list may have entries too. Reading an invalid entry throws a PoolError. */
  readonly live: Iterable<string | ListEntry>;
  /** Only VMs that are recorded for one of these hosts, and are not migrating, can be missing. */
  readonly hosts?: ReadonlySet<string> | undefined;
  /** The ID, name, or CIDR of a network. */
  readonly network?: string | undefined;
  /** With `network`, it may be omitted only if a single VRF has that network. */
  readonly vrf?: string | undefined;
  readonly vmIdPrefix?: string | undefined;
  readonly tag?: string | undefined;
  /** Together with `hosts`, confirms that an empty list is correct, as it is after a reboot. */
  readonly allowsEmpty?: boolean | undefined;
  /** Confirms that the list has all VMs that the caller runs on one host, so it may lack most of the allocations. */
  readonly isComplete?: boolean | undefined;
  /** Only in a complete list: releases nothing while most of the host's VMs are missing; see spared-hosts.ts. */
  readonly sparesMost?: boolean | undefined;
  /** Accepts a list that looks broken; see doubts.ts. */
  readonly force?: boolean;
}

export interface CleanUpRequest extends HostListRequest {
  /** An allocation is released only if it has existed, and its VM has been missing, for this long. */
  readonly graceSeconds: number;
  /**
   * The earliest time at which the list may have been made, in milliseconds since 1970. Defaults to now. An allocation is due only if its
   * grace period had ended by then.
   */
  readonly listedAt?: number | undefined;
  /** A dry run sets and clears marks, but repairs and releases nothing. */
  readonly dryRun: boolean;
}
