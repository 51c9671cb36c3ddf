import type { AllocationMetadata } from '../network/metadata.ts';

/**
 * Whether the script that runs a VM releases its address. With `run`, the script releases the address when the VM's process ends. With
 * `kept`, it does not, because the VM will resume later.
 */
export type Lifetime = 'run' | 'kept';

/** The attributes of an allocation. All of them can be changed, and an absent attribute is not set. */
export interface Attributes {
  readonly hostname?: string;
  /** Lower case, with colons. */
  readonly mac?: string;
  readonly description?: string;
  readonly tags?: readonly string[];
  /** When the lease expires; milliseconds since 1970. */
  readonly expires_at?: number;
  /** Duration of the lease; seconds. */
  readonly ttl?: number;
  /** For a delegated prefix: its length. */
  readonly prefix_length?: number;
  /** When the owner was first missing from a reported list of existing VMs; milliseconds since 1970. */
  readonly missing_since?: number;
  /** The hypervisor that runs the VM, if a hypervisor has reported it. */
  readonly host?: string;
  /** The target hypervisor, during a live migration. */
  readonly migrating_to?: string;
  /** When the host reported a start that no stop has followed; milliseconds since 1970. See {@link ../../allocations/starts.ts}. */
  readonly running_since?: number;
  /** Rises with each start and move of the VM, so that a late request of an agent can be recognized. Users never see or set it. */
  readonly epoch?: number;
  /** The lower-case UUID of the VM's domain, if a user has entered the VM under another ID; see {@link ../owner/link.ts}. */
  readonly linked_uuid?: string;
  /** The name of the token that made the allocation, if that token has a quota. */
  readonly allocated_by?: string;
  /** Whether the address may fail over: another VM may take it over for a NIC with the same name. */
  readonly floating?: true;
  /** See {@link ./lifetime.ts}. */
  readonly lifetime?: Lifetime;
  readonly meta?: AllocationMetadata;
}
