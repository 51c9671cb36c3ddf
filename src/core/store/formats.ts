import type { Store } from './store.ts';

/**
 * The formats of stored data, oldest first, each named after what it added. `journal` is the version of a journal, snapshot, or backup,
 * and `log` is the version of a cluster's log. A released row never changes. server/wiring/stored-fields.ts assigns each stored field to a row.
 */
export const FORMATS = {
  addresses: { journal: 1, log: 1 },
  /** Ranges, reservations, and leases. */
  leases: { journal: 2, log: 1 },
  /** VRFs, and events of several families. A snapshot names its families. */
  families: { journal: 3, log: 1 },
  /** The IDs and times that an import keeps, and the host of an allocation. */
  imports: { journal: 4, log: 1 },
  /** Unique MACs, metadata, pools, and the status of a network. */
  metadata: { journal: 5, log: 1 },
  /** Containers, tokens, tenants, and sessions. */
  access: { journal: 5, log: 2 },
  /** Webhooks, accounts, jobs, cluster members, plans, renumberings, splits, and merges. */
  system: { journal: 5, log: 3 },
  /** Providers, their resources, and drift. */
  providers: { journal: 5, log: 4 },
  /** Proposals, their policies, and their calls. */
  proposals: { journal: 5, log: 5 },
  hosts: { journal: 5, log: 6 },
  /**
   * Adds epochs and the marks that identify a machine. An address that an agent serves now also gets a hold if it expires, names no host,
   * or is reserved.
   */
  epochs: { journal: 6, log: 7 },
  /** Links between VMs and domains. */
  links: { journal: 7, log: 8 },
  /** Adds reports about guests, routed addresses, and more guest settings. Agents also apply the resizing of a network. */
  guests: { journal: 8, log: 9 },
  /** Kinds of reservations, retired addresses, forced starts, fenced groups, and more details of hosts and holds. */
  kinds: { journal: 9, log: 10 },
  /** A subnet for each VM, the lifetime of an allocation, the settings of hosts, and the leases of other DHCP servers. */
  subnets: { journal: 10, log: 11 },
  /** The hosts without an agent, the runs, and the wait after a loss. */
  roster: { journal: 11, log: 12 },
  // All rows above are released. A new stored field needs a row with a higher `journal` and a higher `log`.
} as const;

export type StoredFormat = keyof typeof FORMATS;

/** The format that this program writes. */
export const NEWEST = FORMATS.roster;

/** Whether a store accepts the fields of a format. A cluster accepts them once all of its nodes know the format. */
export function supports({ sharedFormat = NEWEST.log }: Pick<Store, 'sharedFormat'>, format: StoredFormat): boolean {
  return sharedFormat >= FORMATS[format].log;
}
