import type { RateClass } from '../../../api/operations/operation.ts';
import { HOUR_SECONDS } from '../../../base/time-units.ts';

/** A group of requests that share a quota: the operations of one rate class, or `login` for sign-ins and failed authentications. */
export type LimitClass = RateClass | 'login';

/** How many requests of a class one caller may send within a time; all of them may come at once. */
export interface RateLimit {
  readonly requests: number;
  readonly seconds: number;
}

export type RateLimitProfile = Readonly<Partial<Record<LimitClass, RateLimit>>>;

/** The values of --limits, besides `off`. */
export const PROFILES = {
  /**
   * DotMac's limits, which add the burst to the rate: 100 + 10, 200 + 20, 10 + 2, and 5 + 1 per hour. Releases are not limited here. DotMac
   * allows only half as many releases as allocations, which would leak half of the addresses.
   */
  dotmac: {
    allocate: { requests: 110, seconds: HOUR_SECONDS },
    reserve: { requests: 220, seconds: HOUR_SECONDS },
    network: { requests: 12, seconds: HOUR_SECONDS },
    bulk: { requests: 6, seconds: HOUR_SECONDS },
    login: { requests: 300, seconds: 60 },
  },
  /**
   * These generous limits only stop a runaway script. A host may start thousands of VMs at once, and all clients behind a proxy may share
   * one address.
   */
  shared: {
    allocate: { requests: 60_000, seconds: 60 },
    reserve: { requests: 1_200, seconds: 60 },
    network: { requests: 1_200, seconds: 60 },
    bulk: { requests: 600, seconds: 60 },
    login: { requests: 300, seconds: 60 },
    read: { requests: 120_000, seconds: 60 },
  },
} as const satisfies Readonly<Record<string, RateLimitProfile>>;
