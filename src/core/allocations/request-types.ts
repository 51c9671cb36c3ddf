import type { AllocationSpec } from '../pool/decide/allocate.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Network } from '../pool/network/network.ts';
import type { LockKey } from '../engine/commit/inflight.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { SiblingRows } from '../engine/scope/vm-siblings.ts';

/** The optional preferences of a request for one address. As in DHCP, a wish that cannot be granted never makes the request fail. */
export interface Wishes {
  /** The preferred address for a new allocation. A network that does not contain this address ignores it without a warning. */
  readonly ip?: string | undefined;
  /** The preferred MAC for an allocation that has none: a canonical MAC, or `auto`. */
  readonly mac?: string | undefined;
}

/** The MAC for those addresses of a NIC that have none, or the reason why its wish cannot be granted. */
export interface MacVerdict {
  readonly mac?: string;
  readonly refusal?: string;
}

export interface AllocationResult extends LocatedAllocation {
  /** The granted lease in seconds. It is set only if the pool does not permit the requested lease. */
  readonly limitedTtl?: number | undefined;
  /** Whether this request has created the allocation. */
  readonly created: boolean;
  /** Why wishes were not granted, and why the VM did not get an address that was meant for it. */
  readonly warnings?: readonly string[] | undefined;
}

/** A network by its id, name or CIDR. */
export interface NetworkReference {
  readonly network: string;
  /** May be omitted if only one VRF has such a network. */
  readonly vrf?: string | undefined;
}

/** A request to allocate in a network. */
export interface RequestedAllocation extends AllocationSpec, NetworkReference {
  /** Takes over the allocation at `ip` if no VM has it. */
  readonly claim?: boolean | undefined;
  /** The id of the allocation at `ip`, which identifies it if it has no owner. */
  readonly id?: string | undefined;
  /**
   * Whether the request may take a VM from another host than the one that it reports. By default it may, unless it is a start, and the VM
   * runs there; see {@link ./starts.ts}.
   */
  readonly takesOver?: boolean | undefined;
  /** Set if the reported host starts the VM. `unmarked` does not record that. */
  readonly start?: 'marked' | 'unmarked' | undefined;
  /** Whether the generic hook asks, and may later release a new allocation by itself. */
  readonly isOfHook?: boolean | undefined;
  readonly wishes?: Wishes | undefined;
  /** Leaves the owner's allocation exactly as it is, if there is one. */
  readonly keepsExisting?: boolean | undefined;
  /** The networks to try when `network` is full. An owner keeps the address that it has in any. Only `allocateAll` reads this. */
  readonly otherNetworks?: readonly string[] | undefined;
  /** The other rows of a bulk request, which may name the VM's host. */
  readonly siblings?: SiblingRows<RequestedAllocation> | undefined;
}

/** A request, with the network that serves it: the named network, or the one to which a renumbering forwards the request. */
export interface RequestPart {
  readonly network: Network;
  readonly request: RequestedAllocation;
  readonly index: number;
  readonly subject: LockKey | undefined;
  /** The caller, if it may be limited to a host. */
  readonly scope: Scope | undefined;
  /** Whether the request names a network that is renumbered into this one. */
  readonly isForwarded: boolean;
  /** Set if the wish for a MAC has been decided together with the NIC's other networks. */
  readonly macVerdict?: MacVerdict | undefined;
  /** The same request in each of its `otherNetworks`. */
  readonly others?: readonly RequestPart[] | undefined;
}
