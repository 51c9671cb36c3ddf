/**
 * The time limits that depend on how fast the store is, in milliseconds. They are chosen so that a node answers a change within 3 s, even if
 * it has to give up one server of its database first. Hooks and agents rely on that, so there is no setting for them.
 */
export const TIME_LIMITS = {
  /** One attempt of one call to etcd. */
  etcdCallMs: 1000,
  /** A query to PostgreSQL for which a client waits. */
  postgresQueryMs: 2000,
  /**
   * If a watch delivers nothing for this long while a written change is awaited, its server is assumed to have stalled, and the node
   * switches servers. The limit doubles with each attempt.
   */
  watchSilenceMs: 700,
  /** A commit, or catching up with the commits of other nodes. */
  commitMs: 2500,
  /** All attempts of one change in a cluster. */
  transactionMs: 2800,
  /** Asking another node or an etcd member about itself. */
  probeMs: 1000,
  /** How long an etcd member may be silent before it counts as missing from the quorum. */
  peerMs: 2000,
  /** How long a scrape of the metrics waits for the database. */
  scrapeMs: 2000,
  /** How long a takeover waits for a report of the former host. An agent reports every 2 s, and its report has to pass the store. */
  takeoverMs: 3000,
} as const;

export type TimeLimits = Readonly<Record<keyof typeof TIME_LIMITS, number>>;

/** Multiplies all limits by one factor, which keeps their proportions. Tests do that, because they run on busy machines. */
export function scaledTimeLimits(scale: number): TimeLimits {
  return Object.fromEntries(Object.entries(TIME_LIMITS).map(([name, ms]) => [name, ms * scale])) as TimeLimits;
}
