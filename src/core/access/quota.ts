/** The limits on how much a token, tenant, or network may have allocated. */
export interface Quota {
  /** The maximum number of addresses; unlimited if absent. */
  readonly addresses?: number | undefined;
  /**
   * The maximum number of delegated prefixes, which do not count as addresses. If absent, it is 0 when `addresses` is set, and otherwise
   * unlimited.
   */
  readonly prefixes?: number | undefined;
}

/** The quota of a token or tenant, which also limits requests. The rate limiter enforces that part. */
export interface CallerQuota extends Quota {
  /** The maximum number of requests per minute; unlimited if absent. */
  readonly requests?: number | undefined;
}

export function hasQuota({ addresses, prefixes }: Quota): boolean {
  return (addresses ?? prefixes) !== undefined;
}

/** Copies only the quota fields of an object, and omits undefined values. */
export function quotaOf({ addresses, prefixes, requests }: CallerQuota): CallerQuota {
  return {
    ...(addresses !== undefined && { addresses }),
    ...(prefixes !== undefined && { prefixes }),
    ...(requests !== undefined && { requests }),
  };
}

export function isSameQuota(a: CallerQuota, b: CallerQuota): boolean {
  return a.addresses === b.addresses && a.prefixes === b.prefixes && a.requests === b.requests;
}
