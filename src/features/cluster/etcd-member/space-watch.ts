import { isNearlyFull, type Member, type Membership } from '../membership.ts';

export const SPACE_ADVICE = 'see "Size of the database" in docs/operate/etcd.md';

/** The share of the quota that the history may take. The rest is for snapshots, recent records, old revisions, and free pages. */
const HISTORY_SHARE = 0.5;
/** etcd's default quota. It is assumed once this many polls have found none, because a proxy may hide the metrics. */
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;
const POLLS_WITHOUT_QUOTA = 60;

/**
 * Logs a warning when a member's database nears its quota, and again for each further percentage point. It also tells how much room the
 * history has.
 */
export class SpaceWatch {
  readonly #membership: Pick<Membership, 'cluster'>;
  readonly #log: (level: 'warn', facts: object, message: string) => void;
  /** Percent of the quota at the last warning, by member. */
  readonly #warned = new Map<string, number>();
  #quota: number | undefined;
  #pollsWithoutQuota = 0;

  constructor(membership: Pick<Membership, 'cluster'>, log: (level: 'warn', facts: object, message: string) => void) {
    this.#membership = membership;
    this.#log = log;
  }

  /** A full etcd refuses new VMs, which is worse than a shorter history. Infinity until the quota is known. */
  get maxHistoryBytes(): number {
    return (
      HISTORY_SHARE * (this.#quota ?? (this.#pollsWithoutQuota < POLLS_WITHOUT_QUOTA ? Infinity : DEFAULT_QUOTA_BYTES))
    );
  }

  /** @throws PoolError `store_unavailable` */
  async poll(): Promise<void> {
    const { members } = await this.#membership.cluster();
    this.#learnQuota(members);

    for (const { id, node, state } of members) {
      if (!state) continue;
      const { bytes, bytesInUse, quota = Number.POSITIVE_INFINITY } = state;
      const percent = Math.floor((100 * bytes) / quota);
      if (isNearlyFull(state) && percent > (this.#warned.get(id) ?? 0)) {
        const facts = { node, bytes, bytes_in_use: bytesInUse, quota_bytes: quota };
        const remedy = isNearlyFull({ ...state, bytes: bytesInUse })
          ? 'give etcd a larger quota, or keep less history (--audit-retention)'
          : `defragment it; ${SPACE_ADVICE}`;
        this.#log('warn', facts, `the etcd database on node ${node} has reached ${percent}% of its quota: ${remedy}`);
      }
      this.#warned.set(id, isNearlyFull(state) ? percent : 0);
    }
  }

  /**
   * One full member stops all changes, so the smallest quota counts. A quota below the file's size does not: deleting history cannot
   * shrink the file, and that member may have been started with a wrong quota.
   */
  #learnQuota(members: readonly Member[]): void {
    const states = members.flatMap(({ state }) => state ?? []);
    const quotas = states.flatMap(({ bytes, quota }) => (quota !== undefined && quota > bytes ? quota : []));
    if (quotas.length > 0) this.#quota = Math.min(...quotas);
    if (states.length > 0 && states.every(({ quota }) => quota === undefined)) this.#pollsWithoutQuota++;
  }
}
