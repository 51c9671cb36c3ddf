import type { AllocationMetadata } from './metadata.ts';

/** `run`: the script that has created the allocation releases it when the VM's process ends; `kept`: it does not, because the VM will resume. */
export type Lifetime = 'run' | 'kept';

/** The attributes of an allocation; all can be changed. Absent: not set. */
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
  /** When a list of living VMs first lacked its owner; milliseconds since 1970. */
  readonly missing_since?: number;
  /** The hypervisor that runs the VM, if it reports that. */
  readonly host?: string;
  /** The hypervisor that takes the VM over, during a live migration. */
  readonly migrating_to?: string;
  /** Rises with each start and move of the VM, so that a late request of an agent can be recognized. Users never see or set it. */
  readonly epoch?: number;
  /** The UUID by which hosts know a VM that a user has given another ID, in lower case. */
  readonly linked_uuid?: string;
  /** The name of the token that allocated it, if that has a quota. */
  readonly allocated_by?: string;
  /** Other VMs may take it over for the same NIC. */
  readonly floating?: true;
  /** See {@link ./lifetime.ts}. */
  readonly lifetime?: Lifetime;
  readonly meta?: AllocationMetadata;
}
