import type { RateClass } from '../../api/operations/operation.ts';

/** Requests that count together: those of operations with one rate class, or `login` for requests with a wrong token. */
export type LimitClass = RateClass | 'login';

/** How many requests of a class one caller may send within a time; all of them may come at once. */
export interface Quota {
  readonly requests: number;
  readonly seconds: number;
}

export type Quotas = Readonly<Partial<Record<LimitClass, Quota>>>;

const HOUR = 3600;

/** The values of --limits, besides `off`. */
export const PROFILES = {
  /**
   * Those of DotMac, which adds the burst to the rate: 100 + 10, 200 + 20, 10 + 2, and 5 + 1 per hour. Its limit for releases is
   * half of that for allocations, so that half of the addresses would be lost: there is none here.
   */
  dotmac: {
    allocate: { requests: 110, seconds: HOUR },
    reserve: { requests: 220, seconds: HOUR },
    network: { requests: 12, seconds: HOUR },
    bulk: { requests: 6, seconds: HOUR },
    login: { requests: 300, seconds: 60 },
  },
  /**
   * Stops a script that has gone wild, and nothing else: a host may start thousands of VMs at once, and all clients behind a
   * proxy may be one address.
   */
  shared: {
    allocate: { requests: 60_000, seconds: 60 },
    reserve: { requests: 1_200, seconds: 60 },
    network: { requests: 1_200, seconds: 60 },
    bulk: { requests: 600, seconds: 60 },
    login: { requests: 300, seconds: 60 },
    read: { requests: 120_000, seconds: 60 },
  },
} as const satisfies Readonly<Record<string, Quotas>>;
