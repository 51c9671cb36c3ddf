/** The sizes at which the service handles work differently. Tests lower them, so that a few addresses take the rare paths. */
export interface Thresholds {
  /** A change with more events, or more parts, counts as large. A single server may process it in slices, between other requests. */
  readonly largeCommit: number;
  /** The maximum number of allocations in one commit of work that need not be atomic, such as a bulk or a reconcile. */
  readonly batch: number;
}

/** Processing 500 events takes a few milliseconds. */
export const THRESHOLDS: Thresholds = { largeCommit: 500, batch: 500 };
